package vault

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Bounds of one transaction of Rewrite.
const (
	rewriteRows  = 200
	rewriteBytes = 512 << 10
)

// Vault manages the encryption of one store. It is safe for concurrent use.
type Vault struct {
	db   *db.DB
	keys *schema.Keys
	ring keyring
}

// Install makes d encrypt with the keys in a file. Without a file, it leaves d as it is.
func Install(d *db.DB, keyFile string) (v *Vault, err error) {
	v = &Vault{db: d, keys: &d.Keys}
	if keyFile == "" {
		return v, nil
	}
	if v.ring, err = readKeys(keyFile); err != nil {
		return nil, err
	}
	d.KV = engine{d.KV, v}
	return v, nil
}

func (v *Vault) stateKey() schema.Key { return v.keys.Meta(schema.MetaEncryption) }

// keyChanges is a key that is never stored. Writers of secrets conflict on it with a change of the store's key, but not
// with each advance of the cursor.
func (v *Vault) keyChanges() schema.Key { return v.stateKey().Uint(0) }

func (v *Vault) isSecret(key []byte) bool {
	secret, _ := v.keys.Secret(key)
	return secret
}

// open returns the plain value of any row.
func (v *Vault) open(key, value []byte) []byte {
	if !isSealed(value) || !v.isSecret(key) {
		return value
	}
	return v.ring.open(v.keys.Relative(key), value)
}

// awaitState decodes the store's state, and fails if this process lacks one of its keys.
func (v *Vault) awaitState(read kv.Value) (schema.Encryption, error) {
	state, err := schema.AwaitEncryption(read)
	if err != nil {
		return state, err
	}
	for _, id := range state.Keys {
		switch {
		case len(v.ring) == 0:
			return state, fmt.Errorf("the store is encrypted with key %s, but no key file is set", id)
		case v.ring.find(id) == nil:
			return state, fmt.Errorf("the store has rows encrypted with key %s, which is not in the key file", id)
		}
	}
	return state, nil
}

// State returns the store's state. It needs no key.
func (v *Vault) State(ctx context.Context) (state schema.Encryption, err error) {
	err = v.db.Read(ctx, func(r kv.Reader) error {
		state, err = schema.AwaitEncryption(r.Get(v.stateKey()))
		return err
	})
	return state, err
}

// Check returns an error unless this process has every key that the store needs.
func (v *Vault) Check(ctx context.Context) error {
	return v.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		_, err := v.awaitState(tx.Get(v.stateKey()))
		return err
	})
}

// Join is like Check, and also proposes the first key of the file. A node of a cluster calls it after its first
// heartbeat, from which point the store waits for its proposal.
func (v *Vault) Join(ctx context.Context, node string) error {
	return v.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		state, err := v.awaitState(tx.Get(v.stateKey()))
		if err != nil {
			return err
		}
		if len(v.ring) == 0 {
			tx.Clear(v.stateKey().Str(node))
			return nil
		}
		tx.Set(v.stateKey().Str(node), []byte(v.ring[0].id))
		_, err = v.changeKey(tx, state)
		return err
	})
}

// changeKey makes the first key of the file the store's key, or says what that waits for.
func (v *Vault) changeKey(tx kv.Tx, state schema.Encryption) (waitsFor string, err error) {
	id := v.ring[0].id
	if slices.Index(state.Keys, id) == 0 {
		return "", nil
	}
	tx.AddReadConflict(v.stateKey().All()) // with nodes that join, rather than with every heartbeat
	nodes, err := v.db.NodeFormats(tx.Snapshot())
	if err != nil {
		return "", err
	}
	proposals, err := db.Gather(tx, nodes, func(r kv.Reader, n schema.NodeFormat) (string, error) {
		proposed, _, err := r.Get(v.stateKey().Str(n.Node)).Wait()
		return string(proposed), err
	})
	if err != nil {
		return "", err
	}
	for i, proposed := range proposals {
		if proposed != id {
			return fmt.Sprintf("node %s to start with key %s first in its key file", nodes[i].Node, id), nil
		}
	}
	earlier := slices.DeleteFunc(state.Keys, func(other string) bool { return other == id })
	next := schema.Encryption{Keys: append([]string{id}, earlier...), Cursor: []byte{0}}
	tx.Set(v.stateKey(), schema.EncodeEncryption(next))
	tx.AddWriteConflict(kv.KeyRange(v.keyChanges()))
	return "", nil
}

// Rewrite does the next step of a first encryption or a rotation. It returns a description of the store's state, which
// is empty without a key file, and whether to call it again at once.
func (v *Vault) Rewrite(ctx context.Context) (status string, more bool, err error) {
	if len(v.ring) == 0 {
		return "", false, nil
	}
	id := v.ring[0].id
	err = v.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		status, more = "encrypting rows with key "+id, true
		state, err := v.awaitState(tx.Get(v.stateKey()))
		switch {
		case err != nil:
			return err
		case slices.Index(state.Keys, id) != 0:
			waitsFor, err := v.changeKey(tx, state)
			if waitsFor != "" {
				status, more = "waiting for "+waitsFor, false
			}
			return err
		case len(state.Cursor) == 0:
			status, more = "complete with key "+id, false
			return nil
		}
		if state.Cursor, err = v.rewritePage(tx, state.Cursor, db.BatchSize(ctx, rewriteRows)); err != nil {
			return err
		}
		if state.Cursor == nil {
			state.Keys = state.Keys[:1]
		}
		tx.Set(v.stateKey(), schema.EncodeEncryption(state))
		return nil
	})
	return status, more, err
}

// rewritePage writes the next secret rows again, which encrypts them. It returns the next cursor, or nil at the end.
func (v *Vault) rewritePage(tx kv.Tx, cursor []byte, limit int) (next []byte, err error) {
	from := v.keys.Absolute(cursor)
	for _, table := range schema.SecretTables {
		rng := v.keys.Table(table).All()
		if bytes.Compare(from, rng.End) >= 0 {
			continue
		}
		if bytes.Compare(from, rng.Begin) > 0 {
			rng.Begin = from
		}
		rows, _, err := tx.Snapshot().Range(rng, kv.RangeOptions{Limit: limit}).Wait()
		next = rng.End
		for size := 0; len(rows) > 0 && size < rewriteBytes; rows = rows[1:] {
			row := rows[0]
			secret, prefix := v.keys.Secret(row.Key)
			next = kv.After(row.Key)
			if !secret {
				next = schema.Key(prefix).All().End
			} else if !isSealed(row.Value) { // a value that is still sealed is damaged
				tx.AddReadConflict(kv.KeyRange(row.Key))
				tx.Set(row.Key, row.Value)
				size += len(row.Value)
			}
		}
		return v.keys.Relative(next), err
	}
	return nil, nil
}
