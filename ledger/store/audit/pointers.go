package audit

import (
	"cmp"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readOutbox matches outbox pointers with the blocks of the round.
func (a *audit) readOutbox(ctx context.Context) error {
	bundled, err := a.openBundles(ctx)
	if err != nil {
		return err
	}

	outbox := a.s.keys.Table(schema.TableOutbox).All()
	err = a.scan(ctx, "outbox", outbox, func(row kv.KeyValue) error {
		if p, ok := a.s.parsePointerPartition(row.Key); ok && p < uint64(len(bundled)) {
			if err := bundled[p].visitBefore(ctx, row.Key); err != nil {
				return err
			}
		}
		return a.visitPointer(ctx, row)
	})

	for p := 0; err == nil && p < len(bundled); p++ {
		err = bundled[p].visitBefore(ctx, outbox.End)
	}
	return err
}

func (a *audit) blockFingerprint(bucketHash, first uint64) fingerprint {
	return a.fp.start('B').num(bucketHash).num(first).sum()
}

func (a *audit) visitPointer(ctx context.Context, row kv.KeyValue) error {
	a.countRow(checkReadable, checkParentExists, checkOutboxOrder)
	partition, ok := a.s.parsePointerPartition(row.Key)
	if !ok {
		a.reportRow(checkReadable, "outbox key %x cannot be read", row.Key)
		return nil
	}
	id, first, err := schema.DecodePointer(row.Value)
	if err == nil && bundles.IsFiller(id, first) {
		return nil
	}
	if err == nil && first == 0 {
		if _, _, err = schema.DecodeMilestones(row.Value); err == nil {
			return nil
		}
	}
	if err != nil {
		a.reportRow(checkReadable, "outbox pointer %x cannot be read: %v", row.Key, err)
		return nil
	}
	k, where, err := a.bucketOf(ctx, id)
	if err != nil || where == inOtherRound {
		return err
	}
	if where == absent {
		a.report(checkParentExists, "outbox pointer %x refers to bucket %s of tenant %s, which does not exist", row.Key, id, id.Budget.Tenant)
		return nil
	}
	if k == nil || first > k.head { // newer than the snapshot
		a.pointerAbove(id, k, first)
		return a.checkAboveIfFull(ctx)
	}
	if first <= k.trimmed {
		if !a.exact {
			a.report(checkOutbox, "the pointer to block %d of bucket %s still exists, although pointers up to block %d were trimmed", first, id, k.trimmed)
		}
		return nil
	}
	if k.isDamaged(first) {
		return nil
	}
	fp := a.blockFingerprint(k.hash, first)
	if a.pointers.add(right, fp) {
		a.pointers.keep(right, fp, matchItem{text: fmt.Sprintf("an outbox pointer refers to block %d of bucket %s, which is missing or already has a pointer", first, id)})
	}
	if a.exact {
		return nil
	}
	if want := schema.PartitionOf(id); partition != want {
		a.report(checkOutboxOrder, "a pointer to block %d of bucket %s is in partition %d, not %d", first, id, partition, want)
	}
	if first <= k.lastPointer {
		a.report(checkOutboxOrder, "the pointer to block %d of bucket %s comes after the pointer to block %d", first, id, k.lastPointer)
	}
	k.firstPointer = cmp.Or(k.firstPointer, first)
	k.lastPointer = max(k.lastPointer, first)
	return nil
}

// parsePointerPartition returns the partition in an outbox pointer's key.
func (s *Auditor) parsePointerPartition(k []byte) (partition uint64, ok bool) {
	r := s.keys.Read(k, schema.TableOutbox)
	r.Uint() // incarnation
	partition = r.Uint()
	// The rest of the key must be a versionstamp, whose type code is 0x33.
	return partition, r.Err == nil && len(r.B) == 1+kv.StampBytes && r.B[0] == 0x33
}

// decodeTrimMarker returns a bucket and its last block whose pointer was trimmed.
func (s *Auditor) decodeTrimMarker(row kv.KeyValue) (id ledger.BucketID, block uint64, err error) {
	if id, err = s.keys.ReadTrimmedBlock(row.Key); err != nil {
		return id, 0, err
	}
	block, err = schema.DecodeTrimmedBlock(row.Value)
	return id, block, err
}

// readTrimmed checks the round's trim markers, and excuses the blocks whose pointers were trimmed between their cut
// and the scan of the outbox. A busy store trims all the time, so every audit would otherwise need exact passes.
func (a *audit) readTrimmed(ctx context.Context) error {
	var blocks []kv.Range
	err := a.scan(ctx, "outbox", a.s.spanIn(a.s.keys.TrimmedBlocksAll(), a.span), func(row kv.KeyValue) error {
		trimmed, err := a.visitTrimMarker(ctx, row)
		if !isEmpty(trimmed) {
			blocks = append(blocks, trimmed)
		}
		if err == nil && len(blocks) == rowsPerTx {
			err = a.excuseBlocks(ctx, blocks)
			blocks = nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return a.excuseBlocks(ctx, blocks)
}

// visitTrimMarker advances a cut's marker over the pointers that the audit missed, and returns their blocks.
func (a *audit) visitTrimMarker(ctx context.Context, row kv.KeyValue) (blocks kv.Range, _ error) {
	id, marker, err := a.s.decodeTrimMarker(row)
	if err != nil {
		a.report(checkReadable, "trim marker %x cannot be read: %v", row.Key, err)
		return blocks, nil
	}

	k, where, err := a.bucketOf(ctx, id)
	if err == nil && where == absent {
		a.report(checkParentExists, "a trim marker refers to bucket %s of tenant %s, which does not exist", id, id.Budget.Tenant)
	}
	if k == nil {
		return blocks, err
	}

	missed := min(marker, k.head)
	if k.firstPointer != 0 {
		missed = min(missed, k.firstPointer-1)
	}
	if missed > k.trimmed {
		blocks = kv.Range{Begin: a.s.keys.BlocksAfter(id, k.trimmed).Begin, End: a.s.keys.BlocksUpTo(id, missed).End}
		k.trimmed = missed
	}
	return blocks, nil
}

// excuseBlocks counts a pointer for each block in the ranges.
func (a *audit) excuseBlocks(ctx context.Context, blocks []kv.Range) error {
	return a.s.db.ScanEach(ctx, blocks, func(_ int, scan db.Scanner) error {
		return scan(func(rows []kv.KeyValue) error {
			for _, row := range rows {
				key := a.s.keys.Read(row.Key, schema.TableBlock)
				id, first := key.Bucket(), key.Uint()
				a.pointers.add(right, a.blockFingerprint(a.bucketHash(id), first))
			}
			return nil
		})
	})
}

// resolveTrimmed drops the unmatched blocks of an exact pass whose pointers were trimmed meanwhile. Markers only
// advance, so a fresh read covers every trim that the outbox scan could have observed.
func (a *audit) resolveTrimmed(ctx context.Context) error {
	var blocks []fingerprint
	for fp, it := range a.pointers.items {
		if it.n > 0 {
			blocks = append(blocks, fp)
		}
	}

	trimmed, err := db.ReadEach(ctx, a.s.db, blocks, rowsPerTx, func(r kv.Reader, fp fingerprint) (bool, error) {
		block := a.pointers.items[fp]
		raw, _, err := r.Get(a.s.keys.TrimmedBlock(block.bucket)).Wait()
		marker, unreadable := schema.DecodeTrimmedBlock(raw)
		return unreadable == nil && block.first <= marker, err
	})
	for i := range trimmed {
		if trimmed[i] {
			delete(a.pointers.items, blocks[i])
		}
	}
	return err
}
