package reports

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A change of a paid order counts when it happens, so that a month stays as it was closed. An order of 90 is placed in
// January, and written off in February:
//
//	period                 sales  returns  total  difference
//	January                   90        0     90         -90
//	February                   0       90    -90          90
//	January and February      90       90      0           0

// correctionWeight limits a page to 256 orders.
const correctionWeight = 4 << 10

// Corrections calls visit once for each order that is a sale of an earlier period, and has changed in this one. It selects
// the orders of [Reports.Sales] and, if withoutBenefit is set, those of [Reports.SalesWithoutBenefit].
func (s *Reports) Corrections(ctx context.Context, q Query, withoutBenefit bool, visit func(*Sale) error) error {
	if q.From.IsZero() {
		return nil
	}

	keys, index := &s.db.Keys, schema.OrderLogByTime
	group := index.Prefix(keys, q.Tenant)
	list := db.List[storedOrder]{
		Name: "corrections", Range: group.All(), Group: group,
		Parts:  []kv.Range{{Begin: index.Prefix(keys, q.Tenant, q.From), End: index.Prefix(keys, q.Tenant, q.Cutoff).All().End}},
		Weight: func(*storedOrder) int { return correctionWeight },
		Read: func(r kv.Reader, entry kv.KeyValue) (storedOrder, bool, error) {
			return s.readCorrection(r, &q, entry.Key)
		},
	}

	files := s.views.ReadArchive()
	defer files.Close()

	for token, more := "", true; more; more = token != "" {
		page, next, err := list.Page(ctx, s.db, db.Page{Size: db.MaxPageSize, Token: token})
		if err != nil {
			return err
		}

		for i := range page {
			if err := page[i].visitCorrection(ctx, files, &q, withoutBenefit, visit); err != nil {
				return err
			}
		}
		token = next
	}
	return nil
}

// readCorrection reads the order of a key of the index, if that is the order's first in the period.
func (s *Reports) readCorrection(r kv.Reader, q *Query, key []byte) (o storedOrder, isFirst bool, _ error) {
	keys := &s.db.Keys
	listed, err := schema.OrderLogByTime.Parse(keys, key)
	if err != nil {
		return o, false, schema.Corrupt("key of an order's log", err)
	}

	first, err := schema.OrderLog.DecodeAll(keys, history.ReadLogAfter(keys, r, q.Tenant, listed.Order, q.From.Add(-time.Millisecond)))
	if err != nil || len(first) == 0 || first[0].Number != listed.Number {
		return o, false, err
	}

	o, err = s.readWholeOrder(r, q.Tenant, listed.Order)
	return o, true, err
}

func (o *storedOrder) visitCorrection(ctx context.Context, files *views.Reading, q *Query, withoutBenefit bool, visit func(*Sale) error) error {
	if o.History == nil { // it has become overfull
		return nil
	}

	countsFromPayment := withoutBenefit && o.SoldWithoutBenefit()
	if err := restoreBenefits(ctx, files, o.Order, nil); err != nil {
		return err
	}

	paid := firstSelected(q, o.Order)
	if countsFromPayment {
		paid = o.Paid
	}
	if soldEarlier := !paid.IsZero() && paid.Before(q.From); !soldEarlier {
		return nil
	}

	opening, closing := o.accountAt(q.From.Add(-time.Millisecond)), o.accountAt(q.Cutoff)
	if opening == nil || closing == nil {
		return nil
	}

	if change, changed := closing.Since(opening); changed {
		return visit(&Sale{o.ID, paid, change})
	}
	return nil
}

// firstSelected returns when the order first spent a budget that q selects, or zero.
func firstSelected(q *Query, o *order.Order) (first time.Time) {
	for _, res := range o.Benefits {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			if at, spent := paidAt(a); spent && q.matchesID(a.Leg.Bucket.Budget) && (first.IsZero() || at.Before(first)) {
				first = at
			}
		}
	}
	return first
}

// loggedAccount returns an order's account at a time, or nil if the order has not changed since.
func (s *Reports) loggedAccount(r kv.Reader, tenant, id string, t time.Time) (*order.Sale, error) {
	keys := &s.db.Keys
	next, err := schema.OrderLog.DecodeAll(keys, history.ReadLogAfter(keys, r, tenant, id, t))
	if len(next) == 0 {
		return nil, err
	}
	if next[0].Before != nil {
		return next[0].Before, nil
	}

	// One of its benefits was in the archive by then, so the log has only the changes.
	o, err := s.readWholeOrder(r, tenant, id)
	if err != nil || o.kept == nil {
		return nil, err
	}
	return o.accountAt(t), nil
}
