package views

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// HistoryEvent is something that was done to an order as a whole, such as a payment, a refund or a write-off.
type HistoryEvent struct {
	// Time is zero for a refund from before store format 8.
	Time          time.Time
	Text, Refund  string
	Undo          bool
	Actor, Reason string

	correlation string
	// isLogged is set for an event of the order's log, which has no reason.
	isLogged bool
}

// addHistory adds what an order's own rows say, and reports whether it has any.
func (s *Views) addHistory(ctx context.Context, ex *Explanation, tenant string) (exists bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		log := r.Range(schema.OrderLog.Prefix(s.keys, tenant, ex.Order).All(), kv.RangeOptions{Limit: maxLogEntries, Reverse: true})
		o, err := s.ReadOrder(r, tenant, ex.Order)
		if err != nil {
			return err
		}

		entries, err := schema.OrderLog.DecodeAll(s.keys, log)
		if err != nil {
			return err
		}

		exists = o.Revision > 0
		credits, err := db.Gather(r, o.History.Owing.Credits, func(r kv.Reader, c revision.Credit) (HistoryEvent, error) {
			return s.creditEvent(r, o, c)
		})
		if err != nil {
			return err
		}

		logged, voids := logEvents(entries)
		ex.Attributes, ex.History = o.CurrentAttributes(), historyOf(o, logged, append(credits, voids...))

		// A refund without a time came after the payment, and before the refunds that have one.
		slices.SortStableFunc(ex.History, func(a, b HistoryEvent) int { return cmp.Or(a.Time, o.Paid).Compare(cmp.Or(b.Time, o.Paid)) })
		return db.Interleave(r, len(ex.History), func(r kv.Reader, i int) error { return s.addReason(r, o, &ex.History[i]) })
	})
	if isUnreadable(err) { // the timeline of its benefits is needed all the more
		return true, nil
	}
	return exists, err
}

// historyOf returns an order's events. Among those of one instant, money comes in before it goes back.
func historyOf(o *order.Order, logged, credits []HistoryEvent) (events []HistoryEvent) {
	if !o.Paid.IsZero() {
		events = append(events, HistoryEvent{Time: o.Paid, Text: describePurchase(o.History)})
	}
	events = append(events, logged...)

	for i := range o.History.Refunds {
		r := &o.History.Refunds[i]
		add := func(act revision.Act, undo bool, verb string) {
			text := describeRefund(o.History, r) + " was " + verb + "."
			if r.Request.NeverReceived {
				text = describeUndoneCollection(o.History, r, undo)
			}
			events = append(events, HistoryEvent{Time: act.At, Text: text, Refund: r.ID, Undo: undo, Actor: act.By, correlation: act.Correlation})
		}

		if !r.Cancelled() {
			add(r.LastAct(), false, "recorded")
			continue
		}
		if r.IsRequested() {
			add(*cmp.Or(r.Made, &revision.Act{}), false, "recorded")
		}
		add(r.LastAct(), true, "undone")
	}
	return append(events, credits...)
}

// describePurchase describes an order's first purchase. With a date, that is a commit of 0.
func describePurchase(h *revision.History) string {
	var first *revision.Payment
	for i := range h.Payments {
		if p := &h.Payments[i]; p.Bought && (first == nil || p.Revision < first.Revision) {
			first = p
		}
	}

	if first != nil {
		r := h.Revisions.Find(first.Revision)
		paidNothing := first.Amount.Stated && first.Amount.Minor == 0
		if r != nil && !r.CollectBy.IsZero() && (r.BoughtOnCredit || paidNothing) {
			return "The order was placed, with its money to be collected later."
		}
	}
	return "The customer paid."
}

// creditEvent describes a payout as store credit. The key of its grant may refer to a reason.
func (s *Views) creditEvent(r kv.Reader, o *order.Order, c revision.Credit) (HistoryEvent, error) {
	value, err := db.RequireRow(r.Get(s.keys.Receipt(o.Tenant, c.Grant)), "receipt of a grant")
	if err != nil {
		return HistoryEvent{}, err
	}
	receipt, err := schema.DecodeBudgetReceipt(o.Tenant, value)
	if err != nil {
		return HistoryEvent{}, schema.Corrupt("receipt of a grant", err)
	}

	given, _ := receipt.Amount() // a void lowers c.Amount, and has its own event
	text := "Store credit of " + formatMoney(given, totalCurrency(o.History)) + " was given."
	return HistoryEvent{Time: receipt.At, Text: text, Actor: receipt.Actor, correlation: c.Grant}, nil
}

// totalCurrency returns the currency of an order's total, or "".
func totalCurrency(h *revision.History) string {
	if current := h.Current(); current != nil && current.Price != nil {
		return current.Price.Currency
	}
	return ""
}

// describeRefund returns the subject of a sentence about r.
func describeRefund(h *revision.History, r *revision.Refund) string {
	request, currency := &r.Request, totalCurrency(h)

	// Without a total, the order does not know the currency.
	money := ""
	if request.PaymentAmount != nil && currency != "" {
		money = " of " + formatMoney(*request.PaymentAmount, currency)
	}
	if request.Payment != "" {
		money += " on payment " + request.Payment
	}

	switch {
	case request.Reversal || r.Reversal != nil:
		return "A reversal" + money
	case request.Goodwill > 0:
		return "Goodwill of " + formatMoney(request.Goodwill, currency)
	case r.Return != nil:
		return "A return of " + describeUnits(r.Return.All()) + " for " + formatMoney(r.Return.Paid(), currency)
	case len(request.Lines) > 0:
		return "A return of " + describeUnits(request.Lines)
	case request.Everything:
		return "A full refund" + money
	case h.HasLines() && request.PaymentAmount != nil:
		return "A payout" + money
	default:
		return "A refund" + money
	}
}

func describeUndoneCollection(h *revision.History, r *revision.Refund, countsAgain bool) string {
	subject := "The collection " + r.Request.Payment
	if p := h.Payment(r.Request.Payment); p != nil {
		subject += " of " + formatMoney(p.Amount.Minor, h.Funding().CurrencyOf(p))
	}

	if countsAgain {
		return subject + " counts again."
	}
	return subject + " was undone."
}

func describeUnits(lines []ledger.RefundLine) string {
	units := make([]string, len(lines))
	for i, l := range lines {
		units[i] = fmt.Sprint(l.Quantity, " × ", l.ID)
	}
	return strings.Join(units, ", ")
}

// addReason reads the reason of an event.
func (s *Views) addReason(r kv.Reader, o *order.Order, e *HistoryEvent) error {
	if e.isLogged {
		return nil
	}

	id := schema.RefundReasonID(o.ID, e.Refund, e.Undo, e.correlation)
	reason, err := schema.Reasons.Get(s.keys, r, schema.Reasons.Prefix(s.keys, o.Tenant, id))
	if reason != nil {
		e.Reason, e.Actor = reason.Text, cmp.Or(reason.Author, e.Actor)
	}
	return err
}
