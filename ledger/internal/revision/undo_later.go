package revision

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// A benefit has one attempt with money at a time. If it was refunded in full and then spent again, the undo of that
// refund therefore adds to the later attempt.

// StepID returns the command ID of a commit that the refund r, or its undo, leads to.
func (h *History) StepID(r *Refund) string {
	kind := "refund"
	if r.Undone {
		kind = "undo"
	}

	position := 1 + slices.IndexFunc(h.Refunds, func(other Refund) bool { return other.ID == r.ID })
	return fmt.Sprintf("%s %s %d", AnonymousID(r.Revision), kind, position)
}

// Heir returns the later attempt that can take back a share, or nil. It has the same budget and code, and holds nothing.
func (b Benefits) Heir(s *Share) *ledger.Attempt {
	res := b.Get(s.Benefit)
	own := res.Attempt(s.Attempt)
	if own == nil || s.Amount == 0 {
		return nil
	}

	a := Active(res)
	if a == nil || a == own || a.State == ledger.StateReserved || !sameSource(a, own) {
		return nil
	}
	return a
}

// heirThatTook returns the later attempt that has taken back a share of the undone refund r, or nil.
func (h *History) heirThatTook(r *Refund, s *Share, benefits Benefits) *ledger.Attempt {
	res := benefits.Get(s.Benefit)
	for i := 0; r.Undone && res != nil && i < len(res.Attempts); i++ {
		if a := &res.Attempts[i]; a.Number != s.Attempt && Receipt(a, ledger.OpCommit, h.StepID(r)) != nil {
			return a
		}
	}
	return nil
}

// moved reports whether the step of a share has taken effect.
func (h *History) moved(r *Refund, s *Share, benefits Benefits) bool {
	return r.Has(r.Op(), s, benefits) || h.heirThatTook(r, s, benefits) != nil
}

// MarkMoved records which shares of r have moved since the last call, and returns them.
func (h *History) MarkMoved(r *Refund, benefits Benefits) (moved []ledger.BenefitAmount) {
	for i := range r.Shares {
		s := &r.Shares[i]
		if s.Done || !h.moved(r, s, benefits) {
			continue
		}

		s.Done = true
		moved = append(moved, s.BenefitAmount)
		if heir := h.heirThatTook(r, s, benefits); heir != nil {
			h.addToLines(s, heir)
		}
	}
	return moved
}

// addToLines adds a share to every revision that states the attempt which has taken it back.
func (h *History) addToLines(s *Share, heir *ledger.Attempt) {
	for i := range h.Revisions {
		if l := h.Revisions[i].Line(s.Benefit); l != nil && l.Attempt == heir.Number {
			l.Amount += s.Amount
		}
	}
}

// retryUndos gives another try to each undo that the hold of an unpaid edit was in the way of.
func (h *History) retryUndos(benefits Benefits) {
	blocked := func(s Share) bool {
		a := Active(benefits.Get(s.Benefit))
		return a != nil && a.Number != s.Attempt && benefits.Heir(&s) == nil
	}

	for i := range h.Refunds {
		r := &h.Refunds[i]
		if h.wasBlocked(r, benefits) && !slices.ContainsFunc(h.Outstanding(r, benefits), blocked) {
			r.Advance(Retry)
		}
	}
}

// awaitingEdit returns how much undos will add to the benefits once the edit that holds them is paid.
func (h *History) awaitingEdit(currency string, benefits Benefits) (sum int64) {
	for i := range h.Refunds {
		r := &h.Refunds[i]
		if !h.wasBlocked(r, benefits) {
			continue
		}

		for _, s := range h.Outstanding(r, benefits) {
			res := benefits.Get(s.Benefit)
			if a := Active(res); a != nil && s.Currency == currency && sameSource(a, res.Attempt(s.Attempt)) {
				sum += s.Amount
			}
		}
	}
	return sum
}

// wasBlocked reports whether another attempt was in the way of the undo of r, and the order still lacks its shares.
func (h *History) wasBlocked(r *Refund, benefits Benefits) bool {
	return r.State() == UndoTried && r.Code == ledger.AttemptHoldsMoney && h.RefundProblem(r, benefits) != nil
}
