package schema

import (
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// milestoneBucket stands for the bucket of a tenant's milestones, and so selects their partition.
func milestoneBucket(tenant string) ledger.BucketID {
	return ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant}}
}

// PutMilestones appends milestones to the outbox (format 4). pointers is the number of outbox rows that the transaction
// has written so far.
func (s *Keys) PutMilestones(tx kv.Tx, incarnation uint64, pointers int, at time.Time, byTenant map[string][]event.Milestone) {
	if len(byTenant) == 0 {
		return
	}
	for _, tenant := range slices.Sorted(maps.Keys(byTenant)) {
		partition := PartitionOf(milestoneBucket(tenant))
		var value []byte
		for rest := byTenant[tenant]; len(rest) > 0; pointers++ {
			value, rest = EncodeMilestones(tenant, at, rest)
			key, offset := s.Outbox(incarnation, partition, uint16(pointers))
			tx.SetStampedKey(key, offset, value)
		}
		sum := sha256.Sum256(value)
		tx.Set(s.Signal(partition), sum[:8]) // a new value each time, so that watches fire
	}
}

// EncodeMilestones encodes an outbox row with at least one of the milestones, and returns those that did not fit.
func EncodeMilestones(tenant string, at time.Time, all []event.Milestone) (value []byte, rest []event.Milestone) {
	var body enc
	for rest = all; len(rest) > 0 && len(body) < MaxPointerBytes; rest = rest[1:] {
		body.milestone(&rest[0])
	}
	e := make(enc, 0, 32+len(tenant)+len(body))
	e.uvarint(pointerMilestones)
	e.str(tenant)
	e.time(at)
	e.uvarint(uint64(len(all) - len(rest)))
	return append(e, body...), rest
}

// milestoneTotal tags a total, which precedes its milestone's kind (format 7). No kind has this value.
const milestoneTotal tag = 100

// milestoneResent follows the total, and marks the milestone of a resent call (format 8).
const milestoneResent tag = 101

func (e *enc) milestone(m *event.Milestone) {
	e.tagged(milestoneTotal, m.Total != nil, func() { e.svarint(*m.Total) })
	e.mark(milestoneResent, m.Resent)
	e.uvarint(uint64(m.Kind))
	e.uvarint(m.Sequence)
	e.str(m.Order)
	e.uvarint(m.Revision)
	e.str(m.Payment)
	e.str(m.Refund)
	e.svarint(m.Amount)
	e.str(m.Currency)
	e.str(m.Correlation)
	e.uvarint(uint64(len(m.Benefits)))
	for i := range m.Benefits {
		e.benefitAmount(&m.Benefits[i])
	}

	if m.Kind == event.LimitThresholdReached { // format 6
		a := m.LimitAlert
		e.str(a.Limit)
		e.uvarint(uint64(a.Percent))
		e.svarint(a.Used)
		e.svarint(a.Max)
		e.str(a.Currency)
		e.time(a.Renews)
	}
}

// openMilestones decodes the header of an outbox row of milestones.
func openMilestones(v []byte) (_ *dec, tenant string, at time.Time) {
	d := &dec{b: v}
	if d.uvarint() != pointerMilestones {
		d.fail(ErrValue)
	}
	return d, d.str(), d.time()
}

// DecodeMilestoneTime returns the time at which a row of milestones was written.
func DecodeMilestoneTime(v []byte) (time.Time, error) {
	d, _, at := openMilestones(v)
	return at, d.err
}

// DecodeMilestones decodes an outbox row of milestones, which has at least one.
func DecodeMilestones(v []byte) (all []event.Milestone, at time.Time, err error) {
	d, tenant, at := openMilestones(v)
	for range d.bounded(MaxPointerBytes) {
		var total *int64
		d.tagged(milestoneTotal, func() { total = new(d.svarint()) })
		resent := d.mark(milestoneResent)

		m := event.Milestone{
			Kind: event.MilestoneKind(d.bounded(uint64(event.OrderOwed))), Sequence: d.uvarint(), Order: d.str(),
			Revision: d.uvarint(), Payment: d.str(), Refund: d.str(), Amount: d.svarint(), Currency: d.str(),
			Correlation: d.str(), Total: total, Resent: resent,
		}
		for range d.bounded(2 * order.MaxBenefits) {
			m.Benefits = append(m.Benefits, d.benefitAmount(tenant))
		}
		if m.Kind == event.LimitThresholdReached {
			m.LimitAlert = &event.LimitAlert{
				Limit: d.str(), Percent: int(d.bounded(100)), Used: d.svarint(), Max: d.svarint(), Currency: d.str(), Renews: d.time(),
			}
		}
		all = append(all, m)
	}
	if len(all) == 0 {
		d.fail(ErrValue)
	}
	return all, at, d.end()
}
