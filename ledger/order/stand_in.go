package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// An undo opens a stand-in for each displaced share; see [revision.Share.StandIn]. Its pending command lists them as a
// cart lists its benefits. The Refund phase holds them, and runs once more to commit them.

// planStandIns returns the stand-ins that the undo of r must open. A share for which the order has no room gets none, and
// becomes the refund's problem.
func (f refunder) planStandIns(r *revision.Refund) (standIns []ledger.CartBenefit, _ error) {
	// A reversal's shares are spent again only as the paid revision states them.
	if r.Reversal != nil {
		return nil, nil
	}

	var shares []revision.Share
	var budgets []ledger.BudgetID
	room := min(ledger.MaxCartBenefits, MaxBenefits-len(f.Benefits))
	for _, s := range f.progress(r).Outstanding() {
		if len(shares) < room && f.opensStandIn(&s) {
			shares = append(shares, s)
			budgets = append(budgets, s.Budget)
		}
	}

	areWallets, err := f.tx.AreWallets(budgets)
	if err != nil {
		return nil, err
	}

	for i, s := range shares {
		quote, err := f.quoteOfShare(&s)
		if err != nil {
			return nil, err
		}

		code := f.benefit(s.Benefit).Attempt(s.Attempt).CodeID()
		standIns = append(standIns, ledger.CartBenefit{
			Key: s.StandIn(), Budget: s.Budget, Amount: s.Amount, Currency: s.Currency, Quote: quote,
			CodeID: code, Wallet: areWallets[i] && code == "",
		})
	}
	return standIns, nil
}

// opensStandIn reports whether a share is displaced, and the key of its stand-in is free.
func (f refunder) opensStandIn(s *revision.Share) bool {
	key := s.StandIn()
	if s.Amount == 0 || len(key) > ledger.MaxIDBytes || !f.benefits().Displaced(s) {
		return false
	}

	res := f.benefit(key)
	if res == nil {
		return true
	}
	return !isArchived(res) && !revision.IsForeign(res) && revision.InCart(res) == nil && lastNumber(res) < ledger.MaxAttempts
}

// quoteOfShare returns the quote by which a stand-in has the funders of its share, or nil if that has none.
func (f refunder) quoteOfShare(s *revision.Share) (*ledger.Quote, error) {
	res := f.benefit(s.Benefit)
	if !res.Attempt(s.Attempt).Quoted() {
		return nil, nil
	}

	earlier, err := f.tx.Allocation(res.Key, s.Attempt)
	if err != nil {
		return nil, err
	}

	quote := earlier.Quote
	quote.Lines = []ledger.QuoteLine{{ID: wholeOrderLine, Quantity: 1, Amount: s.Amount}}
	return &quote, nil
}

// standInStep returns the step that holds the stand-in b of the displaced attempt, or that commits its hold.
func standInStep(o *Order, r *revision.Refund, b *ledger.CartBenefit, displaced *ledger.Attempt) ledger.Command {
	res := o.benefit(b.Key)
	if a := revision.Active(res); a != nil {
		step := o.step(ledger.OpCommit, res, a)
		step.ID = o.History.Refunds.StepID(r)
		return step
	}

	step := b.Reserve(&o.Pending.Command)
	step.Attempt = lastNumber(res) + 1
	step.TTL = retakeTTL
	step.Attributes = displaced.Attributes
	step.Step = &ledger.Step{Fence: o.Fence, Revision: o.Pending.Revision}
	return step
}

// holdsStandIn reports whether the pending undo has a stand-in whose commit is still to be tried.
func holdsStandIn(o *Order, refusals []ledger.Refusal) bool {
	return slices.ContainsFunc(o.Pending.Command.Order.Benefits, func(b ledger.CartBenefit) bool {
		rejected := slices.ContainsFunc(refusals, func(f ledger.Refusal) bool { return f.Benefit == b.Key })
		return !rejected && isHeld(revision.Active(o.benefit(b.Key)))
	})
}
