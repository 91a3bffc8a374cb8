//go:build long

package totals

import "slices"

// compareWithModel lets the model take the last event of a position, and compares the product with it.
func compareWithModel(at *position) *fault {
	e, from, m := at.last, at.previous, &at.model
	if f := compareNoteOfCommit(at); f != nil {
		return f
	}

	m.lost = m.lost || !m.follows(e, &from.books)
	if m.lost {
		return nil
	}

	reasons := m.refusals(e, &from.books)
	// The explorer of the parent directory decides these refusals, which do not depend on a total.
	isFree := e.kind == releases || e.kind == reloads || e.via == byRegistration
	switch refusal := at.got.refusal; {
	case refusal == "" && reasons == nil:
		m.step(e, &from.books, &at.books)
	case !isFree && !slices.Contains(reasons, refusal):
		return at.fault("the outcome "+refusal, "the model refuses for %q", reasons)
	}

	switch {
	case m.lost:
	case at.seen.spent != m.spent:
		return at.fault("the spent amount", "the model has %v", m.spent)
	case at.seen.paid != m.paid:
		return at.fault("the paid revision", "the model has %d", m.paid)
	case at.seen.otherCases != "" && !m.allowsCase(at.seen.otherCases, &at.books):
		return at.fault("the case "+at.seen.otherCases, "the model has none")
	case e.kind == accepts && at.seen.differences != "":
		return at.fault("the acceptance", "the difference remains")
	case at.got.verdict != "":
		return compareResponse(at)
	}
	return nil
}

func compareResponse(at *position) *fault {
	e, m, b, got := at.last, &at.model, &at.books, at.got
	wants := m.revisions[e.revision].wants

	switch e.kind {
	case holds:
		if due := e.amount - wants.sum() - b.bank(); got.due != due {
			return at.fault("the share of the benefits", "the model has %v, with %d due", wants, due)
		}
	case reloads:
		ended := wants.beyond(m.spent.plus(at.seen.held)).sum() > 0
		if m.paid == 0 && b.nextRefund() == 1 && got.holdsEnded != ended {
			return at.fault("the end of the holds", "the model has %t", ended)
		}
	case refunds:
		if want := m.refundHasNote(e, b); got.refundNote != want && !b.refunds[e.refund].undone {
			return at.fault("the refund's note", "the model has %t", want)
		}
	}
	return nil
}

// compareNoteOfCommit requires a note of a commit that spends credits which were taken back.
func compareNoteOfCommit(at *position) *fault {
	isCommit := (at.last.kind == pays || at.last.kind == commits) && at.got.verdict != ""
	spends := at.seen.spent[gift] > at.previous.seen.spent[gift]

	if isCommit && spends && at.books.voided && at.books.standing(at.last.payment) > 0 && !at.got.note {
		return at.fault("the commit's note", "the model has one")
	}
	return nil
}
