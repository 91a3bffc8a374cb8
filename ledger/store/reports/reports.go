package reports

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Reports serves exports and reports. It is safe for concurrent use. Callbacks run on the calling goroutine, outside
// any transaction, and must not retain their arguments. An error from a callback ends the read.
type Reports struct {
	db      *db.DB
	views   *views.Views
	coupons *coupons.Store
	sums    *sums.Store
	index   *lists.Lists
}

// New returns the reports of a store.
func New(d *db.DB, v *views.Views, c *coupons.Store) *Reports {
	return &Reports{db: d, views: v, coupons: c, sums: sums.New(d, v)}
}

// UseIndex lets s read the order index and its sums, and returns s. Without it, every read replays the ledger.
func (s *Reports) UseIndex(index *lists.Lists) *Reports {
	s.index = index
	return s
}

// Now returns the ledger's current time.
func (s *Reports) Now() time.Time { return s.db.Now() }

// CheckCutoff rejects a cutoff that cannot be finalized yet.
func (s *Reports) CheckCutoff(cutoff time.Time) error { return s.views.CheckCutoff(cutoff) }

// Query selects budgets and a period. Empty fields other than Tenant match every budget.
type Query struct {
	Tenant string
	Budget ledger.BudgetID
	Funder string
	Kinds  []ledger.BudgetKind
	report.Period
}

// Filtered reports whether q may exclude some of the tenant's budgets.
func (q *Query) Filtered() bool { return !q.Budget.IsZero() || q.Funder != "" || len(q.Kinds) > 0 }

func (q *Query) matchesID(id ledger.BudgetID) bool {
	return id.Tenant == q.Tenant && (q.Budget.IsZero() || id == q.Budget) && (q.Funder == "" || id.Funder == q.Funder)
}

func (q *Query) matchesKind(k ledger.BudgetKind) bool {
	return len(q.Kinds) == 0 || slices.Contains(q.Kinds, k)
}

// eachPage calls visit for each page of the budgets that q selects, in name order. It first finalizes the cutoff in
// those budgets, so that no entry can be added at or before it. The buckets are read after finalization, so they
// reflect every entry up to the cutoff.
func (s *Reports) eachPage(ctx context.Context, q *Query, visit func([]views.Budget) error) error {
	final, err := s.finalizeTenant(ctx, q)
	if err != nil {
		return err
	}

	readPage := s.views.AllBudgets
	if !q.matchesKind(ledger.KindWallet) {
		readPage = s.views.Campaigns
	}
	prefix, limit := s.db.Keys.Table(schema.TableBudget).Str(q.Tenant), views.LargeBudgetPage
	switch {
	case !q.Budget.IsZero():
		if err := s.checkBudget(ctx, q); err != nil {
			return err
		}
		prefix, limit = s.db.Keys.Budget(q.Budget), 1
	case q.Funder != "":
		prefix = prefix.Str(q.Funder)
	}
	want := func(b *ledger.Budget) bool {
		return q.matchesID(b.ID) && q.matchesKind(b.Kind) && !b.Created.After(q.Cutoff)
	}
	for from := []byte(prefix); bytes.HasPrefix(from, prefix); {
		page, err := readPage(ctx, from, limit, want)
		if err != nil {
			return err
		}
		for _, u := range page.Unreadable {
			if q.matchesID(u.ID) {
				return schema.Corrupt("budget "+u.ID.String(), errors.New(u.Problem))
			}
		}
		stale := false
		if !final {
			stale, err = s.views.FinalizeAll(ctx, page.Budgets, q.Cutoff)
		}
		if err == nil && !stale { // if the page was read before finalization, the next iteration reads it again
			err, from = visit(page.Budgets), page.Next
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// finalizeTenant validates the cutoff, and finalizes it for the whole tenant. It returns false for a single budget,
// which must be finalized by itself, so that it does not disturb the others.
func (s *Reports) finalizeTenant(ctx context.Context, q *Query) (bool, error) {
	if !q.Budget.IsZero() {
		return false, s.CheckCutoff(q.Cutoff)
	}
	return true, s.views.FinalizeTenant(ctx, q.Tenant, q.Cutoff)
}

// finalize finalizes the cutoff in the budgets that q selects.
func (s *Reports) finalize(ctx context.Context, q *Query) error {
	if final, err := s.finalizeTenant(ctx, q); err != nil || final {
		return err
	}
	return s.eachPage(ctx, q, func([]views.Budget) error { return nil })
}

// checkBudget rejects the query's budget if it does not exist or is not of a selected kind.
func (s *Reports) checkBudget(ctx context.Context, q *Query) error {
	b, err := s.views.Definition(ctx, q.Budget)
	if err == nil && !q.matchesKind(b.Kind) {
		return &ledger.Rejection{
			Code: ledger.BudgetKindMismatch, Field: "budget", Value: b.ID.String(), Limit: "a budget of kind " + q.Kinds[0].String(),
			Message: "is of kind " + b.Kind.String(),
		}
	}
	return err
}

// positions returns the ledger position of each of the budgets' buckets at each of the given times. The result is
// indexed by budget, bucket and time.
func (s *Reports) positions(ctx context.Context, budgets []views.Budget, times []time.Time) ([][][]views.Position, error) {
	var buckets []ledger.Bucket
	for i := range budgets {
		buckets = append(buckets, budgets[i].Buckets...)
	}
	flat, err := s.views.Positions(ctx, buckets, times)
	if err != nil {
		return nil, err
	}
	byBudget := make([][][]views.Position, len(budgets))
	for i := range budgets {
		n := len(budgets[i].Buckets)
		byBudget[i], flat = flat[:n], flat[n:]
	}
	return byBudget, nil
}

// Ledger is the part of one bucket's ledger that falls into a period.
type Ledger struct {
	Budget *ledger.Budget
	views.Span
	// Scan reads the blocks. It may be called once.
	Scan views.BlockScanner
}

// Ledgers calls visit for each bucket of the budgets that q selects.
func (s *Reports) Ledgers(ctx context.Context, q Query, visit func(*Ledger) error) error {
	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	return s.eachPage(ctx, &q, func(budgets []views.Budget) error { return s.ledgersOf(ctx, &q, budgets, visit) })
}

// ledgersOf calls visit for each bucket of a page of budgets, in order.
func (s *Reports) ledgersOf(ctx context.Context, q *Query, budgets []views.Budget, visit func(*Ledger) error) error {
	times := []time.Time{q.Cutoff}
	if !q.From.IsZero() {
		times = []time.Time{q.From.Add(-time.Millisecond), q.Cutoff}
	}
	positions, err := s.positions(ctx, budgets, times)
	if err != nil {
		return err
	}
	var spans []views.Span
	var owners []*ledger.Budget
	for i := range budgets {
		for j, p := range positions[i] {
			span := views.Span{Bucket: budgets[i].Buckets[j].ID, To: p[len(p)-1]}
			if len(p) > 1 {
				span.From = p[0]
			}
			spans, owners = append(spans, span), append(owners, &budgets[i].Budget)
		}
	}
	return s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
		return visit(&Ledger{Budget: owners[i], Span: spans[i], Scan: scan})
	})
}
