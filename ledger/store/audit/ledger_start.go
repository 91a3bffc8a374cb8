package audit

import (
	"bytes"
	"context"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// A store can have millions of wallets with short ledgers, so one transaction reads the first startBlocks blocks of
// bucketsPerTx buckets. With blocks of up to 64 KiB, that is at most 16 MiB.
const (
	bucketsPerTx = 32
	startBlocks  = 8
)

// ledgerStart holds the data that is read ahead for a bucket's replay: its dismissed cases and its first blocks.
type ledgerStart struct {
	dismissed []casefile.Case
	blocks    []kv.KeyValue
	// rest is the key range of the remaining blocks, up to the last audited entry. It is nil if there are none.
	rest *kv.Range
}

func (a *audit) readLedgerStart(r kv.Reader, k *bucketAudit) (start ledgerStart, err error) {
	if k.Seq == 0 {
		start.dismissed, err = a.dismissedCases(r, k)
		return start, err
	}
	rng := a.s.keys.BlocksUpTo(k.ID, k.Seq)
	pending := r.Range(rng, kv.RangeOptions{Limit: startBlocks})
	if start.dismissed, err = a.dismissedCases(r, k); err != nil {
		return start, err
	}
	rows, more, err := pending.Wait()
	for _, row := range rows {
		start.blocks = append(start.blocks, kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)})
	}
	if more {
		start.rest = &kv.Range{Begin: kv.After(rows[len(rows)-1].Key), End: rng.End}
	}
	return start, err
}

// eachLedger calls visit for every bucket in order, with the start of its ledger.
func (a *audit) eachLedger(ctx context.Context, visit func(*bucketAudit, *ledgerStart) error) error {
	for from := 0; from < len(a.sortedBuckets); from += bucketsPerTx {
		buckets := a.sortedBuckets[from:min(from+bucketsPerTx, len(a.sortedBuckets))]
		starts, err := db.ReadEach(ctx, a.s.db, buckets, bucketsPerTx, a.readLedgerStart)
		for i := 0; err == nil && i < len(buckets); i++ {
			err = visit(buckets[i], &starts[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// walkFrom replays a ledger, beginning with the blocks in start. It calls afterPage after each page of blocks.
func (w *walker) walkFrom(ctx context.Context, start *ledgerStart, afterPage func()) error {
	visit := func(rows []kv.KeyValue) error {
		for _, row := range rows {
			w.block(row.Key, row.Value)
		}
		afterPage()
		return nil
	}
	if err := visit(start.blocks); err != nil || start.rest == nil {
		return err
	}
	return w.s.db.Scan(ctx, *start.rest, visit)
}
