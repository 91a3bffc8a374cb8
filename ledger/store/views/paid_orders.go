package views

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxCustomerRows is the number of a customer's benefits or carts above which the list is filtered instead.
	maxCustomerRows = 1000
	ordersPerTx     = 64
	// orderWeight limits a page to 256 orders, each of which takes three reads.
	orderWeight = 4 << 10
)

// OrderQuery selects paid orders by the time of their first payment. Customer is optional.
type OrderQuery struct {
	Tenant, Customer string
	report.Period
	// WithoutBenefit selects only the orders whose first payment has spent no benefit, and WithCampaign only those that
	// have spent one of a campaign.
	WithoutBenefit, WithCampaign bool
	OldestFirst                  bool
}

func (q *OrderQuery) matches(o *order.Order) bool {
	if o == nil || o.Paid.IsZero() || !q.Contains(o.Paid) {
		return false
	}
	if q.WithoutBenefit && !o.SoldWithoutBenefit() || q.WithCampaign && !o.HasCampaign() {
		return false
	}
	return q.Customer == "" || q.Customer == customerOf(o)
}

func customerOf(o *order.Order) string {
	return ledger.AttributeValue(o.CurrentAttributes(), ledger.CustomerAttribute)
}

// emailAttribute is the attribute with the e-mail address of an order's buyer.
const emailAttribute = "email"

// Buyer says who has placed an order. Either field may be empty.
type Buyer struct{ Customer, Email string }

func buyerOf(o *order.Order) Buyer {
	if o == nil {
		return Buyer{}
	}
	return Buyer{Customer: customerOf(o), Email: ledger.AttributeValue(o.CurrentAttributes(), emailAttribute)}
}

// Buyers returns the buyer of each fact's order.
func (s *Views) Buyers(ctx context.Context, facts []fact.Row) ([]Buyer, error) {
	return db.ReadEach(ctx, s.db, facts, ordersPerTx, func(r kv.Reader, f fact.Row) (Buyer, error) {
		o, err := s.ReadableOrder(r, f.Tenant, f.Order)
		return buyerOf(o), err
	})
}

// PaidOrder is an item of [Views.PaidOrders]. The Sale of an order without a total has only a verdict.
type PaidOrder struct {
	ID, Customer string
	Email        string
	Paid         time.Time
	order.Sale
	// Goods is that of [order.Order.Goods]. It is nil if the Sale has only a verdict.
	Goods *int64
}

// OrderPage is one page of paid orders.
type OrderPage struct {
	Orders []PaidOrder
	Next   string
}

// PaidOrders lists paid orders by the time of their payment.
func (s *Views) PaidOrders(ctx context.Context, q OrderQuery, p db.Page) (page OrderPage, err error) {
	orders, next, err := s.readPaidOrders(ctx, &q, p)
	if err != nil {
		return page, err
	}

	page.Next = next
	for _, o := range orders {
		buyer := buyerOf(o)
		paid := PaidOrder{ID: o.ID, Customer: buyer.Customer, Email: buyer.Email, Paid: o.Paid, Sale: s.saleOf(ctx, o)}
		if hasAccount := paid.Currency != ""; hasAccount {
			paid.Goods = o.Goods()
		}
		page.Orders = append(page.Orders, paid)
	}
	return page, ctx.Err()
}

// saleOf returns an order's account or else its verdict, which is REVIEW if a benefit's archive file cannot be read.
func (s *Views) saleOf(ctx context.Context, o *order.Order) order.Sale {
	unknown := order.Sale{Verdict: ledger.VerdictReview}
	if s.restoreBenefits(ctx, o) != nil {
		return unknown
	}
	if sale := o.Sale(); sale != nil {
		return *sale
	}

	summary, err := o.Summarize()
	if err != nil {
		return unknown
	}
	return order.Sale{Verdict: summary.Order.Bill.Verdict}
}

func (s *Views) readPaidOrders(ctx context.Context, q *OrderQuery, p db.Page) ([]*order.Order, string, error) {
	group := schema.OrdersPaid.Prefix(s.keys, q.Tenant)
	period := kv.Range{
		Begin: schema.OrdersPaid.Prefix(s.keys, q.Tenant, q.From),
		End:   schema.OrdersPaid.Prefix(s.keys, q.Tenant, q.Cutoff).All().End,
	}

	name := fmt.Sprintf("paid/%q/%q", q.Tenant, q.Customer)
	if q.OldestFirst {
		name += "/oldest"
	}

	list := db.List[*order.Order]{
		Name: name, Range: group.All(), Parts: []kv.Range{period}, Group: group, Reverse: !q.OldestFirst,
		Weight: func(**order.Order) int { return orderWeight },
		Read: func(r kv.Reader, entry kv.KeyValue) (*order.Order, bool, error) {
			listed, err := schema.OrdersPaid.Parse(s.keys, entry.Key)
			if err != nil {
				return nil, false, schema.Corrupt("key of a paid order", err)
			}

			o, err := s.ReadableOrder(r, q.Tenant, listed.ID)
			return o, q.matches(o), err
		},
	}

	if q.Customer != "" {
		orders, next, err := s.ordersOfCustomer(ctx, q, &list, p)
		if !errors.Is(err, hints.ErrUnusable) {
			return orders, next, err
		}
	}
	return list.Page(ctx, s.db, p)
}

// ordersOfCustomer returns the same page as the list, but reads only the orders that the order index has for the customer.
func (s *Views) ordersOfCustomer(ctx context.Context, q *OrderQuery, list *db.List[*order.Order], p db.Page) ([]*order.Order, string, error) {
	last, size, err := s.db.ParsePage(p, list.Name, list.Range)
	if err != nil {
		return nil, "", err
	}

	customer := ledger.Attribute{Name: ledger.CustomerAttribute, Value: q.Customer}
	rows, tooMany, err := hints.WithAttribute(ctx, s.db, q.Tenant, customer, maxCustomerRows)
	if err != nil || tooMany {
		return nil, "", cmp.Or(err, hints.ErrUnusable)
	}

	orders, err := db.ReadEach(ctx, s.db, rows.Orders(), ordersPerTx, func(r kv.Reader, id string) (*order.Order, error) {
		return s.ReadableOrder(r, q.Tenant, id)
	})
	if err != nil {
		return nil, "", err
	}

	position := func(o *order.Order) []byte { return schema.OrdersPaid.Prefix(s.keys, q.Tenant, o.Paid, o.ID) }
	compare := func(a, b []byte) int {
		if q.OldestFirst {
			return bytes.Compare(a, b)
		}
		return bytes.Compare(b, a)
	}
	onEarlierPage := func(o *order.Order) bool { return last != nil && compare(position(o), last) <= 0 }

	orders = slices.DeleteFunc(orders, func(o *order.Order) bool { return !q.matches(o) || onEarlierPage(o) })
	slices.SortFunc(orders, func(a, b *order.Order) int { return compare(position(a), position(b)) })
	if len(orders) <= size {
		return orders, "", nil
	}
	return orders[:size], s.db.PageToken(list.Name, position(orders[size-1])), nil
}
