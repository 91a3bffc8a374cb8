package sums

import (
	"cmp"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/report"
)

const transferred = firstFlow + int(lots.Transferred)

func (c *cursor) addFlows(b *ledger.Block) {
	c.priceCurrency = b.Wallet.PriceCurrency
	if b.Wallet.Known {
		c.deferred = b.Wallet.Deferred
	}

	for i, amount := range b.Flows {
		c.totals.money()[i] += amount
		c.totals[magnitude] += max(amount, -amount) >> magnitudeShift
	}
}

// book identifies the wallets or gift cards of one currency or unit.
type book struct {
	class    class
	currency string
}

func compareBooks(a, b book) int {
	return cmp.Or(cmp.Compare(a.currency, b.currency), cmp.Compare(b.class, a.class))
}

type bookedPeriod struct {
	flows             lots.Flows
	unrecorded, ended int64
}

func (t *Totals) addToBooks(c *change, period int) {
	if !c.isInMoney() {
		return
	}

	key := book{c.class, cmp.Or(c.payer, c.currency)}
	if t.books[key] == nil {
		t.books[key] = make([]bookedPeriod, len(t.ends)+1)
	}
	sum := &t.books[key][period]
	if c.ofEnded() {
		sum.ended += c.money()[lots.Breakage]
		return
	}

	sum.flows[lots.Imported] += c.unrecorded()
	sum.unrecorded += c.unrecorded()
	for i, amount := range c.money() {
		sum.flows[i] += amount
	}
}

// unrecorded returns the change in the bought credits of a wallet without books. A card of 100.00 has spent 30.00 before
// store format 7. Its 70.00 are a liability even if it never writes another block.
func (c *change) unrecorded() int64 {
	if c.hasBooks() {
		return 0
	}
	return c.balance() + c.figures[debt] - c.figures[freeOutstanding] - c.figures[overdraftHeld]
}

// isInMoney reports whether the change is part of [Totals.Revenue].
func (c *change) isInMoney() bool {
	return c.ofWallets() && ledger.IsCurrency(cmp.Or(c.payer, c.currency))
}

// closing returns by how much the change moves the closing figure of [Totals.Revenue].
func (c *change) closing() int64 {
	if !c.isInMoney() || c.ofEnded() {
		return 0
	}
	return c.unrecorded() + c.money().Net()
}

// Revenue returns the roll-forward of deferred revenue, ordered by period, currency and kind.
func (t *Totals) Revenue(expired Expired) (rows []report.Revenue, _ error) {
	if t.booksMayOverflow() {
		return nil, &ledger.Rejection{Code: ledger.InvalidArgument, Message: "a total is too large", Instead: "select one funder or one wallet"}
	}

	for _, key := range slices.SortedFunc(maps.Keys(t.books), compareBooks) {
		closing, ended := t.books[key][0].flows.Net(), t.books[key][0].ended
		for i, period := range t.months {
			sum, opening := &t.books[key][i+1], closing
			f := &sum.flows
			closing += f.Net()
			ended += sum.ended

			if opening == 0 && *f == (lots.Flows{}) {
				continue
			}

			row := report.Revenue{
				Period: period, Kind: kinds[key.class], Currency: key.currency, Opening: opening, Closing: closing,
				Sold: f[lots.Sold], Imported: f[lots.Imported], Issued: f[lots.Issued], Transferred: f[lots.Transferred],
				TakenBack: f[lots.TakenBack], Revenue: f[lots.Revenue], Redeemed: f[lots.Redeemed], Breakage: f[lots.Breakage],
				Discount: f[lots.Discount], Unrecorded: sum.unrecorded,
			}
			if expired.Covers(period) {
				row.Ended, row.EndedKnown = ended, true
			}
			rows = append(rows, row)
		}
	}

	slices.SortStableFunc(rows, func(a, b report.Revenue) int { return a.Period.From.Compare(b.Period.From) })
	return rows, nil
}

// booksMayOverflow is like mayOverflow for all groups together, because one book sums many.
func (t *Totals) booksMayOverflow() bool {
	var sum int64
	for g, periods := range t.groups {
		for _, f := range periods {
			if g.ofWallets() {
				sum += min(f[magnitude], maxMagnitude)
			}
		}
	}
	return sum >= maxMagnitude
}

// Unearned returns the usage that has brought no revenue, ordered by period and unit.
func (t *Totals) Unearned() (rows []report.Unearned) {
	for i, period := range t.months {
		byUnit := map[string]*figures{}
		for g, periods := range t.groups {
			if f := periods[i+1]; g.ofWallets() && f != nil {
				addTo(byUnit, g.currency, f)
			}
		}

		for _, unit := range slices.Sorted(maps.Keys(byUnit)) {
			f := byUnit[unit]
			row := report.Unearned{Period: period, Unit: unit, Free: f[freeSpent] - f[freeRefunded], Unpaid: f[overdraftSpent] - f[overdraftRefunded]}
			if !ledger.IsCurrency(unit) {
				row.Unpriced = f[spent] - f[refunded] - row.Free - row.Unpaid - f.money()[lots.PricedUsage]
			}

			if row.Free != 0 || row.Unpriced != 0 || row.Unpaid != 0 {
				rows = append(rows, row)
			}
		}
	}
	return rows
}
