package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	amounts "github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// addCallEvents appends duplicate and rejected commands to the timeline, each at the time of its first occurrence.
func addCallEvents(ex *Explanation, callLog []schema.Calls) {
	for i := range callLog {
		c := &callLog[i]
		if refusal, ok := calls.CartRefusalOf(&c.CallKey); ok {
			addCartEvents(ex, c, &refusal)
			continue
		}
		if hasReceipt(ex, c) {
			continue
		}
		ex.Timeline = append(ex.Timeline, TimelineEvent{
			Time: c.First, Benefit: c.Benefit, Attempt: c.Attempt, Op: c.Op, Text: amounts.Reword(describeCalls(c), currencyOf(ex, c.Benefit)), Calls: c,
			Refused: c.Reason != "" && c.Reason != ledger.OutcomeUnknown, codeRefused: c.Reason == ledger.CodeRefused,
		})
	}
}

// addCartEvents appends what a cart has lacked, unless the order has got it since. A code was below its minimum, and the
// shopper has added a hat: support must not tell them that their code was refused.
func addCartEvents(ex *Explanation, c *schema.Calls, refusal *calls.CartRefusal) {
	if refusal.Cause != calls.UnmetTerms {
		redeemsCode := func(a *ledger.Attempt) bool { return refusal.CodeID != "" && a.RedeemedCode() == refusal.CodeID }
		if !heldAfter(ex, c.Last, redeemsCode) {
			ex.Timeline = append(ex.Timeline, cartRefusalEvent(c, refusal))
		}
		return
	}

	for campaign, sentence := range calls.MissedIn(c) {
		isOfCampaign := func(a *ledger.Attempt) bool { return a.Leg.Bucket.Budget.String() == campaign }
		if !heldAfter(ex, c.Last, isOfCampaign) {
			ex.Timeline = append(ex.Timeline, TimelineEvent{Time: c.Last, Op: c.Op, Text: sentence, About: "campaign", AboutID: campaign})
		}
	}
}

// heldAfter reports whether a command after a time has left one of the order's matching attempts with a hold.
func heldAfter(ex *Explanation, after time.Time, matches func(*ledger.Attempt) bool) bool {
	holds := func(rc ledger.Receipt) bool {
		return rc.Rejection == "" && rc.Outcome.Held > 0 && rc.Outcome.At.After(after)
	}

	for i := range ex.Reservations {
		attempts := ex.Reservations[i].Attempts
		for j := range attempts {
			if matches(&attempts[j]) && slices.ContainsFunc(attempts[j].Receipts, holds) {
				return true
			}
		}
	}
	return false
}

// cartRefusalEvent describes the calls of HoldCart that were refused a benefit for one reason.
func cartRefusalEvent(c *schema.Calls, refusal *calls.CartRefusal) TimelineEvent {
	ev := TimelineEvent{Time: c.First, Benefit: c.Benefit, Op: c.Op, Text: c.Detail, Calls: c, About: "refusal", AboutID: refusal.CodeID}
	ev.Refused, ev.Cause = true, refusal.Cause
	if c.Count > 1 {
		ev.Text += fmt.Sprintf("; %d times until %s", c.Count, FormatExpiry(&ledger.Outcome{Expires: c.Last}))
	}

	// Of the other reasons, HoldCart has told its caller.
	ev.codeRefused = slices.Contains(ledger.CodeReasons(), refusal.Cause)
	return ev
}

// currencyOf returns a benefit's currency, taken from the latest attempt that has a currency. It returns "" if no
// attempt has one.
func currencyOf(ex *Explanation, benefit string) (currency string) {
	for i := range ex.Reservations {
		if r := &ex.Reservations[i]; r.Key.Benefit == benefit {
			for j := range r.Attempts {
				currency = cmp.Or(r.Attempts[j].Leg.Currency, currency)
			}
		}
	}
	return currency
}

// describeCalls returns text such as "commit (payment p-1) sent again 3 times until …".
func describeCalls(c *schema.Calls) string {
	repeats := ""
	if c.Count > 1 {
		repeats = fmt.Sprintf(" %d times until %s", c.Count, FormatExpiry(&ledger.Outcome{Expires: c.Last}))
	}
	var text string
	switch c.Reason {
	case "":
		text = fmt.Sprintf("%s sent again%s; got the original response", describeCommand(c), repeats)
	case ledger.OutcomeUnknown:
		text = fmt.Sprintf("%s sent%s, outcome unknown to the caller: %s, %s", describeCommand(c), repeats, c.Reason, c.Detail)
	default:
		text = fmt.Sprintf("%s refused%s: %s, %s", describeCommand(c), repeats, c.Reason, c.Detail)
	}
	if len(c.Correlations) > 0 {
		text += "; correlation id " + strings.Join(c.Correlations, ", ")
	}
	return text
}

// describeCommand returns a command's display name, such as "refund r-1".
func describeCommand(c *schema.Calls) string {
	switch c.Op {
	case ledger.OpReverse, ledger.OpRefundOrder:
		return "refund " + c.ID
	case ledger.OpReinstate, ledger.OpUndoRefund:
		return "undoing refund " + c.ID
	case ledger.OpReclaimCharge:
		return "reclaim"
	case ledger.OpSettlePayment:
		return "settling payment " + c.ID
	default:
		return strings.ToLower(c.Op.String()) + IDSuffix(&ledger.Receipt{Op: c.Op, ID: c.ID})
	}
}
