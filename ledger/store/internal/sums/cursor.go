package sums

import (
	"encoding/binary"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A cursor is the state of one bucket after the blocks that have been added.
type cursor struct {
	class    class
	currency string
	// seq and at are the last entry and its time.
	seq, at int64
	// moveUntil is set while a wallet's history moves to the gift cards. The entries after seq and up to moveUntil are
	// still in the sums of wallets.
	moveUntil int64
	// card is set until a wallet with a later start as a gift card reaches it.
	card   *cardStart
	totals figures

	// recorded counts the blocks with [ledger.WalletTotals]. Until the first, freeEstimate stands in for the free credits.
	recorded, freeEstimate int64
	presence               presence

	// priceCurrency is set once the wallet has books. Its flows are emitted, but not stored with the totals.
	priceCurrency string
	deferred      int64
}

// end returns the last entry that is in the sums.
func (c *cursor) end() int64 { return max(c.seq, c.moveUntil) }

// mustMove reports whether a code makes the wallet's whole history that of a gift card.
func (c *cursor) mustMove() bool { return c.class == wallets && c.card == nil }

// interval is the times from its first element up to, but not including, its second.
type interval [2]int64

// advance adds a block, which must continue the cursor, and passes its changes to emit. It returns the times, if any, for
// which the changes do not add up to what a replay finds.
func (c *cursor) advance(b *ledger.Block, effects effects, emit func(*change)) (doubts []interval) {
	id := b.Bucket.Budget
	doubts = c.startCardAfter(int64(b.First)-1, id, emit) // for the audit, which skips archived blocks
	doubts = append(doubts, c.stepTo(b.Time.UnixMilli())...)
	c.seq = int64(b.First) + int64(len(b.Entries)) - 1

	if c.seq <= c.moveUntil {
		emit = moving(emit)
	} else {
		emitShares(c.group(id), b, effects, emit)
	}
	if c.class == campaigns {
		emitSales(b, effects, emit)
	}

	before := c.totals
	c.addEntries(b)
	if c.class != campaigns {
		c.addOrigins(b, effects, &before)
		c.addFlows(b)
		emitEnded(c.group(id), b, emit)
	}
	doubts = append(doubts, c.emitChange(id, &before, emit)...)

	return append(doubts, c.startCardAfter(c.seq, id, emit)...)
}

// stepTo sets the cursor's time. It returns the times that a backward step repeats.
func (c *cursor) stepTo(at int64) (doubts []interval) {
	if steppedBack := at < c.at; steppedBack {
		doubts = []interval{{at, c.at}}
	}
	c.at = at
	return doubts
}

func (c *cursor) group(id ledger.BudgetID) group {
	own := group{class: c.class, funder: id.Funder, currency: c.currency, payer: c.priceCurrency}
	if c.class == campaigns {
		own.key = id.Key
	}
	return own
}

// emitChange updates a wallet's presence, and emits by how much the totals have changed.
func (c *cursor) emitChange(id ledger.BudgetID, before *figures, emit func(*change)) (doubts []interval) {
	own := c.group(id)
	if c.class != campaigns {
		doubts = c.presence.advance(c.at, before, &c.totals, func(since, n int64) {
			emit(&change{group: own, at: c.at, since: since, figures: figures{emptied: n}})
		})
	}

	difference := change{group: own, at: c.at, figures: c.totals}
	difference.add(before, -1)
	emit(&difference)
	return doubts
}

// moving returns a function that also takes each change out of the sums of wallets.
func moving(emit func(*change)) func(*change) {
	return func(c *change) {
		undo := change{group: c.group, at: c.at, since: c.since}
		undo.class = wallets
		undo.add(&c.figures, -1)

		emit(c)
		emit(&undo)
	}
}

func emitShares(own group, b *ledger.Block, effects effects, emit func(*change)) {
	shares := own
	shares.class = walletShares
	if own.class == campaigns {
		shares.class = campaignShares
	}

	for i := range b.Entries {
		for _, part := range effects.of(b, &b.Entries[i]).shares {
			c := change{group: shares, at: b.Time.UnixMilli(), figures: figures{spent: part.Spent, refunded: part.Refunded}}
			c.payer = part.Name
			c.count(part.Spent, part.Refunded)
			emit(&c)
		}
	}
}

func (c *cursor) addEntries(b *ledger.Block) {
	t := &c.totals
	for i := range b.Entries {
		e := &b.Entries[i]
		t.count(e.Delta.Funded, e.Delta.Committed, e.Delta.Reversed)
		t[funded] += e.Delta.Funded
		t[reserved] += e.Delta.Reserved
		t[spent] += e.Delta.Committed
		t[refunded] += e.Delta.Reversed

		if c.class != campaigns {
			t[expired] += report.Expired(e)
			t[imported] += report.Imported(e)
			t[funded] -= report.StoreCredit(e)
			t[refunded] += report.StoreCredit(e)
		}
	}
}

// addOrigins updates a wallet's debt, and the figures of its free credits and overdrafts.
func (c *cursor) addOrigins(b *ledger.Block, effects effects, before *figures) {
	t := &c.totals
	var freeFunded, freePaid int64
	for i := range b.Entries {
		e := &b.Entries[i]
		effect := effects.of(b, e)
		freePaid += effect.freeSpent
		t[freeRefunded] += effect.freeRefunded
		t[overdraftRefunded] += effect.overdraftRefunded
		c.freeEstimate -= effect.freeUsed

		if e.OfFreeCredits() {
			freeFunded += e.Delta.Funded
		}
		if e.OfFreeCredits() && e.RefersTo != 0 { // otherwise the credits repaid debt, and only a refund brings them back
			c.freeEstimate += e.Delta.Funded
		}
	}

	if w := b.Wallet; w.Known { // only the last block of a transaction has them
		c.recorded++
		t[debt], t[freeOutstanding], t[overdraftHeld] = w.Debt, w.Free+w.Held.Free, w.Held.Overdraft
	}
	if c.recorded == 0 {
		t[debt] = max(0, -t.balance())
		t[freeOutstanding] = max(0, min(c.freeEstimate, t.balance()))
		t[freeSpent] += freePaid
		return
	}

	// A repayment or a void changes what pays for a charge, but not its receipts. So the net spending of an origin is
	// what its totals have lost.
	gain := func(figure int) int64 { return t[figure] - before[figure] }
	t[freeSpent] += gain(freeRefunded) + freeFunded - gain(freeOutstanding)
	t[overdraftSpent] += gain(overdraftRefunded) + gain(debt) - gain(overdraftHeld)
	c.freeEstimate = 0
}

// numbers lists the cursor's numbers in their stored order.
func (c *cursor) numbers() []*int64 {
	numbers := make([]*int64, 0, 32)
	numbers = append(numbers, &c.seq, &c.at, &c.moveUntil, &c.recorded, &c.freeEstimate, &c.presence.changed)
	for i := range c.class.width() {
		numbers = append(numbers, &c.totals[i])
	}
	for i := range c.presence.rests {
		r := &c.presence.rests[i]
		numbers = append(numbers, &r.interval[0], &r.interval[1])
		for j := range r.flows {
			numbers = append(numbers, &r.flows[j])
		}
	}
	if c.card != nil {
		numbers = append(numbers, &c.card.seq, &c.card.at, &c.card.balance, &c.card.reserved)
	}
	if c.priceCurrency != "" {
		numbers = append(numbers, &c.deferred)
	}
	return numbers
}

// awaitsCard is set in the stored class of a cursor that has a cardStart.
const awaitsCard = 0x80

// hasBooks is set there if the three letters of priceCurrency precede the numbers.
const hasBooks, currencyBytes = 0x40, 3

// encode returns the class, the number of rests, the numbers and the currency.
func (c *cursor) encode() []byte {
	value := append(make([]byte, 0, 96), byte(c.class), byte(len(c.presence.rests)))
	if c.card != nil {
		value[0] |= awaitsCard
	}
	if c.priceCurrency != "" {
		value[0] |= hasBooks
		value = append(value, c.priceCurrency...)
	}
	for _, n := range c.numbers() {
		value = binary.AppendVarint(value, *n)
	}
	return append(value, c.currency...)
}

func decodeCursor(id ledger.BucketID, value []byte) (*cursor, error) {
	corrupt := func() error {
		return schema.Corrupt("report sums of "+id.String(), errors.New("the cursor cannot be read"))
	}
	if len(value) < 2 || class(value[0]&^(awaitsCard|hasBooks)) > giftCards {
		return nil, corrupt()
	}

	c := &cursor{class: class(value[0] &^ (awaitsCard | hasBooks)), presence: presence{rests: make([]rest, value[1])}}
	if value[0]&awaitsCard != 0 {
		c.card = &cardStart{}
	}
	if value[0]&hasBooks != 0 && len(value) >= 2+currencyBytes {
		c.priceCurrency = string(value[2 : 2+currencyBytes])
	}

	value = value[2+len(c.priceCurrency):]
	for _, n := range c.numbers() {
		var size int
		if *n, size = binary.Varint(value); size <= 0 {
			return nil, corrupt()
		}
		value = value[size:]
	}
	c.currency = string(value)
	return c, nil
}
