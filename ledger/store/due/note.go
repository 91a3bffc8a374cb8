package due

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// LaneNotes is the due index section for notes (entries that move no money) waiting to be appended to a budget's
// ledger.
const LaneNotes Lane = schema.LaneNote

// LaneApprovals holds open approval requests, by expiry time.
const LaneApprovals Lane = schema.LaneApproval

// Notes returns up to n of a tenant's due notes, oldest first.
func (s *Store) Notes(ctx context.Context, tenant string, n int) (notes []ledger.Noted, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		notes = nil
		rows, _, err := r.Range(s.keys.DueBy(schema.LaneNote, queue.Place{Tenant: tenant}, s.db.Now()), kv.RangeOptions{Limit: n}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			note, err := s.keys.ReadNote(row.Key)
			if err != nil {
				return schema.Corrupt("note", err)
			}
			notes = append(notes, note)
		}
		return nil
	})
	return notes, err
}

// Told removes notes from the queue. Call it once they have been appended to their ledgers.
func (s *Store) Told(ctx context.Context, notes []ledger.Noted) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		for i := range notes {
			tx.Clear(s.keys.Note(&notes[i]))
		}
		return nil
	})
}
