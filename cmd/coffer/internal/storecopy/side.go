package storecopy

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Side is the source or the destination of a copy.
type Side struct {
	name string
	db   *db.DB
	keys *schema.Keys
}

// txTimeout allows several attempts at a full page.
const txTimeout = 30 * time.Second

// NewSide returns the ledger under a key prefix; nil selects the default. The name appears in messages.
func NewSide(name string, engine kv.Store, prefix []byte) *Side {
	if prefix == nil {
		prefix = []byte(schema.DefaultPrefix)
	}
	d := &db.DB{KV: engine, Keys: schema.Keys{Prefix: prefix}, Tx: kv.Options{Timeout: txTimeout}, Clock: time.Now}
	d.ReadOnly = true // keeps cluster.Prepare from creating a ledger
	return &Side{name: name, db: d, keys: &d.Keys}
}

// role is a store's part in its latest copy.
type role string

const (
	sealed    role = "sealed"
	receiving role = "receiving"
	received  role = "received"
)

// record is the row schema.MetaMove. It is zero if the store never took part in a copy.
type record struct {
	ID   string `json:"id"`
	Role role   `json:"role"`
	Peer string `json:"peer"` // the other side's name

	// Before is the source's metadata before it was sealed.
	Before cluster.Info `json:"before,omitzero"`
	// Next is the key, without the prefix, at which the destination continues.
	Next []byte `json:"next,omitempty"`
	// Result is set when the destination has received the ledger.
	Result Result `json:"result,omitzero"`
}

// update runs a transaction that may change the side's record, and returns the record. An empty ID deletes it. Every
// write reads the record, so concurrent runs and late commits conflict.
func (s *Side) update(ctx context.Context, fn func(kv.Tx, *record) error) (rec record, err error) {
	key := s.keys.Meta(schema.MetaMove)
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		rec = record{}
		stored, exists, err := tx.Get(key).Wait()
		if err != nil {
			return err
		}
		if exists {
			if err := json.Unmarshal(stored, &rec); err != nil {
				return schema.Corrupt("record of a copy", err)
			}
		}
		if err := fn(tx, &rec); err != nil {
			return err
		}
		changed, err := json.Marshal(rec)
		if rec.ID == "" && exists {
			tx.Clear(key)
		} else if rec.ID != "" && !slices.Equal(changed, stored) {
			tx.Set(key, changed)
		}
		return err
	})
	if err != nil {
		return rec, fmt.Errorf("%s: %w", s.name, err)
	}
	return rec, nil
}

func (s *Side) record(ctx context.Context) (record, error) {
	return s.update(ctx, func(kv.Tx, *record) error { return nil })
}

var errInterfered = errors.New("another run has finished or aborted this copy")

// receive is update for the destination of the unfinished copy id.
func (s *Side) receive(ctx context.Context, id string, fn func(kv.Tx, *record)) (record, error) {
	return s.update(ctx, func(tx kv.Tx, rec *record) error {
		if rec.ID != id || rec.Role != receiving {
			return errInterfered
		}
		fn(tx, rec)
		return nil
	})
}

// all returns the range of the ledger's keys. Each starts with a table's name, a tuple string, so the range excludes
// ledgers whose prefix extends this one.
func (s *Side) all() kv.Range { return kv.PrefixRange(s.keys.Absolute([]byte{0x02})) }

// reset leaves a destination sealed and otherwise empty, except for its record.
func (s *Side) reset(tx kv.Tx, rec *record) {
	all, kept := s.all(), s.keys.Meta(schema.MetaMove)
	tx.ClearRange(kv.Range{Begin: all.Begin, End: kept})
	tx.ClearRange(kv.Range{Begin: kv.After(kept), End: all.End})
	tx.Set(s.keys.Meta(schema.MetaFormat), schema.EncodeFormat(schema.MaxFormat))
	s.setIncarnation(tx, 0, schema.FormatSealed)
	rec.Next = nil
}

func (s *Side) setIncarnation(tx kv.Tx, incarnation, format uint64) {
	tx.Set(s.keys.Meta(schema.MetaIncarnation), schema.EncodeIncarnation(incarnation, format))
}

// unsealAs makes the store usable with a new incarnation, which it returns. Like a restore, it takes the number from
// the clock, because restored backups of the ledger may have used the next ones.
func (s *Side) unsealAs(tx kv.Tx, before cluster.Info, standby bool) uint64 {
	incarnation := max(before.Incarnation+1, uint64(max(0, s.db.Now().Unix())))
	s.setIncarnation(tx, incarnation, before.Format)
	live := incarnation
	if standby {
		live = before.Incarnation
	}
	tx.Set(s.keys.Meta(schema.MetaLive), binary.BigEndian.AppendUint64(nil, live))
	return incarnation
}
