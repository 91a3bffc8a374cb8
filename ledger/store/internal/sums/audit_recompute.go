package sums

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// retraced is a stored cursor and its recomputation.
type retraced struct {
	stored, computed *cursor
	// entries counts the entries that the store still has.
	entries int64
	// closing is what those entries leave as deferred revenue in reports.
	closing int64
}

// recompute adds the blocks of a page of cursors to a.computed.
func (a *audit) recompute(ctx context.Context, page []kv.KeyValue) error {
	ids, buckets := make([]ledger.BucketID, len(page)), map[ledger.BucketID]*retraced{}
	for i, row := range page {
		id, err := a.s.bucketIn(row.Key)
		if err != nil {
			return err
		}
		stored, err := decodeCursor(id, row.Value)
		if err != nil {
			return err
		}
		ids[i], buckets[id] = id, &retraced{stored: stored, computed: &cursor{class: stored.class, currency: stored.currency}}
	}

	if err := a.awaitCardStarts(ctx, ids, buckets); err != nil {
		return err
	}

	last := ids[len(ids)-1]
	blocks := kv.Range{Begin: a.s.keys.Block(ids[0], 0), End: a.s.keys.Block(last, uint64(buckets[last].stored.end())+1)}
	pending := pipeline{s: a.s}
	err := a.s.db.Scan(ctx, blocks, func(rows []kv.KeyValue) error { return a.addBlocks(ctx, &pending, buckets, rows) })
	if err == nil {
		err = pending.flush(ctx)
	}
	if err != nil {
		return err
	}

	for id, r := range buckets { // all blocks up to a card's start may be archived
		r.computed.startCardAfter(r.stored.seq, id.Budget, a.emit)
	}

	a.progress(len(page))
	if err := a.checkCursors(ctx, ids, buckets); err != nil {
		return err
	}
	return a.compareBooks(ctx, ids, buckets)
}

// awaitCardStarts begins the recomputation of a gift card as a wallet, if its row says so.
func (a *audit) awaitCardStarts(ctx context.Context, ids []ledger.BucketID, buckets map[ledger.BucketID]*retraced) error {
	cards := slices.DeleteFunc(slices.Clone(ids), func(id ledger.BucketID) bool {
		stored := buckets[id].stored
		return stored.class != giftCards && stored.card == nil
	})
	if len(cards) == 0 {
		return nil
	}

	byKey := make(map[string]ledger.BucketID, len(cards))
	for _, id := range cards {
		byKey[string(a.s.keys.Budget(id.Budget))] = id
	}

	// Budgets have the order of their cursors, so one scan serves the page.
	first, last := cards[0].Budget, cards[len(cards)-1].Budget
	budgets := kv.Range{Begin: a.s.keys.Budget(first), End: kv.After(a.s.keys.Budget(last))}

	return a.s.db.Scan(ctx, budgets, func(rows []kv.KeyValue) error {
		for _, row := range rows {
			id, isCard := byKey[string(row.Key)]
			if !isCard {
				continue
			}

			b, err := schema.DecodeBudget(id.Budget, row.Value)
			if err != nil {
				return schema.Corrupt("budget "+id.Budget.String(), err)
			}
			if b.BecameCard != nil {
				buckets[id].computed.await(b.BecameCard)
			}
		}
		return nil
	})
}

func (a *audit) emit(c *change) {
	p := a.fingerprintOf(&c.group, &c.figures)
	c.eachRow(a.tenant, a.state.pruned, func(id rowID) { a.add(a.computed, &id, p) })
}

func (a *audit) addBlocks(ctx context.Context, pending *pipeline, buckets map[ledger.BucketID]*retraced, rows []kv.KeyValue) error {
	for _, row := range rows {
		b, err := a.s.keys.ReadBlock(row.Key, row.Value)
		if err != nil {
			return schema.Corrupt("ledger block", err)
		}
		r := buckets[b.Bucket]
		if r == nil || int64(b.First) > r.stored.end() {
			continue
		}

		r.entries += int64(len(b.Entries))
		err = pending.push(ctx, b, func(known effects) {
			if notMovedYet := int64(b.First) > r.stored.seq; notMovedYet {
				r.computed.class = wallets
			}
			r.computed.advance(b, known, func(c *change) {
				a.emit(c)
				r.closing += c.closing()
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkCursors compares the cursors of buckets whose whole ledger was read, and notes how far the others are archived.
func (a *audit) checkCursors(ctx context.Context, ids []ledger.BucketID, buckets map[ledger.BucketID]*retraced) error {
	var partial []ledger.BucketID
	for _, id := range ids {
		switch r := buckets[id]; {
		case r.entries < r.stored.end():
			partial = append(partial, id)
		case r.stored.moveUntil == 0 && !bytes.Equal(r.stored.encode(), r.computed.encode()):
			a.report("the report sums of bucket %s of tenant %s differ from its ledger", id, a.tenant)
		}
	}

	begins, err := db.ReadEach(ctx, a.s.db, partial, stepBuckets, a.s.views.Begin)
	for i, begin := range begins {
		if r := buckets[partial[i]]; r.entries+int64(begin.Seq) < r.stored.end() {
			a.report("the report sums of bucket %s of tenant %s contain entries that its ledger lacks", partial[i], a.tenant)
		}
		a.archived = max(a.archived, schema.UnixMilli(begin.Time), schema.UnixMilli(begin.Until))
	}
	return err
}
