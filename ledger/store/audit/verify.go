package audit

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// VerifyBlocks is the maximum number of blocks that one VerifyNext call replays. They amount to at most 2 MB, or a few
// seconds of a busy bucket's traffic.
const VerifyBlocks = 32

// Verification is the result of one verification step.
type Verification struct {
	Bucket ledger.BucketID
	// From and To are the last verified entries before and after the step. Head is the bucket's last entry.
	From, To, Head uint64
	// Since is the time of the first entry that the step replayed, or zero if there was none.
	Since time.Time
	// More is set if blocks remain before the head.
	More bool
	// Problem describes an inconsistency, if any. The checkpoint then does not advance, so the next step finds the
	// problem again.
	Problem string
	// Unreadable is set if the problem is an unreadable row.
	Unreadable bool
}

// VerifyNext replays up to VerifyBlocks blocks from a bucket's checkpoint (the point up to which it was last verified)
// and, on reaching the head, compares the result with the bucket's row. It reads in one transaction, so concurrent
// writes cause no false positives. floor is the bucket's lowest legal available balance. round selects the pass:
// RoundNew verifies new entries, and RoundAll verifies the whole ledger again, starting at most once per interval.
//
// The checkpoint is not written if ctx carries a leader term that has ended. Concurrent calls for one bucket are safe
// but duplicate work.
func (s *Auditor) VerifyNext(ctx context.Context, id ledger.BucketID, floor int64, round schema.Round, interval time.Duration) (Verification, error) {
	var out Verification
	var prev, current schema.Verified
	err := s.db.Read(ctx, func(r kv.Reader) error {
		out = Verification{Bucket: id}
		bucketRead := r.Get(s.keys.Bucket(id))
		var err error
		if prev, err = s.verifiedUpTo(r, round, id); err != nil {
			return err
		}
		if current = beginStep(prev, round, s.db.Now(), interval); current.Through {
			return nil
		}
		return s.verifyStep(r, bucketRead, floor, &current, &out)
	})
	if err != nil || out.Problem != "" || current == prev {
		return out, err
	}
	current.Through = round == schema.RoundAll && !out.More
	return out, s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set(s.keys.VerifiedKey(round, id), schema.EncodeVerified(&current))
		return nil
	})
}

// VerifyUpTo replays a bucket from its first unarchived entry through the entry with sequence number seq, and checks
// that the next block continues the hash chain. It neither reads nor writes checkpoints.
func (s *Auditor) VerifyUpTo(ctx context.Context, id ledger.BucketID, seq uint64, floor int64) (out Verification, err error) {
	for progress := (schema.Verified{}); ; {
		stepStart := progress
		err = s.db.Read(ctx, func(r kv.Reader) error {
			progress, out = stepStart, Verification{Bucket: id}
			return s.verifyStep(r, r.Get(s.keys.Bucket(id)), floor, &progress, &out)
		})
		if err != nil || out.Problem != "" || !out.More || out.To > seq {
			return out, err
		}
	}
}

// beginStep returns the checkpoint that a step starts from, with Through set if there is nothing to do. The first full
// pass (RoundAll) starts only one interval after a bucket is first seen, because the first incremental pass (RoundNew)
// already verifies the whole ledger.
func beginStep(v schema.Verified, round schema.Round, now time.Time, interval time.Duration) schema.Verified {
	switch {
	case round == schema.RoundNew:
	case v.Began.IsZero():
		return schema.Verified{Began: now, Through: true}
	case v.Through && now.Sub(v.Began) >= interval:
		return schema.Verified{Began: now}
	}
	return v
}

// verifiedUpTo reads a bucket's checkpoint. An unreadable checkpoint is ignored, so verification restarts from the
// first entry.
func (s *Auditor) verifiedUpTo(r kv.Reader, round schema.Round, id ledger.BucketID) (schema.Verified, error) {
	raw, ok, err := r.Get(s.keys.VerifiedKey(round, id)).Wait()
	if err != nil || !ok {
		return schema.Verified{}, err
	}
	v, err := schema.DecodeVerified(raw)
	if err != nil {
		return schema.Verified{}, nil //nolint:nilerr // restart verification
	}
	return v, nil
}

