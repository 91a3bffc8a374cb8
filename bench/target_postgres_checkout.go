package bench

import (
	"context"
	"crypto/sha256"
	_ "embed" // the schema
	"fmt"
	"hash/crc32"

	"github.com/coffer-ledger/coffer/ledger"
)

//go:embed postgres_checkout.sql
var postgresCheckoutSchema string

// Statements of the checkout workload, one for each call.
const (
	pgCheckCode   = "SELECT coffer_bench.check_code($1, $2, $3, $4)"
	pgHoldOrder   = "SELECT coffer_bench.hold_order($1, $2, $3, $4, $5, $6, $7, $8, $9, $10::bigint * interval '1 ms')"
	pgSettleOrder = "SELECT coffer_bench.settle_order($1, $2, $3::text::\"char\", $4)"
	pgRefundOrder = "SELECT coffer_bench.refund_order($1, $2)"
)

func (p *postgres) createOncePerCustomer(ctx context.Context, budget ledger.BudgetID, text string) error {
	const insert = "INSERT INTO coffer_bench.code (name, budget, buckets) VALUES ($1, $2, $3)"
	b := p.budget(budget)
	_, err := p.pool.Exec(ctx, insert, text, b.number, int(b.route.Epoch.Buckets))
	return err
}

func (p *postgres) checkCode(ctx context.Context, c *ledger.Command) Reply {
	return p.call(ctx, c, pgCheckCode, c.Key.Order, c.Code, c.Attributes[0].Value, pgRoute(c))
}

// doOrder runs a command on a whole order of the workload checkout or storefront.
func (p *postgres) doOrder(ctx context.Context, c *ledger.Command) Reply {
	order, revision := c.Key.Order, c.Order.Revision
	switch c.Op {
	case ledger.OpCommitOrder:
		if p.pricesCarts {
			return p.call(ctx, c, pgPayCart, order, revision, c.ID, *c.Order.Amount)
		}
		return p.call(ctx, c, pgSettleOrder, order, revision, "C", c.ID)
	case ledger.OpReleaseOrder:
		return p.call(ctx, c, pgSettleOrder, order, revision, "L", "")
	case ledger.OpRefundOrder:
		return p.call(ctx, c, pgRefundOrder, order, c.ID)
	}
	discount, credit := &c.Order.Benefits[0], &c.Order.Benefits[1]
	customer, wallet := c.Attributes[0].Value, p.budget(credit.Budget).number
	request := sha256.Sum256(fmt.Appendln(nil, discount.Code, customer, discount.Amount, wallet, credit.Amount))
	return p.call(ctx, c, pgHoldOrder, order, revision, request[:], discount.Code, customer, pgRoute(c),
		discount.Amount, wallet, credit.Amount, c.TTL.Milliseconds())
}

// call runs one function in its own transaction.
func (p *postgres) call(ctx context.Context, c *ledger.Command, sql string, args ...any) Reply {
	var outcome string
	err := p.pool.QueryRow(ctx, sql, args...).Scan(&outcome)
	return pgReply(c, outcome, 0, err)
}

// pgRoute returns the number that selects an order's bucket in the budget of its code.
func pgRoute(c *ledger.Command) int { return int(crc32.ChecksumIEEE([]byte(c.Key.Order)) >> 1) }
