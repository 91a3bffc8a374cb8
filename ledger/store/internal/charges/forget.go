package charges

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// rebuildDelay keeps a leaf from being totalled again after each of its charges that one erasure or sweep changes.
const rebuildDelay = time.Minute

// maxEditTime is when the mark of an edit lapses. After a crash, nothing may lead back to a file that has changed already.
const maxEditTime = 24 * time.Hour

// Leaf identifies one of the shortest spans. It is comparable.
type Leaf struct{ span }

// LeavesOf returns the leaves whose totals may have the attributes of a reservation.
func LeavesOf(res *ledger.Reservation) (leaves []Leaf) {
	if !res.Key.IsCharge() {
		return nil
	}

	for i := range res.Attempts {
		a := &res.Attempts[i]
		for _, c := range a.Costs() {
			leaves = append(leaves, Leaf{spanAt(a.Leg.Bucket.Budget, 0, c.Seq)})
		}
	}
	return slices.Compact(leaves)
}

// Forget deletes the totals of leaves and of the spans above them, and queues those leaves. r makes the serializable
// reads of tx. Call it in the transaction that changes a stored charge's attributes, or before an archived charge changes.
func Forget(tx kv.Tx, r kv.Reader, d *db.DB, leaves []Leaf) error {
	k := &d.Keys
	rows := make([]kv.Value, len(leaves))
	for i, leaf := range leaves {
		rows[i] = r.Get(leaf.key(k))

		// A transaction that is totalling the leaf has read the old attributes, and must not commit.
		tx.AddWriteConflict(kv.KeyRange(leaf.key(k)))
	}

	for i, leaf := range leaves {
		_, exists, err := rows[i].Wait()
		if err != nil {
			return err
		}
		if !exists {
			continue
		}

		for s := leaf.span; s.level < levels; s = s.parent() {
			tx.Clear(s.key(k))
		}
		enqueue(tx, k, leaf.span, d.Now().Add(rebuildDelay))
	}
	return nil
}

// ForgetAll deletes the totals of all wallets. [Backfill] queues them again.
func ForgetAll(tx kv.Tx, k *schema.Keys) {
	tx.ClearRange(k.Sums().Uint(subSpans).All())
	tx.Clear(backfillCursor(k))
}

// MarkEdit records that an edit of an archive file's attributes begins or has ended. [Forget] comes in between, before the
// file changes, so without the mark a leaf could be totalled from the old attributes again.
func MarkEdit(ctx context.Context, d *db.DB, f *schema.ArchiveFile, begins bool) error {
	mark := editMarks(&d.Keys, f.Budget.Tenant).Uint(f.Number)
	return d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		_, marked, err := tx.Get(mark).Wait()

		switch {
		case begins:
			tx.Set(mark, schema.Plus(d.Now().Add(maxEditTime).Unix()))
		case marked:
			tx.Clear(mark)
			tx.Add(d.Keys.FileEdits(), schema.One)
		}
		return err
	})
}
