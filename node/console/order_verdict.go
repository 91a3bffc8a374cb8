package console

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	doNotShip   = "Do not ship."
	needsReview = "needs review"
	refundDue   = "refund due"
)

// advice says whether to ship an order, and what to do next.
type advice struct {
	// Label is the order's state. Heading is empty if there is nothing to advise.
	Label, Heading, Text string
	// Routine is set if nothing needs attention.
	Routine bool
}

// Advice puts the order's verdict into words.
func (s orderSummary) Advice() advice {
	if s.Overfull && len(s.OpenCases) > 0 {
		return advice{Label: needsReview, Heading: doNotShip, Text: "This order has an open case."}
	}
	if s.GetOrderResponse == nil {
		return advice{}
	}
	if s.GetArchived() { // its payments are gone, and with them the verdict
		return advice{Label: enumLabel(s.GetStatus())}
	}

	switch s.GetOrder().GetVerdict() {
	case cofferv1.OrderVerdict_ORDER_VERDICT_UNSPECIFIED: // reservations have no verdict
		return advice{Label: enumLabel(s.GetStatus())}

	case cofferv1.OrderVerdict_ORDER_VERDICT_SHIP:
		if s.AwaitsMoney() {
			return s.adviseCollecting()
		}
		return s.adviseShipping()

	case cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID:
		if s.lacksBenefit() {
			const next = " Repair the order's case to spend that, before you ask the customer for anything."
			return advice{Label: "underpaid", Heading: doNotShip, Text: s.note() + next}
		}

		if slices.ContainsFunc(s.GetPayments(), func(p *cofferv1.OrderPayment) bool { return p.GetUncapturedMinor() > 0 }) {
			const next = " The rest may not be captured yet. Check that at the payment provider before you ask the customer for anything."
			return advice{Label: "underpaid", Heading: "Check the payment.", Text: "The statements have only a part of a payment." + next}
		}

		problem := "A payment has gone back."
		if s.GetOrder().GetDifferenceMinor() > 0 {
			problem = "The customer has given " + s.difference() + " too little."
		}
		if slices.ContainsFunc(s.GetPayments(), hasGivenBack) {
			problem += " If money went back for goods or as goodwill, enter that return."
		}

		next := " Collect the difference, refund the order, or have an operator accept the difference."
		if !slices.ContainsFunc(s.GetPayments(), keepsMoney) { // there is no money to refund
			next = " Collect the difference, enter a return of everything, or have an operator accept the difference."
		}
		if s.LacksDate() {
			next += " For cash on delivery or an invoice, an operator chooses Collect later."
		}
		return advice{Label: "underpaid", Heading: doNotShip, Text: problem + next + " " + s.note()}

	case cofferv1.OrderVerdict_ORDER_VERDICT_OVERPAID:
		const next = " Pay that back at the payment provider. Your shop's system or a developer must then report it to Coffer, " +
			"because the console cannot. If the shop keeps the money, an operator accepts the difference."
		return advice{Label: "overpaid", Heading: doNotShip, Text: "The customer has given " + s.difference() + " too much." + next}

	case cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW:
		text := cmp.Or(s.note(), "Coffer cannot tell whether the order is paid in full. Compare its payments with the provider's.")
		return advice{Label: needsReview, Heading: doNotShip, Text: text}

	case cofferv1.OrderVerdict_ORDER_VERDICT_REFUNDED:
		if s.owesRefund() {
			return advice{Label: refundDue}
		}
		if !slices.ContainsFunc(s.GetPayments(), hasMoney) { // as with a refused parcel
			return advice{Label: "returned"}
		}
		return advice{Label: "refunded"}

	default:
		if s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_OPEN || len(s.GetPayments()) > 0 {
			return advice{Label: "not paid"}
		}
		return advice{Label: enumLabel(s.GetStatus())}
	}
}

func (s orderSummary) owesRefund() bool { return s.GetOrder().GetOwedMinor() > 0 }

func hasGivenBack(p *cofferv1.OrderPayment) bool { return p.GetStandingMinor() < p.GetAmountMinor() }

func hasMoney(p *cofferv1.OrderPayment) bool { return p.AmountMinor == nil || p.GetAmountMinor() > 0 }

func keepsMoney(p *cofferv1.OrderPayment) bool { return p.GetStandingMinor() > 0 }

// adviseCollecting is for an order that ships before its money is collected.
func (s orderSummary) adviseCollecting() advice {
	a := advice{Label: toCollect, Heading: "Ship, and collect " + s.collection() + ".", Routine: true}

	if bought := s.GetOrder().GetVerdictRevision(); bought < s.GetOrder().GetRevision() {
		a.Heading = fmt.Sprintf("Ship only revision %d, and collect %s.", bought, s.collection())
		a.Text = "The order was edited afterwards, and the edit has neither a payment nor a date."
		a.Routine = false
	}

	if s.Overdue {
		a.Label = "overdue"
		a.Text = strings.TrimSpace("That date has passed. " + a.Text)
		a.Routine = false
	}
	return a
}

func (s orderSummary) adviseShipping() advice {
	a := advice{Label: "paid"}
	if s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_PARTLY_REFUNDED {
		a.Label = enumLabel(s.GetStatus())
	}
	if s.owesRefund() {
		a.Label = refundDue
	}

	paid := s.GetOrder().GetVerdictRevision()
	switch {
	case s.GetOrder().GetWrittenOffMinor() > 0:
		a.Label = writtenOff
		a.Heading = money.Text(s.GetOrder().GetWrittenOffMinor(), s.GetOrder().GetCurrency()) + " were written off."
		a.Text = "The customer has not paid them, and the order's total is lower by that amount."
	case paid != 0 && paid < s.GetOrder().GetRevision():
		a.Heading = fmt.Sprintf("Ship only revision %d.", paid)
		a.Text = "The order was edited afterwards, and the edit is not paid."
	case slices.ContainsFunc(s.GetRefunds(), isAppliedReturn): // a return or goodwill usually follows the delivery
		a.Routine = true
	default:
		a.Heading = "Ready to ship."
		if paid < s.GetLastRevision() { // the shop knows a later cart too
			a.Heading = fmt.Sprintf("Ship revision %d.", paid)
		}
		a.Text = "If you have shipped it already, nothing is left to do."
		a.Routine = true
	}
	return a
}

// lacksBenefit reports whether a payment could not spend all that it has bought, as after the holds had expired.
func (s orderSummary) lacksBenefit() bool {
	unspent := func(b *cofferv1.BenefitState) bool {
		return b.GetAmountMinor() > b.GetHeldMinor()+b.GetCommittedMinor()-b.GetReversedMinor()
	}
	return s.note() != "" && slices.ContainsFunc(s.GetOrder().GetBenefits(), unspent)
}

func (s orderSummary) difference() string {
	return money.Text(s.GetOrder().GetDifferenceMinor(), s.GetOrder().GetCurrency())
}

// trailingCode matches the error code at the end of an order's note.
var trailingCode = regexp.MustCompile(` \([A-Z_]+\)$`)

// note returns the order's note as a sentence, or "".
func (s orderSummary) note() string {
	note := s.GetOrder().GetNote()
	if note == "" {
		return ""
	}
	return capitalize(trailingCode.ReplaceAllString(note, "")) + "."
}
