package store

import (
	"errors"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// quickTrial checks each benefit of a hold as the first reserve of a new order, with the recalled campaigns and shared codes.
// If all get their whole amounts, an earlier hold of the order could change nothing. It tries one hold.
type quickTrial struct {
	batch
	reads keptReads

	reserves []ledger.Command
	// assumed is the bucket of a recalled campaign.
	assumed ledger.Bucket
}

// quickTrials spares each view the allocation of a batch.
var quickTrials = sync.Pool{New: func() any { return new(quickTrial) }}

func (s *Store) beginQuickTrial(tx kv.Tx) *quickTrial {
	t, _ := quickTrials.Get().(*quickTrial) // the pool holds only this type
	t.reads.begin(tx)
	t.beginDry(s, &t.reads, s.db.Now())
	t.books.Undated = true
	return t
}

// end ends a trial, which may be nil. Nothing may use it afterwards.
func (t *quickTrial) end() {
	if t != nil {
		quickTrials.Put(t)
	}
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
	o.Benefits = make([]ledger.OrderBenefit, 0, len(cart.Benefits))
	for _, b := range cart.Benefits {
		o.Benefits = append(o.Benefits, ledger.OrderBenefit{Key: b.Key, State: ledger.StateReserved, Leg: ledger.Leg{Held: b.Amount}})
	}
	return ledger.Result{Key: hold.Key, Order: o}
}

// readWallet is the [views.WalletRows] of a trial, which then need not decode them again.
func (t *quickTrial) readWallet(id ledger.BudgetID) (*ledger.Budget, *ledger.Bucket, error) {
	bucketID := ledger.BucketID{Budget: id}
	if !t.reads.Synchronous() {
		t.books.PrefetchBucket(bucketID)
	}

	budget, err := t.books.Budget(id)
	if err != nil {
		return nil, nil, err
	}
	if r := views.CheckWallet(id, budget); r != nil {
		return nil, nil, r
	}

	bucket, err := t.books.Bucket(bucketID)
	if err != nil {
		return nil, nil, err
	}
	if !bucket.Exists {
		return nil, nil, schema.Corrupt("bucket "+bucketID.String(), errors.New("row is missing"))
	}
	return budget, &bucket.Value, nil
}

// prefetchCounters issues the reads of a shopper's own counters in a recalled campaign.
func (t *quickTrial) prefetchCounters(rows *CampaignRows, attributes []ledger.Attribute) {
	if rows.campaign == nil {
		return
	}
	tenant := rows.campaign.ID.Tenant

	limits, _ := rows.limits.Views(attributes) // a rejected reserve has none
	for i := range limits {
		if limit := &limits[i]; !limit.Use.Pooled() {
			t.usage.PrefetchSubject(tenant, limit, attributes)
		}
	}

	if rows.code != nil {
		code := redeem.Key{Tenant: tenant, ID: rows.codeID}
		t.codes.Assume(code, rows.code)
		t.codes.PrefetchAssumed(code, attributes)
	}
}

// prefetch issues the reads of all the shopper's own rows. It waits only for a code that is not recalled.
func (t *quickTrial) prefetch(h *plainHold) error {
	var withCodes []*ledger.Command
	for i := range t.reserves {
		reserve := &t.reserves[i]
		if reserve.CodeID != "" {
			withCodes = append(withCodes, reserve)
		}

		if reserve.Wallet {
			t.books.PrefetchBucket(ledger.BucketID{Budget: reserve.Budget})
		} else {
			t.prefetchCounters(h.campaigns[i], reserve.Attributes)
		}
	}

	t.codes.PrefetchCodes(withCodes)
	if !t.codes.Unlocked {
		t.codes.PrefetchGuesses(withCodes, &t.s.sharedCodes)
	}
	return t.codes.PrefetchCounters(withCodes, nil, &t.s.sharedCodes)
}

// passes reports whether each benefit gets its whole amount.
func (t *quickTrial) passes(h *plainHold) (bool, error) {
	t.codes.Unlocked = !t.codes.MayBeLocked(h.Command, h.locks)

	t.reserves = t.reserves[:0]
	for i := range h.Order.Benefits {
		t.reserves = append(t.reserves, h.Order.Benefits[i].Reserve(h.Command))
	}

	if readsTakeTime := !t.reads.ended && !t.reads.Synchronous(); readsTakeTime {
		if err := t.prefetch(h); err != nil {
			return false, err
		}
	}

	for i := range t.reserves {
		reserve := &t.reserves[i]
		held, accepted, err := t.check(reserve, h.campaigns[i])

		// A wallet of 50.00 gives a new order only 20.00, because 30.00 are on hold. If they are this order's, it gives all 50.00.
		if !accepted || held != reserve.Amount {
			return false, err
		}

		// Two campaigns may list one limit, which allows a customer one of their discounts.
		t.usage.AddOpening(reserve, t.decideView.Limits, held)
	}
	return true, nil
}

// check is like checkFirst. rows is nil for a gift card or a wallet.
func (t *quickTrial) check(reserve *ledger.Command, rows *CampaignRows) (held int64, accepted bool, err error) {
	if rows == nil {
		if err := t.books.Own(ledger.BucketID{Budget: reserve.Budget}); err != nil {
			return 0, false, err
		}
		return t.checkFirst(reserve)
	}

	t.usage.Assume(rows.campaign, rows.limits, rows.totals)
	if rows.code != nil {
		t.codes.Assume(redeem.Key{Tenant: reserve.Key.Tenant, ID: rows.codeID}, rows.code)
	}

	v, err := t.viewOfFirst(reserve)
	if err != nil {
		return 0, false, err
	}

	t.assumed = ledger.Bucket{ID: rows.campaign.Route(reserve.Key), Balances: ledger.Balances{Funded: rows.room, Available: rows.room}}
	v.Budget, v.Bucket = rows.campaign, &t.assumed
	return t.runChecks(reserve, v, &benefitRows{reservation: &t.firstRow})
}
