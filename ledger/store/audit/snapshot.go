package audit

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// bucketsPerPage limits the bucket rows that one transaction reads. It exceeds the 257 that a budget can have.
const bucketsPerPage = 512

// budgetAudit holds a budget's snapshot and the state accumulated while auditing it.
type budgetAudit struct {
	*ledger.Budget
	buckets []*bucketAudit
	state   ledger.BudgetState // derived from the entries
	// until is the time before which all entries are archived, or zero if none is.
	until          time.Time
	created        uint64       // number of CREATE entries
	initialBuckets int          // bucket count at creation
	moved          int64        // sum of the moves within the budget
	epoch          ledger.Epoch // derived from the entries
	// resharded holds the keys of the RESHARD entries, which moves may reference.
	resharded map[string]bool
	// changes lists the entries that changed the budget's definition or state. changeKeys lists the idempotency keys
	// of the same changes according to the budget's row and receipts. maxOverCommit is the largest over-commit that
	// the policy ever allowed.
	changes       []change
	changeKeys    []string
	maxOverCommit ledger.OverCommit
	// These are set if the policy ever let a settlement exceed the overdraft, and its hold by any amount.
	settledIntoDebt, settledAnyAmount bool
	// commandEntries sums the fingerprints of budget command entries.
	commandEntries fingerprint
	// damaged is set if entries are known to be missing or altered, which disables the budget-wide checks.
	damaged bool
}

// bucketAudit holds a bucket's snapshot and the state accumulated while replaying it.
type bucketAudit struct {
	ledger.Bucket
	bucketRef
	budget     *budgetAudit
	begin      schema.Begin // where the ledger starts in the store, after any archived entries
	trimMarker uint64
	blockTime  int64 // timestamp of the block being replayed
	// queued holds the lots in a wallet's queue, and predecessors the wallets that were merged into it.
	queued       []lots.Lot
	predecessors []ledger.BudgetID
	// rolledOver is the sum of the ROLLOVER entries, which come in pairs that cancel out.
	rolledOver int64
}

// snapshotPage holds the budgets of a key range with their buckets, as one transaction saw them.
type snapshotPage struct {
	span     kv.Range
	budgets  []*budgetAudit
	problems []string
}

func (p *snapshotPage) addProblem(format string, args ...any) {
	p.problems = append(p.problems, fmt.Sprintf(format, args...))
}

// bucketRows holds a page of a table that has at most one row per bucket.
type bucketRows struct {
	prefix  schema.Key
	pending kv.Rows
	rows    []kv.KeyValue
	more    bool
}

// take returns the rows of a budget, given its part of a key, and drops all before them. whole is false if the page
// may lack some.
func (t *bucketRows) take(budget []byte) (rows []kv.KeyValue, whole bool) {
	if len(t.rows) == 0 {
		return nil, !t.more
	}

	before := func(end []byte) []kv.KeyValue {
		n := 0
		for n < len(t.rows) && bytes.Compare(t.rows[n].Key[len(t.prefix):], end) < 0 {
			n++
		}
		taken := t.rows[:n]
		t.rows = t.rows[n:]
		return taken
	}
	before(budget)
	rows = before(schema.Key(budget).All().End)
	return rows, len(t.rows) > 0 || !t.more
}

// readSnapshotPage reads up to limit budgets from the start of rng.
func (s *Auditor) readSnapshotPage(r kv.Reader, rng kv.Range, limit int) (*snapshotPage, error) {
	p := &snapshotPage{span: rng}
	rows, _, err := r.Range(rng, kv.RangeOptions{Limit: limit + 1}).Wait()
	if err != nil || len(rows) == 0 {
		return p, err
	}
	if len(rows) > limit {
		p.span.End = bytes.Clone(rows[limit].Key)
		rows = rows[:limit]
	}

	read := func(prefix schema.Key) *bucketRows {
		span := s.spanIn(prefix, kv.Range{Begin: rows[0].Key, End: p.span.End})
		return &bucketRows{prefix: prefix, pending: r.Range(span, kv.RangeOptions{Limit: bucketsPerPage})}
	}
	buckets, starts, markers := read(s.keys.Table(schema.TableBucket)), read(s.keys.BeginPrefix()), read(s.keys.TrimmedBlocksAll())
	for _, t := range []*bucketRows{buckets, starts, markers} {
		if t.rows, t.more, err = t.pending.Wait(); err != nil {
			return nil, err
		}
	}

	table := s.keys.Table(schema.TableBudget)
	for i, row := range rows {
		key := s.keys.Read(row.Key, schema.TableBudget)
		id := key.Budget()
		if key.End() != nil {
			p.addProblem("budget key %x cannot be read", row.Key)
			continue
		}

		name := row.Key[len(table):]
		ownBuckets, allBuckets := buckets.take(name)
		ownStarts, allStarts := starts.take(name)
		ownMarkers, allMarkers := markers.take(name)
		whole := allBuckets && allStarts && allMarkers
		if !whole && i > 0 {
			p.span.End = bytes.Clone(row.Key)
			break
		}

		if b := s.decodeBudget(p, id, row.Value, ownBuckets); b != nil {
			s.decodeStarts(p, b, ownStarts)
			s.decodeTrimMarkers(b, ownMarkers)
			p.budgets = append(p.budgets, b)
		}
	}
	return p, nil
}

// decodeBudget returns a budget with its readable buckets, or nil if it is unreadable.
func (s *Auditor) decodeBudget(p *snapshotPage, id ledger.BudgetID, value []byte, buckets []kv.KeyValue) *budgetAudit {
	budget, err := schema.DecodeBudget(id, value)
	if err != nil {
		p.addProblem("budget %s of tenant %s cannot be read: %v", id, id.Tenant, err)
		return nil
	}

	b := &budgetAudit{Budget: budget, initialBuckets: budget.FirstBuckets()}
	for _, row := range buckets {
		key := s.keys.Read(row.Key, schema.TableBucket)
		id := key.Bucket()
		if key.End() != nil {
			continue // findSuspects reports it
		}

		bucket, err := schema.DecodeBucket(id, row.Value)
		if err != nil {
			p.addProblem("bucket %s of tenant %s cannot be read: %v", id, id.Budget.Tenant, err)
			continue
		}
		b.buckets = append(b.buckets, &bucketAudit{Bucket: bucket, budget: b})
	}
	return b
}

func (s *Auditor) decodeStarts(p *snapshotPage, b *budgetAudit, rows []kv.KeyValue) {
	starts, err := s.decodeLedgerStarts(rows)
	if err != nil {
		p.addProblem("%v: %v", err, schema.Unwrapped(err))
	}

	for _, k := range b.buckets {
		k.begin = starts[k.ID.Index]
		b.until = ledger.Later(b.until, k.begin.Until)
	}
}

// decodeTrimMarkers skips unreadable markers, which readTrimmed reports.
func (s *Auditor) decodeTrimMarkers(b *budgetAudit, rows []kv.KeyValue) {
	for _, row := range rows {
		id, block, err := s.decodeTrimMarker(row)
		if k := b.bucket(id.Index); k != nil && err == nil {
			k.trimMarker = block
		}
	}
}

// bucket returns the bucket with an index, or nil.
func (b *budgetAudit) bucket(index uint16) *bucketAudit {
	i := slices.IndexFunc(b.buckets, func(k *bucketAudit) bool { return k.ID.Index == index })
	if i < 0 {
		return nil
	}
	return b.buckets[i]
}
