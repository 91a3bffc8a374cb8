package blackbox

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// The helpers in this file modify stored rows directly, bypassing the ledger.

func (b *bench) editRow(order string, fn func(r *ledger.Reservation)) {
	b.Helper()
	r, err := b.Reservation(context.Background(), orderKey(order))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	fn(r)
	b.Set(b.Keys.Reservation(r.Key), encodeReservation(r))
}

func (b *bench) editBucket(id ledger.BucketID, fn func(k *ledger.Bucket)) {
	b.Helper()
	v, err := b.Budget(context.Background(), id.Budget)
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	for i := range v.Buckets {
		if v.Buckets[i].ID == id {
			fn(&v.Buckets[i])
			b.Set(b.Keys.Bucket(id), schema.EncodeBucket(&v.Buckets[i]))
			return
		}
	}
	b.Fatalf("there is no bucket %s", id)
}

func (b *bench) editBudget(name string, fn func(v *ledger.Budget)) {
	b.Helper()
	v, err := b.Definition(context.Background(), budgetID(name))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	fn(v)
	b.Set(b.Keys.Budget(v.ID), schema.EncodeBudget(v))
}

// cutTail deletes a bucket's last block and rolls its row back, leaving a self-consistent bucket. It simulates a disk
// or restore that lost the end of a table.
func (b *bench) cutTail(id ledger.BucketID) (lost *ledger.Block) {
	b.Helper()
	rows := b.Rows(b.Keys.Table(schema.TableBlock).Bucket(id).All())
	var ends [2]*ledger.Block
	for i, row := range rows[len(rows)-2:] {
		bl, err := b.Keys.DecodeBlock(row.Key, row.Value)
		if err != nil {
			b.Fatal(err)
		}
		ends[i] = bl
	}
	last := ends[0].Entries[len(ends[0].Entries)-1]
	row := ledger.Bucket{ID: id, Balances: last.After, Seq: last.Seq, Hash: ends[0].Hash, Time: ends[0].Time}
	b.Tamper(func(tx kv.Tx) {
		tx.Clear(rows[len(rows)-1].Key)
		tx.Set(b.Keys.Bucket(id), schema.EncodeBucket(&row))
	})
	return ends[1]
}

// dropPointers drops the outbox pointers to a block.
func (b *bench) dropPointers(id ledger.BucketID, first uint64) {
	b.Helper()
	for _, r := range b.Rows(b.Keys.Table(schema.TableOutbox).All()) {
		if bucket, at, _ := schema.DecodePointer(r.Value); bucket == id && at == first {
			b.Drop(r.Key)
		}
	}
}

// rewrite modifies a bucket's entries and rewrites its ledger with a valid hash chain, as a forger would.
func (b *bench) rewrite(id ledger.BucketID, fn func(es []ledger.Entry) []ledger.Entry) {
	b.Helper()
	var es []ledger.Entry
	var at time.Time
	rng := b.Keys.Table(schema.TableBlock).Bucket(id).All()
	blocks := b.Rows(rng)
	for _, row := range blocks {
		bl, err := b.Keys.DecodeBlock(row.Key, row.Value)
		if err != nil {
			b.Fatal(err)
		}
		es, at = append(es, bl.Entries...), bl.Time
	}
	es = fn(es)
	b.Tamper(func(tx kv.Tx) {
		var prev [32]byte
		tx.ClearRange(rng)
		for _, row := range blocks { // keep the block boundaries, so that pointers still match
			bl, _ := b.Keys.DecodeBlock(row.Key, row.Value)
			var w schema.BlockWriter
			for range bl.Entries {
				if len(es) > 0 {
					w.Add(&es[0])
					es = es[1:]
				}
			}
			if w.Count == 0 {
				continue
			}
			v := w.Seal(prev, at, "forger")
			tx.Set(row.Key, v)
			prev = schema.BlockHash(b.Keys.Relative(row.Key), v)
		}
		row := b.bucketRow(id)
		row.Hash = prev
		tx.Set(b.Keys.Bucket(id), schema.EncodeBucket(&row))
	})
}

func (b *bench) bucketRow(id ledger.BucketID) ledger.Bucket {
	v, err := b.Budget(context.Background(), id.Budget)
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	for _, k := range v.Buckets {
		if k.ID == id {
			return k
		}
	}
	b.Fatalf("there is no bucket %s", id)
	return ledger.Bucket{}
}

func (b *bench) legOf(order string) ledger.BucketID {
	b.Helper()
	r, err := b.Reservation(context.Background(), orderKey(order))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return r.Attempts[len(r.Attempts)-1].Leg.Bucket
}
