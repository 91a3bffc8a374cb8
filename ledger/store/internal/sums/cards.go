package sums

import (
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A wallet becomes a gift card with its first code. Its earlier entries stay those of a wallet, and its balance passes to
// the gift cards as if it were transferred. The wallet's row records that point as a [ledger.CardStart].

// saleDuration is how long after its creation a wallet's first code still counts as part of its sale. A shop may sell a
// card in three calls, and books that as one sale of a gift card.
const saleDuration = time.Hour

// IsCardAt reports whether a wallet has passed its start as a gift card at a time. seq is its last entry up to then.
func IsCardAt(start *ledger.CardStart, seq uint64, at time.Time) bool {
	return seq > start.Seq || seq == start.Seq && !at.Before(start.Time)
}

// StartCards updates the row of each wallet that has got its first code in tx. newCodes holds the number of codes that tx
// has written for each. It must follow the transaction's other writes to those wallets.
func StartCards(tx kv.Tx, d *db.DB, now time.Time, newCodes map[ledger.BudgetID]int) error {
	if len(newCodes) == 0 {
		return nil
	}
	s := New(d, nil)
	changed, err := db.Gather(tx, slices.Collect(maps.Keys(newCodes)), func(r kv.Reader, id ledger.BudgetID) (*ledger.Budget, error) {
		return s.readCardStart(r, id, newCodes[id], now)
	})
	if err != nil {
		return err
	}

	var started []*ledger.Budget
	for _, b := range changed {
		if b == nil {
			continue
		}

		tx.Set(s.keys.Budget(b.ID), schema.EncodeBudget(b))
		if b.BecameCard != nil {
			started = append(started, b)
		}
	}
	if len(started) == 0 {
		return nil
	}
	return s.newUpdate(tx).announceCards(started)
}

// readCardStart returns the wallet's row as that of a gift card, or nil if the wallet has had a code before.
func (s *Store) readCardStart(r kv.Reader, id ledger.BudgetID, newCodes int, now time.Time) (*ledger.Budget, error) {
	bucket := ledger.BucketID{Budget: id}
	budgetRow, bucketRow, cutoffRow := r.Get(s.keys.Budget(id)), r.Get(s.keys.Bucket(bucket)), r.Get(s.keys.TenantCutoff(id.Tenant))
	codes, _, err := r.Range(s.keys.CodesOf(id, coupon.GiftCard).All(), kv.RangeOptions{Limit: newCodes + 1}).Wait()
	if err != nil {
		return nil, err
	}
	if hadCode := len(codes) > newCodes; hadCode {
		return nil, nil
	}

	b, err := views.AwaitBudget(budgetRow, id)
	if err != nil {
		return nil, err
	}
	head, err := awaitBucket(bucketRow, bucket)
	if err != nil {
		return nil, err
	}
	tenantFinal, err := schema.AwaitCutoff(cutoffRow)
	if err != nil {
		return nil, err
	}

	b.Codeless = false

	final := ledger.Later(b.Final, tenantFinal)
	beingSold := now.Sub(b.Created) < saleDuration && final.Before(b.Created)
	if beingSold {
		return b, nil
	}

	b.BecameCard = &ledger.CardStart{Time: startTime(now, head.Time, b.Final, tenantFinal), Seq: head.Seq, Balances: head.Balances}
	b.Final = ledger.Later(b.Final, b.BecameCard.Time.Add(-time.Millisecond)) // so that no later entry has an earlier time
	return b, nil
}

func awaitBucket(row kv.Value, id ledger.BucketID) (ledger.Bucket, error) {
	raw, err := db.RequireRow(row, "bucket "+id.String())
	if err != nil {
		return ledger.Bucket{}, err
	}

	b, err := schema.DecodeBucket(id, raw)
	return b, schema.CorruptIf("bucket "+id.String(), err)
}

// startTime returns the time that a block would get now. Like a batch, it ignores what a wrong clock has written.
func startTime(now, lastBlock time.Time, cutoffs ...time.Time) time.Time {
	at := now.Truncate(time.Millisecond)
	for _, cutoff := range cutoffs {
		if cutoff.Sub(now) <= db.MaxFinalLead {
			at = ledger.Later(at, cutoff.Add(time.Millisecond))
		}
	}

	if lastBlock.Sub(at) <= db.MaxClockLead {
		at = ledger.Later(at, lastBlock)
	}
	return at
}

// announceCards tells the cursors of wallets where they become gift cards, so that the follower need not read that.
func (u *update) announceCards(started []*ledger.Budget) error {
	ids := make([]ledger.BucketID, len(started))
	for i, b := range started {
		ids[i] = ledger.BucketID{Budget: b.ID}
	}
	if err := u.load(ids); err != nil || u.state.build == 0 {
		return err
	}

	for i, id := range ids {
		c := u.cursors[id]
		if c == nil {
			continue
		}

		c.await(started[i].BecameCard)
		u.modified[id] = true
		u.doubt(id.Budget.Tenant, c.startCardAfter(c.seq, id.Budget, u.emitter(id.Budget.Tenant)))
	}
	return u.flush()
}

// cardStart is a [ledger.CardStart] that a cursor has not passed yet.
type cardStart struct{ seq, at, balance, reserved int64 }

// await makes c the cursor of a wallet that becomes a gift card at start.
func (c *cursor) await(start *ledger.CardStart) {
	b := &start.Balances
	c.class = wallets
	c.card = &cardStart{seq: int64(start.Seq), at: start.Time.UnixMilli(), balance: b.Available + b.Reserved, reserved: b.Reserved}
}

// startCardAfter passes a wallet's balances to the gift cards, if that is due after entry seq.
func (c *cursor) startCardAfter(seq int64, id ledger.BudgetID, emit func(*change)) (doubts []interval) {
	start := c.card
	if start == nil || seq < start.seq {
		return nil
	}
	doubts = c.stepTo(start.at)

	full := c.totals
	c.totals.count(start.balance)
	c.totals[funded] -= start.balance
	c.totals[reserved] -= start.reserved
	c.totals[transferred] -= c.deferred
	c.totals[debt], c.totals[freeOutstanding], c.totals[overdraftHeld] = 0, 0, 0
	doubts = append(doubts, c.emitChange(id, &full, emit)...)

	empty := c.totals
	c.class, c.card, c.presence = giftCards, nil, presence{}
	c.totals.count(start.balance)
	for _, figure := range [...]int{funded, reserved, debt, freeOutstanding, overdraftHeld, transferred} {
		c.totals[figure] = full[figure]
	}
	return append(doubts, c.emitChange(id, &empty, emit)...)
}
