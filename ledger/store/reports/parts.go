package reports

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Part is a funder's or a grant's part of a payment or refund.
type Part struct {
	report.Part
	Order   *Order
	Receipt *ledger.Receipt
	// period is the index of the period in which the money moved.
	period int
}

// positions returns where the attempt's bucket was at each of the reader's times.
func (o *Order) positions() []views.Position {
	if o.measured == nil {
		return nil
	}
	return o.measured.positions[o.Attempt.Leg.Bucket.Index]
}

// interval returns the index of the first of the reader's times by which a receipt's entry was written.
func (o *Order) interval(rc *ledger.Receipt) (i int) {
	positions := o.positions()
	for i < len(positions) && positions[i].Seq < rc.Outcome.Seq {
		i++
	}
	return i
}

// eachPart divides the steps that lie between the reader's first and last time.
func (o *Order) eachPart(divide func(report.Step) ([]report.Part, error), visit func(*Part) error) error {
	for _, step := range report.Steps(o.Attempt) {
		i := o.interval(step.Receipt)
		if i == 0 || i == len(o.positions()) {
			continue
		}
		parts, err := divide(step)
		for j := 0; err == nil && j < len(parts); j++ {
			err = visit(&Part{Part: parts[j], Order: o, Receipt: step.Receipt, period: i - 1})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func byGrant(s report.Step) ([]report.Part, error) { return s.ByGrant(), nil }

func (o *Order) byFunder(s report.Step) ([]report.Part, error) {
	return sums.Shares(s, o.allocation)
}

// Spending calls visit for each grant's part of the period's payments from wallets and refunds to them, in no
// particular order. It reads what [Reports.Orders] does.
func (s *Reports) Spending(ctx context.Context, q Query, visit func(*Part) error) error {
	if !q.matchesKind(ledger.KindWallet) {
		return ledger.Invalid("kind", q.Kinds[0].String(), ledger.KindWallet.String(), "has no grants")
	}
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}
	r := orderReader{Reports: s, q: &q, times: boundariesOf([]report.Period{q.Period}), anyAge: true}
	r.visit = func(o *Order) error { return o.eachPart(byGrant, visit) }
	return r.read(ctx)
}

// Shares is like Spending for each funder's share of all payments and refunds. The query's funder selects shares rather
// than budgets.
func (s *Reports) Shares(ctx context.Context, q Query, visit func(*Part) error) error {
	return s.shares(ctx, q, []report.Period{q.Period}, visit)
}

func (s *Reports) shares(ctx context.Context, q Query, periods []report.Period, visit func(*Part) error) error {
	funder := q.Funder
	q.Funder, q.From = "", periods[0].From
	r := orderReader{Reports: s, q: &q, times: boundariesOf(periods), anyAge: true}
	r.allocations = map[ledger.OrderKey][]views.Allocation{}
	r.visit = func(o *Order) error {
		return o.eachPart(o.byFunder, func(p *Part) error {
			if funder != "" && p.Name != funder {
				return nil
			}
			return visit(p)
		})
	}
	return r.read(ctx)
}

// ShareTotals returns the sums of Shares per funder, kind of budget, currency and month.
func (s *Reports) ShareTotals(ctx context.Context, q Query) ([]report.Row, error) {
	months, rej := q.Months()
	if rej != nil {
		return nil, rej
	}
	var totals report.Report
	err := s.shares(ctx, q, months, func(p *Part) error {
		month, b := months[p.period], p.Order.Budget
		return totals.Add(&report.Row{
			Group:  report.Group{Month: month.Month(), Funder: p.Name, Kind: report.Kind(b.Kind.String()), Currency: b.Currency},
			Period: month, Figures: report.Figures{Spent: p.Spent, Refunded: p.Refunded},
		})
	})
	totals.Sort()
	return totals.Funders, err
}

// needsAllocations reports whether a reservation has spent money under a quote that the reader must know.
func (o *orderReader) needsAllocations(res *ledger.Reservation) bool {
	paid := func(a ledger.Attempt) bool { return a.Leg.Committed > 0 && a.Quoted() }
	return o.allocations != nil && slices.ContainsFunc(res.Attempts, paid)
}

// keepAllocations collects the allocations of an archived reservation.
func (o *orderReader) keepAllocations(res *ledger.Reservation, row *archive.Order) (err error) {
	if o.needsAllocations(res) {
		o.allocations[res.Key], err = views.ArchivedAllocations(row)
	}
	return err
}

// loadAllocations collects the allocations of stored reservations.
func (o *orderReader) loadAllocations(ctx context.Context, batch []*ledger.Reservation) error {
	var keys []ledger.OrderKey
	for _, res := range batch {
		if o.needsAllocations(res) {
			keys = append(keys, res.Key)
		}
	}
	found, err := db.ReadEach(ctx, o.db, keys, budgetsPerTx, o.views.AllocationsOf)
	for i := 0; err == nil && i < len(keys); i++ {
		if len(found[i]) == 0 { // archived since its row was read
			found[i], err = o.views.Allocations(ctx, keys[i])
		}
		o.allocations[keys[i]] = found[i]
	}
	return err
}
