package views

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	amounts "github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// HideCodeReasons removes the reasons for coupon code rejections from the timeline, for callers that must not learn
// which codes exist.
func (ex *Explanation) HideCodeReasons() {
	for i := range ex.Timeline {
		if ev := &ex.Timeline[i]; ev.codeRefused {
			ev.Text = fmt.Sprintf("refused: %s, %s", ledger.CodeRefused, ledger.RefuseCode("").Reason())
			ev.AboutID, ev.Cause = "", ""
		}
	}
}

// revisionEvents returns an event for each rejected benefit of an order's latest cart revision, or only for k.Benefit
// if that is set. The order's row does not store the time of the rejection, so the events use the time of the matching
// call in the call log, or the current time if no call matches.
func (s *Views) revisionEvents(r kv.Reader, k ledger.OrderKey, callLog []schema.Calls) (events []TimelineEvent, err error) {
	row, err := schema.Orders.Get(s.keys, r, s.keys.Order(k.Tenant, k.Order))
	if err != nil || row == nil || len(row.Refusals) == 0 {
		return nil, err
	}
	at := s.Now()
	rejected := func(c schema.Calls) bool {
		return c.Op == ledger.OpHoldOrder && c.Reason == row.Refusals[0].Rejection.Code
	}
	if i := slices.IndexFunc(callLog, rejected); i >= 0 {
		at = callLog[i].Last
	}
	for _, f := range row.Refusals {
		if k.Benefit == "" || k.Benefit == f.Benefit {
			events = append(events, TimelineEvent{
				Time: at, Benefit: f.Benefit, Op: ledger.OpHoldOrder, Refused: true, codeRefused: f.Rejection.Code == ledger.CodeRefused,
				Text: fmt.Sprintf("revision %d remains rejected: %s, %s", row.Revision, f.Rejection.Code, describeRefusal(f.Rejection)),
			})
		}
	}
	return events, nil
}

// describeRefusal returns the unredacted reason why a benefit of a cart was rejected.
func describeRefusal(r *ledger.Rejection) string {
	switch {
	case r.CodeReason != "":
		return "the " + r.CodeReason.Describe("of this benefit")
	case len(r.Limits) > 0:
		return calls.DescribeLimits(r.Limits)
	}
	return amounts.Reword(r.Reason(), r.Currency)
}

// pendingFactEvents returns an event for each fact of an order that was tried and is still pending.
func (s *Views) pendingFactEvents(r kv.Reader, tenant, order string) (events []TimelineEvent, err error) {
	facts, err := schema.Facts.DecodeAll(s.keys, r.Range(s.keys.FactsOf(tenant, order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder}))
	for i := range facts {
		// Money to collect is pending until its date, and nothing is stuck.
		if f := &facts[i]; f.State == fact.Pending && f.Tries > 0 && f.Kind != fact.OrderToCollect {
			text := fmt.Sprintf("fact %s (%s) is pending: %s", f.ID, f.Kind, f.Reason)
			events = append(events, TimelineEvent{Time: f.Received, About: "fact", AboutID: f.ID.String(), Text: text})
		}
	}
	return events, err
}

// hasReceipt reports whether the timeline already shows c through a receipt. That is so only if c records exactly one
// call, which was rejected because of its coupon code.
func hasReceipt(ex *Explanation, c *schema.Calls) bool {
	return c.Reason == ledger.CodeRefused && c.Count == 1 && slices.ContainsFunc(ex.Timeline, func(ev TimelineEvent) bool {
		return ev.codeRefused && ev.Calls == nil && ev.Op == c.Op && ev.Benefit == c.Benefit && ev.Attempt == c.Attempt
	})
}
