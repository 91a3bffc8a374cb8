package views

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxDescribedLines limits the lines listed in the text of a refund.
const maxDescribedLines = 8

// describeCharge returns the timeline text for a receipt of a wallet charge. It returns "" for a command that is not
// specific to wallets; describeBenefit handles those.
func describeCharge(a *ledger.Attempt, rc *ledger.Receipt) string {
	o, cur := &rc.Outcome, a.Leg.Currency
	amount := formatMoney(o.Amount, cur)
	if rc.Stage != 0 {
		return describeTotal(rc, cur)
	}

	switch rc.Op {
	case ledger.OpCharge:
		if rc.Rejection != "" {
			return describeRejection(a, rc, "wallet")
		}
		return fmt.Sprintf("charged %s to wallet %s", amount, o.Bucket.Budget)
	case ledger.OpHold:
		if rc.Rejection != "" {
			return describeRejection(a, rc, "wallet")
		}
		return fmt.Sprintf("held %s of wallet %s for %s, until %s", amount, o.Bucket.Budget, formatDuration(o.Expires.Sub(a.Created)), FormatExpiry(o))
	case ledger.OpRefund:
		if rc.ID != "" {
			return fmt.Sprintf("refunded %s as partial refund %s", amount, rc.ID)
		}
		return fmt.Sprintf("refunded %s, the amount charged", amount)
	case ledger.OpReclaimCharge:
		switch {
		case o.Seq == 0 && o.Late:
			return "delivered late: collected what rejected settlements had asked for"
		case o.Seq == 0:
			return "delivered: the charge stands, nothing moved; a later failure report refunds nothing"
		case schema.ReceiptOf(a, ledger.OpRefund, "") != nil:
			return fmt.Sprintf("delivered late: reversed the refund of %s", amount)
		default:
			return fmt.Sprintf("delivered late: charged the previously held %s from available", amount)
		}
	case ledger.OpSettle:
		return strings.Replace(describeCommit(a, rc), "committed", "settled", 1)
	default:
		return ""
	}
}

// describeTotal returns the timeline text for the step of a total.
func describeTotal(rc *ledger.Receipt, cur string) string {
	o := &rc.Outcome
	text := fmt.Sprintf("%s total of %s: ", strings.ToLower(rc.Stage.String()), formatMoney(rc.Total, cur))
	if rc.Stage == ledger.StageRunning {
		text = "the hold expired with a " + text
	}

	switch {
	case rc.Op == ledger.OpRelease:
		text += "released " + formatMoney(o.Amount, cur)
	case rc.Op == ledger.OpRefund:
		text += "refunded " + formatMoney(o.Amount, cur)
	case o.Amount == 0:
		text += "nothing moved"
	default:
		text += "charged " + formatMoney(o.Amount, cur)
	}

	if o.Unpaid > 0 {
		text += ", and " + formatMoney(o.Unpaid, cur) + " is unpaid"
	}
	return text
}

// describeRejection returns the text for a recorded rejection. The argument source is a word such as "budget" or "wallet".
func describeRejection(a *ledger.Attempt, rc *ledger.Receipt, source string) string {
	o, cur := &rc.Outcome, a.Leg.Currency
	if rc.Rejection == ledger.InsufficientBudget {
		return fmt.Sprintf("refused: %s, %s requested from %s %s, %s available", rc.Rejection, formatMoney(rc.Requested, cur), source, o.Bucket.Budget, formatMoney(rc.Available, cur))
	}
	if len(rc.Limits) > 0 {
		return fmt.Sprintf("refused: %s (%s, %s requested from %s %s)", calls.DescribeLimits(rc.Limits), rc.Rejection, formatMoney(a.Leg.Amount, cur), source, o.Bucket.Budget)
	}
	return fmt.Sprintf("refused: %s, %s requested from %s %s", rc.Rejection, formatMoney(a.Leg.Amount, cur), source, o.Bucket.Budget)
}

// addLineDetails loads the allocations of quoted reservations and appends quote and refund details to their events.
func (s *Views) addLineDetails(ctx context.Context, ex *Explanation) error {
	var quoted []*ledger.Reservation
	var stored []ledger.OrderKey
	for i := range ex.Reservations {
		if res := &ex.Reservations[i]; slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool { return a.Quoted() }) {
			if quoted = append(quoted, res); res.Archive == 0 { // restoring an archived reservation has loaded its allocations
				stored = append(stored, res.Key)
			}
		}
	}
	found, err := db.ReadEach(ctx, s.db, stored, EntriesPerTx, s.AllocationsOf)
	for i := 0; err == nil && i < len(found); i++ {
		if len(found[i]) == 0 { // the reservation was archived after it was read, so look in the archive
			found[i], err = s.Allocations(ctx, stored[i])
		}
		ex.Allocations = append(ex.Allocations, found[i]...)
	}
	for _, res := range quoted {
		addAllocationDetails(ex, res)
	}
	return err
}

