package books

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// dueGroup collects the holds of one expiry row. Its key has the bucket and the entry of the first.
type dueGroup struct {
	due    int64
	bucket ledger.BucketID
	seq    uint64
	items  []schema.DueItem
}

// dueHold is a hold for the expiry index.
type dueHold struct {
	schema.DueItem
	due    int64
	bucket ledger.BucketID
	seq    uint64
}

// addDue adds the hold of a decision on c to the expiry index.
func (b *Books) addDue(c *ledger.Command, d *ledger.Decision) {
	a := d.Attempt
	hold := dueHold{
		DueItem: schema.DueItem{Order: c.Key.Order, Benefit: c.Key.Benefit, Attempt: a.Number},
		due:     schema.DueAt(b.now, a.Expires), bucket: a.Leg.Bucket, seq: d.Entry.Seq,
	}

	switch {
	case c.Step == nil:
		b.fileByBucket(&hold)
	case b.budgetRow(hold.bucket.Budget).Value.Kind == ledger.KindWallet: // last, because carts share only a campaign's row
		b.walletHolds = append(b.walletHolds, hold)
	default:
		b.fileWithCart(&hold)
	}
}

func (g *dueGroup) admits(h *dueHold) bool {
	return g.due == h.due && len(g.items) < schema.MaxDueItems
}

func (b *Books) fileByBucket(h *dueHold) {
	for i := range b.due {
		if g := &b.due[i]; g.bucket == h.bucket && g.admits(h) {
			g.items = append(g.items, h.DueItem)
			return
		}
	}
	b.due = append(b.due, dueGroup{due: h.due, bucket: h.bucket, seq: h.seq, items: []schema.DueItem{h.DueItem}})
}

// fileWithCart adds a hold to the row of another hold of its order, so that a cart needs only one row.
func (b *Books) fileWithCart(h *dueHold) {
	sameOrder := func(it schema.DueItem) bool { return it.Order == h.Order }
	for i := range b.due {
		g := &b.due[i]
		if g.admits(h) && g.bucket.Budget.Tenant == h.bucket.Budget.Tenant && slices.ContainsFunc(g.items, sameOrder) {
			g.items = append(g.items, h.DueItem)
			return
		}
	}
	b.fileByBucket(h)
}

func (b *Books) flushDue() {
	for i := range b.walletHolds {
		b.fileWithCart(&b.walletHolds[i])
	}

	for _, g := range b.due {
		b.tx.Set(b.keys.Expiry(g.due, g.bucket, g.seq, 0), schema.EncodeExpiry(g.items))
	}
}
