package outbox

import (
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ParkedEventsCase returns the case for a sink with parked events that are no longer retried.
func ParkedEventsCase(id schema.SinkID) casefile.Case {
	return casefile.Case{Tenant: id.Tenant, Kind: casefile.EventsParked, Subject: id.Name, Evidence: "its receiver rejects events, which blocks later events with the same key"}
}

// openParkedCase opens the sink's case after automatic retries of a parked key have stopped.
func (s *Outbox) openParkedCase(tx kv.Tx, id schema.SinkID) error {
	return s.cases.Change(tx, s.db.Now(), nil, []casefile.Case{ParkedEventsCase(id)}, "")
}

// closeParkedCase closes the sink's case if no parked key remains. Call it after deleting a key's row.
func (s *Outbox) closeParkedCase(tx kv.Tx, id schema.SinkID, reason string) error {
	c := ParkedEventsCase(id)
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
