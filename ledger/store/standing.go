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
	// RefusesForFunds is set if a campaign has under 1% of its funds left, and its latest hold was refused for funds.
	RefusesForFunds bool

	// Card is the current code of a gift card, or nil.
	Card *coupons.View
	// AwaitsFunds is set if a card has never had a balance, and a grant to it waits for approval.
	AwaitsFunds bool
}

// Standings returns the standing of each of a tenant's budgets. Their reads overlap, and a campaign without limits
// needs none while its funds last.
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

// findRefusing sets RefusesForFunds. A campaign of 5,000.00 with 0.74 left has it from its first refusal for funds, until a
// smaller order fits.
func (s *Store) findRefusing(ctx context.Context, all []Standing) error {
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)

	for i := range all {
		st := &all[i]
		left := st.Total.Available
		isRunning := st.Kind != ledger.KindWallet && st.State == ledger.BudgetOpen && (st.Policy.Ends.IsZero() || s.db.Now().Before(st.Policy.Ends))
		underOnePercent := left > 0 && left <= (st.Total.Funded-1)/100

		if isRunning && underOnePercent {
			g.Go(func() (err error) {
				st.RefusesForFunds, err = s.latestHoldLackedFunds(ctx, st.ID)
				return err
			})
		}
	}
	return g.Wait()
}

func (s *Store) latestHoldLackedFunds(ctx context.Context, id ledger.BudgetID) (bool, error) {
	refusals, err := s.Calls.RefusalCounts(ctx, id)
	i := slices.IndexFunc(refusals, func(r calls.Refusal) bool { return r.Reason == ledger.InsufficientBudget })
	if i < 0 {
		return false, err
	}
	refusedAt := refusals[i].Calls.Last

	latest, err := s.Lists.List(ctx, lists.Query{Budget: id, NewestFirst: true}, db.Page{Size: 1})
	if err != nil || len(latest.Found) == 0 {
		return true, ctx.Err() // the index is optional, and the campaign must stay readable without it
	}

	found := latest.Found[0]
	return !found.Reservation.Attempt(found.Attempt).Created.After(refusedAt), nil
}
