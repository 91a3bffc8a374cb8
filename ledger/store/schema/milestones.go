package schema

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// milestoneBucket stands for the bucket of a tenant's milestones, and so selects the tenant's partition.
func milestoneBucket(tenant string) ledger.BucketID {
	return ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant}}
}

// milestoneStream identifies the milestones that can share an outbox row.
type milestoneStream struct {
	tenant    string
	partition uint64
}

func (s milestoneStream) compare(other milestoneStream) int {
	return cmp.Or(cmp.Compare(s.tenant, other.tenant), cmp.Compare(s.partition, other.partition))
}

// streamOf returns the stream of an order and its payments.
func streamOf(o *order.Row) milestoneStream {
	if o.OwnPartition {
		return milestoneStream{o.Tenant, ledger.Hash64(0, o.Tenant, o.ID) >> 32 % Partitions}
	}
	return milestoneStream{o.Tenant, PartitionOf(milestoneBucket(o.Tenant))}
}

// Milestones collects the milestones of one transaction. The zero value is empty.
type Milestones struct {
	byStream map[milestoneStream][]event.Milestone
}

// AddOfOrder adds milestones of an order or its payments.
func (m *Milestones) AddOfOrder(o *order.Row, added ...event.Milestone) {
	if len(added) == 0 {
		return
	}
	if m.byStream == nil {
		m.byStream = map[milestoneStream][]event.Milestone{}
	}

	stream := streamOf(o)
	m.byStream[stream] = append(m.byStream[stream], added...)
}

// Add adds milestones to their tenant's partition.
func (m *Milestones) Add(tenant string, added ...event.Milestone) {
	m.AddOfOrder(&order.Row{Tenant: tenant}, added...)
}

// IsEmpty reports whether no milestone has been added.
func (m *Milestones) IsEmpty() bool { return len(m.byStream) == 0 }

// Put appends the milestones to the outbox (format 4). pointers is the number of outbox rows that the transaction has
// written so far. The caller signals them.
func (m *Milestones) Put(keys *Keys, tx kv.Tx, incarnation uint64, pointers int, at time.Time) {
	if m.IsEmpty() {
		return
	}

	for _, stream := range slices.SortedFunc(maps.Keys(m.byStream), milestoneStream.compare) {
		for rest := m.byStream[stream]; len(rest) > 0; pointers++ {
			var value []byte
			value, rest = EncodeMilestones(stream.tenant, at, rest)
			key, offset := keys.Outbox(incarnation, stream.partition, uint16(pointers))
			tx.SetStampedKey(key, offset, value)
		}
	}
}

// PutMilestones is like [Milestones.Put] for milestones that belong in their tenant's partition.
func (s *Keys) PutMilestones(tx kv.Tx, incarnation uint64, pointers int, at time.Time, byTenant map[string][]event.Milestone) {
	var all Milestones
	for tenant, milestones := range byTenant {
		all.Add(tenant, milestones...)
	}
	all.Put(s, tx, incarnation, pointers, at)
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

// milestoneVerdict follows that mark, and tags the verdict of a paid order (format 11).
const milestoneVerdict tag = 102

func (e *enc) milestone(m *event.Milestone) {
	e.tagged(milestoneTotal, m.Total != nil, func() { e.svarint(*m.Total) })
	e.mark(milestoneResent, m.Resent)
	e.tagged(milestoneVerdict, m.Verdict != 0, func() { e.uvarint(uint64(m.Verdict)) })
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
		var verdict ledger.Verdict
		d.tagged(milestoneVerdict, func() { verdict = ledger.Verdict(d.bounded(uint64(ledger.VerdictReview))) })

		m := event.Milestone{
			Kind: event.MilestoneKind(d.bounded(uint64(event.OrderOwed))), Sequence: d.uvarint(), Order: d.str(),
			Revision: d.uvarint(), Payment: d.str(), Refund: d.str(), Amount: d.svarint(), Currency: d.str(),
			Correlation: d.str(), Total: total, Verdict: verdict, Resent: resent,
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
