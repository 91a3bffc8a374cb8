package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// aboveCut summarizes the rows that refer to entries newer than a bucket's cut (its last entry in the audit's
// snapshot). These rows are not matched individually, but the entries that they refer to must exist.
type aboveCut struct {
	bucket             ledger.BucketID
	cut                uint64
	pointers, receipts seqRefs
	// order and attempt identify the receipt that refers to the newest entry.
	order   ledger.OrderKey
	attempt uint32
}

// seqRefs counts references to entries above a cut and tracks the highest.
type seqRefs struct{ count, highest uint64 }

// add records a reference and reports whether it is the highest so far.
func (n *seqRefs) add(seq uint64) bool {
	n.count++
	if seq <= n.highest {
		return false
	}
	n.highest = seq
	return true
}

// aboveCutOf returns a bucket's aboveCut, creating it if needed. The parameter k is nil if the bucket was created after
// the snapshot; the bucket's cut is then 0.
func (a *audit) aboveCutOf(id ledger.BucketID, k *bucketRef) *aboveCut {
	ab := a.above[id]
	if ab == nil {
		ab = &aboveCut{bucket: id}
		if k != nil {
			ab.cut = k.head
		}
		a.above[id] = ab
		a.aboveList = append(a.aboveList, ab)
	}
	return ab
}

// pointerAbove records an outbox pointer to a block above the cut.
func (a *audit) pointerAbove(id ledger.BucketID, k *bucketRef, first uint64) {
	if !a.exact {
		a.aboveCutOf(id, k).pointers.add(first)
	}
}

// receiptAbove records a receipt for an entry above the cut.
func (a *audit) receiptAbove(id ledger.BucketID, k *bucketRef, order ledger.OrderKey, en *ledger.Entry) {
	if a.exact {
		return
	}
	if ab := a.aboveCutOf(id, k); ab.receipts.add(en.Seq) {
		ab.order, ab.attempt = order, en.Attempt
	}
}

// maxAbove is the number of buckets whose references above the cut are collected before they are checked.
const maxAbove = 1 << 14

func (a *audit) checkAboveIfFull(ctx context.Context) error {
	if len(a.aboveList) < maxAbove {
		return nil
	}
	return a.checkAbove(ctx)
}

// checkAbove rereads each bucket that is referenced above its cut and checks that the bucket's ledger contains the
// referenced entries. No other check notices if the newest blocks are lost together with their updates to the bucket's
// row.
//
// Concurrent writes cause no false positives: a receipt or pointer commits together with its block and the bucket row,
// the head (the bucket's last sequence number) never decreases, and the bucket is read after the reference. If the
// head still equals the cut, there must be no references above it. Otherwise there is at most one pointer and one
// receipt per entry above the cut.
func (a *audit) checkAbove(ctx context.Context) error {
	buckets, err := db.ReadEach(ctx, a.s.db, a.aboveList, bucketsPerTx, a.s.readCurrentBucket)
	if err != nil {
		return err
	}
	for i, ab := range a.aboveList {
		a.count(1, checkOutbox, checkTransition)
		current := buckets[i]
		if current.unreadable {
			if a.cuts.get(a.bucketHash(ab.bucket)) != nil { // a bucket that was already unreadable was reported with its page
				a.report(checkReadable, "bucket %s of tenant %s became unreadable during the audit", ab.bucket, ab.bucket.Budget.Tenant)
			}
			continue
		}
		if seq := ab.pointers.highest; seq > 0 {
			violation := ab.pointers.validate(ab.cut, "pointers", &current, &current.pointerBlock)
			if violation == "" && current.pointerBlock.first != seq {
				violation = fmt.Sprintf("where no block begins; its head is entry %d", current.head)
			}
			if violation != "" {
				a.report(checkOutbox, "an outbox pointer refers to block %d of bucket %s, %s", seq, ab.bucket, violation)
			}
		}
		if seq := ab.receipts.highest; seq > 0 {
			if violation := ab.receipts.validate(ab.cut, "receipts", &current, &current.receiptBlock); violation != "" {
				a.report(checkTransition, "a receipt of reservation %s of tenant %s, attempt %d, refers to entry %d of bucket %s, %s",
					ab.order, ab.order.Tenant, ab.attempt, seq, ab.bucket, violation)
			}
		}
		for _, bl := range [...]currentBlock{current.pointerBlock, current.receiptBlock} {
			if bl.unreadable {
				a.report(checkReadable, "block %d of bucket %s cannot be read", bl.first, ab.bucket)
				break
			}
		}
	}

	clear(a.above)
	a.aboveList = nil
	return nil
}

// validate compares the references with the bucket's current state. bl is the last block that starts at or before the
// highest reference. The result is a clause to append to the bucket's name, or "" if the references are valid.
func (n *seqRefs) validate(cut uint64, kind string, current *currentBucket, bl *currentBlock) string {
	switch {
	case !current.exists:
		return fmt.Sprintf("which has no row (there are %d %s above entry %d)", n.count, kind, cut)
	case n.highest > current.head:
		return fmt.Sprintf("whose row says that entry %d is its last (there are %d %s above entry %d)", current.head, n.count, kind, cut)
	case !bl.unreadable && n.highest-bl.first >= bl.count:
		return fmt.Sprintf("which is not in its ledger although its head is entry %d", current.head)
	case n.count > n.highest-cut:
		return fmt.Sprintf("and there are %d %s from entry %d to that one; its head is entry %d", n.count, kind, cut+1, current.head)
	}
	return ""
}

// currentBucket is a consistent read of a bucket and two of its blocks, taken after the snapshot.
type currentBucket struct {
	exists, unreadable         bool
	head                       uint64
	pointerBlock, receiptBlock currentBlock
}

// currentBlock is the last block that starts at or before an entry, or zero if there is none.
type currentBlock struct {
	first, count uint64
	unreadable   bool
}

func (s *Auditor) readCurrentBucket(r kv.Reader, ab *aboveCut) (current currentBucket, err error) {
	row := r.Get(s.keys.Bucket(ab.bucket))
	pointerRows, receiptRows := s.LastBlock(r, ab.bucket, ab.pointers.highest), s.LastBlock(r, ab.bucket, ab.receipts.highest)
	v, ok, err := row.Wait()
	if err != nil {
		return current, err
	}
	if current.exists = ok; ok {
		b, err := schema.DecodeBucket(ab.bucket, v)
		current.head, current.unreadable = b.Seq, err != nil
	}
	if current.pointerBlock, err = s.readCurrentBlock(pointerRows); err != nil {
		return current, err
	}
	current.receiptBlock, err = s.readCurrentBlock(receiptRows)
	return current, err
}

func (s *Auditor) readCurrentBlock(q kv.Rows) (bl currentBlock, err error) {
	rows, _, err := q.Wait()
	if err != nil || len(rows) == 0 {
		return bl, err
	}
	k := s.keys.Read(rows[0].Key, schema.TableBlock)
	k.Bucket()
	bl.first = k.Uint()
	h, err := schema.ReadHeader(rows[0].Value)
	bl.count, bl.unreadable = h.Count, err != nil || k.End() != nil
	return bl, nil //nolint:nilerr // reported as an audit problem
}
