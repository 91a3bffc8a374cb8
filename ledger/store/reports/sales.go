package reports

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Sale is the current account of a paid order:
//
//	Total + Owed + Difference = Discounts + Wallets + Payments - StoreCredit
type Sale struct {
	Order    string
	Paid     time.Time
	Verdict  ledger.Verdict
	Currency string
	// Gross is the total before any return. All other amounts are net of what has gone back.
	Gross, Total, Owed, Difference            int64
	Discounts, Wallets, Payments, StoreCredit int64
}

// Sales calls visit once for each order with a total that first spent a selected budget in the period, in no particular
// order. It reads what [Reports.Orders] does, and the rest of each such order.
func (s *Reports) Sales(ctx context.Context, q Query, visit func(*Sale) error) error {
	if len(q.Kinds) > 0 {
		return ledger.Invalid("kind", q.Kinds[0].String(), "all", "cannot select whole orders")
	}

	var paid []Order
	flush := func() error {
		defer func() { paid = paid[:0] }()
		return s.visitSales(ctx, &q, paid, visit)
	}

	r := orderReader{Reports: s, q: &q, times: []time.Time{q.Cutoff}, anyAge: true}
	r.visit = func(o *Order) error {
		if at, spent := paidAt(o.Attempt); spent && q.Contains(at) && !o.Key.IsJob() {
			paid = append(paid, *o)
		}
		if len(paid) < orderBatch {
			return nil
		}
		return flush()
	}

	if err := r.read(ctx); err != nil {
		return err
	}
	return flush()
}

// paidAt returns when an attempt was first spent.
func paidAt(a *ledger.Attempt) (_ time.Time, spent bool) {
	steps := report.Steps(a)
	if len(steps) == 0 {
		return time.Time{}, false
	}
	return steps[0].Outcome.At, true
}

// visitSales visits the orders of those attempts that their order has spent first.
func (s *Reports) visitSales(ctx context.Context, q *Query, paid []Order, visit func(*Sale) error) error {
	orders, err := db.ReadEach(ctx, s.db, paid, budgetsPerTx, func(r kv.Reader, o Order) (*order.Order, error) {
		whole, err := s.views.ReadOrder(r, q.Tenant, o.Key.Order)
		if overfull := errors.Is(err, &ledger.Rejection{Code: ledger.OperationLimit}); overfull {
			return &order.Order{}, nil // single benefits, without a total
		}
		return whole, err
	})
	if err != nil {
		return err
	}

	files := s.views.ReadArchive()
	defer files.Close()

	for i, o := range orders {
		if !o.History.HasAccount() {
			continue
		}
		if err := restoreBenefits(ctx, files, o, paid[i].reservation); err != nil {
			return err
		}
		if !isFirstPaid(q, o, &paid[i]) {
			continue
		}

		sale, err := saleOf(o, paid[i].Attempt)
		if err == nil {
			err = visit(sale)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreBenefits replaces the stubs of an order. known is a benefit that has been read already.
func restoreBenefits(ctx context.Context, files *views.Reading, o *order.Order, known *ledger.Reservation) error {
	for i, stub := range o.Benefits {
		if stub.Archive == 0 {
			continue
		}
		if stub.Key == known.Key {
			o.Benefits[i] = known
			continue
		}

		archived, _, err := files.Order(ctx, stub.Archive, o.Tenant, o.ID)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(archived, func(res ledger.Reservation) bool { return res.Key == stub.Key })
		if at < 0 {
			return stub.Archived()
		}
		o.Benefits[i] = &archived[at]
	}
	return nil
}

// isFirstPaid reports whether no other attempt that q selects was spent before the candidate.
func isFirstPaid(q *Query, o *order.Order, candidate *Order) bool {
	own, _ := paidAt(candidate.Attempt)
	for _, res := range o.Benefits {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			at, spent := paidAt(a)

			precedes := cmp.Or(at.Compare(own), cmp.Compare(res.Key.Benefit, candidate.Key.Benefit), cmp.Compare(a.Number, candidate.Attempt.Number)) < 0
			if spent && precedes && q.matchesID(a.Leg.Bucket.Budget) {
				return false
			}
		}
	}
	return true
}

func saleOf(o *order.Order, first *ledger.Attempt) (*Sale, error) {
	summary, err := o.Summarize()
	if err != nil {
		return nil, err
	}

	a := o.History.Account(o.Benefits)
	sale := &Sale{
		Order: o.ID, Verdict: summary.Order.Bill.Verdict, Currency: a.Price.Currency,
		Gross: a.Price.Gross(), Total: a.Total, Owed: a.Owed, Difference: a.Gap.Amount,
		Payments: a.Settled.Amount, StoreCredit: a.Returns.Credited,
	}
	sale.Paid, _ = paidAt(first)

	for _, res := range o.Benefits {
		for i := range res.Attempts {
			leg := &res.Attempts[i].Leg
			if ofWallet := res.Attempts[i].Charge != nil; ofWallet && leg.Currency == sale.Currency {
				sale.Wallets += leg.Committed - leg.Reversed
			}
		}
	}
	sale.Discounts = a.Benefits.Spent - sale.Wallets
	return sale, nil
}
