package scan

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// sharedStepCost replaces stepCost for a wallet that shares its transaction with others.
const sharedStepCost = 4

// maxWalletPages is the number of pages of changed wallets that are verified at once. Each has over a thousand reads on a
// remote store, and all must end within the time limit of a transaction.
const maxWalletPages = 2

// FollowWallets makes the scanner verify only the wallets that have changed, apart from the full replay. The order index
// marks them, so its scanner must be enabled. Call FollowWallets before Run.
func (g *Integrity) FollowWallets(auditor *audit.Auditor) { g.wallets = auditor }

// pass runs one pass of a sweep. more reports whether unverified entries remain.
func (g *Integrity) pass(ctx context.Context, s *sweep) (more bool, err error) {
	if s.betweenRounds() {
		s.roundBegan = time.Now()
	}

	more, err = g.verifyNext(ctx, s)

	upToDate := err == nil && !more && s.betweenRounds()
	if upToDate && s.round == schema.RoundNew {
		g.mu.Lock()
		g.upToDateAt = s.roundBegan
		g.mu.Unlock()
	}
	return more, err
}

// verifyNext verifies the wallets and campaigns after the sweep's cursors.
func (g *Integrity) verifyNext(ctx context.Context, s *sweep) (more bool, err error) {
	if g.wallets == nil {
		return g.walk(ctx, s, g.verifier.AllBudgets)
	}

	tracked, err := g.wallets.TracksWallets(ctx)
	if err != nil {
		return false, err
	}
	if !tracked {
		s.changed = nil
		return g.walkUntilTracked(ctx, s)
	}

	// Wallets go first, because the walk ends by closing the cases of differences that were not seen.
	moreWallets, walletErr := g.verifyWallets(ctx, s)
	if ctx.Err() != nil || isFenced(walletErr) {
		return false, errors.Join(walletErr, ctx.Err())
	}
	more, err = g.walk(ctx, s, g.wallets.Campaigns)
	return more || moreWallets, errors.Join(walletErr, err)
}

// errTracked ends a walk over all budgets.
var errTracked = errors.New("the changed wallets are now tracked")

// walkUntilTracked walks all budgets while the order index is being built. That takes a transaction for each wallet, so
// it stops as soon as the index is complete.
func (g *Integrity) walkUntilTracked(ctx context.Context, s *sweep) (more bool, err error) {
	more, err = g.walk(ctx, s, func(ctx context.Context, from []byte, limit int, want func(*ledger.Budget) bool) (views.BudgetPage, error) {
		tracked, err := g.wallets.TracksWallets(ctx)
		if err != nil || tracked {
			return views.BudgetPage{}, cmp.Or(err, errTracked)
		}
		return g.verifier.AllBudgets(ctx, from, limit, want)
	})

	if errors.Is(err, errTracked) {
		return true, nil
	}
	return more, err
}

// verifyWallets verifies about PassLimit wallets: those that have changed, or those whose full replay is due.
func (g *Integrity) verifyWallets(ctx context.Context, s *sweep) (more bool, err error) {
	var errs []error
	for remaining := g.cfg.PassLimit; remaining > 0; {
		s.began = time.Now()
		s.entries.Store(0)
		page, err := g.nextWallets(ctx, s)
		for i := range page.Steps {
			step := &page.Steps[i]
			g.countStep(s, step, sharedStepCost)
			if s.round == schema.RoundNew {
				more = more || step.More && step.Problem == ""
				errs = append(errs, g.settleWallet(ctx, s, step))
			}
		}

		if err != nil {
			return false, err
		}
		if err := s.throttle(ctx); err != nil {
			return false, err
		}
		if !page.More {
			return more, errors.Join(errs...)
		}
		remaining -= max(len(page.Steps), 1)
	}
	return true, errors.Join(errs...)
}

func (g *Integrity) nextWallets(ctx context.Context, s *sweep) (audit.WalletPage, error) {
	switch {
	case s.round == schema.RoundNew:
		return g.nextChanged(ctx, s)
	case db.OwnsRest(ctx):
		return g.wallets.ReplayWallets(ctx, g.cfg.FullEvery)
	}
	return audit.WalletPage{}, nil
}

// firstChanged starts a round with one transaction for all partitions. If they have more wallets than fit, or one of them
// fails, each continues on its own.
func (g *Integrity) firstChanged(ctx context.Context, s *sweep) (audit.WalletPage, error) {
	page, err := g.wallets.VerifyChangedIn(ctx, db.Owned(ctx), nil)
	if err != nil {
		page = audit.WalletPage{More: true}
	}
	if isFenced(err) || !page.More {
		return page, err
	}

	partitions, err := g.wallets.ChangedPartitions(ctx)
	for _, p := range partitions {
		s.changed = append(s.changed, walletCursor{p, page.Next})
	}
	page.More = len(s.changed) > 0
	return page, err
}

// nextChanged verifies a page of changed wallets in each of the next few partitions. One that fails waits for the next
// round, and the steps of the others are returned with its error.
func (g *Integrity) nextChanged(ctx context.Context, s *sweep) (all audit.WalletPage, err error) {
	if len(s.changed) == 0 {
		return g.firstChanged(ctx, s)
	}

	pages := make([]audit.WalletPage, min(len(s.changed), db.ScanWidth(ctx), maxWalletPages))
	err = db.Overlap(ctx, len(pages), len(pages), func(i int) error {
		page, err := g.wallets.VerifyChanged(ctx, s.changed[i].partition, s.changed[i].from)
		if err == nil {
			pages[i] = page
		}
		return err
	})

	for i, page := range pages {
		all.Steps = append(all.Steps, page.Steps...)
		if page.More {
			s.changed = append(s.changed, walletCursor{s.changed[i].partition, page.Next})
		}
	}
	s.changed = s.changed[len(pages):]
	all.More = len(s.changed) > 0
	return all, err
}

// settleWallet forgets the differences of a wallet that is consistent. One with a problem is verified again as a campaign
// would be, which opens its case and freezes it.
func (g *Integrity) settleWallet(ctx context.Context, s *sweep, step *audit.Verification) error {
	id := step.Bucket.Budget
	switch {
	case step.Problem != "":
		page, err := g.wallets.BudgetPage(ctx, id)
		if err == nil {
			_, err = g.verifyPage(ctx, s, &page)
		}
		return err
	case step.More:
		g.addLag(step)
	default:
		g.markResolved(id, id.String())
		g.markResolved(id, location(step.Bucket, schema.RoundNew))
	}
	return nil
}
