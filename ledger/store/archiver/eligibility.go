package archiver

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// orderBatchSize is the number of reservations examined per transaction.
const orderBatchSize = 128

// eligibility is whether a reservation can be archived with a file.
type eligibility uint8

const (
	ineligible eligibility = iota // has or will have a later entry, or can never be archived
	deferred                      // settled, but has pending activity
	eligible
)

// candidate is a reservation considered for archiving, as read by one transaction.
type candidate struct {
	*ledger.Reservation // nil if missing or unreadable
	archive.Order
	eligibility eligibility
	// facts are the order's facts, which are archived together with the order's last benefit.
	facts []fact.Row
	// orderStays is set if the order's row and history outlast its benefits; see keepWithOrder.
	orderStays bool
}

// sharesRows reports whether the candidate's order has rows (facts or a cart) that all its benefits share. Those rows
// are deleted when the order's last benefit is archived.
func (c *candidate) sharesRows() bool { return len(c.facts) > 0 || c.Reservation != nil && c.InCart }

// loadCandidates is readCandidates in a transaction of its own.
func (a *Archiver) loadCandidates(ctx context.Context, f *fileScope, keys []ledger.OrderKey) (candidates []candidate, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		candidates, err = a.readCandidates(r, f, keys)
		return err
	})
	return candidates, err
}

