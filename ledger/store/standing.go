package store

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Standing is a campaign or wallet, with everything else that decides whether it pays for a new cart.
type Standing struct {
	*views.Budget

	// Caps has the usage of the active limits that count all customers together.
	Caps []limits.Usage
	// RefusesForFunds is set if a campaign has refused a cart for funds, and cannot pay a usual discount.
	RefusesForFunds bool

	// Card is the current code of a gift card, or nil.
	Card *coupons.View
	// AwaitsFunds is set if a card has never had a balance, and a grant to it waits for approval.
	AwaitsFunds bool
}

// Standings returns the standing of each of a tenant's budgets. Their reads overlap, and a campaign without limits
// needs none until half of its funds are gone.
func (s *Store) Standings(ctx context.Context, budgets []*views.Budget) ([]Standing, error) {
	all := make([]Standing, len(budgets))
	var incomplete []*Standing
	for i, b := range budgets {
		all[i].Budget = b
		if len(b.Limits) > 0 || mayBeCard(b) {
			incomplete = append(incomplete, &all[i])
		}
	}

	_, err := db.ReadEach(ctx, s.db, incomplete, db.MaxPageSize, func(r kv.Reader, st *Standing) (none struct{}, err error) {
		if mayBeCard(st.Budget) {
			st.Card, err = s.Coupons.CurrentCard(r, st.ID)
		}
		if err == nil {
			st.Caps, err = s.capsOf(r, &st.Budget.Budget)
		}
		return none, err
	})
	if err != nil {
		return nil, err
	}

	if err := s.findAwaitedFunds(ctx, all); err != nil {
		return nil, err
	}
	return all, s.findRefusing(ctx, all)
}

func mayBeCard(b *views.Budget) bool { return b.Kind == ledger.KindWallet && !b.Codeless }

func (s *Store) capsOf(r kv.Reader, b *ledger.Budget) ([]limits.Usage, error) {
	now := s.db.Now()
	caps, err := db.Gather(r, b.Limits, func(r kv.Reader, name string) (none limits.Usage, _ error) {
		raw, exists, err := r.Get(s.keys.Limit(b.ID.Tenant, name)).Wait()
		if err != nil || !exists { // a closed budget may list a deleted limit
			return none, err
		}

		l, err := schema.DecodeLimit(b.ID.Tenant, name, raw)
		if err != nil || len(l.By) > 0 || !l.Active(now) {
			return none, err
		}

		u := limits.Usage{Limit: l, Max: l.Max}
		u.Start, u.End = l.Window(now)
		u.Taken, err = s.Limits.GlobalUsageAt(r, l, now)
		return u, err
	})
	return slices.DeleteFunc(caps, func(u limits.Usage) bool { return u.Limit == nil }), err
}

// findAwaitedFunds sets AwaitsFunds. No index has the requests of a wallet, so it reads one page of the open ones.
func (s *Store) findAwaitedFunds(ctx context.Context, all []Standing) error {
	unfunded := map[ledger.BudgetID]*Standing{}
	for i := range all {
		if st := &all[i]; st.Card != nil && st.Total == (ledger.Balances{}) {
			unfunded[st.ID] = st
		}
	}
	if len(unfunded) == 0 {
		return nil
	}

	requests, _, err := s.Approvals.List(ctx, all[0].ID.Tenant, approval.Open, db.Page{Size: db.MaxPageSize})
	for _, r := range requests {
		if st := unfunded[r.Command.Budget]; st != nil && r.Command.Op == ledger.OpFund {
			st.AwaitsFunds = true
		}
	}
	return err
}

// findRefusing sets RefusesForFunds.
func (s *Store) findRefusing(ctx context.Context, all []Standing) error {
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)

	for i := range all {
		st := &all[i]
		left := st.Total.Available
		isRunning := st.Kind != ledger.KindWallet && st.State == ledger.BudgetOpen && (st.Policy.Ends.IsZero() || s.db.Now().Before(st.Policy.Ends))
		mayBeShort := left > 0 && left < st.Total.Funded-left

		if isRunning && mayBeShort {
			g.Go(func() (err error) {
				st.RefusesForFunds, err = s.refusesForFunds(ctx, st.Budget)
				return err
			})
		}
	}
	return g.Wait()
}

// recentHolds is the number of a campaign's latest holds that show what its carts ask for.
const recentHolds = 10

// refusesForFunds reports whether a campaign has refused a cart for funds, and what is left would be too little for over a
// quarter of its recent holds. Which cart came last does not matter, or the state would change with every cart.
//
// A campaign of 12.00 has given 10.00, and refuses the next such cart. It still refuses after a discount of 0.50 has fitted.
// A campaign with 2,000.00 left and holds of 20.00 does not, although one cart has asked for 3,000.00.
func (s *Store) refusesForFunds(ctx context.Context, campaign *views.Budget) (bool, error) {
	refusals, err := s.Calls.RefusalCounts(ctx, campaign.ID)
	if !slices.ContainsFunc(refusals, func(r calls.Refusal) bool { return r.Reason == ledger.InsufficientBudget }) {
		return false, err
	}

	// The index is optional, and the campaign must stay readable without it. Then 1% of the funds counts as usual.
	recent, _ := s.Lists.List(ctx, lists.Query{Budget: campaign.ID, NewestFirst: true}, db.Page{Size: recentHolds})
	if len(recent.Found) == 0 {
		return campaign.Total.Available < campaign.Total.Funded/100, ctx.Err()
	}

	tooLarge := 0
	for _, found := range recent.Found {
		if found.Reservation.Attempt(found.Attempt).Leg.Amount > campaign.Total.Available {
			tooLarge++
		}
	}
	return 4*tooLarge > len(recent.Found), nil
}
