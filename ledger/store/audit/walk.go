package audit

import (
	"context"
	"crypto/sha256"
	"fmt"
	"hash"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// walker replays a bucket's blocks in order and checks sequence numbers, the hash chain, timestamps and each entry's
// balances. After a problem it resynchronizes with the stored values, so each problem is reported once.
//
// Problem messages are stored in cases and compared with acknowledged ones, so they must not change.
type walker struct {
	s      *Auditor
	bucket ledger.BucketID
	prefix schema.Key // prefix of the bucket's block keys
	// report is called for each problem.
	report func(check checkID, format string, args ...any)
	// onEntry, if not nil, is called for each entry and must not retain it.
	onEntry func(e *schema.RawEntry)
	// onBlock, if not nil, is called for each readable block.
	onBlock func(h *schema.BlockHeader, first uint64)
	// floor is the bucket's lowest legal available balance.
	floor int64

	seq             uint64          // the last entry replayed
	hash            [32]byte        // hash of the last block
	time            int64           // time of the last block, in Unix milliseconds
	rewinds         []uint64        // first entries of the blocks whose time went backward
	sum             ledger.Balances // sum of the entries' changes
	after           ledger.Balances // balances recorded in the last entry
	blocks, entries uint64          // how many have been replayed so far
	lost            bool            // the preceding entries are unknown, so the next entry's balances are taken on trust
	// afterGap is set if the entries directly before the next entry are missing. hasGaps is set if any entries have
	// been missing so far; the field sum then cannot be compared with the balances in the bucket's row.
	afterGap, hasGaps bool
	last              uint64 // sequence number of the first entry of the last block
	// totals is what the last block records of a wallet.
	totals ledger.WalletTotals
	// damaged lists the missing or altered entries.
	damaged []span
	digest  hash.Hash       // reused for each block
	raw     schema.RawEntry // reused for each entry
}

func (s *Auditor) newWalker(b ledger.BucketID, report func(checkID, string, ...any)) *walker {
	return &walker{s: s, bucket: b, prefix: s.keys.Table(schema.TableBlock).Bucket(b), report: report, digest: sha256.New()}
}

// walk replays the blocks that start at or before head.
func (w *walker) walk(ctx context.Context, head uint64) error {
	if head == 0 {
		return nil
	}
	return w.s.db.Scan(ctx, w.s.keys.BlocksUpTo(w.bucket, head), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			w.block(row.Key, row.Value)
		}
		return nil
	})
}

// block replays one block.
func (w *walker) block(k, v []byte) {
	kr := schema.KeyReader{B: k[len(w.prefix):]}
	first := kr.Uint()
	if kr.End() != nil {
		w.report(checkReadable, "block key %x of bucket %s cannot be read", k, w.bucket)
		return
	}
	h, err := schema.ReadHeader(v)
	if err != nil {
		w.report(checkReadable, "block %d of bucket %s cannot be read: %v", first, w.bucket, err)
		w.hashBlock(k, v)
		w.lost, w.last = true, first
		return
	}
	w.checkHeader(first, &h)
	w.hashBlock(k, v)
	w.blocks++
	w.last = first
	if w.onBlock != nil {
		w.onBlock(&h, first)
	}
	if w.lost {
		w.seq = first - 1
	}
	w.replayEntries(&h)
}

// checkHeader checks a block against its predecessor.
func (w *walker) checkHeader(first uint64, h *schema.BlockHeader) {
	if h.First != first {
		w.report(checkNoGaps, "block %d of bucket %s says that it begins with entry %d", first, w.bucket, h.First)
	}
	switch {
	case w.lost:
		w.damaged = append(w.damaged, span{w.last, first - 1})
	case first > w.seq+1:
		w.reportGap(first - 1)
	case first <= w.seq:
		w.report(checkNoGaps, "block %d of bucket %s follows entry %d, which should be followed by entry %d", first, w.bucket, w.seq, w.seq+1)
		w.seq = first - 1
	}
	if h.Prev != w.hash && !w.afterGap { // after a gap, the predecessor's hash is unknown
		w.report(checkChain, "block %d of bucket %s names %x as the hash of the block before it, which is %x", first, w.bucket, h.Prev[:8], w.hash[:8])
		w.damaged = append(w.damaged, span{w.last, first - 1})
	}
	switch back := w.time - h.Time; {
	case back <= 0:
	case back > db.MaxClockLead.Milliseconds():
		w.rewinds = append(w.rewinds, first)
	default:
		w.report(checkTime, "block %d of bucket %s is of %s, before the last block's %s", first, w.bucket, formatMillis(h.Time), formatMillis(w.time))
		return
	}
	w.time = h.Time
}

