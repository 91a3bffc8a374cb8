package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// conflicts returns the benefits that the order cannot hold beside its other benefits, or beside what payments pin.
func (c cart) conflicts(tx Transaction) (refusals refusalList, err error) {
	for i, b := range c.benefits() {
		refusals.add(b.Key, c.codeConflict(i))
	}
	refusals, err = c.exceptGiftCards(refusals, tx)
	if err != nil {
		return nil, err
	}

	for i := range c.benefits() {
		b := &c.benefits()[i]
		refused := slices.ContainsFunc(refusals, func(f ledger.Refusal) bool { return f.Benefit == b.Key })
		if !refused && c.replacesPinned(b) {
			refusals.add(b.Key, paymentInProgress())
		}
	}
	return refusals, nil
}

// codeConflict rejects the i-th benefit if another one has its code, because an order gets a coupon's discount once. A
// cart from store format 3 may have a code twice already, and can keep or lower both.
func (c cart) codeConflict(i int) *ledger.Rejection {
	b := &c.benefits()[i]
	if a := c.active(b); b.CodeID == "" || a != nil && revision.IsPaid(a) {
		return nil
	}

	grows := c.grows(b)
	repeats := func(earlier ledger.CartBenefit) bool {
		return earlier.CodeID == b.CodeID && (grows || c.grows(&earlier))
	}
	paid := func(_ *ledger.Reservation, a *ledger.Attempt) bool { return revision.IsPaid(a) }

	switch {
	case slices.ContainsFunc(c.benefits()[:i], repeats), grows && c.codeElsewhere(b, paid):
		return ledger.RefuseCode(ledger.CodeRepeated)
	case grows && c.codeElsewhere(b, c.pinned):
		return paymentInProgress()
	default:
		return nil
	}
}

// grows reports whether b asks more of its code than the benefit has.
func (c cart) grows(b *ledger.CartBenefit) bool {
	a := c.active(b)
	return a == nil || !sameSource(b, a) || c.gross(b) > revision.Taken(a)
}

// exceptGiftCards drops the code conflicts of wallets. A gift card is money, and may pay several benefits.
func (c cart) exceptGiftCards(conflicts refusalList, tx Transaction) (remaining refusalList, _ error) {
	if conflicts == nil {
		return nil, nil
	}

	budgets := make([]ledger.BudgetID, len(conflicts))
	for i, f := range conflicts {
		budgets[i] = c.requested(f.Benefit).Budget
	}

	areWallets, err := tx.AreWallets(budgets)
	for i, isWallet := range areWallets {
		if !isWallet {
			remaining = append(remaining, conflicts[i])
		}
	}
	return remaining, err
}

// replacesPinned reports whether b needs the place of a hold that a payment pins. A benefit has one hold at a time.
func (c cart) replacesPinned(b *ledger.CartBenefit) bool {
	a := c.active(b)
	return a != nil && c.pinned(c.order.benefit(b.Key), a) && !c.continues(b, a)
}

func (c cart) pinned(res *ledger.Reservation, a *ledger.Attempt) bool {
	return pinOf(c.Targets, res, a) != nil
}

// codeElsewhere reports whether another benefit that satisfies match holds or has spent the code of b.
func (c cart) codeElsewhere(b *ledger.CartBenefit, match func(*ledger.Reservation, *ledger.Attempt) bool) bool {
	return slices.ContainsFunc(c.order.benefits(), func(res *ledger.Reservation) bool {
		a := revision.Active(res)
		return res.Key.Benefit != b.Key && a != nil && a.CodeID() == b.CodeID && match(res, a)
	})
}

func paymentInProgress() *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.PaymentInProgress, Message: "it cannot be held beside what a payment in flight has pinned"}
}

// blamePins changes a refusal to PAYMENT_IN_PROGRESS where the revision lacked only what payments pin. The caller then
// knows that waiting helps.
func (c cart) blamePins() {
	if len(c.Targets) == 0 {
		return
	}

	for i, f := range c.Refusals {
		if b := c.requested(f.Benefit); b != nil && c.pinsWouldCover(b, f.Rejection) {
			c.Refusals[i].Rejection = paymentInProgress()
		}
	}
}

// pinsWouldCover reports whether what the revision would free, but for the pins, would remedy the rejection r of b.
func (c cart) pinsWouldCover(b *ledger.CartBenefit, r *ledger.Rejection) bool {
	switch r.Code {
	case ledger.InsufficientBudget:
		funds := c.pinnedFunds(b.Budget)
		return funds > 0 && (b.UpTo || r.Available+funds >= r.Requested)
	case ledger.LimitReachedCode:
		reachedAnyway := func(l ledger.LimitReached) bool { return !c.pinsUse(l.Limit) }
		return !slices.ContainsFunc(r.Limits, reachedAnyway)
	default:
		return false
	}
}

// pinnedFunds returns how much of a budget the order holds only because of pins.
func (c cart) pinnedFunds(budget ledger.BudgetID) (funds int64) {
	for _, pin := range c.Targets {
		a, amount, _ := c.keptByPin(pin)
		if a.Leg.Bucket.Budget == budget {
			funds += amount
		}
	}
	return funds
}

// pinsUse reports whether the order uses some of a limit only because of pins.
func (c cart) pinsUse(limit string) bool {
	for _, pin := range c.Targets {
		a, amount, use := c.keptByPin(pin)
		for _, u := range a.Uses {
			kept := u.Money && amount > 0 || !u.Money && use
			if u.Limit == limit && kept {
				return true
			}
		}
	}
	return false
}

// keptByPin returns a pin's attempt, and what the cart would otherwise free of it: an amount, and possibly its use.
func (c cart) keptByPin(pin revision.Target) (a *ledger.Attempt, amount int64, use bool) {
	res := c.order.benefit(pin.Benefit)
	a = res.Attempt(pin.Attempt)

	if wanted := c.wanted(res, a); wanted != nil {
		return a, max(0, pin.Amount-wanted.Amount), false
	}
	return a, pin.Amount - a.Leg.Committed, !revision.IsPaid(a)
}