func addAllocationDetails(ex *Explanation, res *ledger.Reservation) {
	for i := range ex.Timeline {
		ev := &ex.Timeline[i]
		if ev.Benefit != res.Key.Benefit || ev.Entry == nil {
			continue
		}
		for j := range ex.Allocations {
			if alloc := &ex.Allocations[j]; alloc.Key == res.Key && alloc.Attempt == ev.Attempt {
				ev.Text += describeLines(res.Attempt(alloc.Attempt), alloc, ev)
			}
		}
	}
}

func describeLines(a *ledger.Attempt, alloc *Allocation, ev *TimelineEvent) string {
	switch ev.Op {
	case ledger.OpReserve, ledger.OpAdjust, ledger.OpCommit:
		if rc := a.QuotedBy(); rc != nil && rc.Outcome.Seq == ev.Entry.Seq {
			return describeQuote(alloc)
		}
	case ledger.OpReverse, ledger.OpReinstate:
		for i := range alloc.Refunds {
			if r := &alloc.Refunds[i]; r.ID == ev.id {
				return describeSplit(a, alloc, &r.Split)
			}
		}
	}
	return ""
}

// describeQuote returns text such as "; quote q-1: 3 lines, funded by brand 60, shop 40".
func describeQuote(alloc *Allocation) string {
	q := &alloc.Quote
	var b strings.Builder
	b.WriteString("; quote")
	if q.ID != "" {
		b.WriteString(" " + q.ID)
	}
	fmt.Fprintf(&b, ": %d lines", len(q.Lines))
	for i, f := range q.Funders {
		if i == 0 {
			b.WriteString(", funded by ")
		} else {
			b.WriteString(", ")
		}
		fmt.Fprintf(&b, "%s %d", f.ID, f.Weight)
	}
	return b.String()
}

// describeSplit returns text such as "; line A ×1 3.33 BRL (brand 2.00, shop 1.33)".
func describeSplit(a *ledger.Attempt, alloc *Allocation, s *ledger.Split) string {
	cur := a.Leg.Currency
	var b strings.Builder
	for i := range s.Lines {
		if i == maxDescribedLines {
			fmt.Fprintf(&b, "; and %d more lines", len(s.Lines)-i)
			break
		}
		l := &s.Lines[i]
		fmt.Fprintf(&b, "; line %s", alloc.Quote.Lines[l.Index].ID)
		if l.Quantity > 0 {
			fmt.Fprintf(&b, " ×%d", l.Quantity)
		}
		b.WriteString(" " + formatMoney(l.Amount(), cur))
		for f, x := range l.Amounts {
			if f >= len(alloc.Quote.Funders) {
				break
			}
			sep := ", "
			if f == 0 {
				sep = " ("
			}
			fmt.Fprintf(&b, "%s%s %s", sep, alloc.Quote.Funders[f].ID, strings.TrimSuffix(formatMoney(x, cur), " "+cur))
			if f == len(l.Amounts)-1 {
				b.WriteString(")")
			}
		}
	}
	return b.String()
}

// payerOf names what pays for an attempt. An attempt from before store format 5 does not record that a wallet does.
func payerOf(a *ledger.Attempt) string {
	switch {
	case a.Charge == nil:
		return "budget"
	case a.RedeemedCode() != "":
		return "gift card"
	default:
		return "wallet"
	}
}

// describeAdjustment returns text such as "after revision 4 it holds 15.00 BRL until …".
func describeAdjustment(a *ledger.Attempt, rc *ledger.Receipt) string {
	o, adj := &rc.Outcome, rc.Adjustment
	text := fmt.Sprintf("after revision %d it holds %s until %s", adj.Revision, formatMoney(o.Held, a.Leg.Currency), FormatExpiry(o))
	switch {
	case adj.Discarded:
		text = fmt.Sprintf("revision %d was rejected; %s returned to the %s", adj.Revision, formatMoney(o.Amount, a.Leg.Currency), payerOf(a))
	case o.State == ledger.StateReleased:
		text = fmt.Sprintf("revision %d removed it from the cart; %s returned to the %s", adj.Revision, formatMoney(o.Amount, a.Leg.Currency), payerOf(a))
	case o.State != ledger.StateReserved:
		text = fmt.Sprintf("after revision %d it holds nothing more", adj.Revision)
	}
	if text += committedSuffix(o, a.Leg.Currency); adj.Entries > 1 {
		text += fmt.Sprintf("; the last of %d changes", adj.Entries)
	}
	return text
}
