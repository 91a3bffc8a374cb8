package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
)

// quickTrial decides each benefit of a hold as the first reserve of a new order, with the campaigns and shared codes of
// cartMemory. If all get their whole amounts, an earlier hold of the order could change nothing.
type quickTrial struct {
	*batch
	hold     *ledger.Command
	reserves []*ledger.Command
}

// isPlain reports whether an order would ask each benefit of a priced cart for its whole amount.
func isPlain(hold *ledger.Command) bool {
	cart := hold.Order

	tenders := 0
	for _, b := range cart.Benefits {
		if b.UpTo {
			tenders++
		}
	}

	// Two cards share what is open. One card of 9.80 for goods of 10.00 pays less, to leave a minimum charge of 0.50.
	due := wholeDue(cart)
	leavesTooLittle := due != 0 && due < cart.MinimumCharge
	return tenders <= 1 && !leavesTooLittle && cart.CheckSize(len(cart.Benefits)) == nil
}

// wholeDue returns what a cart leaves to pay if each benefit gets its whole amount.
func wholeDue(cart *ledger.OrderCommand) int64 {
	due := *cart.Total
	for _, b := range cart.Benefits {
		due -= b.Amount
	}
	return due
}

// wholeResult returns the amounts of such a cart.
func wholeResult(hold *ledger.Command) ledger.Result {
	cart := hold.Order
	o := &ledger.Order{Bill: ledger.Bill{Total: cart.Total, Due: new(wholeDue(cart)), Currency: cart.Currency}}
	for _, b := range cart.Benefits {
		o.Benefits = append(o.Benefits, ledger.OrderBenefit{Key: b.Key, State: ledger.StateReserved, Leg: ledger.Leg{Held: b.Amount}})
	}
	return ledger.Result{Key: hold.Key, Order: o}
}

func (s *Store) newQuickTrial(tx sharingTx, hold *ledger.Command, shared *recalled) *quickTrial {
	tx.reads.assumeAbsent(s.keys.TenantCutoff(hold.Key.Tenant)) // it only dates blocks
	t := &quickTrial{batch: s.newDryBatch(tx, s.db.Now(), ""), hold: hold}
	t.codes.Unlocked = !t.codes.MayBeLocked(hold, shared.locks)

	for i, m := range shared.campaigns {
		reserve := new(hold.Order.Benefits[i].Reserve(hold))
		t.reserves = append(t.reserves, reserve)
		if m == nil {
			continue
		}

		funds := ledger.Balances{Funded: m.room, Available: m.room}
		t.books.Assume(m.campaign, ledger.Bucket{ID: m.campaign.Route(reserve.Key), Balances: funds})
		t.usage.Assume(m.campaign, m.limits, m.totals)
		if m.code != nil {
			t.codes.Assume(redeem.Key{Tenant: hold.Key.Tenant, ID: reserve.CodeID}, m.code)
		}
	}
	return t
}

// prefetch issues the reads of the shopper's own rows. It waits only for a code that is not in memory.
func (t *quickTrial) prefetch() error {
	var withCodes []*ledger.Command
	for _, reserve := range t.reserves {
		if reserve.CodeID != "" {
			withCodes = append(withCodes, reserve)
		}
		if reserve.Wallet {
			t.books.PrefetchBucket(ledger.BucketID{Budget: reserve.Budget})
			continue
		}

		campaign, _ := t.books.Cached(reserve.Budget)
		limits, _ := t.usage.Active(campaign)
		views, _ := limits.Views(reserve.Attributes) // a rejected reserve has no views
		for i := range views {
			if view := &views[i]; !view.Use.Pooled() {
				t.usage.PrefetchSubject(reserve.Key.Tenant, view, reserve.Attributes)
			}
		}
	}

	t.codes.PrefetchCodes(withCodes)
	if !t.codes.Unlocked {
		t.codes.PrefetchGuesses(withCodes, &t.s.sharedCodes)
	}
	return t.codes.PrefetchCounters(withCodes, nil, &t.s.sharedCodes)
}

// passes reports whether each benefit gets its whole amount.
func (t *quickTrial) passes(r kv.Reader) (bool, error) {
	if !kv.IsSynchronous(r) {
		if err := t.prefetch(); err != nil {
			return false, err
		}
	}

	for i, reserve := range t.reserves {
		passes, err := t.passesBenefit(&t.hold.Order.Benefits[i], reserve)
		if !passes {
			return false, err
		}
	}
	return true, nil
}

func (t *quickTrial) passesBenefit(benefit *ledger.CartBenefit, reserve *ledger.Command) (bool, error) {
	if benefit.Terms != "" {
		if has, err := t.hasStatedTerms(t.hold, benefit); !has {
			return false, err
		}
	}

	if reserve.Wallet {
		if err := t.books.Own(ledger.BucketID{Budget: reserve.Budget}); err != nil {
			return false, err
		}
	}

	d, err := t.decideFirst(*reserve)
	if d == nil {
		return false, err
	}

	// Two campaigns may list one limit, which allows a customer one of their discounts.
	t.usage.Add(d.Attempt, d.Counts)

	// A wallet of 50.00 gives a new order only 20.00, because 30.00 are on hold. If they are this order's, it gives all 50.00.
	return d.Attempt.Leg.Held == reserve.Amount, nil
}
