package ledger

import (
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// A wallet from before store format 5 gets its lots when its store is migrated. Each grant becomes a lot whose number is
// the grant's Seq, and the general balance becomes the pool or one debt. These lots are pooled, since nobody knows how much
// of them was spent. The wallet keeps its old lists, with which prelots_adopt.go reads the receipts of earlier charges.

// Conversion records how a wallet stood when it got its lots.
type Conversion struct {
	// Seq is the last entry that was decided without lots.
	Seq uint64
	// Debt is the part of the debt of that time that no charge has claimed as its own yet.
	Debt int64
	// Merged is set if the wallet had already passed its credits on, as new grants of its successor.
	Merged bool
}

// lapsedPeriod is the Period of the lot for those credits of a grant that have ended before its others.
const lapsedPeriod = math.MaxUint32

func (o *openWallet) convert(now time.Time) {
	plans := o.state().Plans
	for i := range plans {
		o.recordPeriod(&plans[i]) // a void needs the period's own amount
	}
	o.openLots()
	o.Wallet.Conversion.Debt, o.Wallet.Conversion.Merged = o.Debt(), o.Wallet.MergedInto != ""

	switch general, pool := o.unrestricted(), (lots.ID{Wallet: o.name}); {
	case general < 0:
		o.Lots.Debts = [][]*lots.Debt{{{Open: -general}}}
	case general > 0:
		o.Lots.Lots = []lots.Lot{{
			ID: pool, Root: pool, Terms: lots.Terms{Plain: true}, Listing: lots.Listing{Wallet: o.name}, Pooled: true,
			Amount: general, Unspent: general,
		}}
	}

	for _, g := range o.Grants {
		l := o.convertedLot(g, now)
		l.Amount += g.Amount
		l.Unspent += g.Amount
		l.Expires, l.Ended = g.Expires, false // it ends when its credits are written off
	}
	o.convertPlans(now)
	o.convertLapsed(now)
	o.listExpiredGrants(now)
}

// listExpiredGrants adds the grants that have expired to Lapsed, without an amount. Their lots count what lapses, which
// [walletTx.declareUnrecordedLapse] must not add again.
func (o *openWallet) listExpiredGrants(now time.Time) {
	for _, g := range o.Grants {
		listed := slices.ContainsFunc(o.Lapsed, func(l Grant) bool { return l.Seq == g.Seq && l.Expires.Equal(g.Expires) })
		if g.Expired(now) && !listed && len(o.Lapsed) < MaxLapsed {
			g.Amount = 0
			o.Lapsed = append(slices.Clip(o.Lapsed), g)
		}
	}
}

func (o *openWallet) convertPlans(now time.Time) {
	for _, p := range o.Plans() {
		if p.Recurring() && p.Current.Seq != 0 {
			g := Grant{Seq: p.Current.Seq, Key: p.Current.Key, Priority: p.Priority, Expires: p.Next, Kinds: p.Kinds, Free: p.Free}
			l := o.convertedLot(g, now)
			l.OfPlan, l.Current, l.Expires = true, true, p.Next
		}
	}
}

func (o *openWallet) convertLapsed(now time.Time) {
	for _, g := range o.Lapsed {
		if g.Expires.IsZero() { // defunded; a void still finds it in the list
			continue
		}

		l := o.convertedLot(g, now)
		l.Amount += g.Amount
		l.Expired += g.Amount
		l.Expires, l.Ended = Later(l.Expires, g.Expires), l.Unspent == 0 && !l.Current
		o.Lots.Expired += g.Amount
		o.Lots.LastEnd = Later(o.Lots.LastEnd, g.Expires)
	}
}

// convertedLot returns the lot for some credits of a grant, and adds it if necessary.
func (o *openWallet) convertedLot(g Grant, now time.Time) *lots.Lot {
	l := o.emptyLot(g)
	outlived := slices.ContainsFunc(o.Grants, func(other Grant) bool {
		return other.Seq == g.Seq && other.expiryMillis() > g.expiryMillis()
	})
	voidedPlan := l.Void && slices.ContainsFunc(o.Plans(), func(p Plan) bool { return p.Current.Seq == g.Seq && !p.Next.Equal(g.Expires) })
	if g.Expired(now) && (outlived || voidedPlan) {
		l.ID.Period = lapsedPeriod
	}

	i := slices.IndexFunc(o.Lots.Lots, func(other lots.Lot) bool { return other.ID == l.ID })
	if i < 0 {
		i, o.Lots.Lots = len(o.Lots.Lots), append(o.Lots.Lots, l)
	}
	return &o.Lots.Lots[i]
}

// emptyLot returns a lot without credits for a grant that the wallet had before its conversion.
func (o *openWallet) emptyLot(g Grant) lots.Lot {
	l := arrivalOf(g)
	l.ID, l.Amount, l.Pooled = lots.ID{Wallet: o.name, Number: g.Seq}, 0, true
	l.Root, l.Listing = l.ID, lots.Listing{Wallet: o.name, Name: g.Key, Entry: g.Seq}

	switch amended := o.Amendment(g.Seq); {
	case o.Wallet.period(g.Seq).isVoid(&g):
		l.ID.Period, l.Void = lapsedPeriod, true
	case amended != nil:
		l.Expires, l.Void, l.Extended = amended.expiry(&g), amended.Voided, !amended.Voided
	}
	l.Ended = l.Void
	return l
}
