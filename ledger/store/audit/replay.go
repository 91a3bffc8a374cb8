package audit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Replay sums the entries of every bucket of a budget and checks the ledger's internal consistency.
//
// A zero cutoff means now: one transaction snapshots all of the budget's bucket rows, and the immutable blocks up to
// each row's head must add up to its balances. Traffic may continue meanwhile.
//
// With a cutoff, Replay sums the entries up to that time and compares them with the balances in the last such entry.
// The result is final: Replay first records the cutoff in the budget's row, and from then on no node writes an entry
// with a time at or before the cutoff. The cutoff must lie in a second that has ended, or Replay fails with
// CUTOFF_TOO_RECENT.
//
// An error means that the replay could not run. Inconsistencies are reported in each bucket's Problem.
func (s *Auditor) Replay(ctx context.Context, id ledger.BudgetID, cutoff time.Time) (*Replay, error) {
	return s.replay(ctx, id, replayScope{cutoff: cutoff})
}

// VerifyChain is like Replay with a zero cutoff, but also replays archived entries. If an archive file cannot be
// read, the bucket's Missing is set and only its unarchived entries are verified.
func (s *Auditor) VerifyChain(ctx context.Context, id ledger.BudgetID) (*Replay, error) {
	return s.replay(ctx, id, replayScope{withArchive: true})
}

// replayScope selects the entries to replay. If cutoff is not zero, later entries are left out. If withArchive is set,
// archived entries are included.
type replayScope struct {
	cutoff      time.Time
	withArchive bool
}

func (s *Auditor) replay(ctx context.Context, id ledger.BudgetID, scope replayScope) (*Replay, error) {
	cutoff := scope.cutoff
	now := s.db.Now()
	if !cutoff.IsZero() {
		if err := s.Finalize(ctx, id, cutoff); err != nil {
			return nil, err
		}
	}
	view, extraBlocks, err := s.snapshot(ctx, id)
	if err != nil {
		return nil, err
	}
	rep := &Replay{Budget: view.Budget, Cutoff: cutoff.UTC(), Snapshot: cutoff.IsZero(), Buckets: make([]BucketReplay, len(view.Buckets))}
	if cutoff.IsZero() {
		rep.Cutoff = now
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(db.MaxParallel)
	for i := range view.Buckets {
		g.Go(func() error {
			return s.replayBucket(ctx, &view.Buckets[i], view.Policy.Floor(), extraBlocks[i], scope, &rep.Buckets[i])
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	for i := range view.Buckets {
		b, out := &view.Buckets[i], &rep.Buckets[i]
		total, ok := rep.Total.Add(out.Replayed)
		if !ok && out.Problem == "" {
			out.addProblem(checkReplay, "the total of the budget overflows with bucket %s", b.ID)
		}
		rep.Total = total
	}
	return rep, nil
}

// replayBucket replays a bucket. It restarts if entries are archived during the replay. floor is the lowest available
// balance that the budget's policy allows, and extraBlock is as for checkExtraBlock.
func (s *Auditor) replayBucket(ctx context.Context, b *ledger.Bucket, floor int64, extraBlock uint64, scope replayScope, out *BucketReplay) error {
	begin, err := s.ledgerStartOf(ctx, b.ID)
	for err == nil {
		if err = s.replayFrom(ctx, &begin, b, floor, extraBlock, scope, out); err != nil {
			return err
		}
		prev := begin.Seq
		if begin, err = s.ledgerStartOf(ctx, b.ID); begin.Seq == prev {
			return err
		}
	}
	if schema.IsCorrupt(err) {
		*out = BucketReplay{Bucket: b.ID}
		out.addProblem(checkReadable, "%v: %v", err, schema.Unwrapped(err))
		return nil
	}
	return err
}

func (s *Auditor) ledgerStartOf(ctx context.Context, id ledger.BucketID) (begin schema.Begin, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		begin, err = s.Begin(r, id)
		return err
	})
	return begin, err
}

func (s *Auditor) replayFrom(ctx context.Context, begin *schema.Begin, b *ledger.Bucket, floor int64, extraBlock uint64, scope replayScope, out *BucketReplay) error {
	*out = BucketReplay{Bucket: b.ID}
	cutoff := scope.cutoff
	w := s.newWalker(b.ID, out.addProblem)
	w.floor = b.Floor(floor)
	head := b.Seq
	if !cutoff.IsZero() && cutoff.Before(begin.Until) {
		if err := s.replayArchive(ctx, w, cutoff); err != nil {
			return err
		}
		head = 0
	} else if scope.withArchive && begin.Seq > 0 {
		err := s.replayArchive(ctx, w, time.Time{})
		if r := (*ledger.Rejection)(nil); errors.As(err, &r) && r.Code == ledger.Gone {
			out.Missing = r.Message
			w.begin(begin) // still verify the unarchived entries
		} else if err != nil {
			return err
		}
	} else if w.begin(begin); !cutoff.IsZero() {
		err := s.db.Read(ctx, func(r kv.Reader) error {
			after, err := s.FirstSince(r, b.ID, b.Seq, cutoff.UnixMilli()+1)
			head = after - 1
			return err
		})
		if schema.IsCorrupt(err) {
			out.addProblem(checkReadable, "%v", schema.Unwrapped(err))
			return nil
		}
		if err != nil {
			return err
		}
	}
	if err := w.walk(ctx, head); err != nil {
		return err
	}
	out.Stored = w.after
	if cutoff.IsZero() {
		out.Stored = b.Balances
		w.finish(b)
		w.checkExtraBlock(b, extraBlock)
	}
	out.Seq, out.Entries, out.Replayed, out.Blocks, out.Head = w.seq, w.entries, w.sum, w.blocks, w.hash
	out.Off, out.damaged = maxDifference(out.Stored, out.Replayed), w.damaged
	return nil
}

// checkExtraBlock reports a problem if the bucket has a block after the last entry that its row records, which means
// that the row is stale. extraBlock is the first sequence number of that block, or 0 if there is no such block.
func (w *walker) checkExtraBlock(row *ledger.Bucket, extraBlock uint64) {
	if extraBlock != 0 {
		w.report(checkNoGaps, "bucket %s has block %d, but its row says that entry %d is its last", w.bucket, extraBlock, row.Seq)
	}
}

// snapshot reads a budget, its bucket rows and their extra blocks (see [Auditor.extraBlocks]) in one transaction.
func (s *Auditor) snapshot(ctx context.Context, id ledger.BudgetID) (view *views.Budget, extraBlocks []uint64, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		budgetRead := r.Get(s.keys.Budget(id))
		rows := r.Range(s.keys.BucketsOf(id), kv.RangeOptions{})
		b, err := views.AwaitBudget(budgetRead, id)
		if err != nil {
			return err
		}
		if view, err = s.View(b, rows); err != nil {
			return err
		}
		extraBlocks, err = s.extraBlocks(r, view.Buckets)
		return err
	})
	return view, extraBlocks, err
}