// verifyStep replays the unarchived blocks after checkpoint v and advances v.
func (s *Auditor) verifyStep(r kv.Reader, bucketRead kv.Value, floor int64, v *schema.Verified, out *Verification) error {
	id := out.Bucket
	problem := func(_ checkID, format string, args ...any) {
		if out.Problem == "" {
			out.Problem = fmt.Sprintf(format, args...)
		}
	}
	blocks, more, err := s.nextBlocks(r, id, v)
	if err != nil {
		return err
	}
	raw, ok, err := bucketRead.Wait()
	if err != nil {
		return err
	}
	if !ok {
		problem(checkParentExists, "bucket %s has no row", id)
		return nil
	}
	bucket, err := schema.DecodeBucket(id, raw)
	if err != nil {
		out.Unreadable = true
		problem(checkReadable, "the row of bucket %s cannot be read: %v", id, err)
		return nil
	}
	w := s.newWalker(id, problem)
	w.floor = bucket.Floor(floor)
	w.seq, w.hash, w.time, w.sum, w.after = v.Seq, v.Hash, v.Time, v.Sum, v.Sum
	for i, b := range blocks {
		if h, err := schema.ReadHeader(b.Value); i == 0 && err == nil {
			out.Since = h.At()
		}
		w.block(b.Key, b.Value)
	}
	out.From, out.To, out.Head, out.More = v.Seq, w.seq, bucket.Seq, more
	switch {
	case w.seq > bucket.Seq:
		problem(checkNoGaps, "the ledger of bucket %s goes on to entry %d, its row says that entry %d is its last", id, w.seq, bucket.Seq)
	case !more:
		w.finish(&bucket)
		if w.blocks == 0 && w.seq > 0 && schema.UnixMilli(bucket.Time) != w.time {
			problem(checkTime, "the last block of bucket %s is of %s, its row says %s", id, formatMillis(w.time), formatMillis(schema.UnixMilli(bucket.Time)))
		}
	}
	v.Seq, v.Hash, v.Time, v.Sum = w.seq, w.hash, w.time, w.sum
	return nil
}

// nextBlocks returns the first stored blocks after checkpoint v. It advances v over those that have been archived.
func (s *Auditor) nextBlocks(r kv.Reader, id ledger.BucketID, v *schema.Verified) (blocks []kv.KeyValue, more bool, err error) {
	page := kv.RangeOptions{Limit: VerifyBlocks}
	blocks, more, err = r.Range(s.keys.BlocksAfter(id, v.Seq), page).Wait()
	continues := len(blocks) > 0 && bytes.Equal(blocks[0].Key, s.keys.Block(id, v.Seq+1))
	if err != nil || continues {
		return blocks, more, err
	}

	begin, err := s.Begin(r, id)
	if err != nil || begin.Seq <= v.Seq {
		return blocks, more, err
	}

	v.Seq, v.Hash, v.Time, v.Sum = begin.Seq, begin.Hash, schema.UnixMilli(begin.Time), begin.Balances
	return r.Range(s.keys.BlocksAfter(id, v.Seq), page).Wait()
}

// PassOver skips the verification of a bucket's existing entries by moving its checkpoints to its head. Use it after
// an operator has reviewed the bucket.
func (s *Auditor) PassOver(ctx context.Context, id ledger.BucketID) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		raw, ok, err := tx.Get(s.keys.Bucket(id)).Wait()
		if err != nil || !ok {
			return err
		}
		b, err := schema.DecodeBucket(id, raw)
		if err != nil {
			return nil //nolint:nilerr // VerifyNext reports it again
		}
		done := schema.Verified{Seq: b.Seq, Hash: b.Hash, Time: schema.UnixMilli(b.Time), Sum: b.Balances}
		tx.Set(s.keys.VerifiedKey(schema.RoundNew, id), schema.EncodeVerified(&done))
		done.Began, done.Through = s.db.Now(), true
		tx.Set(s.keys.VerifiedKey(schema.RoundAll, id), schema.EncodeVerified(&done))
		return nil
	})
}

// VerifyBucket replays a bucket from its first unarchived entry, ignoring its checkpoints. If the ledger is valid, it
// deletes the checkpoints, because any earlier failure must have come from a bad checkpoint.
func (s *Auditor) VerifyBucket(ctx context.Context, id ledger.BucketID, floor int64) (BucketReplay, error) {
	var out BucketReplay
	var bucket ledger.Bucket
	var extraBlock uint64
	unreadable := ""
	err := s.db.Read(ctx, func(r kv.Reader) error {
		raw, ok, err := r.Get(s.keys.Bucket(id)).Wait()
		if err != nil {
			return err
		}
		if unreadable = ""; !ok {
			unreadable = fmt.Sprintf("bucket %s has no row", id)
			return nil
		}
		if bucket, err = schema.DecodeBucket(id, raw); err != nil {
			unreadable = fmt.Sprintf("the row of bucket %s cannot be read: %v", id, err)
			return nil
		}
		extraBlocks, err := s.extraBlocks(r, []ledger.Bucket{bucket})
		if err == nil {
			extraBlock = extraBlocks[0]
		}
		return err
	})
	if err != nil {
		return out, err
	}
	if unreadable != "" {
		out.Bucket = id
		out.addProblem(checkReadable, "%s", unreadable)
		return out, nil
	}
	if err := s.replayBucket(ctx, &bucket, floor, extraBlock, replayScope{}, &out); err != nil || out.Problem != "" {
		return out, err
	}
	return out, s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Clear(s.keys.VerifiedKey(schema.RoundNew, id))
		tx.Clear(s.keys.VerifiedKey(schema.RoundAll, id))
		return nil
	})
}
