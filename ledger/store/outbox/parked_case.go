package outbox

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// parkedEventsCase returns the case for a sink with parked events that are no longer retried.
func parkedEventsCase(id schema.SinkID) casefile.Case {
	return casefile.Case{Tenant: id.Tenant, Kind: casefile.EventsParked, Subject: id.Name, Evidence: "its receiver rejects events, which blocks later events with the same key"}
}

// openParkedCase opens the sink's case after automatic retries of a parked key have stopped.
func (s *Outbox) openParkedCase(tx kv.Tx, id schema.SinkID) error {
	return s.cases.Change(tx, s.db.Now(), nil, []casefile.Case{parkedEventsCase(id)}, "")
}

// closeParkedCase closes the sink's case if no parked key remains. Call it after deleting a key's row.
func (s *Outbox) closeParkedCase(tx kv.Tx, id schema.SinkID, reason string) error {
	c := parkedEventsCase(id)
	cur, err := s.cases.Find(tx, id.Tenant, c.ID())
	if err != nil || cur == nil || cur.State == casefile.Closed {
		return err
	}
	rows, _, err := tx.Range(s.keys.ParkedOf(id).Uint(schema.ParkedKeys).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(rows) > 0 {
		return err
	}
	return s.cases.Change(tx, s.db.Now(), []casefile.Case{c}, nil, reason)
}

// OpenParkedCases opens cases for sinks whose events were parked by a version that predates such cases.
func (s *Outbox) OpenParkedCases(ctx context.Context) error {
	sinks, err := s.Sinks(ctx, "")
	if err != nil {
		return err
	}
	for i := range sinks {
		id := sinks[i].SinkID
		keys, _, err := s.ParkedKeys(ctx, id, db.Page{})
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(keys, func(k schema.ParkedKey) bool { return !k.Retrying }) {
			continue
		}
		if err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return s.openParkedCase(tx, id) }); err != nil {
			return err
		}
	}
	return nil
}
