package audit

import (
	"bytes"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// budgetsPerTx is the number of budgets that one transaction of the snapshot reads. A budget has at most 257 bucket
// rows, so the transaction reads at most a few hundred kilobytes.
const budgetsPerTx = 8

// snapshotPage is the result of one readSnapshot transaction. The first four slices have one element per budget.
type snapshotPage struct {
	budgets      []ledger.Budget
	buckets      [][]ledger.Bucket
	extraBlocks  [][]uint64                // see Auditor.extraBlocks
	ledgerStarts []map[uint16]schema.Begin // by bucket index
	problems     []string
	more         bool   // more budgets follow
	lastKey      []byte // the key of the page's last budget
}

// readSnapshot records each bucket's last entry (its cut), reading a budget and its buckets in one transaction.
func (a *audit) readSnapshot(ctx context.Context) error {
	rng := a.s.keys.Table(schema.TableBudget).All()
	for page := 0; ; page++ {
		var p snapshotPage
		err := a.s.db.Read(ctx, func(r kv.Reader) (err error) {
			p, err = a.s.readSnapshotPage(r, rng)
			return err
		})
		if err != nil {
			return err
		}
		for i := range p.budgets {
			a.addBudget(&p.budgets[i], p.buckets[i], p.extraBlocks[i], p.ledgerStarts[i], page)
			if err := a.checkDefinition(ctx, &p.budgets[i]); err != nil {
				return err
			}
		}
		for _, f := range p.problems {
			a.report(checkReadable, "%s", f)
		}
		a.progress("vector", a.rep.Budgets)
		if !p.more {
			return nil
		}
		rng.Begin = kv.After(p.lastKey)
	}
}

func (s *Auditor) readSnapshotPage(r kv.Reader, rng kv.Range) (p snapshotPage, err error) {
	rows, more, err := r.Range(rng, kv.RangeOptions{Limit: budgetsPerTx}).Wait()
	if err != nil || len(rows) == 0 {
		return p, err
	}
	p.more, p.lastKey = more, append([]byte(nil), rows[len(rows)-1].Key...)
	var bucketReads, startReads []kv.Rows
	for _, row := range rows {
		k := s.keys.Read(row.Key, schema.TableBudget)
		id := k.Budget()
		if k.End() != nil {
			p.addProblem("budget key %x cannot be read", row.Key)
			continue
		}
		b, err := schema.DecodeBudget(id, row.Value)
		if err != nil {
			p.addProblem("budget %s of tenant %s cannot be read: %v", id, id.Tenant, err)
			continue
		}
		p.budgets = append(p.budgets, *b)
		bucketReads = append(bucketReads, r.Range(s.keys.BucketsOf(id), kv.RangeOptions{}))
		startReads = append(startReads, r.Range(s.keys.BeginsOf(id), kv.RangeOptions{}))
	}
	for i, q := range bucketReads {
		rows, _, err := q.Wait()
		if err != nil {
			return p, err
		}
		p.buckets = append(p.buckets, s.decodeBuckets(rows, &p))
		starts, err := s.decodeLedgerStarts(startReads[i])
		if schema.IsCorrupt(err) {
			p.addProblem("%v: %v", err, schema.Unwrapped(err))
		} else if err != nil {
			return p, err
		}
		p.ledgerStarts = append(p.ledgerStarts, starts)
	}
	p.extraBlocks, err = db.Gather(r, p.buckets, s.extraBlocks)
	return p, err
}

func (p *snapshotPage) addProblem(format string, args ...any) {
	p.problems = append(p.problems, fmt.Sprintf(format, args...))
}

func (s *Auditor) decodeBuckets(rows []kv.KeyValue, p *snapshotPage) []ledger.Bucket {
	var out []ledger.Bucket
	for _, row := range rows {
		k := s.keys.Read(row.Key, schema.TableBucket)
		id := k.Bucket()
		if k.End() != nil {
			p.addProblem("bucket key %x cannot be read", row.Key)
			continue
		}
		b, err := schema.DecodeBucket(id, row.Value)
		if err != nil {
			p.addProblem("bucket %s of tenant %s cannot be read: %v", id, id.Budget.Tenant, err)
			continue
		}
		out = append(out, b)
	}
	return out
}

// addBudget stores a budget's snapshot and runs the checks that need no other rows.
func (a *audit) addBudget(b *ledger.Budget, buckets []ledger.Bucket, extraBlocks []uint64, ledgerStarts map[uint16]schema.Begin, page int) {
	ba := &budgetAudit{Budget: *b, page: page, initialBuckets: b.FirstBuckets()}
	ba.Definition = nil // unused here, and large
	a.budgets[b.ID] = ba
	a.rep.Budgets++
	a.count(1, checkReadable, checkBudgetState)
	allocated := 0
	var total ledger.Balances
	for i := range buckets {
		k := &bucketAudit{Bucket: buckets[i], budget: ba, begin: ledgerStarts[buckets[i].ID.Index]}
		k.legs, ba.until = k.begin.Gone, ledger.Later(ba.until, k.begin.Until)
		a.hasArchive = a.hasArchive || !ba.until.IsZero()
		k.hash = a.bucketHash(k.ID)
		a.buckets[k.ID] = k
		a.sortedBuckets = append(a.sortedBuckets, k)
		a.rep.Buckets++
		if int(k.ID.Index) < b.TotalBuckets() {
			allocated++
		} else if k.ID.Index != ledger.Unallocated {
			a.report(checkParentExists, "bucket %s is not one of the budget's %d buckets", k.ID, b.TotalBuckets())
		}
		a.checkBalances(k)
		w := walker{bucket: k.ID, report: a.report}
		w.checkExtraBlock(&k.Bucket, extraBlocks[i])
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
	a.count(1, checkAddUp)
	sum, ok := a.rep.Totals[b.Currency].Add(total)
	if ok {
		a.rep.Totals[b.Currency] = sum
	}
}

func (a *audit) checkBalances(k *bucketAudit) {
	a.count(1, checkReadable, checkParentExists, checkLegal, checkAddUp)
	if violation := describeIllegal(&k.Balances, k.Floor(k.budget.Policy.Floor())); violation != "" {
		a.report(checkLegal, "in the row of bucket %s %s", k.ID, violation)
	}
	if violation := describeImbalance(&k.Balances); violation != "" {
		a.report(checkAddUp, "in the row of bucket %s %s", k.ID, violation)
	}
}

// bucketHash hashes a bucket ID consistently with schema.PlaceHash.
func (a *audit) bucketHash(b ledger.BucketID) uint64 {
	a.fp.buf = schema.AppendPlace(a.fp.buf[:0], b)
	return schema.PlaceHash(a.fp.seeds[0], b.Budget.Tenant, a.fp.buf)
}

// bucketOf returns a bucket's snapshot, or nil if the bucket is not in the snapshot. ok reports whether the bucket
// exists now; it is also true for a bucket created after the snapshot.
func (a *audit) bucketOf(ctx context.Context, id ledger.BucketID) (b *bucketAudit, ok bool, err error) {
	if b := a.buckets[id]; b != nil {
		return b, true, nil
	}
	ok, err = a.exists(ctx, a.s.keys.Bucket(id))
	return nil, ok, err
}

// readOrphans finds bucket rows without a budget and blocks without a bucket.
func (a *audit) readOrphans(ctx context.Context) error {
	err := a.s.db.Scan(ctx, a.s.keys.Table(schema.TableBucket).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			k := a.s.keys.Read(row.Key, schema.TableBucket)
			id := k.Bucket()
			if k.End() != nil {
				a.report(checkReadable, "bucket key %x cannot be read", row.Key)
				continue
			}
			if a.budgets[id.Budget] != nil {
				continue // the budget is in the snapshot
			}
			ok, err := a.exists(ctx, a.s.keys.Budget(id.Budget))
			if err != nil {
				return err
			}
			if !ok {
				a.report(checkParentExists, "bucket %s of tenant %s belongs to no budget", id, id.Budget.Tenant)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	table := a.s.keys.Table(schema.TableBlock).All()
	gaps := []kv.Range{table} // the parts of the block table that belong to no bucket in the snapshot
	for _, k := range a.sortedBuckets {
		bucketBlocks := a.s.keys.Table(schema.TableBlock).Bucket(k.ID).All()
		gaps[len(gaps)-1].End = bucketBlocks.Begin
		gaps = append(gaps, kv.Range{Begin: bucketBlocks.End, End: table.End})
	}
	firstKeys, err := db.ReadEach(ctx, a.s.db, gaps, rowsPerTx, firstKey)
	for i := 0; err == nil && i < len(gaps); i++ {
		if firstKeys[i] != nil {
			err = a.checkGap(ctx, gaps[i])
		}
	}
	return err
}

// firstKey returns the first key in rng, or nil.
func firstKey(r kv.Reader, rng kv.Range) ([]byte, error) {
	rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
	if len(rows) == 0 {
		return nil, err
	}
	return bytes.Clone(rows[0].Key), err
}

// checkGap reports the blocks in rng whose bucket does not exist. rng is a key range between the blocks of two buckets
// in the snapshot. checkGap reads only one block per bucket.
func (a *audit) checkGap(ctx context.Context, rng kv.Range) error {
	for {
		var first []byte
		err := a.s.db.Read(ctx, func(r kv.Reader) (err error) {
			first, err = firstKey(r, rng)
			return err
		})
		if err != nil || first == nil {
			return err
		}
		k := a.s.keys.Read(first, schema.TableBlock)
		id := k.Bucket()
		k.Uint()
		if k.End() != nil {
			a.report(checkReadable, "block key %x cannot be read", first)
			rng.Begin = append(first, 0)
			continue
		}
		ok, err := a.exists(ctx, a.s.keys.Bucket(id))
		if err != nil {
			return err
		}
		if !ok {
			a.report(checkParentExists, "blocks of bucket %s of tenant %s belong to no bucket", id, id.Budget.Tenant)
		}
		rng.Begin = a.s.keys.Table(schema.TableBlock).Bucket(id).All().End
	}
}
