package charges

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Sub-tables below [schema.Keys.Sums], so that whatever discards the sums of reports also discards the totals:
//
//	16, partition, due, tenant, funder, key, index   a leaf to be totalled
//	17, tenant, funder, key, level, index            the totals of a span
//	18                                               the backfill's next bucket, or empty once it is complete
//	19, tenant, funder, key, ^index                  a leaf to be totalled from the archive
const (
	subQueue    = 16
	subSpans    = 17
	subBackfill = 18
	subArchived = 19
)

const (
	// LeafEntries is the length of the shortest span. Each end of a period has fewer entries outside any span.
	LeafEntries = 512

	fanoutBits = 4
	fanout     = 1 << fanoutBits
	// levels gives the longest span 33 million entries.
	levels = 5
)

// span is a range of a wallet's entries. index counts the spans of its level from 0.
type span struct {
	wallet       ledger.BudgetID
	level, index uint64
}

// spanAt returns the span of a level that has an entry.
func spanAt(wallet ledger.BudgetID, level, seq uint64) span {
	s := span{wallet: wallet, level: level}
	s.index = (seq - 1) / s.entries()
	return s
}

func (s span) entries() uint64 { return LeafEntries << (fanoutBits * s.level) }

func (s span) first() uint64 { return s.index*s.entries() + 1 }

func (s span) last() uint64 { return (s.index + 1) * s.entries() }

func (s span) parent() span { return span{s.wallet, s.level + 1, s.index / fanout} }

func (s span) bucket() ledger.BucketID { return ledger.BucketID{Budget: s.wallet} }

func spansOf(k *schema.Keys, wallet ledger.BudgetID) schema.Key {
	return k.Sums().Uint(subSpans).Budget(wallet)
}

func (s span) key(k *schema.Keys) schema.Key { return spansOf(k, s.wallet).Uint(s.level).Uint(s.index) }

// siblings returns the keys of the spans with the same parent that lie within the entries first through last.
func (s span) siblings(k *schema.Keys, first, last uint64) kv.Range {
	first, last = max(first, s.parent().first()), min(last, s.parent().last())
	begin := spanAt(s.wallet, s.level, first+s.entries()-1)
	end := spanAt(s.wallet, s.level, last+1)
	return kv.Range{Begin: begin.key(k), End: end.key(k)}
}

func backfillCursor(k *schema.Keys) schema.Key { return k.Sums().Uint(subBackfill) }

func queueOf(k *schema.Keys, partition uint64) schema.Key {
	return k.Sums().Uint(subQueue).Uint(partition)
}

// enqueue has a leaf totalled from a time on. The zero time puts it ahead of the others.
func enqueue(tx kv.Tx, k *schema.Keys, leaf span, due time.Time) {
	tx.Set(queueOf(k, schema.PartitionOf(leaf.bucket())).Since(due).Budget(leaf.wallet).Uint(leaf.index), nil)
}

// queuedLeaf parses a key of the queue.
func queuedLeaf(k *schema.Keys, key []byte) (leaf span, ok bool) {
	r := schema.KeyReader{B: key[len(k.Sums().Uint(subQueue)):]}
	r.Uint() // partition
	r.Uint() // due
	leaf = span{wallet: r.Budget(), index: r.Uint()}
	return leaf, r.End() == nil
}

// archivedKey returns the key under which a leaf waits for the archive. A wallet's newest leaf comes first.
func (s span) archivedKey(k *schema.Keys) schema.Key {
	return k.Sums().Uint(subArchived).Budget(s.wallet).Uint(^s.index)
}

// archivedLeaf parses the result of archivedKey.
func archivedLeaf(k *schema.Keys, key []byte) (leaf span, ok bool) {
	r := schema.KeyReader{B: key[len(k.Sums().Uint(subArchived)):]}
	leaf = span{wallet: r.Budget(), index: ^r.Uint()}
	return leaf, r.End() == nil
}

// editMarks returns the prefix of the rows of [MarkEdit], which must outlast the totals.
func editMarks(k *schema.Keys, tenant string) schema.Key { return k.FileEdits().Str(tenant) }
