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
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Sale is the account of a paid order at the cutoff or, from [Reports.Corrections], its change within the period.
type Sale struct {
	Order string
	Paid  time.Time
	*order.Sale
}

// Sales calls visit once for each order with a total that first spent a selected budget in the period, in no particular
// order. It reads what [Reports.Orders] does, and the rest of each such order. If allOrders is set, it leaves out the orders
// of [Reports.SalesWithoutBenefit], which count from their first payment even if they spend a benefit later.
func (s *Reports) Sales(ctx context.Context, q Query, allOrders bool, visit func(*Sale) error) error {
	if len(q.Kinds) > 0 {
		return ledger.Invalid("kind", q.Kinds[0].String(), "all", "cannot select whole orders")
	}

	var paid []Order
	r := orderReader{Reports: s, q: &q, times: []time.Time{q.Cutoff}, anyAge: true}
	r.flush = func() error {
		defer func() { paid = paid[:0] }()
		return r.visitSales(ctx, &q, allOrders, paid, visit)
	}

	r.visit = func(o *Order) error {
		if at, spent := paidAt(o.Attempt); spent && q.Contains(at) && !o.Key.IsCharge() {
			paid = append(paid, *o)
		}
		return nil
	}
	return r.read(ctx)
}

// SalesWithoutBenefit is like Sales for the orders that were first paid in the period, without a benefit.
func (s *Reports) SalesWithoutBenefit(ctx context.Context, q Query, visit func(*Sale) error) error {
	if q.Filtered() {
		return ledger.Invalid("all_orders", "true", "without a budget, funder or kind", "adds orders that have no budget")
	}

	selected := views.OrderQuery{Tenant: q.Tenant, Period: q.Period, WithoutBenefit: true}
	for token := ""; ; {
		page, err := s.views.PaidOrders(ctx, selected, db.Page{Size: db.MaxPageSize, Token: token})
		if err != nil {
			return err
		}

		// The log is read after the orders, so it has any change that they show.
		logged, err := db.ReadEach(ctx, s.db, page.Orders, budgetsPerTx, func(r kv.Reader, o views.PaidOrder) (*order.Sale, error) {
			return s.loggedAccount(r, q.Tenant, o.ID, q.Cutoff)
		})
		if err != nil {
			return err
		}

		for i := range page.Orders {
			o := &page.Orders[i]
			if hasTotal := o.Currency != ""; !hasTotal {
				continue
			}
			if err := visit(&Sale{o.ID, o.Paid, cmp.Or(logged[i], &o.Sale)}); err != nil {
				return err
			}
		}

		token = page.Next
		if token == "" {
			return nil
		}
	}
}

// paidAt returns when an attempt was first spent.
func paidAt(a *ledger.Attempt) (_ time.Time, spent bool) {
	steps := report.Steps(a)
	if len(steps) == 0 {
		return time.Time{}, false
	}
	return steps[0].Outcome.At, true
}

// storedOrder is what the store has of an order.
type storedOrder struct {
	*order.Order
	log []order.LogEntry
	// kept is the account at the time when the archive took the order's first benefit. It is read only if the order's history
	// is gone, or the order has changed since.
	kept *order.Sale
}

// accountAt returns the order's account at a time, or nil. Its benefits must be restored.
func (o *storedOrder) accountAt(t time.Time) *order.Sale {
	next := slices.IndexFunc(o.log, func(e order.LogEntry) bool { return e.Time.After(t) })
	if next >= 0 && o.log[next].Before != nil {
		return o.log[next].Before
	}
	if o.kept == nil {
		return o.Sale()
	}

	// The archive has kept a total of 100, and a refund of 4 has followed: the total is 96 from then on.
	account := *o.kept
	for _, e := range o.log {
		if e.Change != nil && !e.Time.After(t) {
			account.Add(e.Change)
		}
	}
	return &account
}

func (s *Reports) readWholeOrder(r kv.Reader, tenant, id string) (o storedOrder, err error) {
	keys := &s.db.Keys
	log := r.Range(schema.OrderLog.Prefix(keys, tenant, id).All(), kv.RangeOptions{})

	o.Order, err = s.views.ReadOrder(r, tenant, id)
	if overfull := errors.Is(err, &ledger.Rejection{Code: ledger.OperationLimit}); overfull {
		return storedOrder{Order: &order.Order{}}, nil // single benefits, without a total
	}
	if err == nil {
		o.log, err = schema.OrderLog.DecodeAll(keys, log)
	}

	lacksAccount := func(e order.LogEntry) bool { return e.Before == nil }
	if err != nil || o.History.Started() && !slices.ContainsFunc(o.log, lacksAccount) {
		return o, err
	}

	stubs, _, err := history.ReadReservations(keys, r, tenant, id).Wait()
	for i := 0; err == nil && o.kept == nil && i < len(stubs); i++ {
		o.kept, err = schema.SaleInStub(stubs[i].Value)
	}
	return o, err
}

// visitSales visits the orders of those attempts that their order has spent first.
func (s *Reports) visitSales(ctx context.Context, q *Query, allOrders bool, paid []Order, visit func(*Sale) error) error {
	orders, err := db.ReadEach(ctx, s.db, paid, budgetsPerTx, func(r kv.Reader, of Order) (storedOrder, error) {
		return s.readWholeOrder(r, q.Tenant, of.Key.Order)
	})
	if err != nil {
		return err
	}

	files := s.views.ReadArchive()
	defer files.Close()

	for i, o := range orders {
		hasAccount := o.kept != nil || o.History.Funding().HasAccount()
		if !hasAccount || allOrders && o.SoldWithoutBenefit() {
			continue
		}
		if err := restoreBenefits(ctx, files, o.Order, paid[i].reservation); err != nil {
			return err
		}

		account := o.accountAt(q.Cutoff)
		if account == nil || !isFirstPaid(q, o.Order, &paid[i]) {
			continue
		}

		at, _ := paidAt(paid[i].Attempt)
		if err := visit(&Sale{o.ID, at, account}); err != nil {
			return err
		}
	}
	return nil
}

// restoreBenefits replaces the stubs of an order. known, unless nil, is a benefit that has been read already.
func restoreBenefits(ctx context.Context, files *views.Reading, o *order.Order, known *ledger.Reservation) error {
	for i, stub := range o.Benefits {
		if stub.Archive == 0 {
			continue
		}
		if known != nil && stub.Key == known.Key {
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
