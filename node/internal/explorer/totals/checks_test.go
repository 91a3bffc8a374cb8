//go:build long

package totals

import "fmt"

// fault is something wrong at a position.
type fault struct {
	at *position
	// what names the sort of fault.
	what, detail string
}

func (at *position) fault(what, format string, args ...any) *fault {
	return &fault{at, what, fmt.Sprintf(format, args...)}
}

// properties hold whatever the rules are, so they also find a wrong rule that the model shares with the product.
var properties = []func(*position) *fault{
	verdictAddsUp,
	waiverIsAccepted,
	differenceHasOneCase,
	purchasesStaySpent,
	sharesHaveReturned,
	dueAddsUp,
	paymentsAreListed,
	responseIsCurrent,
}

// verdictAddsUp checks that a customer whose order ships has given exactly its total, and
// that every other verdict is true as well.
func verdictAddsUp(at *position) *fault {
	b, v := &at.books, at.seen
	given, excess := v.spent.sum()+b.bank(), b.excess(v)

	var isTrue bool
	switch {
	case v.owed > 0 && !b.isCancelled(): // the shop pays out with each refund
	case v.verdict == review:
		isTrue = b.hasForeignMoney() || b.voided || v.otherCases != ""
	case b.hasForeignMoney():
	case v.verdict == ship:
		isTrue = v.paid != 0 && v.difference == 0 && excess == 0
	case v.verdict == underpaid, v.verdict == overpaid:
		isTrue = v.difference > 0 && v.excess() == excess
	case v.verdict == unpaid, v.verdict == refunded:
		isTrue = given == v.owed
	}

	if isTrue {
		return nil
	}
	return at.fault("the verdict "+v.verdict, "the customer has given %d for a price of %d", given, b.price(v.paid))
}

// waiverIsAccepted checks that only an acceptance waives money. Other events can only take a waiver back.
func waiverIsAccepted(at *position) *fault {
	before, waived := at.previous.seen, at.seen.waived
	limit := 0
	if at.last.kind == accepts {
		limit = before.waived - before.excess()
	}

	if waived < min(limit, before.waived) || waived > max(limit, before.waived) {
		return at.fault("the waiver", "it was %d", before.waived)
	}
	return nil
}

func differenceHasOneCase(at *position) *fault {
	v, want := at.seen, ""
	if v.verdict == underpaid || v.verdict == overpaid {
		want = fmt.Sprint(v.verdict, " ", v.difference)
	}

	if v.differences != want && v.verdict != review {
		return at.fault("the case of the difference", "want %q", want)
	}
	if at.books.hasForeignMoney() && v.otherCases == "" {
		return at.fault("the case of another currency", "none is open")
	}
	return nil
}

// purchasesStaySpent checks that what a standing payment has bought stays spent until a refund asks for it.
func purchasesStaySpent(at *position) *fault {
	e, b, before := at.last, &at.books, at.previous.seen
	returned := before.spent.beyond(at.seen.spent)
	if returned.sum() == 0 || e.kind == refundsAll || e.kind == refunds && returned == e.benefits {
		return nil
	}

	wentBack := func(r giveback) bool { return r.kind == reverses && b.standing(r.payment) == 0 }
	switch {
	case !b.has(wentBack):
		return at.fault("a return without a refund", "%v have returned", returned)
	case returned[gift] > 0 && !b.has(func(r giveback) bool { return wentBack(r) && !r.keep }):
		return at.fault("the return of a kept wallet", "%v have returned", returned)
	case !b.hasForeignMoney() && before.spent.sum()+b.bank() >= b.price(before.paid):
		return at.fault("a return from a covered order", "%v have returned", returned)
	}
	return nil
}

// sharesHaveReturned checks what a refund or reversal tells the shop, which derives the bank's share from it.
func sharesHaveReturned(at *position) *fault {
	isTold := at.last.refund != 0 && at.last.kind != undoes && at.got.verdict != ""

	// What a payout of the rest returns is listed under the earlier reversal.
	isLatePayout := at.last.kind != reverses && at.till.endsPayment(at.last)
	if returned := at.previous.seen.spent.beyond(at.seen.spent); isTold && !isLatePayout && returned != at.got.shares {
		return at.fault("the list of shares", "%v have returned, not %v", returned, at.got.shares)
	}
	return nil
}

// dueAddsUp checks that a new revision asks for what is missing of its total, and that time does not change that.
func dueAddsUp(at *position) *fault {
	e, b, v, before := at.last, &at.books, at.seen, at.previous.seen
	if b.undoMayWait(before) {
		return nil
	}
	if (e.kind == expires || e.kind == reloads) && v.due != before.due {
		return at.fault("the amount due later", "it was %d", before.due)
	}

	// A payment in flight keeps the holds of another revision.
	if e.kind != holds || at.got.refusal != "" || b.hasPaymentInFlight() {
		return nil
	}

	want := e.amount - v.spent.sum() - v.held.sum() - b.bank()
	if b.hasForeignMoney() {
		want = absent
	}
	if v.due != want || v.total != e.amount {
		return at.fault("the amount due", "want %d of %d", want, e.amount)
	}
	return nil
}

func paymentsAreListed(at *position) *fault {
	for id, got := range at.seen.standing {
		if want := at.books.standing(id); got != want {
			return at.fault("the list of payments", "%d of payment %d stand", want, id)
		}
	}
	return nil
}

// responseIsCurrent checks that a shop which acts on a response does what GetOrder would have told it.
func responseIsCurrent(at *position) *fault {
	got, v := at.got.figures, at.seen.figures
	sameVerdict := got.verdict == v.verdict && got.paid == v.paid && got.difference == v.difference
	if got.verdict == "" || got == v || sameVerdict && got.revision != v.revision {
		return nil
	}
	return at.fault("the response", "it differs from GetOrder")
}
