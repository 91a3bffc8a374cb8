package revision

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// A benefit has one attempt with money at a time. If it was refunded in full and then spent again, the undo of that
// refund therefore adds to the later attempt. If that has another budget or code, the share is displaced, and the undo
// spends it under a benefit key of its own: its stand-in.

// StandIn returns the key of the share's stand-in. All shares of an attempt have the same, which keeps its lines together.
func (s *Share) StandIn() string { return fmt.Sprintf("%s~%d", s.Benefit, s.Attempt) }

// Displaced reports whether another budget or code has taken the benefit key of a share.
func (b Benefits) Displaced(s *Share) bool {
	res := b.Get(s.Benefit)
	own := res.Attempt(s.Attempt)
	if own == nil {
		return false
	}

	a := Active(res)
	return a != nil && !sameSource(a, own)
}

// StepID returns the command ID of a commit that the refund r, or its undo, leads to.
func (h *History) StepID(r *Refund) string {
	kind := "refund"
	if r.Undone {
		kind = "undo"
	}

	position := 1 + slices.IndexFunc(h.Refunds, func(other Refund) bool { return other.ID == r.ID })
	return fmt.Sprintf("%s %s %d", AnonymousID(r.Revision), kind, position)
}

// Heir returns the later attempt that can take back a share, and its benefit, or nil. The attempt has the same budget
// and code, and holds nothing.
func (b Benefits) Heir(s *Share) (*ledger.Reservation, *ledger.Attempt) {
	own := b.Get(s.Benefit).Attempt(s.Attempt)
	if own == nil || own.State.HoldsMoney() || s.Amount == 0 {
		return nil, nil
	}

	for _, res := range b.homesOf(s) {
		a := Active(res)
		if a != nil && a.State != ledger.StateReserved && sameSource(a, own) {
			return res, a
		}
	}
	return nil, nil
}

// homesOf returns the benefit of a share and its stand-in, as far as they exist.
func (b Benefits) homesOf(s *Share) Benefits {
	homes := Benefits{b.Get(s.Benefit), b.Get(s.StandIn())}
	return slices.DeleteFunc(homes, func(res *ledger.Reservation) bool { return res == nil })
}

// heirThatTook returns the later attempt that has taken back a share of the undone refund r, or nil.
func (h *History) heirThatTook(r *Refund, s *Share, benefits Benefits) (benefit string, _ *ledger.Attempt) {
	if !r.Undone {
		return "", nil
	}

	own, id := benefits.Get(s.Benefit).Attempt(s.Attempt), h.StepID(r)
	for _, res := range benefits.homesOf(s) {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			if a != own && Receipt(a, ledger.OpCommit, id) != nil {
				return res.Key.Benefit, a
			}
		}
	}
	return "", nil
}

// moved reports whether the step of a share has taken effect.
func (h *History) moved(r *Refund, s *Share, benefits Benefits) bool {
	_, heir := h.heirThatTook(r, s, benefits)
	return heir != nil || r.Has(r.Op(), s, benefits)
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

		benefit, heir := h.heirThatTook(r, s, benefits)
		if heir == nil {
			continue
		}
		if benefit != s.Benefit {
			h.stateStandIn(r.Revision, benefit, heir)
		}
		h.addToCosts(benefit, heir, s.Amount)
	}
	return moved
}

// stateStandIn gives a stand-in its cost in the refunded revision and all later ones, so that it belongs to that purchase.
func (h *History) stateStandIn(refunded uint64, benefit string, a *ledger.Attempt) {
	cost := Cost{Benefit: benefit, Attempt: a.Number, State: Spent}

	for i := range h.Revisions {
		r := &h.Revisions[i]
		switch old := r.Cost(benefit); {
		case r.Number < refunded:
		case old == nil:
			r.Costs = append(r.Costs, cost)
			r.sortCosts()
		case old.Attempt != a.Number:
			*old = cost
		}
	}
}

// addToCosts adds a share to every revision that states the attempt which has taken it back.
func (h *History) addToCosts(benefit string, heir *ledger.Attempt, amount int64) {
	for i := range h.Revisions {
		if cost := h.Revisions[i].Cost(benefit); cost != nil && cost.Attempt == heir.Number {
			cost.Amount += amount
		}
	}
}

// retryUndos gives another try to each undo that the hold of an unpaid edit was in the way of.
func (h *History) retryUndos(benefits Benefits) {
	blocked := func(s Share) bool {
		a := Active(benefits.Get(s.Benefit))
		_, heir := benefits.Heir(&s)
		return a != nil && a.Number != s.Attempt && heir == nil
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
