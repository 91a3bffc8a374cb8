package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxExplained is the maximum number of benefits per explanation.
	maxExplained = 1000
	// EntriesPerTx is the number of entries fetched per transaction. Fetching an entry reads its whole block, which may
	// be up to 64 KiB.
	EntriesPerTx = 16
)

// Explain returns the timeline of an order, or of one of its benefits: a description of each receipt with the ledger
// entry that it wrote, in time order.
//
// The timeline includes events that moved no funds: rejections, tombstones, voided commands, and duplicate or rejected
// commands from the call log (package calls). An order that appears only in the call log has a timeline but no
// reservation. The timeline also includes the order's cases and the rejected benefits of its latest cart revision. When
// the whole order is explained, it includes payments, pending facts, approvals and sagas as well. Explain returns
// RESERVATION_NOT_FOUND if nothing is known about the order.
func (s *Views) Explain(ctx context.Context, tenant, order, benefit string) (*Explanation, error) {
	ex := &Explanation{Order: order}
	var err error
	if ex.Reservations, err = s.Order(ctx, tenant, order, benefit); err != nil {
		return nil, err
	}
	calls, err := s.calls.Of(ctx, tenant, order, benefit)
	if err != nil {
		return nil, err
	}
	orderCases, _, err := s.cases.List(ctx, cases.Query{Tenant: tenant, Order: order}, db.Page{Size: maxExplained})
	if err != nil {
		return nil, err
	}
	if err := s.addRelatedEvents(ctx, ex, ledger.OrderKey{Tenant: tenant, Order: order, Benefit: benefit}, calls); err != nil {
		return nil, err
	}
	hasRow := false
	if benefit == "" {
		hasRow, err = s.addHistory(ctx, ex, tenant)
	}
	if err != nil {
		return nil, err
	}
	if records := len(ex.Reservations) + len(calls) + len(orderCases) + len(ex.Timeline); records == 0 && !hasRow {
		r := &ledger.Rejection{Code: ledger.ReservationNotFound, Field: "order_id", Value: fmt.Sprintf("%.40q", order), Message: "has no reservation"}
		if benefit != "" {
			r.Message = fmt.Sprintf("has no reservation of benefit %.40q", benefit)
		}
		return nil, r
	}
	if open := slices.DeleteFunc(slices.Clone(orderCases), func(c casefile.Case) bool { return !needsRecords(c) }); len(open) > 0 {
		if err := s.readRecords(ctx, ex, tenant, open); err != nil {
			return nil, err
		}
	}
	reader := s.ReadArchive()
	defer reader.Close()
	if err := reader.restore(ctx, ex, tenant); err != nil {
		return nil, err
	}
	codes, err := s.codeNames(ctx, tenant, ex.Reservations)
	if err != nil {
		return nil, err
	}
	for i := range ex.Reservations {
		res := &ex.Reservations[i]
		for j := range res.Attempts {
			addReceiptEvents(ex, res, &res.Attempts[j], codes[res.Attempts[j].RedeemedCode()])
		}
	}
	if err := s.addLineDetails(ctx, ex); err != nil {
		return nil, err
	}
	addCallEvents(ex, calls)
	addCaseEvents(ex, orderCases)
	slices.SortStableFunc(ex.Timeline, func(a, b TimelineEvent) int { return a.Time.Compare(b.Time) })
	return ex, s.fetchEntries(ctx, ex.Timeline, reader)
}

// addRelatedEvents appends, unsorted, the rejected benefits of an order's latest cart revision and, if k.Benefit is
// empty, the events of the order's payments, pending facts, approvals and sagas.
func (s *Views) addRelatedEvents(ctx context.Context, ex *Explanation, k ledger.OrderKey, calls []schema.Calls) error {
	if k.IsCharge() {
		return nil
	}
	type source = func(r kv.Reader, tenant, order string) ([]TimelineEvent, error)
	sources := []source{func(r kv.Reader, _, _ string) ([]TimelineEvent, error) { return s.revisionEvents(r, k, calls) }}
	if k.Benefit == "" {
		sources = append(sources, s.paymentEvents, s.pendingFactEvents, s.approvalEvents, func(r kv.Reader, tenant, order string) ([]TimelineEvent, error) {
			return s.sagaEvents(r, tenant, order, ex.Reservations)
		})
	}
	var events [][]TimelineEvent
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		events, err = db.Gather(r, sources, func(r kv.Reader, read source) ([]TimelineEvent, error) { return read(r, k.Tenant, k.Order) })
		return err
	})
	ex.Timeline = append(ex.Timeline, slices.Concat(events...)...)
	return err
}

// Order returns the reservation of one benefit of an order, or of all benefits if benefit is empty.
func (s *Views) Order(ctx context.Context, tenant, order, benefit string) (out []ledger.Reservation, err error) {
	rng := s.keys.OrderPrefix(tenant, order).All()
	if benefit != "" {
		rng = kv.KeyRange(s.keys.Reservation(ledger.OrderKey{Tenant: tenant, Order: order, Benefit: benefit}))
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		out = nil
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: maxExplained}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			res, err := s.keys.DecodeReservationRow(row)
			if err != nil {
				return err
			}
			out = append(out, *res)
		}
		return nil
	})
	return out, err
}

