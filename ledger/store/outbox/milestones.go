package outbox

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// hasMilestones reports whether the row holds its events itself, instead of referring to a block.
func (p *pointer) hasMilestones() bool { return p.first == 0 }

func (p *pointer) hasMilestonesFor(f *event.Filter) bool {
	return p.hasMilestones() && !bundles.IsFiller(p.bucket, p.first) && f.WantsMilestones(p.bucket.Budget.Tenant)
}

func (p *pointer) milestoneTime() (time.Time, error) {
	at, err := schema.DecodeMilestoneTime(p.value)
	return at, schema.CorruptIf("milestones", err)
}

// readBlock starts reading the block that p refers to. It returns nil if there is none.
func (s *Outbox) readBlock(r kv.Reader, p *pointer) kv.Value {
	if p.hasMilestones() {
		return nil
	}
	return r.Get(s.keys.Block(p.bucket, p.first))
}

// milestonesOf returns the events of a row of milestones.
func (s *Outbox) milestonesOf(p *pointer) ([]*event.Event, error) {
	milestones, at, err := schema.DecodeMilestones(p.value)
	if err != nil {
		return nil, schema.Corrupt("milestones", err)
	}
	events := make([]*event.Event, len(milestones))
	for i := range milestones {
		m := &milestones[i]
		events[i] = &event.Event{Source: s.source, At: p.at, Bucket: p.bucket, Currency: m.Currency, Time: at, Milestone: m}
		events[i].At.Index += uint32(i)
	}
	return events, nil
}

// parkedValue encodes a parked event. A milestone is copied, because its outbox row will be trimmed.
func parkedValue(e *event.Event) []byte {
	if e.Milestone == nil {
		return schema.EncodeParkedEvent(e.Bucket, e.Entry.Seq-uint64(e.At.Index))
	}
	value, _ := schema.EncodeMilestones(e.Bucket.Budget.Tenant, e.Time, []event.Milestone{*e.Milestone})
	return value
}
