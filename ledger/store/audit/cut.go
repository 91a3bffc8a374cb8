package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// cut is all that a round remembers of a bucket after replaying its ledger. Entries after head are not audited.
type cut struct {
	head      uint64
	archived  uint64 // the last archived entry
	converted uint64 // a wallet's last entry from before it had lots
	until     int64  // the budget's entries before this Unix millisecond are archived

	// trimmed is the last block whose outbox pointer was trimmed. firstPointer and lastPointer are the blocks of the
	// first and latest pointers read. A block is identified by its first entry.
	trimmed, firstPointer, lastPointer uint64

	off     residues
	awaited awaitedGrant

	// page numbers the transaction that read the budget, and clock has the low bits of a wallet's clock at that time.
	page  int32
	clock uint32
	rules int32 // see ruleTable

	// These are set if a residue means nothing, because some of its terms are archived, damaged or have changed.
	grantsUnknown, lotsUnknown, commandsUnknown bool
	// doubted is set if a check cannot be decided without the bucket's reservations.
	doubted bool
}

// rules holds what reservations and receipts must agree with. Most budgets have the same.
type rules struct {
	currency      string
	maxOverCommit ledger.OverCommit
	// settledAnyAmount exempts charges from maxOverCommit.
	settledAnyAmount bool
	hasLots          bool
	// The terms of the awaitedGrant.
	grantPriority uint16
	grantFree     bool
}

// residues are sums of fingerprints times amounts. A bucket's row and ledger add to them what the rows that refer to
// the bucket take away, so each ends at zero. A budget's commands count in its first bucket.
type residues struct{ orders, grants, lots, commands uint64 }

// totals holds amounts of a bucket as of its cut, before they are folded into its residues.
type totals struct {
	// legs sums the held, committed and reversed amounts of reservations.
	legs ledger.Balances
	// adjusted is the fingerprint sum of the ADJUST entries minus that of their receipts.
	adjusted fingerprint
	// grants holds a wallet's grant totals by sequence number.
	grants map[uint64]*grantSum
	// allocated is the tally of a wallet's lots, debts and allocations.
	allocated fingerprint
	// overdrawn holds, by sequence number, the entries that exceed the overdraft. An entry is removed if its receipt
	// shows that grants paid for it.
	overdrawn map[uint64]overdrawn
}

// bucketRef is a bucket as the rows that refer to it see it.
type bucketRef struct {
	*cut
	totals
	id   ledger.BucketID
	hash uint64 // bucketHash of the ID
	// damaged lists the entries that an operator acknowledged as missing or altered.
	damaged []span
}

// isComplete reports whether all entries of the bucket are in the store and can be trusted.
func (k *bucketRef) isComplete() bool { return k.archived == 0 && len(k.damaged) == 0 }

// bucketHash hashes a bucket ID consistently with schema.PlaceHash.
func (a *audit) bucketHash(b ledger.BucketID) uint64 {
	a.fp.buf = schema.AppendPlace(a.fp.buf[:0], b)
	return schema.PlaceHash(a.fp.seeds[0], b.Budget.Tenant, a.fp.buf)
}

// presence says how a bucket relates to a round.
type presence int

const (
	inRound presence = iota
	inOtherRound
	createdSince // or unreadable
	absent
)

// bucketOf returns a bucket if it is inRound, and otherwise nil. The result is valid until the next call, and what the
// caller adds to its totals must be passed to fold.
func (a *audit) bucketOf(ctx context.Context, id ledger.BucketID) (*bucketRef, presence, error) {
	hash := a.bucketHash(id)
	if k := a.kept[hash]; k != nil {
		return &k.bucketRef, inRound, nil
	}
	if c := a.cuts.get(hash); c != nil {
		a.ref = bucketRef{cut: c, id: id, hash: hash, damaged: a.damaged[id]}
		return &a.ref, inRound, nil
	}
	if !a.covers(id.Budget) {
		return nil, inOtherRound, nil
	}

	exists, err := a.exists(ctx, a.s.keys.Bucket(id))
	if !exists {
		return nil, absent, err
	}
	return nil, createdSince, err
}

// takeCut returns the cut of a bucket that was just read. An exact pass of a round gets the cut of the first pass.
func (a *audit) takeCut(k *bucketAudit) *cut {
	if a.exact {
		if a.cuts.index == nil { // the rounds are over
			return &cut{head: k.Seq}
		}
		if c := a.cuts.get(k.hash); c != nil {
			return c
		}
		return &cut{}
	}

	b := k.budget
	c := a.cuts.put(k.hash, cut{head: k.Seq, archived: k.begin.Seq, until: schema.UnixMilli(b.until), trimmed: k.trimMarker, page: a.pages})
	c.rules = a.rules.number(rules{currency: b.Currency, maxOverCommit: b.maxOverCommit, settledAnyAmount: b.settledAnyAmount, hasLots: k.Lots != nil})
	c.lotsUnknown = !b.until.IsZero() || k.begin.Seq > 0 // some allocations are in the archive
	if k.Lots != nil {
		c.converted, c.clock = k.Wallet.Conversion.Seq, uint32(k.Lots.Clock)
	}

	if into := k.MergedInto(); !into.IsZero() {
		a.successors[c] = a.bucketHash(ledger.BucketID{Budget: into})
	}
	return c
}

// fold adds a bucket's totals to its residues.
func (a *audit) fold(k *bucketRef) {
	if k == nil || a.exact || a.kept != nil {
		return
	}

	for i, amount := range [...]int64{k.legs.Reserved, k.legs.Committed, k.legs.Reversed} {
		k.off.orders += a.fp.start('s').num(uint64(i)).sum().short() * uint64(amount)
	}
	if k.isComplete() {
		k.off.orders += k.adjusted.short()
	}

	for seq, sum := range k.grants {
		k.off.grants += a.fp.start('g').num(seq).sum().short() * uint64(sum.remaining)
	}
	k.off.lots += k.allocated.short()
}

// foldRow subtracts a replayed bucket's row from its totals, and folds them.
func (a *audit) foldRow(k *bucketAudit) {
	k.legs.Reserved -= k.Reserved
	k.legs.Committed -= k.Committed
	k.legs.Reversed -= k.Reversed
	for i := range k.Grants {
		k.grantTotals(k.Grants[i].Seq).remaining -= k.Grants[i].Amount
	}

	a.fold(&k.bucketRef)
	k.totals, k.queued = totals{}, nil
}
