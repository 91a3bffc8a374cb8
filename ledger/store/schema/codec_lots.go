package schema

import (
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// lotEnc writes lots, debts and allocations. They mostly name one wallet, so a name that repeats the last is one byte.
type lotEnc struct {
	*enc
	lastWallet string
}

// lotDec reverses lotEnc.
type lotDec struct {
	*dec
	lastWallet string
}

func (e *lotEnc) wallet(name string) {
	e.strOrRepeat(name, e.lastWallet)
	e.lastWallet = name
}

func (d *lotDec) wallet() string {
	d.lastWallet = d.strOrRepeat(d.lastWallet)
	return d.lastWallet
}

// list reads a length and that many elements. It returns nil if there are none.
func list[T any](d *lotDec, element func(*lotDec) T) (elements []T) {
	for n := d.uvarint(); n > 0 && d.err == nil; n-- {
		elements = append(elements, element(d))
	}
	return elements
}

func (e *lotEnc) id(id lots.ID) {
	e.wallet(id.Wallet)
	e.uvarint(id.Number)
	e.uvarint(uint64(id.Period))
}

func (d *lotDec) id() lots.ID {
	return lots.ID{Wallet: d.wallet(), Number: d.uvarint(), Period: d.period()}
}

func (d *lotDec) period() uint32 { return uint32(d.bounded(math.MaxUint32)) }

// lotFlags lists a lot's flags in the order of their stored bits. New ones go last. hasVoids says that the lot's Voids
// follow its other fields (format 6), hasValue that its purpose and price do (format 7), hasForfeit that Forfeited does, and
// hasVoidedForfeit that ForfeitsVoided does (both format 8). Pardon and Carried require format 10.
func lotFlags(l *lots.Lot, hasVoids, hasValue, hasForfeit, hasVoidedForfeit *bool) []*bool {
	return []*bool{
		&l.Plain, &l.Free, &l.Ended, &l.OfPlan, &l.Current, &l.Pooled, &l.Void, &l.Graced, &l.Extended, &l.Noticed, &l.Collected, hasVoids,
		hasValue, hasForfeit, hasVoidedForfeit, &l.Pardon, &l.Carried,
	}
}

func lotAmounts(l *lots.Lot) []*int64 {
	return []*int64{&l.Amount, &l.Unspent, &l.Allocated, &l.Expired, &l.Removed, &l.Moved, &l.Room}
}

func (e *lotEnc) lot(l *lots.Lot) {
	e.id(l.ID)
	e.id(l.Root)
	e.str(l.Grant)
	e.wallet(l.Listing.Wallet)
	e.strOrRepeat(l.Listing.Name, l.Grant)
	e.uvarint(l.Listing.Entry)

	e.time(l.Created)
	e.time(l.Expires)
	e.duration(l.Notice)
	e.uvarint(uint64(l.Priority))
	e.strs(l.Kinds)

	bits, hasVoids := uint64(0), l.Voids != nil
	hasValue := l.Price != nil || l.Purpose != lots.Purpose{}
	hasForfeit, hasVoidedForfeit := l.Forfeited != 0, l.ForfeitsVoided != 0
	for i, set := range lotFlags(l, &hasVoids, &hasValue, &hasForfeit, &hasVoidedForfeit) {
		if *set {
			bits |= 1 << i
		}
	}
	e.uvarint(bits)

	for _, amount := range lotAmounts(l) {
		e.svarint(*amount)
	}
	e.allocations(l.Voided)
	e.uvarint(l.LastRepaid)
	e.uvarint(uint64(l.Period))

	if hasVoids {
		e.claim(l.Voids.Partial)
		e.claim(l.Voids.Whole)
		e.uvarint(l.Voids.VoidedAt)
		e.uvarint(l.Voids.UndoneAt)
	}
	if hasValue {
		e.lotValue(l)
	}
	if hasForfeit {
		e.svarint(l.Forfeited)
	}
	if hasVoidedForfeit {
		e.svarint(l.ForfeitsVoided)
	}
}

func (e *lotEnc) claim(c lots.Claim) {
	e.svarint(c.Amount)
	e.svarint(c.Expired)
	e.uvarint(uint64(c.Period))
}

func (d *lotDec) claim() lots.Claim {
	return lots.Claim{Amount: d.svarint(), Expired: d.svarint(), Period: d.period()}
}

func (d *lotDec) lot() lots.Lot {
	l := lots.Lot{ID: d.id(), Root: d.id(), Grant: d.str()}
	l.Listing = lots.Listing{Wallet: d.wallet(), Name: d.strOrRepeat(l.Grant), Entry: d.uvarint()}
	l.Created, l.Expires, l.Notice = d.time(), d.time(), d.duration()
	l.Priority, l.Kinds = uint16(d.bounded(ledger.MaxPriority)), d.strs(ledger.MaxKinds)

	var hasVoids, hasValue, hasForfeit, hasVoidedForfeit bool
	flags := lotFlags(&l, &hasVoids, &hasValue, &hasForfeit, &hasVoidedForfeit)
	bits := d.bounded(1<<len(flags) - 1)
	for i, set := range flags {
		*set = bits&(1<<i) != 0
	}

	for _, amount := range lotAmounts(&l) {
		*amount = d.svarint()
	}
	l.Voided, l.LastRepaid, l.Period = d.allocations(), d.uvarint(), d.period()

	if hasVoids {
		l.Voids = &lots.Voids{Partial: d.claim(), Whole: d.claim(), VoidedAt: d.uvarint(), UndoneAt: d.uvarint()}
	}
	if hasValue {
		d.lotValue(&l)
	}
	if hasForfeit {
		l.Forfeited = d.svarint()
	}
	if hasVoidedForfeit {
		l.ForfeitsVoided = d.svarint()
	}
	return l
}

func (e *lotEnc) allocations(allocations []lots.Allocation) {
	e.uvarint(uint64(len(allocations)))
	for _, a := range allocations {
		e.id(a.Source)
		e.flag(a.IsDebt)
		e.uvarint(uint64(a.Period))
		e.uvarint(a.Order)
		e.svarint(a.Amount)
	}
}

func (d *lotDec) allocations() []lots.Allocation {
	return list(d, func(d *lotDec) lots.Allocation {
		return lots.Allocation{Source: d.id(), IsDebt: d.flag(), Period: d.period(), Order: d.uvarint(), Amount: d.svarint()}
	})
}

func (e *lotEnc) debts(debts []*lots.Debt) {
	e.uvarint(uint64(len(debts)))
	for _, debt := range debts {
		e.svarint(debt.Open)
		e.allocations(debt.Paid)
		e.uvarint(debt.Oldest)
		e.uvarint(debt.Newest)
	}
}

func (d *lotDec) debts() []*lots.Debt {
	return list(d, func(d *lotDec) *lots.Debt {
		return &lots.Debt{Open: d.svarint(), Paid: d.allocations(), Oldest: d.uvarint(), Newest: d.uvarint()}
	})
}

func (e *lotEnc) group(g *lots.Group) {
	e.strs(g.Kinds)
	e.flag(g.Plain)
	e.flag(g.Free)
	e.uvarint(uint64(g.Count))
	e.svarint(g.Unspent)
	e.time(g.Soonest)
	e.time(g.Latest)
	for _, n := range g.First {
		e.svarint(n)
	}
}

func (d *lotDec) group() lots.Group {
	g := lots.Group{
		Kinds: d.strs(ledger.MaxKinds), Plain: d.flag(), Free: d.flag(), Count: int(d.bounded(math.MaxInt32)), Unspent: d.svarint(),
		Soonest: d.time(), Latest: d.time(),
	}
	for i := range g.First {
		g.First[i] = d.svarint()
	}
	return g
}

// walletLots writes what a wallet's row holds of its lots.
func (e *enc) walletLots(b *ledger.Bucket) {
	conversion := &b.Wallet.Conversion
	e.flag(b.Grants != nil)
	e.uvarint(conversion.Seq)
	e.svarint(conversion.Debt)
	e.flag(conversion.Merged)

	w, named := b.Lots, lotEnc{enc: e}
	e.uvarint(w.Clock)
	e.flag(w.HasRows)
	e.svarint(w.Expired)
	e.time(w.LastEnd)

	e.uvarint(uint64(len(w.Lots)))
	for i := range w.Lots {
		named.lot(&w.Lots[i])
	}
	e.uvarint(uint64(len(w.Queue)))
	for i := range w.Queue {
		named.group(&w.Queue[i])
	}
	e.uvarint(uint64(len(w.Debts)))
	for _, level := range w.Debts {
		named.debts(level)
	}
}

func (d *dec) walletLots(b *ledger.Bucket) {
	if hadGrants := d.flag(); !hadGrants {
		b.Grants = nil
	}
	b.Wallet.Conversion = ledger.Conversion{Seq: d.uvarint(), Debt: d.svarint(), Merged: d.flag()}

	w := &lots.Wallet{Clock: d.uvarint(), HasRows: d.flag(), Expired: d.svarint(), LastEnd: d.time()}
	named := &lotDec{dec: new(*d)} // a copy, so that the decoders of other rows stay off the heap
	w.Lots, w.Queue, w.Debts = list(named, (*lotDec).lot), list(named, (*lotDec).group), list(named, (*lotDec).debts)
	*d = *named.dec
	b.SetLots(w)
}

// charges writes the allocations of each attempt of r, and how much each of its commands has returned expired or
// overdrawn.
func (e *enc) charges(r *ledger.Reservation) {
	present := slices.ContainsFunc(r.Attempts, func(a ledger.Attempt) bool { return a.Charge != nil })
	e.tagged(reservationCharges, present, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			e.flag(a.Charge != nil)
			if a.Charge == nil {
				continue
			}

			named := lotEnc{enc: e, lastWallet: a.Leg.Bucket.Budget.String()}
			named.charge(a.Charge)
			for j := range a.Receipts {
				e.svarint(a.Receipts[j].Outcome.Expired)
				e.svarint(a.Receipts[j].Overdrawn)
			}
		}
	})
}