// reportGap reports that the entries after w.seq, up to and including the entry numbered last, are missing. The
// message is the same whether or not more entries follow, so it still matches its stored case after the ledger grows.
func (w *walker) reportGap(last uint64) {
	w.report(checkNoGaps, "entries %d to %d of bucket %s are missing", w.seq+1, last, w.bucket)
	w.damaged = append(w.damaged, span{w.seq + 1, last})
	w.seq, w.afterGap, w.hasGaps = last, true, true
}

// hashBlock sets w.hash to the block's hash.
func (w *walker) hashBlock(k, v []byte) {
	w.digest.Reset()
	_, _ = w.digest.Write(w.s.keys.Relative(k))
	_, _ = w.digest.Write(v)
	w.digest.Sum(w.hash[:0])
}

// replayEntries replays a block's entries.
func (w *walker) replayEntries(h *schema.BlockHeader) {
	decoder, e := &h.Entries, &w.raw
	restated := false
	for range h.Count {
		decoder.Entry(e)
		if decoder.Bad {
			w.report(checkReadable, "entry %d of bucket %s cannot be read", w.seq+1, w.bucket)
			w.lost = true
			return
		}
		w.seq++
		w.entries++
		e.Seq = w.seq
		restated = restated || restatesBooks(e)
		if w.lost {
			w.lost = false // the effect of the lost entries is unknown
			w.after = e.After
			w.sum = e.After
		} else {
			w.applyEntry(e)
		}
		if w.onEntry != nil {
			w.onEntry(e)
		}
	}
	w.readTotals(decoder, h.First, restated)
	if len(decoder.B) != 0 {
		w.report(checkReadable, "block %d of bucket %s has %d bytes after its last entry", h.First, w.bucket, len(decoder.B))
	}
}

// applyEntry applies an entry's delta and checks the resulting balances.
func (w *walker) applyEntry(e *schema.RawEntry) {
	next, ok := w.after.Add(e.Delta)
	if w.afterGap {
		w.afterGap = false
	} else if !ok || next != e.After {
		w.report(checkEntryBalances, "entry %d of bucket %s leaves %s, but %s and its change of %s make %s",
			e.Seq, w.bucket, formatBalances(e.After), formatBalances(w.after), formatBalances(e.Delta), formatBalances(next))
	}
	if next, ok = w.sum.Add(e.Delta); ok {
		w.sum = next
	} else {
		w.report(checkReplay, "the sum of bucket %s overflows with entry %d", w.bucket, e.Seq)
	}
	if w.after = e.After; w.after.Check(w.floor) != nil {
		w.reportIllegal(e)
	}
}

// reportIllegal reports the balance rules that an entry violates.
func (w *walker) reportIllegal(e *schema.RawEntry) {
	if violation := describeIllegal(&e.After, w.floor); violation != "" {
		w.report(checkLegal, "after entry %d of bucket %s %s", e.Seq, w.bucket, violation)
	}
	if violation := describeImbalance(&e.After); violation != "" {
		w.report(checkAddUp, "after entry %d of bucket %s %s", e.Seq, w.bucket, violation)
	}
}

// Verdict summarizes the problems that a replay found.
type Verdict struct {
	// Problem describes the first problem, if any. Faults is the number of problems.
	Problem string
	Faults  int
	// Kind is ChainBreak if entries are missing or altered, and BalanceDrift if they are intact but do not add up.
	// Off is the size of the balance error, if known.
	Kind    casefile.Kind
	Off     int64
	damaged []span
}

