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

// heirThatTook returns the later attempt that has taken back a share of an undone refund, or nil.
func (pg Progress) heirThatTook(s *Share) (benefit string, _ *ledger.Attempt) {
	if !pg.refund.Undone {
		return "", nil
	}

	own, id := pg.benefits.Get(s.Benefit).Attempt(s.Attempt), pg.history.Refunds.StepID(pg.refund)
	for _, res := range pg.benefits.homesOf(s) {
		for a := range each(res.Attempts) {
			if a != own && Receipt(a, ledger.OpCommit, id) != nil {
				return res.Key.Benefit, a
			}
		}
	}
	return "", nil
}

// stateStandIn gives a stand-in its cost in the refunded revision and all later ones, so that it belongs to that purchase.
func (rs Revisions) stateStandIn(refunded uint64, benefit string, a *ledger.Attempt) {
	cost := Cost{Benefit: benefit, Attempt: a.Number, State: Spent}

	for r := range each(rs) {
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

// payLinesByStandIn gives a stand-in the shares of lines that the displaced attempt has paid. A gift card has paid 25 of a shoe.
// If the shoe came back with a share under the old key, the shop would owe those 25 in money, and the card stay charged.
func (h *History) payLinesByStandIn(s *Share) {
	hadAttempt := func(r *Revision) bool {
		cost := r.Cost(s.Benefit)
		return cost != nil && cost.Attempt == s.Attempt && r.hasLines()
	}

	for r := range each(h.Revisions) {
		if hadAttempt(r) {
			r.Basket.Rename(s.Benefit, s.StandIn())
		}
	}
	for r := range each(h.Refunds) {
		share := r.Share(s.Benefit)
		if r.Return != nil && share != nil && share.Attempt == s.Attempt {
			r.Return.Rename(s.Benefit, s.StandIn())
			r.Return.Listed.Rename(s.Benefit, s.StandIn())
		}
	}
}

// addToCosts adds a share to every revision that states the attempt which has taken it back.
func (rs Revisions) addToCosts(benefit string, heir *ledger.Attempt, amount int64) {
	for i := range rs {
		if cost := rs[i].Cost(benefit); cost != nil && cost.Attempt == heir.Number {
			cost.Amount += amount
		}
	}
}

// retryUndos gives another try to each undo that the hold of an unpaid edit was in the way of.
func (st Settlement) retryUndos() {
	blocked := func(s Share) bool {
		a := Active(st.benefits.Get(s.Benefit))
		_, heir := st.benefits.Heir(&s)
		return a != nil && a.Number != s.Attempt && heir == nil
	}

	for _, r := range filter(st.Refunds, (*Refund).isBlockedUndo) {
		outstanding := ProgressOf(r, st.History, st.benefits).Outstanding()
		if st.standing().Problems().OfRefund(r) != nil && !slices.ContainsFunc(outstanding, blocked) {
			r.Advance(Retry)
		}
	}
}

// awaitingEdit returns how much undos will add to the benefits once the edit that holds them is paid.
func (s Standing) awaitingEdit(currency string) (sum int64) {
	for r := range each(s.history.Refunds) {
		if !r.isBlockedUndo() || s.Problems().OfRefund(r) == nil {
			continue
		}

		for _, share := range ProgressOf(r, s.history, s.Benefits).Outstanding() {
			res := s.Benefits.Get(share.Benefit)
			if a := Active(res); a != nil && share.Currency == currency && sameSource(a, res.Attempt(share.Attempt)) {
				sum += share.Amount
			}
		}
	}
	return sum
}

// isBlockedUndo reports whether another attempt was in the way of the undo of r.
func (r *Refund) isBlockedUndo() bool {
	return r.State() == UndoTried && r.Code == ledger.AttemptHoldsMoney
}
