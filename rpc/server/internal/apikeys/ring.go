package apikeys

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// refreshTimeout bounds one refresh, including the wait for an earlier one.
	refreshTimeout = 10 * time.Second
	// useInterval is the minimum time between a node's writes of a key's last use.
	useInterval = time.Minute
)

// Ring is a node's view of the keys of all tenants. It is safe for concurrent use.
type Ring struct {
	db      *db.DB
	current atomic.Pointer[snapshot]
	// reading admits one refresh at a time, and polls counts those that have begun.
	reading chan struct{}
	polls   atomic.Uint64
}

// snapshot is an immutable copy of the keys.
type snapshot struct {
	poll    uint64 // the refresh that read it
	version string
	byID    map[string]*Key
}

// New returns a ring that reads the store on first use.
func New(store *db.DB) *Ring {
	r := &Ring{db: store, reading: make(chan struct{}, 1)}
	r.current.Store(&snapshot{})
	return r
}

// Find returns the key and the entry of a token, given its ID and the hash of its secret. Both are nil if the token is
// unknown or revoked; Find reads the store only for an unknown one. It does not check expiry. A nil ring has no keys.
func (r *Ring) Find(ctx context.Context, id string, sum access.Sum) (*Key, *access.Entry, error) {
	if r == nil || !strings.HasPrefix(id, idPrefix) {
		return nil, nil, nil
	}
	k, e := r.ByID(id).match(sum)
	if named := r.ByID(id); e != nil || named != nil && !named.Revoked.IsZero() {
		return k, e, nil
	}
	err := r.Refresh(ctx)
	k, e = r.ByID(id).match(sum)
	return k, e, err
}

// ByID returns the key with an ID, even if it is revoked, or nil.
func (r *Ring) ByID(id string) *Key {
	if r == nil {
		return nil
	}
	return r.current.Load().byID[id]
}

// Unrevoked returns the active and the expired keys of all tenants, in no order. A nil ring has no keys.
func (r *Ring) Unrevoked() (keys []*Key) {
	if r == nil {
		return nil
	}

	for _, k := range r.current.Load().byID {
		if k.Revoked.IsZero() {
			keys = append(keys, k)
		}
	}
	return keys
}

// Refresh makes the ring reflect all changes that committed before the call. Concurrent callers share a read.
func (r *Ring) Refresh(ctx context.Context) error {
	begun := r.polls.Load()
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	select {
	case r.reading <- struct{}{}:
		defer func() { <-r.reading }()
	case <-ctx.Done():
		return ctx.Err()
	}
	old := r.current.Load()
	if old.poll > begun {
		return nil
	}
	next := &snapshot{poll: r.polls.Add(1), byID: old.byID}
	err := r.db.Read(ctx, func(tx kv.Reader) error {
		version, _, err := tx.Get(r.db.Keys.Meta(schema.MetaAPIKeys)).Wait()
		next.version = string(version)
		return err
	})
	if err == nil && next.version != old.version {
		next.byID, err = r.load(ctx, old)
	}
	if err == nil {
		r.current.Store(next)
	}
	return err
}

// load reads all keys. It skips an unreadable row, which must not hold up the revocation of other keys; List reports it.
func (r *Ring) load(ctx context.Context, old *snapshot) (map[string]*Key, error) {
	byID := map[string]*Key{}
	err := r.db.Scan(ctx, schema.APIKeys.Prefix(&r.db.Keys).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			k, err := schema.APIKeys.Decode(&r.db.Keys, row)
			if err == nil {
				byID[k.ID] = newKey(k, old.byID[k.ID])
			}
		}
		return nil
	})
	return byID, err
}

// SaveUses stores when this node last saw each key.
func (r *Ring) SaveUses(ctx context.Context) error {
	for _, k := range r.current.Load().byID {
		used := k.usage.used.Load()
		if used-k.usage.saved.Load() < useInterval.Milliseconds() {
			continue
		}
		err := r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			row, err := r.get(tx, k.Tenant, k.Name)
			if err == nil && row != nil && row.ID == k.ID && row.LastUsed.UnixMilli() < used {
				row.LastUsed = time.UnixMilli(used)
				schema.APIKeys.Put(&r.db.Keys, tx, nil, row)
			}
			return err
		})
		if err != nil {
			return err
		}
		k.usage.saved.Store(used)
	}
	return nil
}