// addProblem records a problem found by a check.
func (v *Verdict) addProblem(check checkID, format string, args ...any) {
	if v.Faults++; v.Problem == "" {
		v.Problem, v.Kind = fmt.Sprintf(format, args...), casefile.BalanceDrift
	}
	switch check {
	case checkReplay, checkEntryBalances, checkLegal, checkAddUp:
	default:
		v.Kind = casefile.ChainBreak
	}
}

// Case returns the review case for an inconsistent bucket.
func (r *BucketReplay) Case(currency string) casefile.Case {
	c := casefile.Case{
		Tenant: r.Bucket.Budget.Tenant, Kind: r.Kind, Subject: r.Bucket.String(), Budget: r.Bucket.Budget, Amount: r.Off, Currency: currency, Evidence: r.Problem,
	}
	if r.Faults > 1 {
		c.Evidence += fmt.Sprintf(" (the first of %d faults)", r.Faults)
	}
	return c
}

// maxDifference returns the largest absolute difference between corresponding balances.
func maxDifference(a, b ledger.Balances) int64 {
	largest := int64(0)
	for _, d := range [...]int64{a.Funded - b.Funded, a.Available - b.Available, a.Reserved - b.Reserved, a.Committed - b.Committed, a.Reversed - b.Reversed} {
		largest = max(largest, d, -d)
	}
	return largest
}

// finish compares the replayed state with the bucket's row.
func (w *walker) finish(row *ledger.Bucket) {
	if w.lost {
		return // already reported; nothing can be compared
	}
	if w.seq < row.Seq {
		w.reportGap(row.Seq)
		return
	}
	if w.seq != row.Seq {
		w.report(checkNoGaps, "the ledger of bucket %s ends with entry %d, its row says %d", w.bucket, w.seq, row.Seq)
	}
	if w.hash != row.Hash {
		w.report(checkChain, "the last block of bucket %s has hash %x, its row says %x", w.bucket, w.hash[:8], row.Hash[:8])
		w.damaged = append(w.damaged, span{w.last, w.seq})
	}
	sum := w.sum
	if w.hasGaps {
		sum = w.after
	}
	if sum != row.Balances {
		w.report(checkReplay, "the entries of bucket %s add up to %s, its row says %s", w.bucket, formatBalances(sum), formatBalances(row.Balances))
	}
	if want := row.WalletTotals(); w.blocks > 0 && w.totals != want {
		w.report(checkReplay, "the last block of bucket %s has a debt of %d and %d free credits, its row says %d and %d; their deferred revenues are %d and %d",
			w.bucket, w.totals.Debt, w.totals.Free, want.Debt, want.Free, w.totals.Deferred, want.Deferred)
	}
	if at := schema.UnixMilli(row.Time); w.blocks > 0 && at != w.time {
		w.report(checkTime, "the last block of bucket %s is of %s, its row says %s", w.bucket, formatMillis(w.time), formatMillis(at))
	}
}

// readTotals reads what follows a block's entries. Its flows must lead from the previous deferred revenue to its own,
// unless the block has restated the opening of the books.
func (w *walker) readTotals(decoder *schema.Reader, block uint64, restated bool) {
	totals, flows := decoder.TotalsAndFlows()

	hadBooks := w.totals.Known && w.totals.PriceCurrency != ""
	follows := hadBooks && totals.Known && !w.hasGaps && !restated
	if want := w.totals.Deferred + flows.Net(); follows && totals.Deferred != want {
		w.report(checkReplay, "block %d of bucket %s has a deferred revenue of %d, but its flows lead to %d", block, w.bucket, totals.Deferred, want)
	}
	w.totals = totals
}

func restatesBooks(e *schema.RawEntry) bool {
	return e.Kind == ledger.EntryNote && string(e.Cause) == ledger.CauseRevenueMoved && string(e.Correlation) == ledger.CorrelationRestated
}
