package reconciler

import (
	"fmt"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxRemembered is the number of buckets in seenEntries, which then takes about 5 MB.
const maxRemembered = 1 << 15

// seenEntries remembers, by bucket, an entry whose event this process has seen. No gap can precede a block that continues
// it, so the bucket's marker need not be read. An outdated element only costs that read.
type seenEntries struct {
	mu   sync.Mutex
	last capped.Map[ledger.BucketID, uint64]
}

func (s *seenEntries) continuedBy(b *ledger.Block) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	last, known := s.last[b.Bucket]
	return known && b.First == last+1
}

func (s *seenEntries) put(id ledger.BucketID, seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last.Put(id, seq, maxRemembered)
}

// checkSequence records each bucket's last seen entry and opens a case for every gap. If trimmed is true, events were
// deleted before they were read, so a gap after a bucket's previously recorded entry is expected and opens no case.
func (r *Reconciler) checkSequence(tx kv.Tx, blocks []*ledger.Block, trimmed bool) error {
	lastSeq, markerReads := map[ledger.BucketID]uint64{}, map[ledger.BucketID]kv.Value{}
	for _, b := range blocks {
		_, known := lastSeq[b.Bucket]
		switch {
		case trimmed, known, markerReads[b.Bucket] != nil:
		case r.seen.continuedBy(b):
			lastSeq[b.Bucket] = b.First - 1
		default:
			markerReads[b.Bucket] = tx.Get(r.keys.SeenEvents(b.Bucket))
		}
	}

	var gaps []gap
	for _, b := range blocks {
		prevSeq, known := lastSeq[b.Bucket]
		if !known && !trimmed {
			var err error
			if prevSeq, err = lastSeen(markerReads[b.Bucket]); err != nil {
				return err
			}
		}
		if prevSeq > 0 && b.First > prevSeq+1 {
			gaps = append(gaps, gap{b.Bucket, prevSeq + 1, b.First - 1})
		}
		lastSeq[b.Bucket] = 0 // 0 means unknown; it stays if the block is unreadable and so has no entries
		if n := len(b.Entries); n > 0 {
			lastSeq[b.Bucket] = max(prevSeq, b.Entries[n-1].Seq)
		}
	}
	for id, seq := range lastSeq {
		tx.Set(r.keys.SeenEvents(id), schema.EncodeSeen(seq))
		r.seen.put(id, seq)
	}
	found, err := db.Gather(tx.Snapshot(), gaps, r.gapCase)
	if err != nil {
		return err
	}
	return r.cases.Change(tx, r.db.Now(), nil, slices.Concat(found...), "")
}

// lastSeen decodes a bucket's marker: the sequence number of the last entry whose event was seen, or 0 if unknown.
func lastSeen(marker kv.Value) (uint64, error) {
	raw, _, err := marker.Wait()
	if err != nil {
		return 0, err
	}
	n, err := schema.DecodeSeen(raw)
	if err != nil {
		return 0, schema.Corrupt("last seen event marker", err)
	}
	return n, nil
}

// gap is an inclusive range of a bucket's entries that have no events.
type gap struct {
	bucket   ledger.BucketID
	from, to uint64
}

// gapCase returns the case for a gap, unless its budget is unreadable. The case's amount is the total that the gap's
// entries moved.
func (r *Reconciler) gapCase(tx kv.Reader, g gap) ([]casefile.Case, error) {
	id, from, to := g.bucket, g.from, g.to
	budgetRow, ok, err := tx.Get(r.keys.Budget(id.Budget)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	budget, err := schema.DecodeBudget(id.Budget, budgetRow)
	if err != nil {
		return nil, nil //nolint:nilerr // the audit reports corrupt budgets
	}
	moved := int64(0)
	rows, _, err := tx.Range(kv.Range{Begin: r.keys.Block(id, from), End: r.keys.Block(id, to+1)}, kv.RangeOptions{Limit: outbox.BlockReadAhead}).Wait()
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if b, err := r.keys.ReadBlock(row.Key, row.Value); err == nil {
			for i := range b.Entries {
				d := &b.Entries[i].Delta
				moved += max(d.Available, -d.Available, d.Committed, -d.Committed)
			}
		}
	}
	c := casefile.Case{
		Tenant: id.Budget.Tenant, Kind: casefile.EventGap, Subject: fmt.Sprintf("%s/%d", id, from), Budget: id.Budget, Amount: moved, Currency: budget.Currency,
		Evidence: fmt.Sprintf("entries %d to %d of bucket %s have no event, so no consumer received them", from, to, id),
	}
	return []casefile.Case{c}, nil
}
