package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// bucketsPerTx is the number of buckets whose blocks, of up to 64 KiB each, one transaction looks up.
const bucketsPerTx = 32

// replay replays a bucket up to its cut.
func (p *pageAudit) replay(ctx context.Context, k *bucketAudit) error {
	report, err := p.reporterFor(ctx, k)
	if err != nil {
		return err
	}

	w := p.s.newWalker(k.ID, report)
	w.floor = k.Floor(k.budget.Policy.Floor())
	w.begin(&k.begin)
	w.onEntry = func(e *schema.RawEntry) {
		if !k.isDamaged(e.Seq) {
			p.visitEntry(k, e)
		}
	}
	w.onBlock = func(h *schema.BlockHeader, first uint64) {
		k.blockTime = h.Time
		p.visitBlock(k, first, h.Count)
	}

	if err := p.walkBlocks(ctx, w, k.head); err != nil || p.exact {
		return err
	}
	w.finish(&k.Bucket)

	p.rep.Blocks += w.blocks
	p.rep.Entries += w.entries
	p.rep.Events += w.entries
	p.count(w.entries, checkEntryBalances, checkLegal, checkAddUp, checkNoGaps, checkMoves)
	p.count(w.blocks, checkChain, checkTime, checkReadable, checkOutbox)
	return p.checkRewinds(ctx, w)
}

// walkBlocks passes the blocks up to head to w, and moves the cursor past the bucket.
func (p *pageAudit) walkBlocks(ctx context.Context, w *walker, head uint64) error {
	all := w.prefix.All()
	if err := p.skipStrayBlocks(ctx, all.Begin); err != nil {
		return err
	}

	before := p.replayed
	err := p.blocks.until(append(p.s.keys.Block(w.bucket, head), 0), func(row kv.KeyValue) error {
		w.block(row.Key, row.Value)
		p.replayed = before + w.entries
		if len(p.blocks.rows) > 0 {
			return nil
		}

		p.progress("ledger", p.replayed)
		return p.matchCrossings(ctx)
	})
	if err != nil {
		return err
	}

	return p.blocks.until(all.End, func(kv.KeyValue) error {
		if !slices.Contains(p.grown, w.bucket) {
			p.grown = append(p.grown, w.bucket)
		}
		return nil
	})
}

// skipStrayBlocks moves the cursor to end, over blocks of buckets that the snapshot lacks. They must exist by now.
func (p *pageAudit) skipStrayBlocks(ctx context.Context, end []byte) error {
	return p.blocks.until(end, func(row kv.KeyValue) error {
		key := p.s.keys.Read(row.Key, schema.TableBlock)
		id := key.Bucket()
		key.Uint()
		if key.End() != nil {
			p.report(checkReadable, "block key %x cannot be read", row.Key)
			return nil //nolint:nilerr // reported as an audit problem
		}
		if id == p.lastStray {
			return nil
		}
		p.lastStray = id

		exists, err := p.exists(ctx, p.s.keys.Bucket(id))
		if err == nil && !exists {
			p.report(checkParentExists, "blocks of bucket %s of tenant %s belong to no bucket", id, id.Budget.Tenant)
		}
		return err
	})
}

// checkGrown checks that the buckets with blocks above their cuts have advanced too. Otherwise their rows are stale.
func (p *pageAudit) checkGrown(ctx context.Context) error {
	for ids := range slices.Chunk(p.grown, bucketsPerTx) {
		err := p.inspect(ctx, func(r kv.Reader, f *findings) error {
			return db.Interleave(r, len(ids), func(r kv.Reader, i int) error { return p.s.checkHead(r, ids[i], f) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Auditor) checkHead(r kv.Reader, id ledger.BucketID, f *findings) error {
	raw, _, err := r.Get(s.keys.Bucket(id)).Wait()
	if err != nil {
		return err
	}
	row, err := schema.DecodeBucket(id, raw)
	if err != nil {
		return nil //nolint:nilerr // checkAbove reports a row that was lost during the audit
	}

	extra, err := s.extraBlocks(r, []ledger.Bucket{row})
	if err != nil {
		return err
	}
	w := walker{bucket: id, report: f.add}
	w.checkExtraBlock(&row, extra[0])
	return nil
}
