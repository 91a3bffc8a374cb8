package locate

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	fundingsPerPass = 256
	// fundingGrace is how long after its check a command may still run. A funding that is missing then was rejected.
	fundingGrace = 10 * time.Minute
)

// CheckFunding rejects a command that adds funds, if only another region has run it. The question cannot see a concurrent
// call, and may get no answer, so a funding that passes stays unconfirmed until a later question is answered.
func (l *Locator) CheckFunding(ctx context.Context, c *ledger.Command) error {
	funding, funds := region.FundingOf(c)
	if !funds {
		return nil
	}

	peers, err := l.peers(ctx)
	if err != nil || len(peers) == 0 {
		return err
	}

	// The command itself is rejected for these.
	if normal := c.Normalize(); normal.Validate() != nil {
		return nil //nolint:nilerr // see above
	}

	if mayBeRetry, err := l.mayRepeat(ctx, funding); err != nil || !mayBeRetry {
		return err
	}

	// Money is worth the wait for a region that was silent a moment ago.
	answers := l.ask(ctx, peers, funding.Budget.Tenant, questionAbout(funding), questionTimeout)
	if funder, _ := whoHas(peers, answers, hasFunding(0)); funder != nil {
		return wrongRegion(funder.region, "region", "has added the funds of this idempotency key")
	}
	return l.store.Regions.ExpectFunding(ctx, funding)
}

// mayRepeat reports whether a funding is new here, and is for a budget that another region may have too.
func (l *Locator) mayRepeat(ctx context.Context, f region.Funding) (bool, error) {
	b, err := l.store.Budget(ctx, f.Budget)
	if errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	// A wallet is in one region, unless its creation was retried too. Such a twin stays empty, because each of its grants
	// is sent away. So a wallet in use asks nobody.
	mayBeTwin := b.Kind == ledger.KindWallet && b.Total.Funded == 0
	if b.Policy.Region == "" && !mayBeTwin {
		return false, nil
	}

	done, err := l.store.Regions.HasFunded(ctx, f)
	return err == nil && !done[0], err
}

func questionAbout(fundings ...region.Funding) *cofferv1.LocateRequest {
	request := &cofferv1.LocateRequest{}
	for _, f := range fundings {
		request.Fundings = append(request.Fundings, &cofferv1.FundingQuestion{Budget: f.Budget.String(), IdempotencyKey: f.Key})
	}
	return request
}

// hasFunding reads the answers about the question's funding i. A region of the last release gives none.
func hasFunding(i int) verdict {
	return func(a answer) (has, answered bool) {
		answered = i < len(a.GetFundings())
		return answered && a.GetFundings()[i], answered
	}
}

func (l *Locator) answerFundings(ctx context.Context, tenant string, questions []*cofferv1.FundingQuestion) ([]bool, error) {
	fundings := make([]region.Funding, len(questions))
	for i, q := range questions {
		fundings[i] = region.Funding{Budget: ledger.ParseBudget(tenant, q.GetBudget()), Key: q.GetIdempotencyKey()}
	}
	return l.store.Regions.HasFunded(ctx, fundings...)
}

// followFundings asks about the next page of unconfirmed fundings.
func (f *FollowUp) followFundings(ctx context.Context, peers map[string]region.Region) error {
	page, next, err := f.store.Regions.UnconfirmedFundings(ctx, f.nextFunding, fundingsPerPass)
	f.nextFunding = next
	if err != nil {
		return err
	}

	// Of two regions that fund at once, each asks only after its own funding, so at least one sees the other's.
	done, err := f.store.Regions.HasFunded(ctx, page...)
	if err != nil {
		return err
	}

	var rejected []region.Funding
	byTenant := map[string][]region.Funding{}
	for i, funding := range page {
		switch tenant := funding.Budget.Tenant; {
		case done[i]:
			byTenant[tenant] = append(byTenant[tenant], funding)
		case f.store.Now().Sub(funding.Asked) > fundingGrace:
			rejected = append(rejected, funding)
		}
	}

	errs := []error{f.store.Regions.SettleFundings(ctx, rejected, nil)}
	for _, fundings := range byTenant {
		errs = append(errs, f.confirmFundings(ctx, peers, fundings))
	}
	return errors.Join(errs...)
}

// confirmFundings asks about fundings of one tenant, and opens a case for each that another region has made too.
func (f *FollowUp) confirmFundings(ctx context.Context, peers map[string]region.Region, fundings []region.Funding) error {
	answers := f.ask(ctx, f.withoutSilent(peers), fundings[0].Budget.Tenant, questionAbout(fundings...), followUpTimeout)

	var settled []region.Funding
	var found []casefile.Case
	for i, funding := range fundings {
		funder, decided := whoHas(peers, answers, hasFunding(i))
		if decided {
			settled = append(settled, funding)
		}
		if funder != nil {
			found = append(found, funding.Case(funder.region.Name))
		}
	}
	return f.store.Regions.SettleFundings(ctx, settled, found)
}

// verdict reads from an answer whether its region has one thing that was asked about, and whether it has said so at all.
type verdict func(answer) (has, answered bool)

// whoHas returns the answer of a region that has something, or nil. The question is decided if there is such a region, or
// if every region that is not drained has denied it.
func whoHas(peers map[string]region.Region, answers []answer, read verdict) (owner *answer, decided bool) {
	var denied []string
	for n := range answers {
		has, answered := read(answers[n])
		if has {
			return &answers[n], true
		}
		if answered {
			denied = append(denied, answers[n].region.Name)
		}
	}

	for _, peer := range peers {
		if !peer.Drained && !slices.Contains(denied, peer.Name) {
			return nil, false
		}
	}
	return nil, true
}
