package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Evidence exports a bucket's raw ledger for VerifyEvidence: first the bucket's row, then its blocks from the one that
// contains seq up to the head. Keys omit the store prefix, as in block hashes. visit must not retain the rows.
func (s *Auditor) Evidence(ctx context.Context, id ledger.BucketID, seq uint64, visit func(rows []kv.KeyValue) error) error {
	blocks := s.keys.BlocksUpTo(id, math.MaxUint64)
	bucket := kv.KeyValue{Key: s.keys.Bucket(id)}
	err := s.db.Read(ctx, func(r kv.Reader) error {
		firstBlockRead := s.LastBlock(r, id, seq)
		raw, ok, err := r.Get(bucket.Key).Wait()
		if err != nil {
			return err
		}
		if !ok {
			return schema.Corrupt("bucket", fmt.Errorf("bucket %s has no row", id))
		}
		bucket.Value = bytes.Clone(raw)
		if row, err := schema.DecodeBucket(id, raw); err == nil { // if the row is unreadable, export all blocks
			blocks = s.keys.BlocksUpTo(id, row.Seq)
		}
		rows, _, err := firstBlockRead.Wait()
		if len(rows) > 0 {
			blocks.Begin = bytes.Clone(rows[0].Key)
		}
		return err
	})
	if err != nil {
		return err
	}
	stripPrefix := func(rows []kv.KeyValue) error {
		rows = slices.Clone(rows)
		for i := range rows {
			rows[i].Key = s.keys.Relative(rows[i].Key)
		}
		return visit(rows)
	}
	if err := stripPrefix([]kv.KeyValue{bucket}); err != nil {
		return err
	}
	return s.db.Scan(ctx, blocks, stripPrefix)
}

// VerifyEvidence replays the output of Evidence without a store. If the rows start mid-ledger, the first block's
// starting state is trusted. The function block, if not nil, is called for each readable block. VerifyEvidence returns
// an error if reading fails or the rows are not a valid export; ledger inconsistencies are reported in the result's
// Problem.
func VerifyEvidence(rows iter.Seq2[kv.KeyValue, error], block func(*ledger.Block)) (out BucketReplay, err error) {
	var keys schema.Keys
	var w *walker
	var bucketRow kv.KeyValue
	for row, err := range rows {
		if err != nil {
			return out, err
		}
		if w == nil {
			k := keys.Read(row.Key, schema.TableBucket)
			if out.Bucket = k.Bucket(); k.End() != nil {
				return out, errors.New("the evidence does not begin with a bucket row")
			}
			bucketRow = row
			w = (&Auditor{keys: &keys}).newWalker(out.Bucket, out.addProblem)
			w.floor = math.MinInt64 // allow any negative balance, because the evidence lacks a wallet's debt cap
			continue
		}
		if !bytes.HasPrefix(row.Key, w.prefix) {
			return out, fmt.Errorf("the evidence contains a row that is not a block of bucket %s", out.Bucket)
		}
		b, err := keys.ReadBlock(row.Key, row.Value)
		if w.blocks == 0 && err == nil && b.First > 1 {
			w.lost, w.hash = true, b.Prev
		}
		w.block(row.Key, row.Value)
		if err == nil && block != nil {
			block(b)
		}
	}
	if w == nil {
		return out, errors.New("the evidence is empty")
	}
	stored, err := schema.DecodeBucket(out.Bucket, bucketRow.Value)
	if err != nil {
		w.report(checkReadable, "the row of bucket %s cannot be read: %v", out.Bucket, err)
	} else {
		w.finish(&stored)
		out.Stored = stored.Balances
	}
	out.Seq, out.Entries, out.Replayed, out.Blocks, out.Head = w.seq, w.entries, w.sum, w.blocks, w.hash
	out.Off = maxDifference(out.Stored, out.Replayed)
	return out, nil
}
