package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Consecutive ADJUST entries of an attempt share one receipt, so they cannot be matched with receipts individually.
// Instead, they form a chain: each entry is referenced by the next, and the last by the receipt. The audit matches each
// entry with that reference, and compares the amounts as a sum of fingerprints per bucket.

// visitAdjustEntry checks an ADJUST entry and records it for matching.
func (a *audit) visitAdjustEntry(k *bucketAudit, e *schema.RawEntry) {
	key := ledger.OrderKey{Tenant: k.ID.Budget.Tenant, Order: string(e.Order), Benefit: string(e.Benefit)}
	if e.Delta != (ledger.Balances{Available: -e.Delta.Reserved, Reserved: e.Delta.Reserved}) {
		a.report(checkTransition, "entry %d of bucket %s is an ADJUST with a change of %s", e.Seq, k.ID, formatBalances(e.Delta))
	}
	a.matchAdjustment(left, &k.bucketRef, key, e.Attempt, e.Seq, e.EventSeq)
	if e.RefersTo != 0 {
		a.matchAdjustment(right, &k.bucketRef, key, e.Attempt, e.RefersTo, e.EventSeq-1)
	}
	a.sumAdjustment(&k.bucketRef, key, e.Attempt, e.Delta.Reserved)
}

// matchAdjustment adds an ADJUST entry (left side), or a reference to one (right side), to the transitions matcher.
func (a *audit) matchAdjustment(s side, k *bucketRef, key ledger.OrderKey, attempt uint32, seq uint64, event uint32) {
	if seq <= k.archived || len(k.damaged) > 0 {
		return
	}
	fp := a.fp.start('J').num(k.hash).num(seq).str(key.Order).str(key.Benefit).num(uint64(attempt)).num(uint64(event)).sum()
	if a.transitions.add(s, fp) {
		problem := "has no matching receipt"
		if s == right {
			problem = "is missing or different"
		}
		a.transitions.keep(s, fp, matchItem{text: fmt.Sprintf("entry %d of bucket %s (ADJUST of %s, attempt %d, event %d) %s", seq, k.id, key, attempt, event, problem)})
	}
}

// sumAdjustment adds amount times the attempt's fingerprint to k.adjusted. Entries add their amounts and receipts
// subtract theirs, so the sum ends at zero if they agree.
func (a *audit) sumAdjustment(k *bucketRef, key ledger.OrderKey, attempt uint32, amount int64) {
	if !a.exact {
		k.adjusted.addTimes(a.fp.start('j').str(key.Order).str(key.Benefit).num(uint64(attempt)).sum(), amount)
	}
}

// compareAdjustments checks that a bucket's ADJUST entries and their receipts add up to the same amounts. It skips
// buckets with archived or damaged entries.
func (a *audit) compareAdjustments(k *bucketAudit) {
	if k.adjusted != (fingerprint{}) && k.isComplete() {
		a.report(checkTransition, "the ADJUST entries of bucket %s do not add up to the changes that the receipts of their reservations record", k.ID)
	}
}

// rewindAdjustments handles a cart that changed during the audit, so that one receipt covers entries both before and
// after the bucket's cut. It follows the chain of entries back to the cut and replaces the receipt in steps with a
// copy that covers only the entries in the snapshot.
func (a *audit) rewindAdjustments(ctx context.Context, k *bucketRef, steps []step) error {
	for i := range steps {
		st := &steps[i]
		if k == nil || st.entry.Seq <= k.head || st.receipt.Adjustment == nil {
			continue
		}
		rc, adj, en := *st.receipt, *st.receipt.Adjustment, st.entry
		for en.Seq > k.head && adj.Entries > 1 {
			newer := &views.Entry{Bucket: k.id, Entry: ledger.Entry{Seq: en.Seq}}
			err := a.s.db.Read(ctx, func(r kv.Reader) error { return a.s.EntriesAt(r, []*views.Entry{newer}) })
			if schema.IsCorrupt(err) {
				return nil // checkAbove reports the missing entry
			}
			if err != nil {
				return err
			}
			en.Seq, en.Delta.Reserved, rc.Outcome.Held = newer.RefersTo, en.Delta.Reserved-newer.Delta.Reserved, rc.Outcome.Held-newer.Delta.Reserved
			adj.Entries, adj.Event = adj.Entries-1, adj.Event-1
		}
		if en.Seq <= k.head {
			k.grantsUnknown = k.grantsUnknown || len(rc.Grants) > 0
			st.later, rc.Adjustment = st.receipt.Adjustment.Entries-adj.Entries, &adj
			st.receipt, st.entry = &rc, en
		}
	}
	return nil
}

// visitAdjustStep records a receipt for one or more ADJUST entries in the snapshot, so that it can be matched with
// them.
func (a *audit) visitAdjustStep(res *ledger.Reservation, k *bucketRef, st *step, cut *rowCut) {
	adj := st.receipt.Adjustment
	cut.events, cut.newer = cut.events+st.later, cut.newer+st.later
	cut.adjusted = append(cut.adjusted, adj)
	a.count(uint64(adj.Entries), checkTransition)
	a.matchAdjustment(right, k, res.Key, st.entry.Attempt, st.entry.Seq, adj.Event)
	a.sumAdjustment(k, res.Key, st.entry.Attempt, -st.entry.Delta.Reserved)
}

// isAdjustment reports whether event n of the reservation is an ADJUST entry. The event numbers of ADJUST entries are
// checked separately, by matchAdjustment.
func (c *rowCut) isAdjustment(n uint32) bool {
	for _, adj := range c.adjusted {
		if n <= adj.Event && n+adj.Entries > adj.Event {
			return true
		}
	}
	return false
}

// adjust applies the receipt of one or more adjustments.
func (t *trace) adjust(rc *ledger.Receipt) (violation string) {
	o := &rc.Outcome
	if !t.state.HasLeg() || t.state == ledger.StateRejected || o.Held < 0 { // a commit of the order can take an ended hold again
		violation = fmt.Sprintf("adjusts a hold to %d in state %s", o.Held, t.state)
	}
	t.held, t.lapsed, t.released, t.amount = o.Held, 0, 0, o.Amount
	switch {
	case o.Held == 0 && t.commitSeq == 0 && o.State == ledger.StateReleased:
		t.state, t.released = ledger.StateReleased, o.Amount
		return violation
	case o.Held > 0 || t.commitSeq == 0:
		t.state = ledger.StateReserved
	default:
		t.refund(0) // recompute the state
	}
	if o.Amount != t.held+t.committed {
		violation = fmt.Sprintf("records an amount of %d, with %d held and %d committed", o.Amount, t.held, t.committed)
	}
	return violation
}
