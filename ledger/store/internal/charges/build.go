package charges

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// totalLeaf writes the row of a leaf and of the longer spans that it completes. It queues the leaf before it if that has
// no row, so a wallet's history is totalled from the newest entry back. h is zero unless the leaf is archived.
func totalLeaf(tx kv.Tx, d *db.DB, leaf span, h History) error {
	k := &d.Keys
	previous := span{wallet: leaf.wallet, index: max(leaf.index, 1) - 1}

	// The read of the leaf's own row conflicts with Forget.
	ownRow, previousRow := tx.Get(leaf.key(k)), tx.Get(previous.key(k))
	_, exists, ownErr := ownRow.Wait()
	_, hasPrevious, previousErr := previousRow.Wait()
	if err := cmp.Or(ownErr, previousErr); err != nil || exists {
		return err
	}

	if h.Blocks == nil {
		stored, err := readBlocks(tx, k, leaf)
		if err != nil {
			return err
		}
		h.Blocks = stored
	}

	entries, complete := costsIn(h.Blocks, leaf)
	if !complete {
		tx.Set(leaf.archivedKey(k), nil)
		return nil
	}

	// A snapshot suffices, because later commands on a charge do not change what it has spent in the leaf.
	t, err := totalCosts(tx.Snapshot(), k, leaf, entries, h.Archived)
	if err != nil {
		return err
	}

	tx.Set(leaf.key(k), t.encode())
	if leaf.index > 0 && !hasPrevious {
		enqueue(tx, k, previous, d.Now())
	}
	return totalParents(tx, k, leaf)
}

// costEntry is an entry for which IsCost holds.
type costEntry struct {
	*ledger.Entry
	key ledger.OrderKey
	// at is the entry's time in Unix milliseconds.
	at int64
}

// readBlocks returns the intact blocks that the store has of a leaf.
func readBlocks(r kv.Reader, k *schema.Keys, leaf span) (blocks []*ledger.Block, err error) {
	bucket := leaf.bucket()
	rest := kv.Range{Begin: kv.After(k.Block(bucket, leaf.first())), End: kv.After(k.Block(bucket, leaf.last()))}
	headRead := r.Range(k.BlocksUpTo(bucket, leaf.first()), kv.RangeOptions{Limit: 1, Reverse: true})
	restRead := r.Range(rest, kv.RangeOptions{})

	headRows, _, headErr := headRead.Wait()
	restRows, _, restErr := restRead.Wait()

	for _, row := range slices.Concat(headRows, restRows) {
		if b, err := k.ReadBlock(row.Key, row.Value); err == nil { // the audit reports the others
			blocks = append(blocks, b)
		}
	}
	return blocks, cmp.Or(headErr, restErr)
}

// costsIn returns the costs among a leaf's entries. complete is false if the blocks lack some entries.
func costsIn(blocks []*ledger.Block, leaf span) (entries []costEntry, complete bool) {
	found := 0
	for _, b := range blocks {
		for i := range b.Entries {
			en := &b.Entries[i]
			if en.Seq < leaf.first() || en.Seq > leaf.last() {
				continue
			}

			found++
			if IsCost(en) {
				key := ledger.OrderKey{Tenant: leaf.wallet.Tenant, Order: en.Order, Benefit: en.Benefit}
				entries = append(entries, costEntry{en, key, b.Time.UnixMilli()})
			}
		}
	}
	return entries, found == LeafEntries
}

// totalCosts reads the charges behind a leaf's costs, and adds them up.
func totalCosts(r kv.Reader, k *schema.Keys, leaf span, entries []costEntry, archived map[ledger.OrderKey]*ledger.Reservation) (*totals, error) {
	hasOrder := slices.ContainsFunc(entries, func(en costEntry) bool { return !en.key.IsCharge() })
	if hasOrder {
		return noTotals(), nil
	}

	rows := map[ledger.OrderKey]kv.Value{}
	for _, en := range entries {
		if rows[en.key] == nil {
			rows[en.key] = r.Get(k.Reservation(en.key))
		}
	}

	var parts []*totals
	for _, en := range entries {
		raw, _, err := rows[en.key].Wait()
		if err != nil {
			return nil, err
		}
		res, err := schema.DecodeReservation(en.key, raw)
		if err != nil {
			return noTotals(), nil //nolint:nilerr // the audit reports it
		}

		if res.Archive != 0 && archived != nil {
			res = archived[en.key]
		}
		if archivedMeanwhile := res == nil; archivedMeanwhile {
			return nil, errOutdated
		}

		a := res.Attempt(en.Attempt)
		if a == nil {
			return noTotals(), nil
		}

		if part := totalsOf(en, a, leaf); part != nil {
			parts = append(parts, part)
		}
	}
	return merge(leaf, parts), nil
}

// totalParents writes each span above s whose parts all have their rows. It takes one round of reads for each.
func totalParents(tx kv.Tx, k *schema.Keys, s span) error {
	for ; s.level+1 < levels; s = s.parent() {
		parent := s.parent()
		rows, _, err := tx.Range(s.siblings(k, parent.first(), parent.last()), kv.RangeOptions{}).Wait()
		if err != nil || len(rows) < fanout {
			return err
		}

		parts := make([]*totals, len(rows))
		for i, row := range rows {
			parts[i] = decode(row.Value)
		}
		tx.Set(parent.key(k), merge(parent, parts).encode())
	}
	return nil
}
