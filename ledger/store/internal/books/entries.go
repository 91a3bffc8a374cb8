package books

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// entrySize is the approximate encoded size of a typical entry, in bytes.
const entrySize = 64

// appendEntry marks a bucket as modified, sets its balances from the entry and appends the entry to its next block.
func (b *Books) appendEntry(k *Bucket, en *ledger.Entry, actor string) {
	if !k.Dirty {
		b.remember(k)
		k.Dirty, k.unchecked.Before = true, k.Value.Balances
		k.storedSeq, k.storedBooks = k.Value.Seq, k.Value.Books()
		k.Value.Time = ledger.Later(b.now, k.Value.Time)
		b.modified = append(b.modified, k)
	}
	k.Exists = true
	k.unchecked.Observe(en)
	k.Value.Balances = en.After
	k.Value.Seq = en.Seq
	if k.writer.Count == 0 {
		k.writer.Entries = slices.Grow(k.writer.Entries, min(entrySize*b.Expected/len(b.buckets), schema.MaxBlockBytes))
	}
	en.Actor, en.Resent = actor, b.Resent
	k.writer.Add(en)
	if k.writer.Full() {
		k.full = append(k.full, k.writer)
		k.writer = schema.BlockWriter{}
	}
}

// Apply applies the entries, grants and expiry of the decision on a benefit. bucket and sink are the buckets of its
// view.
func (b *Books) Apply(c *ledger.Command, d *ledger.Decision, bucket, sink *Bucket, actor string) {
	if d.Entry != nil {
		bucket.drawn += max(0, bucket.Value.Available-d.Entry.After.Available)
		b.applyEntries(d, bucket, actor)
		if d.Entry.Type.Opens() && len(d.Attempt.Attributes) > 0 {
			bucket.attributes = append(bucket.attributes, schema.EntryAttributes{Seq: d.Entry.Seq, Attributes: d.Attempt.Attributes})
		}
		setsExpiry := c.Op.Opens() || d.Entry.Type == ledger.EntryExtend || c.Op == ledger.OpAdjust
		if setsExpiry && d.Attempt.State == ledger.StateReserved {
			b.addDue(c, d)
		}
		b.alert(bucket)
	}
	if d.SinkEntry != nil {
		b.appendEntry(sink, d.SinkEntry, actor)
	}
}

func (b *Books) applyEntries(d *ledger.Decision, bucket *Bucket, actor string) {
	if d.Lots != nil {
		b.applyLots(d.Lots, actor)
		return
	}
	b.appendEntry(bucket, d.Entry, actor)
}

// setState applies a decision that changes a wallet's state and no lots. It does nothing for another decision.
func (b *Books) setState(k *Bucket, d *ledger.BudgetDecision) {
	if d.Grants == nil {
		return
	}

	alreadyIndexed := k.Value.DueTimes()
	k.Value.Grants, k.Value.Wallet = d.Grants, d.Wallet
	b.indexDueTimes(&k.Value, alreadyIndexed)
}

// indexDueTimes writes an expiry index row for each new due time of a wallet (a grant's expiry or a plan's renewal), whose
// key includes the bucket's last sequence number. A grant therefore has an index row until it expires, and a plan has one
// until it ends.
func (b *Books) indexDueTimes(wallet *ledger.Bucket, alreadyIndexed []ledger.Due) {
	for _, due := range wallet.DueTimes() {
		if !slices.ContainsFunc(alreadyIndexed, due.Equal) {
			key := b.keys.Expiry(schema.DueSecond(due.At), wallet.ID, wallet.Seq, 0)
			b.tx.Set(key, schema.EncodeExpiry([]schema.DueItem{schema.DueGrants}))
		}
	}
}

// cover moves the missing amount into a bucket if the budget's other buckets can cover it. If they cannot and partial
// is set, it moves whatever they have. It writes one MOVE_OUT and one MOVE_IN entry for each bucket that contributes,
// and returns the budget's total available amount.
func (b *Books) cover(to *Bucket, missing int64, partial bool, actor string) (total int64, err error) {
	buckets, err := b.allBuckets(to.Value.ID.Budget, cell.Snapshot)
	if err != nil {
		return 0, err
	}
	total = to.Value.Available
	donors := make([]ledger.Bucket, 0, len(buckets))
	for _, k := range buckets {
		if k != to {
			donors = append(donors, k.Value)
			total += k.Value.Available
		}
	}
	if partial {
		missing = min(missing, total-to.Value.Available)
	}
	for _, p := range ledger.PlanPull(donors, missing) {
		from := b.buckets[p.From]
		from.Pin(b.tx)
		out, in, r := ledger.MoveEntries(&from.Value, &to.Value, p.Amount, ledger.CausePull)
		if r != nil {
			return 0, r
		}
		b.Applying = true
		b.appendEntry(from, &out, actor)
		b.appendEntry(to, &in, actor)
		b.Applying = false
	}
	return total, nil
}

// Pull handles [ledger.NeedPull]: it covers a shortfall of the bucket to, and updates v.
func (b *Books) Pull(v *ledger.View, to *Bucket, shortfall int64, partial bool, actor string) (err error) {
	v.Pulled = true
	v.TotalAvailable = to.Value.Available
	if v.Budget.TotalBuckets() == 1 && v.Budget.State != ledger.BudgetClosed {
		return nil // there is no other bucket
	}
	v.TotalAvailable, err = b.cover(to, shortfall, partial, actor)
	return err
}

// Sink handles [ledger.NeedSink]: it returns the bucket of the reversal sink, and updates v. This bucket receives a
// refund to a closed budget, and pays the amount back if the refund is undone. If it has too little to pay back, the
// shortfall is pulled from the other buckets of the sink's budget.
func (b *Books) Sink(v *ledger.View, d *ledger.Decision, actor string) (*Bucket, error) {
	id, err := b.sinkOf(v, d)
	if err != nil {
		return nil, err
	}
	k, err := b.Bucket(id)
	if err != nil {
		return nil, err
	}
	v.Sink = &k.Value
	if d.SinkBucket != nil {
		v.TotalAvailable = k.Value.Available
		if missing := d.Short - k.Value.Available; missing > 0 {
			v.TotalAvailable, err = b.cover(k, missing, false, actor)
		}
	}
	return k, err
}

func (b *Books) sinkOf(v *ledger.View, d *ledger.Decision) (_ ledger.BucketID, err error) {
	if d.SinkBucket != nil {
		return *d.SinkBucket, nil
	}
	var sink *ledger.Budget
	if id := v.Budget.SinkBudget(); id != v.Budget.ID {
		if sink, err = b.Budget(id); err != nil {
			return ledger.BucketID{}, err
		}
	}
	return v.Budget.SinkBucket(sink, v.Row.Key), nil
}

// AlertRefusal appends the alert of a wallet that has just refused new work, if it calls for one.
func (b *Books) AlertRefusal(k *Bucket) {
	k.unchecked = ledger.AlertCheck{Before: k.Value.Balances, Refused: true}
	b.alert(k)
}

// alert appends the alerts of a wallet that the decision which was just applied calls for.
func (b *Books) alert(k *Bucket) {
	check := k.unchecked
	k.unchecked = ledger.AlertCheck{Before: k.Value.Balances}

	alerts := b.budgetRow(k.Value.ID.Budget).Value.Alerts(&k.Value, check)
	for i := range alerts {
		b.appendEntry(k, &alerts[i], "")
	}
}