// extraBlocks returns, for each bucket, the sequence number of the first block after the last entry that the bucket's
// row records. The value is 0 for a consistent bucket, which has no such block.
func (s *Auditor) extraBlocks(r kv.Reader, buckets []ledger.Bucket) ([]uint64, error) {
	pending := make([]kv.Rows, len(buckets))
	for i := range buckets {
		b := &buckets[i]
		pending[i] = r.Range(s.keys.BlocksAfter(b.ID, b.Seq), kv.RangeOptions{Limit: 1})
	}
	extraBlocks := make([]uint64, len(buckets))
	for i, p := range pending {
		rows, _, err := p.Wait()
		if err != nil {
			return nil, err
		}
		if len(rows) > 0 {
			k := s.keys.Read(rows[0].Key, schema.TableBlock)
			k.Bucket()
			extraBlocks[i] = k.Uint()
		}
	}
	return extraBlocks, nil
}

// formatBalances formats balances for a problem description.
func formatBalances(b ledger.Balances) string {
	return fmt.Sprintf("funded %d, available %d, reserved %d, committed %d, reversed %d", b.Funded, b.Available, b.Reserved, b.Committed, b.Reversed)
}

func formatMillis(ms int64) string {
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

// describeIllegal describes the first illegal balance, or returns "". Available and Funded may be as low as floor.
func describeIllegal(b *ledger.Balances, floor int64) string {
	for _, x := range [...]struct {
		name string
		v    int64
	}{{"reserved", b.Reserved}, {"committed", b.Committed}, {"reversed", b.Reversed}} {
		if x.v < 0 {
			return fmt.Sprintf("%s is %d, below zero", x.name, x.v)
		}
	}
	switch {
	case b.Funded < floor:
		return fmt.Sprintf("funded is %d, below zero", b.Funded)
	case b.Available < floor && floor == 0:
		return fmt.Sprintf("available is %d, below zero", b.Available)
	case b.Available < floor:
		return fmt.Sprintf("available is %d, below %d, which is all that the wallet may owe", b.Available, floor)
	case b.Reversed > b.Committed:
		return fmt.Sprintf("reversed %d is above committed %d", b.Reversed, b.Committed)
	}
	return ""
}

// describeImbalance describes a violation of available + reserved + committed − reversed = funded, or returns "".
// Overflow is ignored, since balances that large are rejected.
func describeImbalance(b *ledger.Balances) string {
	if sum := b.Available + b.Reserved + b.Committed - b.Reversed; sum != b.Funded {
		return fmt.Sprintf("available %d + reserved %d + committed %d - reversed %d is %d, not funded %d",
			b.Available, b.Reserved, b.Committed, b.Reversed, sum, b.Funded)
	}
	return ""
}

// BucketReplay is the result of replaying one bucket.
type BucketReplay struct {
	Bucket ledger.BucketID
	// Seq is the last entry replayed, and Entries is the number replayed.
	Seq, Entries uint64
	Replayed     ledger.Balances
	// Stored holds the stored balances at the cutoff.
	Stored ledger.Balances
	// Blocks is the number of blocks replayed, and Head is the hash of the last one.
	Blocks uint64
	Head   [32]byte
	// Missing describes an archive file that could not be read; see VerifyChain.
	Missing string
	// Verdict is empty if the balances, sequence numbers and hash chain are all valid.
	Verdict
}

// Replay is the result of replaying a budget.
type Replay struct {
	Budget ledger.Budget
	Cutoff time.Time
	// Snapshot is set if no cutoff was given. Cutoff is then the time of the replay, and more entries with that
	// timestamp may still be written.
	Snapshot bool
	Buckets  []BucketReplay
	Total    ledger.Balances
}

// OK reports whether no bucket has a problem.
func (r *Replay) OK() bool {
	for i := range r.Buckets {
		if r.Buckets[i].Problem != "" {
			return false
		}
	}
	return true
}