// voided writes how much each command of r has spent of voided grants (format 6).
func (e *enc) voided(r *ledger.Reservation) {
	present := false
	eachReceipt(r, func(rc *ledger.Receipt) { present = present || rc.Voided != 0 })

	e.tagged(reservationVoided, present, func() {
		eachReceipt(r, func(rc *ledger.Receipt) { e.svarint(rc.Voided) })
	})
}

func (d *dec) voided(r *ledger.Reservation) {
	d.tagged(reservationVoided, func() {
		eachReceipt(r, func(rc *ledger.Receipt) { rc.Voided = d.svarint() })
	})
}

func eachReceipt(r *ledger.Reservation, visit func(*ledger.Receipt)) {
	for i := range r.Attempts {
		for j := range r.Attempts[i].Receipts {
			visit(&r.Attempts[i].Receipts[j])
		}
	}
}

func (d *dec) charges(r *ledger.Reservation) {
	d.tagged(reservationCharges, func() {
		named := &lotDec{dec: new(*d)}
		for i := range r.Attempts {
			if !named.flag() {
				continue
			}

			a := &r.Attempts[i]
			named.lastWallet = a.Leg.Bucket.Budget.String()
			a.Charge = &lots.Charge{Allocations: named.allocations(), Returns: list(named, (*lotDec).returned)}
			for j := range a.Receipts {
				a.Receipts[j].Outcome.Expired = named.svarint()
				a.Receipts[j].Overdrawn = named.svarint()
			}
		}
		*d = *named.dec
	})
}

func (e *lotEnc) charge(c *lots.Charge) {
	e.allocations(c.Allocations)
	e.uvarint(uint64(len(c.Returns)))
	for _, r := range c.Returns {
		e.flag(r.Cause.Hold)
		e.str(r.Cause.Refund)
		e.svarint(r.DebtBefore)

		e.uvarint(uint64(len(r.Parts)))
		for _, p := range r.Parts {
			e.allocations(p.Path)
			e.svarint(p.Amount)
			e.uvarint(p.Order)
			graced := p.Grace != lots.ID{}
			e.flag(graced)
			if graced {
				e.id(p.Grace)
			}
		}
	}
}

func (d *lotDec) returned() lots.Return {
	return lots.Return{Cause: lots.Cause{Hold: d.flag(), Refund: d.str()}, DebtBefore: d.svarint(), Parts: list(d, (*lotDec).part)}
}

func (d *lotDec) part() lots.Part {
	p := lots.Part{Path: d.allocations(), Amount: d.svarint(), Order: d.uvarint()}
	if len(p.Path) == 0 {
		d.fail(ErrValue)
	}
	if graced := d.flag(); graced {
		p.Grace = d.id()
	}
	return p
}
