package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The number of budgets in the first and in the largest page.
const (
	firstPageBudgets = 8
	maxPageBudgets   = 256
)

// readBudgets audits the budgets of the round's span page by page, and ends the span when the round is full.
func (a *audit) readBudgets(ctx context.Context) (err error) {
	maxCuts := db.BatchSize(ctx, cutsPerRound)
	rest := a.span
	for size := firstPageBudgets; !isEmpty(rest); size = min(2*size, maxPageBudgets) {
		if !a.exact && len(a.cuts.index) >= maxCuts {
			a.span.End = rest.Begin
			break
		}
		if rest.Begin, err = a.auditPage(ctx, rest, min(size, maxCuts)); err != nil {
			return err
		}
	}
	return nil
}

// pageAudit reads the blocks and lots of a page of budgets.
type pageAudit struct {
	*audit
	blocks, lots *cursor
	lastStray    ledger.BucketID

	// These need further reads, which they share.
	grown  []ledger.BucketID // buckets with a block above their cut
	grants []walletGrant
	plans  []walletPlan
}

// auditPage audits up to limit budgets from the start of rng, and returns the key at which the next page begins.
func (a *audit) auditPage(ctx context.Context, rng kv.Range, limit int) (next []byte, err error) {
	var snapshot *snapshotPage
	err = a.s.db.Read(ctx, func(r kv.Reader) (err error) {
		snapshot, err = a.s.readSnapshotPage(r, rng, limit)
		return err
	})
	if err != nil {
		return nil, err
	}

	a.pages++
	for _, problem := range snapshot.problems {
		a.report(checkReadable, "%s", problem)
	}
	if err := a.checkDefinitions(ctx, snapshot.budgets); err != nil {
		return nil, err
	}

	// The cursors start after the snapshot, so they see every block up to the cuts.
	p := &pageAudit{audit: a}
	p.blocks = a.s.newCursor(ctx, a.s.spanIn(a.s.keys.Table(schema.TableBlock), snapshot.span))
	defer p.blocks.close()
	p.lots = a.s.newCursor(ctx, a.s.spanIn(a.s.keys.Table(schema.TableLot), snapshot.span))
	defer p.lots.close()

	for i, b := range snapshot.budgets {
		if err := p.auditBudget(ctx, b); err != nil {
			return nil, err
		}
		snapshot.budgets[i] = nil // it may hold many lots by now
	}
	return snapshot.span.End, p.finish(ctx)
}

func (p *pageAudit) auditBudget(ctx context.Context, b *budgetAudit) error {
	for _, k := range b.buckets {
		k.id, k.hash, k.damaged = k.ID, p.bucketHash(k.ID), p.damaged[k.ID]
		k.cut = p.takeCut(k)
		k.legs = k.begin.Gone
	}
	p.checkBuckets(b)

	for _, k := range b.buckets {
		if err := p.replay(ctx, k); err != nil {
			return err
		}
	}
	if p.exact {
		return nil
	}

	p.checkBudget(b)
	if first := b.bucket(0); first != nil {
		first.off.commands, first.commandsUnknown = b.commandEntries.short(), b.damaged
	}

	for _, k := range b.buckets {
		if err := p.closeBucket(k); err != nil {
			return err
		}
	}
	if len(p.grants) < rowsPerTx {
		return nil
	}
	return p.screenTerms(ctx)
}

// closeBucket reduces a replayed bucket to its cut, unless the round keeps it.
func (p *pageAudit) closeBucket(k *bucketAudit) error {
	if err := p.readLots(k); err != nil {
		return err
	}

	// A merged wallet's receipts name the grants of its successor.
	merged := k.Lots != nil && !k.MergedInto().IsZero()
	k.grantsUnknown = merged || !k.isComplete()
	if p.kept != nil {
		p.kept[k.hash] = k
		return nil
	}

	p.visitPlans(k)
	p.screenGrants(k)
	p.foldRow(k)
	return nil
}

// finish reads the rows after the page's last budget, and runs the checks that were put off.
func (p *pageAudit) finish(ctx context.Context) error {
	p.progress("ledger", p.replayed)
	if err := p.matchCrossings(ctx); err != nil || p.exact {
		return err
	}
	if err := p.skipStrayBlocks(ctx, nil); err != nil {
		return err
	}
	if err := p.lots.until(nil, p.visitStrayLot); err != nil {
		return err
	}
	return runPhases(ctx, p.checkGrown, p.checkPlans, p.screenTerms)
}

// checkBuckets runs the checks that need only the rows of a budget's buckets.
func (a *audit) checkBuckets(b *budgetAudit) {
	if a.exact {
		return
	}

	a.rep.Budgets++
	a.rep.Buckets += uint64(len(b.buckets))
	a.count(1, checkReadable, checkBudgetState, checkAddUp)

	allocated := 0
	var total ledger.Balances
	for _, k := range b.buckets {
		if int(k.ID.Index) < b.TotalBuckets() {
			allocated++
		} else if k.ID.Index != ledger.Unallocated {
			a.report(checkParentExists, "bucket %s is not one of the budget's %d buckets", k.ID, b.TotalBuckets())
		}
		a.checkBalances(k)

		var ok bool
		if total, ok = total.Add(k.Balances); !ok {
			a.report(checkAddUp, "the sum over the buckets of budget %s overflows", b.ID)
		}
	}

	if allocated != b.TotalBuckets() {
		a.report(checkParentExists, "budget %s has %d of its %d bucket rows", b.ID, allocated, b.TotalBuckets())
	}
	if violation := describeImbalance(&total); violation != "" {
		a.report(checkAddUp, "over all buckets of budget %s %s", b.ID, violation)
	}
	if sum, ok := a.rep.Totals[b.Currency].Add(total); ok {
		a.rep.Totals[b.Currency] = sum
	}
}

func (a *audit) checkBalances(k *bucketAudit) {
	a.count(1, checkReadable, checkParentExists, checkLegal, checkAddUp, checkReplay, checkLegSums)
	if violation := describeIllegal(&k.Balances, k.Floor(k.budget.Policy.Floor())); violation != "" {
		a.report(checkLegal, "in the row of bucket %s %s", k.ID, violation)
	}
	if violation := describeImbalance(&k.Balances); violation != "" {
		a.report(checkAddUp, "in the row of bucket %s %s", k.ID, violation)
	}
}
