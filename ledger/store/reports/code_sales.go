package reports

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// MaxCodeSales is the number of shared codes and batches that have rows of their own.
	MaxCodeSales = 1000
	// maxUnreadCodes is the number of codes whose sales wait in memory before their codes are read.
	maxUnreadCodes = 4096
	codesPerTx     = 256
)

// CodeGroup says which orders a [CodeSales] has. The rows are in this order, apart from the first two, which mix.
type CodeGroup uint8

// Groups of orders.
const (
	OfSharedCode CodeGroup = iota + 1
	OfBatch
	OfOtherCodes
	OfNoCode
)

// CodeSales is what some codes of a campaign have sold in one currency. It has no day and no campaign.
type CodeSales struct {
	Group CodeGroup
	// Name is the text of a shared code, or the ID of a batch.
	Name string
	// Code is the latest shared code with that text, or nil.
	Code *coupon.Code
	Sold
}

// SalesByCode divides a campaign's sales between two times by code. Like [Reports.CampaignSales], it makes no cutoff final.
// It reads the campaign's entries of that period, and the orders that they have spent on or refunded.
func (s *Reports) SalesByCode(ctx context.Context, id ledger.BudgetID, from, until time.Time) ([]CodeSales, error) {
	q := Query{Tenant: id.Tenant, Budget: id, Kinds: []ledger.BudgetKind{ledger.KindPromotion}}
	if err := s.checkBudget(ctx, &q); err != nil {
		return nil, err
	}

	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	campaign, spans, err := s.spansOf(ctx, id, from, until)
	if err != nil {
		return nil, err
	}

	t := codeSalesTable{s: s, tenant: id.Tenant, unread: map[unreadCode]*Sold{}, rows: map[codeSalesKey]*CodeSales{}}
	err = s.sums.ReplaySales(ctx, campaign, spans, func(code string, sold *Sold) error { return t.add(ctx, code, sold) })
	if err == nil {
		err = t.readCodes(ctx)
	}
	if err != nil {
		return nil, err
	}
	return t.largest(), nil
}

// spansOf returns a budget, and the entries of each of its buckets between two times.
func (s *Reports) spansOf(ctx context.Context, id ledger.BudgetID, from, until time.Time) (*ledger.Budget, []views.Span, error) {
	var budget views.Budget
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		budget, err = s.readBudget(r, id)
		return err
	})
	if err != nil {
		return nil, nil, err
	}

	positions, err := s.views.Positions(ctx, budget.Buckets, []time.Time{from.Add(-time.Millisecond), until})
	if err != nil {
		return nil, nil, err
	}

	spans := make([]views.Span, len(positions))
	for i, p := range positions {
		spans[i] = views.Span{Bucket: budget.Buckets[i].ID, From: p[0], To: p[1]}
	}
	return &budget.Budget, spans, nil
}

// codeSalesTable collects rows. A batch may have millions of codes, so it keeps few of them at a time.
type codeSalesTable struct {
	s      *Reports
	tenant string
	unread map[unreadCode]*Sold
	rows   map[codeSalesKey]*CodeSales
}

type unreadCode struct{ id, currency string }

type codeSalesKey struct {
	group          CodeGroup
	name, currency string
}

func (t *codeSalesTable) row(group CodeGroup, name, currency string) *CodeSales {
	key := codeSalesKey{group, name, currency}
	if t.rows[key] == nil {
		t.rows[key] = &CodeSales{Group: group, Name: name, Sold: Sold{Currency: currency}}
	}
	return t.rows[key]
}

func (t *codeSalesTable) add(ctx context.Context, code string, sold *Sold) error {
	if code == "" {
		t.row(OfNoCode, "", sold.Currency).Add(sold)
		return nil
	}

	key := unreadCode{code, sold.Currency}
	t.unread[key] = cmp.Or(t.unread[key], &Sold{})
	t.unread[key].Add(sold)

	if len(t.unread) < maxUnreadCodes {
		return nil
	}
	return t.readCodes(ctx)
}

// readCodes moves the sales of the unread codes to their rows.
func (t *codeSalesTable) readCodes(ctx context.Context) error {
	k, unread := &t.s.db.Keys, slices.Collect(maps.Keys(t.unread))
	codes, err := db.ReadEach(ctx, t.s.db, unread, codesPerTx, func(r kv.Reader, code unreadCode) (*coupon.Code, error) {
		return schema.Codes.Get(k, r, k.Code(t.tenant, code.id))
	})
	if err != nil {
		return err
	}

	for i, code := range codes {
		t.rowOf(code, unread[i].currency).Add(t.unread[unread[i]])
	}
	clear(t.unread)
	return nil
}

// rowOf returns the row of a code, which is nil if it has been deleted. The text of a unique code is a secret, and stays out.
func (t *codeSalesTable) rowOf(code *coupon.Code, currency string) *CodeSales {
	switch {
	case code != nil && code.Kind == coupon.Shared:
		row := t.row(OfSharedCode, code.Text, currency)
		if row.Code == nil || code.Created.After(row.Code.Created) {
			row.Code = code
		}
		return row
	case code != nil && code.Batch != "":
		return t.row(OfBatch, code.Batch, currency)
	}
	return t.row(OfOtherCodes, "", currency)
}

// largest returns the rows that have figures, in their order. Those beyond MaxCodeSales join the other codes.
func (t *codeSalesTable) largest() []CodeSales {
	rows := t.sorted()
	for _, row := range rows[min(len(rows), MaxCodeSales):] {
		if row.Group < OfOtherCodes {
			t.row(OfOtherCodes, "", row.Currency).Add(&row.Sold)
			delete(t.rows, codeSalesKey{row.Group, row.Name, row.Currency})
		}
	}
	return t.sorted()
}

func (t *codeSalesTable) sorted() (rows []CodeSales) {
	for _, row := range t.rows {
		if row.Sold != (Sold{Currency: row.Currency}) {
			rows = append(rows, *row)
		}
	}

	slices.SortFunc(rows, func(a, b CodeSales) int {
		return cmp.Or(
			cmp.Compare(max(a.Group, OfBatch), max(b.Group, OfBatch)),
			cmp.Compare(b.Sales, a.Sales), cmp.Compare(b.Cost, a.Cost),
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Currency, b.Currency),
		)
	})
	return rows
}
