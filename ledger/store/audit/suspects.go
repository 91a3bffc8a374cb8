package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxSuspects is the number of buckets that are examined together, in one scan of the reservations or receipts.
const maxSuspects = 4096

// suspects lists what has a residue. That is no problem yet, since a command during the audit may have caused it.
type suspects struct {
	buckets  []ledger.BucketID
	commands []ledger.BudgetID
}

// findSuspects examines the buckets of the round that have a residue. A cut has no name, so it scans the buckets'
// rows, which also reveals those without a budget.
func (a *audit) findSuspects(ctx context.Context) error {
	a.joinFamilies()

	var found suspects
	err := a.scan(ctx, "buckets", a.s.spanIn(a.s.keys.Table(schema.TableBucket), a.span), func(row kv.KeyValue) error {
		if err := a.visitBucketRow(ctx, row, &found); err != nil {
			return err
		}
		if max(len(found.buckets), len(found.commands)) < maxSuspects {
			return nil
		}
		return a.examine(ctx, &found)
	})
	if err != nil {
		return err
	}
	return a.examine(ctx, &found)
}

func (a *audit) visitBucketRow(ctx context.Context, row kv.KeyValue, found *suspects) error {
	key := a.s.keys.Read(row.Key, schema.TableBucket)
	id := key.Bucket()
	if key.End() != nil {
		a.report(checkReadable, "bucket key %x cannot be read", row.Key)
		return nil //nolint:nilerr // reported as an audit problem
	}

	c := a.cuts.get(a.bucketHash(id))
	if c == nil {
		exists, err := a.exists(ctx, a.s.keys.Budget(id.Budget))
		if err == nil && !exists {
			a.report(checkParentExists, "bucket %s of tenant %s belongs to no budget", id, id.Budget.Tenant)
		}
		return err
	}

	grantsDiffer := (c.off.grants != 0 || c.awaited.key != 0) && !c.grantsUnknown
	lotsDiffer := c.off.lots != 0 && !c.lotsUnknown && c.hasClockOf(id, row.Value)
	if c.doubted || c.off.orders != 0 || grantsDiffer || lotsDiffer {
		found.buckets = append(found.buckets, id)
	}
	if c.off.commands != 0 && !c.commandsUnknown {
		found.commands = append(found.commands, id.Budget)
	}
	return nil
}

// examine reports the problems of the suspects, and forgets them.
func (a *audit) examine(ctx context.Context, found *suspects) error {
	defer func() { *found = suspects{} }()

	if err := a.matchCommands(ctx, found.commands); err != nil {
		return err
	}
	return a.examineBuckets(ctx, found.buckets)
}

// examineBuckets audits some buckets again at new cuts, and keeps their totals, which show what differs.
func (a *audit) examineBuckets(ctx context.Context, ids []ledger.BucketID) error {
	if len(ids) == 0 {
		return nil
	}

	// The second audit's own findings repeat those of this one.
	again := a.s.newAudit(func(_ string, done uint64) { a.progress("differences", done) })
	again.dismissed = a.dismissed
	again.round = newRound(kv.Range{})
	again.kept = map[uint64]*bucketAudit{}

	relatives, err := again.readFamilies(ctx, ids)
	if err != nil {
		return err
	}
	if err := again.readReservations(ctx); err != nil {
		return err
	}

	var buckets []*bucketAudit
	for _, id := range ids {
		if k := again.kept[again.bucketHash(id)]; k != nil {
			a.compareReservationSums(k)
			buckets = append(buckets, k)
		}
	}

	if err := a.checkLots(ctx, relatives); err != nil {
		return err
	}
	if err := a.listQueuedGrants(ctx, buckets); err != nil {
		return err
	}
	return a.checkGrants(ctx, buckets)
}

// readFamilies replays the budgets of the given buckets, and the wallets that merges connect with them. It returns
// the wallets.
func (a *audit) readFamilies(ctx context.Context, ids []ledger.BucketID) (wallets []*bucketAudit, _ error) {
	var queue []ledger.BudgetID
	for _, id := range ids {
		queue = append(queue, id.Budget)
	}

	seen := map[ledger.BudgetID]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		if seen[id] {
			continue
		}
		seen[id] = true

		key := a.s.keys.Budget(id)
		if _, err := a.auditPage(ctx, kv.Range{Begin: key, End: key.All().End}, 1); err != nil {
			return nil, err
		}

		k := a.kept[a.bucketHash(ledger.BucketID{Budget: id})]
		if k == nil || k.Wallet == nil {
			continue
		}
		wallets = append(wallets, k)
		queue = append(queue, k.predecessors...)
		if into := k.MergedInto(); !into.IsZero() {
			queue = append(queue, into)
		}
	}
	return wallets, nil
}