// readCandidates reads reservations and decides which can be archived with f.
func (a *Archiver) readCandidates(r kv.Reader, f *fileScope, keys []ledger.OrderKey) ([]candidate, error) {
	reservationReads := make([]kv.Value, len(keys))
	for i, k := range keys {
		reservationReads[i] = r.Get(a.keys.Reservation(k))
	}
	anySaga := r.Range(a.keys.SagasOf(f.Budget.Tenant).All(), kv.RangeOptions{Limit: 1})
	tables, err := db.MultiTableRanges(r, keys,
		db.Lookup[ledger.OrderKey]{Range: func(k ledger.OrderKey) kv.Range { return a.keys.Allocations(k).All() }},
		db.Lookup[ledger.OrderKey]{Limit: payment.MaxPerOrder, Range: func(k ledger.OrderKey) kv.Range { return a.keys.PaymentsOf(k.Tenant, k.Order).All() }},
		db.Lookup[ledger.OrderKey]{Limit: 2 * fact.MaxPerOrder, Range: func(k ledger.OrderKey) kv.Range { return a.keys.FactsOf(k.Tenant, k.Order).All() }},
		db.Lookup[ledger.OrderKey]{Range: func(k ledger.OrderKey) kv.Range { return a.keys.CasesOfOrder(k.Tenant, k.Order) }},
	)
	if err != nil {
		return nil, err
	}
	allocations, payments, facts, caseRows := tables[0], tables[1], tables[2], tables[3]
	orders, err := a.readOrderRows(r, keys, payments, facts, caseRows)
	if err != nil {
		return nil, err
	}
	sagas, _, err := anySaga.Wait()
	if err != nil {
		return nil, err
	}

	out := make([]candidate, len(keys))
	var involved []int // the eligible candidates that may have pending activity
	for i, k := range keys {
		if err := a.decodeCandidate(&out[i], f, k, reservationReads[i], allocations[i]); err != nil {
			return nil, err
		}
		if out[i].eligibility == eligible && (len(sagas) > 0 || !orders[i].isEmpty()) {
			involved = append(involved, i)
		}
	}

	err = db.Interleave(r, len(involved), func(r kv.Reader, n int) error {
		cand := &out[involved[n]]
		pending, err := a.hasPendingActivity(r, f, cand, orders[involved[n]])
		if err == nil && !pending && len(sagas) > 0 {
			pending, err = a.inSaga(r, cand.Reservation)
		}

		if pending {
			cand.eligibility = deferred
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	return out, db.Interleave(r, len(out), func(r kv.Reader, i int) error { return a.keepWithOrder(r, f, &out[i]) })
}

// decodeCandidate fills in cand as far as a reservation's own rows tell.
func (a *Archiver) decodeCandidate(cand *candidate, f *fileScope, k ledger.OrderKey, row kv.Value, allocations kv.Rows) error {
	raw, ok, err := row.Wait()
	if err != nil || !ok {
		return err
	}
	res, err := schema.DecodeReservation(k, raw)
	if err != nil {
		return nil //nolint:nilerr // the audit reports an unreadable row, which stays in the store for inspection
	}

	cand.Reservation, cand.Order.Reservation = res, res
	cand.Row = archive.Row{Key: unprefixed.Reservation(k), Value: archivedValue(res, raw)}
	if cand.eligibility = ledgerEligibility(f, res); cand.eligibility != eligible {
		return nil
	}
	if f.queued[k] || f.waiting[k] {
		cand.eligibility = deferred
	}

	rows, _, err := allocations.Wait()
	for _, row := range rows {
		cand.More = append(cand.More, archive.Row{Key: a.keys.Relative(row.Key), Value: row.Value}.Clone())
	}
	return err
}

// archivedValue returns the value that a file keeps of a stored reservation. An order's row is not archived.
func archivedValue(res *ledger.Reservation, stored []byte) []byte {
	if res.InlineOrder == "" {
		return slices.Clone(stored)
	}

	alone := *res
	alone.InlineOrder = ""
	return schema.AppendReservation(nil, &alone)
}

// fileScope is an archive file together with the state needed to decide which orders belong in it.
type fileScope struct {
	*schema.ArchiveFile
	// ends holds, by bucket, the sequence number of the last entry in this file or an earlier one.
	ends map[ledger.BucketID]uint64
	// late holds the orders to consider besides those that the file's entries refer to.
	late []ledger.OrderKey
	// queued marks the charges whose task is still open or is a dead letter. findUnfinished sets it.
	queued map[ledger.OrderKey]bool
	// waiting marks the redemptions whose grant waits for approval. findUnfinished sets it too.
	waiting map[ledger.OrderKey]bool
}

// budgetOf returns the budget with which the file would archive a reservation, which may be nil.
func (f *fileScope) budgetOf(res *ledger.Reservation) ledger.BudgetID {
	if f.Shared == nil || res == nil {
		return f.Budget
	}

	for i := range res.Attempts {
		for j := range res.Attempts[i].Receipts {
			if o := &res.Attempts[i].Receipts[j].Outcome; o.Seq != 0 {
				return o.Bucket.Budget
			}
		}
	}
	id, _ := rejectedBy(res)
	return id
}

// findUnfinished marks the orders that have to stay for a task or an approval.
func (a *Archiver) findUnfinished(ctx context.Context, f *fileScope, orders orderSet) (err error) {
	f.queued, err = a.queuedCharges(ctx, f.Budget.Tenant, slices.Collect(maps.Keys(orders)))
	if err != nil {
		return err
	}

	f.waiting, err = a.waitingRedemptions(ctx, f.Budget.Tenant)
	return err
}

// awaitLate waits for rows of [schema.Keys.LateOrders].
func (a *Archiver) awaitLate(read kv.Rows) (keys []ledger.OrderKey, err error) {
	rows, _, err := read.Wait()
	for _, row := range rows {
		k, err := a.keys.ReadLateOrder(row.Key)
		if err != nil {
			return nil, schema.Corrupt("deferred order key", err)
		}
		keys = append(keys, k)
	}
	return keys, err
}

// loadScope returns the scope of a single budget's file.
func (a *Archiver) loadScope(ctx context.Context, f *schema.ArchiveFile) (*fileScope, error) {
	scope := &fileScope{ArchiveFile: f, ends: map[ledger.BucketID]uint64{}}
	err := a.db.Read(ctx, func(r kv.Reader) error {
		lateRead := r.Range(a.keys.LateOrders(f.Budget).All(), kv.RangeOptions{Limit: maxDeferred})
		rows, _, err := r.Range(a.keys.BeginsOf(f.Budget), kv.RangeOptions{}).Wait()
		for i := 0; err == nil && i < len(rows); i++ {
			id, keyErr := a.keys.ReadBegin(rows[i].Key)
			b, err := schema.DecodeBegin(rows[i].Value)
			if err = errors.Join(keyErr, err); err != nil {
				return schema.Corrupt("bucket start record", err)
			}
			scope.ends[id] = b.Seq
		}
		if err == nil {
			scope.late, err = a.awaitLate(lateRead)
		}
		return err
	})
	for i := range f.Cuts {
		scope.ends[ledger.BucketID{Budget: f.Budget, Index: f.Cuts[i].Bucket}] = f.Cuts[i].To
	}
	return scope, err
}

// ledgerEligibility decides eligibility from the reservation row alone: res is eligible if it has no entry after the
// file and no open hold.
func ledgerEligibility(f *fileScope, res *ledger.Reservation) eligibility {
	if res.Archive != 0 {
		return ineligible
	}
	result, budget := eligible, f.budgetOf(res)
	if res.Fence != 0 { // a cart change is in progress
		result = deferred
	}
	for i := range res.Attempts {
		at := &res.Attempts[i]
		if at.State == ledger.StateReserved || at.Leg.Held != 0 {
			return ineligible
		}
		for j := range at.Receipts {
			rc := &at.Receipts[j]
			o := &rc.Outcome
			switch {
			case o.Seq == 0 && !o.At.Before(f.Until): // the receipt has no entry and is not older than the cutoff
				result = deferred
			case o.Seq == 0:
			case o.Bucket.Budget != budget, rc.Sink != nil && rc.Sink.Budget != budget, o.Seq > f.ends[o.Bucket]:
				return ineligible
			}
		}
	}
	return result
}

// hasPendingActivity reports whether any payment, fact or case of an order is open or was settled after the
// file's cutoff. It also adds to cand the facts that would be archived with the order.
func (a *Archiver) hasPendingActivity(r kv.Reader, f *fileScope, cand *candidate, reads orderReads) (bool, error) {
	order := &difference.Order{Tenant: cand.Reservation.Key.Tenant, ID: cand.Reservation.Key.Order}
	var cases []casefile.Case
	caseIndex, _, err := reads.cases.Wait()
	if err == nil {
		err = a.keys.DecodeOrder(order, reads.OrderRows)
	}
	if err == nil {
		cases, err = schema.Cases.ResolveAll(a.keys, r, caseIndex)
	}
	if err == nil {
		err = a.keys.ReadWallets(r, order, order.MeansOfPayment())
	}
	if schema.IsCorrupt(err) {
		return true, nil // an unreadable row needs manual review
	} else if err != nil {
		return false, err
	}
	if slices.ContainsFunc(order.Payments, func(p payment.Payment) bool { return !settledBefore(&p, f.Until) }) ||
		slices.ContainsFunc(order.Facts, func(m fact.Row) bool { return m.State.Open() || !m.Settled.Before(f.Until) }) ||
		slices.ContainsFunc(cases, func(c casefile.Case) bool { return c.State == casefile.Open }) || unreconciled(order, cases) {
		return true, nil
	}
	rows, _, err := reads.Facts.Wait()
	if err != nil {
		return false, err
	}
	for i, m := range order.Facts {
		if m.Source != fact.SourceWork && m.Source != fact.SourcePayment { // task and payment facts stay in the store with their source
			cand.facts = append(cand.facts, m)
			value := slices.Clone(rows[i].Value)
			if m.Code == ledger.LimitReachedCode { // its reason names the customer, and the file is permanent
				m.Reason = "a limit was reached"
				value = schema.EncodeFact(&m)
			}
			cand.More = append(cand.More, archive.Row{Key: slices.Clone(a.keys.Relative(rows[i].Key)), Value: value})
		}
	}
	return false, nil
}

// settledBefore reports whether p and all its refunds were settled before t.
func settledBefore(p *payment.Payment, t time.Time) bool {
	return p.Due.IsZero() && p.State != payment.Created && p.Settled.Before(t) &&
		!slices.ContainsFunc(p.Refunds, func(r payment.Refund) bool { return !r.Settled.Before(t) })
}

// queuedCharges reports, for each charge in keys, whether its task is open or is a dead letter that can be replayed.
// Such a charge must stay in the store, because the task's result may still refund or reclaim it.
func (a *Archiver) queuedCharges(ctx context.Context, tenant string, keys []ledger.OrderKey) (map[ledger.OrderKey]bool, error) {
	queued := map[ledger.OrderKey]bool{}
	for _, k := range keys {
		if k.IsCharge() {
			queued[k] = false
		}
	}
	if len(queued) == 0 {
		return nil, nil
	}
	return queued, a.due.UnfinishedWork(ctx, tenant, func(j *queue.Task) {
		k := ledger.OrderKey{Tenant: tenant, Order: j.Charge.ID, Benefit: ledger.ChargeBenefit}
		if _, ok := queued[k]; ok {
			queued[k] = true
		}
	})
}

// inSaga reports whether a running saga involves the order. It looks for a saga whose ID is the order's ID, the
// correlation ID of an attempt, or the part of a receipt's ID before the last slash.
func (a *Archiver) inSaga(r kv.Reader, res *ledger.Reservation) (bool, error) {
	ids := []string{res.Key.Order}
	for i := range res.Attempts {
		at := &res.Attempts[i]
		ids = append(ids, at.Correlation)
		for j := range at.Receipts {
			ids = append(ids, at.Receipts[j].ID[:max(0, strings.LastIndexByte(at.Receipts[j].ID, '/'))])
		}
	}
	slices.Sort(ids)
	running, err := db.Gather(r, slices.Compact(ids), func(r kv.Reader, id string) (bool, error) {
		if id == "" {
			return false, nil
		}
		g, err := a.due.SagaIn(r, saga.Key{Tenant: res.Key.Tenant, ID: id})
		return g != nil && !g.Finished(), err
	})
	return slices.Contains(running, true), err
}
