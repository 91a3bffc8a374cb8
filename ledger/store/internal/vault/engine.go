package vault

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// engine is a kv.Store that encrypts and decrypts secret rows.
type engine struct {
	kv.Store
	vault *Vault
}

// Begin implements kv.Store.
func (e engine) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := e.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return &sealingTx{Tx: tx, vault: e.vault}, nil
}

// Era passes on kv.EraOf.
func (e engine) Era() uint64 { return kv.EraOf(e.Store) }

// sealingTx is a transaction of engine.
type sealingTx struct {
	kv.Tx
	vault *Vault
	// state is the pending read of the store's schema.Encryption. A row is read before it is written, and this read is
	// issued with that one, so it adds no round trip.
	state kv.Value
	// err fails the commit, because Set cannot fail.
	err error
}

func (t *sealingTx) readState() kv.Value {
	if t.state == nil {
		t.state = t.Tx.Snapshot().Get(t.vault.stateKey())
	}
	return t.state
}

func (t *sealingTx) Get(key []byte) kv.Value {
	if !t.vault.isSecret(key) {
		return t.Tx.Get(key)
	}
	t.readState()
	return reader{t.Tx, t.vault}.Get(key)
}

func (t *sealingTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	return reader{t.Tx, t.vault}.Range(r, opt)
}

func (t *sealingTx) Snapshot() kv.Reader { return reader{t.Tx.Snapshot(), t.vault} }

func (t *sealingTx) Synchronous() bool { return kv.IsSynchronous(t.Tx) }

func (t *sealingTx) Set(key, value []byte) {
	if !t.vault.isSecret(key) {
		t.Tx.Set(key, value)
		return
	}
	state, err := t.vault.awaitState(t.readState())
	if err != nil {
		t.err = err
		return
	}
	t.AddReadConflict(kv.KeyRange(t.vault.keyChanges()))
	if len(state.Keys) > 0 {
		value = t.vault.ring.find(state.Keys[0]).seal(t.vault.keys.Relative(key), value)
	}
	t.Tx.Set(key, value)
}

func (t *sealingTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if t.err != nil {
		return kv.Stamp{}, t.err
	}
	return t.Tx.Commit(ctx)
}

func (t *sealingTx) ConfirmReads(ctx context.Context) error { return kv.ConfirmReads(ctx, t.Tx) }

// reader decrypts the secret rows that it reads.
type reader struct {
	inner kv.Reader
	vault *Vault
}

func (r reader) Synchronous() bool { return kv.IsSynchronous(r.inner) }

func (r reader) Get(key []byte) kv.Value {
	if !r.vault.isSecret(key) {
		return r.inner.Get(key)
	}
	return sealedValue{r.inner.Get(key), r.vault, bytes.Clone(key)}
}

func (r reader) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	return sealedRows{r.inner.Range(rng, opt), r.vault}
}

type sealedValue struct {
	inner kv.Value
	vault *Vault
	key   []byte
}

func (v sealedValue) Wait() ([]byte, bool, error) {
	value, ok, err := v.inner.Wait()
	return v.vault.open(v.key, value), ok, err
}

type sealedRows struct {
	inner kv.Rows
	vault *Vault
}

func (r sealedRows) Wait() ([]kv.KeyValue, bool, error) {
	rows, more, err := r.inner.Wait()
	if slices.ContainsFunc(rows, func(row kv.KeyValue) bool { return isSealed(row.Value) }) {
		rows = slices.Clone(rows)
		for i, row := range rows {
			rows[i].Value = r.vault.open(row.Key, row.Value)
		}
	}
	return rows, more, err
}
