package books

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// BucketsFor loads the buckets that a budget command needs.
func (b *Books) BucketsFor(c *ledger.Command, budget *ledger.Budget) ([]*ledger.Bucket, error) {
	var out []*ledger.Bucket
	if c.Op == ledger.OpMove {
		for _, i := range [...]uint16{c.From, c.To} {
			k, err := b.Bucket(ledger.BucketID{Budget: budget.ID, Index: i})
			if err != nil {
				return nil, err
			}
			if k.Exists {
				out = append(out, &k.Value)
			}
		}
		return out, nil
	}
	buckets, err := b.allBuckets(budget.ID, cell.Serializable)
	if err == nil && len(buckets) < budget.TotalBuckets() {
		err = corruptBudget(budget, fmt.Errorf("found only %d of %d buckets", len(buckets), budget.TotalBuckets()))
	}
	if (c.Op == ledger.OpFreeze || c.Op == ledger.OpNote) && schema.IsCorrupt(err) {
		// Freezing or annotating a budget must work even if its buckets are corrupt. The totals then cover only the
		// first bucket.
		first, err := b.Bucket(ledger.BucketID{Budget: budget.ID})
		if err != nil || !first.Exists {
			return nil, corruptBudget(budget, errors.Join(err, errors.New("the row of the first bucket is missing or unreadable")))
		}
		return append(out, &first.Value), nil
	}
	if err != nil {
		return nil, err
	}
	for _, k := range buckets {
		out = append(out, &k.Value)
	}
	return out, nil
}

func corruptBudget(budget *ledger.Budget, err error) error {
	return schema.Corrupt("budget "+budget.ID.String(), err)
}

// ApplyBudget applies the definition, entries and grants of the decision on a budget command. After an error, the
// decision is partly applied.
func (b *Books) ApplyBudget(op ledger.Op, d *ledger.BudgetDecision, actor string) error {
	if d.Budget != nil {
		if err := b.define(op, d.Budget); err != nil {
			return err
		}
	}
	if d.Lots != nil {
		b.applyLots(d.Lots, actor)
		return nil
	}
	for i := range d.Entries {
		en := &d.Entries[i]
		k, err := b.Bucket(en.Bucket)
		if err != nil {
			return err
		}
		b.appendEntry(k, &en.Entry, actor)
		if i == len(d.Entries)-1 {
			b.setState(k, d)
			b.alert(k)
		}
	}
	return nil
}

// define replaces the definition of a budget, and creates the buckets that it adds.
func (b *Books) define(op ledger.Op, budget *ledger.Budget) (err error) {
	row := b.budgetRow(budget.ID)
	switch op {
	case ledger.OpCreate:
		err = b.newBuckets(budget)
		row.allLoaded = true
	case ledger.OpReshard:
		err = b.addBuckets(budget, row.Value.TotalBuckets())
	case ledger.OpUpdate:
		b.bucketRow(ledger.BucketID{Budget: budget.ID}).unchecked.Former = &row.Value.Policy
	}
	row.Set(budget)
	return err
}

// addBuckets creates the empty buckets added by a reshard. oldCount is the number of buckets before the reshard.
func (b *Books) addBuckets(budget *ledger.Budget, oldCount int) error {
	for i := oldCount; i < budget.TotalBuckets(); i++ {
		b.PrefetchBucket(ledger.BucketID{Budget: budget.ID, Index: uint16(i)})
	}
	for i := oldCount; i < budget.TotalBuckets(); i++ {
		k, err := b.Bucket(ledger.BucketID{Budget: budget.ID, Index: uint16(i)})
		if err != nil {
			return err
		}
		if k.Exists {
			return corruptBudget(budget, fmt.Errorf("bucket %d already exists but belongs to no routing epoch", i))
		}
		k.Exists = true
		b.tx.Set(k.Key, schema.EncodeBucket(&ledger.Bucket{}))
	}
	return nil
}

// newBuckets creates the empty buckets of a new budget. An existing bucket row is reported as corruption and is never
// overwritten.
func (b *Books) newBuckets(budget *ledger.Budget) error {
	row := b.budgetRow(budget.ID)
	if row.all == nil { // a prefetched snapshot will do, because whoever creates buckets also writes the budget
		row.all = b.tx.Range(b.keys.BucketsOf(budget.ID), kv.RangeOptions{Limit: 1})
	}
	rows, _, err := row.all.Wait()
	row.all = nil
	if err != nil {
		return err
	}
	if len(rows) > 0 {
		return corruptBudget(budget, errors.New("bucket rows exist but the budget row is missing"))
	}
	for i := range budget.Epoch.Buckets {
		k := b.bucketRow(ledger.BucketID{Budget: budget.ID, Index: i})
		k.Fill(k.Value, cell.Serializable)
		k.setMinTimestamp(row, b.now)
		if i > 0 { // bucket 0 is written by Flush, because it gets the CREATE entry
			b.tx.Set(k.Key, schema.EncodeBucket(&k.Value))
		}
	}
	return nil
}