// addReceiptEvents appends an attempt's receipts to the timeline. code is the name of its coupon code, if any.
func addReceiptEvents(ex *Explanation, res *ledger.Reservation, a *ledger.Attempt, code string) {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		ev := TimelineEvent{Time: rc.Outcome.At, Benefit: res.Key.Benefit, Attempt: a.Number, Op: rc.Op, Text: describeReceipt(a, rc) + describeCode(code, rc), id: rc.ID}
		ev.Refused, ev.codeRefused = rc.Rejection != "", rc.CodeReason != ""
		if rc.Outcome.Seq > 0 {
			ev.Entry = &Entry{Bucket: rc.Outcome.Bucket, Entry: ledger.Entry{Seq: rc.Outcome.Seq}}
		}
		ex.Timeline = append(ex.Timeline, ev)
	}
}

// fetchEntries fills in a timeline's entries from the store or the archive. Blocks are immutable, so the reads can
// span several transactions.
func (s *Views) fetchEntries(ctx context.Context, events []TimelineEvent, reader *Reading) error {
	var entries []*Entry
	for i := range events {
		if events[i].Entry != nil {
			entries = append(entries, events[i].Entry)
		}
	}
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)
	for part := range slices.Chunk(entries, EntriesPerTx) {
		g.Go(func() error { return s.db.Read(ctx, func(r kv.Reader) error { return s.EntriesAt(r, part) }) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for i := range events {
		ev := &events[i]
		if ev.Entry == nil || !ev.Entry.Time.IsZero() {
			continue
		}
		err := reader.loadEntry(ctx, ev.Entry)
		if r := (*ledger.Rejection)(nil); errors.As(err, &r) && r.Code == ledger.Gone {
			ev.Text += fmt.Sprintf(" (entry %d of bucket %s is archived: %s)", ev.Entry.Seq, ev.Entry.Bucket, r.Message)
			ev.Entry, err = nil, nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// EntriesAt fills in entries from their bucket and sequence number, with one reverse read each. Archived entries keep
// a zero Time.
func (s *Views) EntriesAt(r kv.Reader, entries []*Entry) error {
	return db.Interleave(r, len(entries), func(r kv.Reader, i int) error {
		en := entries[i]
		b, err := s.awaitBlock(s.LastBlock(r, en.Bucket, en.Seq), en.Seq)
		if err != nil {
			return err
		}
		if b != nil {
			en.Entry, en.Time = b.Entries[en.Seq-b.First], b.Time
			return nil
		}
		begin, err := s.Begin(r, en.Bucket)
		if err != nil || en.Seq <= begin.Seq {
			return err
		}
		return schema.Corrupt("entry", fmt.Errorf("a receipt refers to entry %d of bucket %s, which is missing", en.Seq, en.Bucket))
	})
}

// describeReceipt returns the timeline text for a receipt.
func describeReceipt(a *ledger.Attempt, rc *ledger.Receipt) string {
	if rc.IsWithdrawal() {
		return "withdrawn after its hold had ended"
	}
	if rc.Void {
		return fmt.Sprintf("%s%s voided after a caller lost the response", rc.Op, IDSuffix(rc))
	}
	if text := describeCharge(a, rc); text != "" {
		return text + describeGrants(rc, a.Leg.Currency)
	}
	return describeBenefit(a, rc) + describeGrants(rc, a.Leg.Currency)
}

// describeBenefit returns the timeline text for an order command, whether the command took effect or was rejected.
func describeBenefit(a *ledger.Attempt, rc *ledger.Receipt) string {
	o, cur := &rc.Outcome, a.Leg.Currency
	amount := formatMoney(o.Amount, cur)
	switch rc.Op {
	case ledger.OpReserve:
		return describeReserve(a, rc)
	case ledger.OpCommit:
		return describeCommit(a, rc)
	case ledger.OpAdjust:
		return describeAdjustment(a, rc)
	case ledger.OpExtend:
		return describeExtend(a, rc)
	case ledger.OpRelease:
		if o.State == ledger.StateCancelled {
			return fmt.Sprintf("cancelled%s before any reserve arrived; a later reserve of this attempt is rejected", IDSuffix(rc))
		}
		return fmt.Sprintf("released %s%s back to the %s%s", amount, IDSuffix(rc), payerOf(a), committedSuffix(o, cur))
	case ledger.OpExpire:
		return fmt.Sprintf("expired: %s returned to the %s%s", amount, payerOf(a), committedSuffix(o, cur))
	case ledger.OpReclaim:
		return fmt.Sprintf("reclaimed %s%s from available: the order was paid late", amount, IDSuffix(rc))
	case ledger.OpReverse:
		if o.Committed == 0 {
			return fmt.Sprintf("refunded the zero-cost use%s; it no longer counts toward limits", IDSuffix(rc))
		}
		if rc.Sink != nil {
			return fmt.Sprintf("refunded %s%s to bucket %s, because the budget is closed; %s of %s refunded",
				amount, IDSuffix(rc), *rc.Sink, formatMoney(o.Reversed, cur), formatMoney(o.Committed, cur))
		}
		return fmt.Sprintf("refunded %s%s to the %s; %s of %s refunded",
			amount, IDSuffix(rc), payerOf(a), formatMoney(o.Reversed, cur), formatMoney(o.Committed, cur))
	case ledger.OpReinstate:
		from := "available"
		if rc.Sink != nil {
			from = "bucket " + rc.Sink.String()
		}
		return fmt.Sprintf("refund%s undone: %s taken from %s again; %s of %s refunded", IDSuffix(rc), amount, from, formatMoney(o.Reversed, cur), formatMoney(o.Committed, cur))
	default:
		return rc.Op.String()
	}
}

// describeExtend returns the timeline text for an extension. A hold is never shortened, so the extension had no effect
// if an earlier receipt has the same expiry.
func describeExtend(a *ledger.Attempt, rc *ledger.Receipt) string {
	o := &rc.Outcome
	for i := range a.Receipts {
		earlier := &a.Receipts[i]
		if earlier == rc {
			break
		}
		if earlier.Outcome.State == ledger.StateReserved && earlier.Outcome.Expires.Equal(o.Expires) {
			return fmt.Sprintf("extension%s had no effect: already held until %s", IDSuffix(rc), FormatExpiry(o))
		}
	}
	return fmt.Sprintf("extended%s, now held until %s", IDSuffix(rc), FormatExpiry(o))
}

func describeReserve(a *ledger.Attempt, rc *ledger.Receipt) string {
	o, cur := &rc.Outcome, a.Leg.Currency
	if rc.Rejection != "" {
		return describeRejection(a, rc, payerOf(a))
	}
	amount := formatMoney(o.Amount, cur)
	switch {
	case o.Amount == 0:
		amount = "a zero-cost use"
	case rc.UpTo():
		amount += " (up to " + formatMoney(rc.RequestedAmount(), cur) + ")"
	}
	return fmt.Sprintf("reserved %s of %s %s for %s, until %s",
		amount, payerOf(a), o.Bucket.Budget, formatDuration(o.Expires.Sub(a.Created)), FormatExpiry(o))
}

func describeCommit(a *ledger.Attempt, rc *ledger.Receipt) string {
	o, cur := &rc.Outcome, a.Leg.Currency
	switch {
	case rc.Increases():
		return fmt.Sprintf("increased by %s%s; %s committed in total", formatMoney(o.Amount, cur), IDSuffix(rc), formatMoney(o.Committed, cur))
	case o.Late && rc.Op == ledger.OpSettle && schema.ReceiptOf(a, ledger.OpExpire, "") == nil:
		return fmt.Sprintf("committed %s%s after the release, taken from available again", formatMoney(o.Amount, cur), IDSuffix(rc))
	case o.Late:
		return fmt.Sprintf("committed %s%s after expiry: a late commit, taken from available again", formatMoney(o.Amount, cur), IDSuffix(rc))
	case o.Held > 0:
		return fmt.Sprintf("committed %s%s in part; %s still held", formatMoney(o.Amount, cur), IDSuffix(rc), formatMoney(o.Held, cur))
	case o.Committed > a.Leg.Amount:
		return fmt.Sprintf("committed %s%s, which is %s above what was reserved", formatMoney(o.Amount, cur), IDSuffix(rc), formatMoney(o.Committed-a.Leg.Amount, cur))
	default:
		return fmt.Sprintf("committed %s%s", formatMoney(o.Amount, cur), IDSuffix(rc))
	}
}

// committedSuffix describes the amount that stays committed after the rest of a hold is returned.
func committedSuffix(o *ledger.Outcome, cur string) string {
	if o.Committed == 0 {
		return ""
	}
	return fmt.Sprintf("; %s stays committed", formatMoney(o.Committed, cur))
}

// formatDuration formats d without trailing zero minutes and seconds.
func formatDuration(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

// FormatExpiry formats an outcome's expiry time for display.
func FormatExpiry(o *ledger.Outcome) string {
	return o.Expires.UTC().Format("2006-01-02 15:04:05.000 UTC")
}

// IDSuffix formats a receipt's ID as a suffix such as " (payment p-1)". It returns "" if there is no ID.
func IDSuffix(rc *ledger.Receipt) string {
	if rc.ID == "" {
		return ""
	}
	word := "operation"
	switch rc.Op {
	case ledger.OpCommit:
		word = "payment"
	case ledger.OpReverse, ledger.OpReinstate:
		word = "refund"
	}
	return fmt.Sprintf(" (%s %s)", word, rc.ID)
}

// formatMoney formats minor units with their currency, as in "45.17 BRL".
func formatMoney(v int64, currency string) string {
	decimals := ledger.Digits(currency)
	sign, abs := "", uint64(v)
	if v < 0 {
		sign, abs = "-", -uint64(v)
	}
	s := fmt.Sprintf("%0*d", decimals+1, abs)
	if decimals > 0 {
		s = s[:len(s)-decimals] + "." + s[len(s)-decimals:]
	}
	if currency != "" {
		s += " " + currency
	}
	return sign + s
}
