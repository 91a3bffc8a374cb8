package bench

import (
	"context"
	_ "embed" // the schema
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
)

//go:embed postgres_cart.sql
var postgresCartSchema string

// Statements of the storefront workload: one for each call, and one for expiry.
const (
	pgHoldCart    = "SELECT * FROM coffer_bench.hold_cart($1, $2, $3, $4, $5, $6, $7, nullif($8::bigint, 0) * interval '1 ms')"
	pgPayCart     = "SELECT coffer_bench.pay_cart($1, $2, $3, $4)"
	pgExpireCarts = "SELECT coffer_bench.lapse_carts($1)"
)

// pgExpiryBatch is the number of carts that one transaction expires.
const pgExpiryBatch = 1000

func (p *postgres) createTenthOff(ctx context.Context, budget ledger.BudgetID, text string, usesPerCustomer int64) error {
	if usesPerCustomer != 1 {
		return errors.New("the PostgreSQL schema supports only codes that are once per customer")
	}

	const insert = "INSERT INTO coffer_bench.code (name, budget, buckets, percent) VALUES ($1, $2, $3, 10)"
	b := p.budget(budget)
	_, err := p.pool.Exec(ctx, insert, text, b.number, int(b.route.Epoch.Buckets))
	return err
}

func (p *postgres) holdCart(ctx context.Context, c *cartCall) Reply {
	m := c.request
	order := &ledger.Command{Key: ledger.OrderKey{Order: m.GetOrderId()}}

	var ids []string
	var quantities, prices []int64
	for _, l := range m.GetLines() {
		ids = append(ids, l.GetLineId())
		quantities = append(quantities, l.GetQuantity())
		prices = append(prices, l.GetPriceMinor())
	}

	var outcome string
	var revision uint64
	var due int64
	row := p.pool.QueryRow(ctx, pgHoldCart, m.GetOrderId(), m.GetCustomer(), m.GetCodes()[0], pgRoute(order),
		ids, quantities, prices, m.GetTtl().AsDuration().Milliseconds())
	err := row.Scan(&outcome, &revision, &due)

	if r := pgReply(order, outcome, 0, err); r.Code != "" {
		return r
	}
	return c.accept(revision, due)
}

// expireCarts expires all overdue carts.
func (p *postgres) expireCarts(ctx context.Context) error {
	for {
		var expired int
		err := p.pool.QueryRow(ctx, pgExpireCarts, pgExpiryBatch).Scan(&expired)
		if err != nil || expired < pgExpiryBatch {
			return err
		}
	}
}
