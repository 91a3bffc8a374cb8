package bench

import (
	"context"
	_ "embed" // the schema
	"math"

	"github.com/coffer-ledger/coffer/ledger"
)

//go:embed postgres_cart.sql
var postgresCartSchema string

// Statements of the storefront workload: one for each call, and one for expiry.
const (
	pgPriceCart   = "SELECT 'done', 0::bigint, due FROM coffer_bench.price_cart($1, $2, $3, $4, $5, $6, $7, $8, $9)"
	pgHoldCart    = "SELECT * FROM coffer_bench.hold_cart($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, nullif($13::bigint, 0) * interval '1 ms')"
	pgPayCart     = "SELECT coffer_bench.pay_cart($1, $2, $3, $4)"
	pgExpireCarts = "SELECT coffer_bench.lapse_carts($1)"
)

// pgExpiryBatch is the number of carts that one transaction expires.
const pgExpiryBatch = 1000

func (p *postgres) launch(ctx context.Context, promotions promotions) error {
	p.pricesCarts = true

	const code = "INSERT INTO coffer_bench.code (name, budget, buckets, percent) VALUES ($1, $2, $3, 10)"
	b := p.budget(promotions.campaign)
	if _, err := p.pool.Exec(ctx, code, promotions.code, b.number, int(b.route.Epoch.Buckets)); err != nil {
		return err
	}

	const sale = "INSERT INTO coffer_bench.sale (tag, budget, buckets) VALUES ($1, $2, $3)"
	b = p.budget(promotions.shipping)
	_, err := p.pool.Exec(ctx, sale, promotions.tag, b.number, int(b.route.Epoch.Buckets))
	return err
}

func (p *postgres) endSale(ctx context.Context, campaign ledger.BudgetID) error {
	_, err := p.pool.Exec(ctx, "DELETE FROM coffer_bench.sale WHERE budget = $1", p.budget(campaign).number)
	return err
}

func (p *postgres) sendCart(ctx context.Context, c *cartCall) Reply {
	m := c.request
	order := &ledger.Command{Key: ledger.OrderKey{Order: m.GetOrderId()}}

	var ids []string
	var quantities, prices, taxed []int64
	var goods, shipping, taxRate int64
	for _, l := range m.GetLines() {
		ids = append(ids, l.GetLineId())
		quantities = append(quantities, l.GetQuantity())
		prices = append(prices, l.GetPriceMinor())

		if l.GetShipping() {
			shipping += l.GetPriceMinor()
		} else {
			goods += l.GetPriceMinor()
			taxed = append(taxed, l.GetPriceMinor())
			taxRate = int64(math.Round(l.GetTaxPercent() * 1e4))
		}
	}

	statement := pgPriceCart
	args := []any{m.GetOrderId(), m.GetCustomer(), m.GetCodes()[0], m.GetTags()[0], pgRoute(order), goods, shipping, taxed, taxRate}
	if c.holds() {
		statement = pgHoldCart
		args = append(args, ids, quantities, prices, m.GetTtl().AsDuration().Milliseconds())
	}

	var outcome string
	var revision uint64
	var due int64
	err := p.pool.QueryRow(ctx, statement, args...).Scan(&outcome, &revision, &due)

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
