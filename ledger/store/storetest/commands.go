package storetest

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Test commands use tenant t1, currency BRL, the benefit "coupon" and a TTL of 15 minutes.
const (
	tenant   = "t1"
	currency = "BRL"
)

// Budget returns the ID of a test budget.
func Budget(key string) ledger.BudgetID { return ledger.BudgetID{Tenant: tenant, Key: key} }

// Order returns the key of an order's coupon benefit.
func Order(order string) ledger.OrderKey {
	return ledger.OrderKey{Tenant: tenant, Order: order, Benefit: "coupon"}
}

// Create returns a command that creates a budget.
func Create(key string, buckets int, p ledger.Policy) ledger.Command {
	return ledger.Command{Op: ledger.OpCreate, Budget: Budget(key), Currency: currency, Buckets: buckets, Policy: p}
}

// OnBudget returns a command that funds or defunds a budget, or changes its state. key names the budget, and id is the
// command's idempotency key.
func OnBudget(op ledger.Op, key, id string, amount int64) ledger.Command {
	c := ledger.Command{Op: op, Budget: Budget(key), ID: id, Amount: amount}
	if op == ledger.OpFund || op == ledger.OpDefund {
		c.Currency = currency
	}
	return c
}

// Reserve returns a command that reserves amount for an order.
func Reserve(budget, order string, amount int64) ledger.Command {
	return ledger.Command{Op: ledger.OpReserve, Key: Order(order), Budget: Budget(budget), Amount: amount, Currency: currency, TTL: 15 * time.Minute}
}

// On returns a command that applies op to an existing order.
func On(op ledger.Op, order, id string, amount int64) ledger.Command {
	c := ledger.Command{Op: op, Key: Order(order), ID: id, Amount: amount}
	if op == ledger.OpExtend {
		c.TTL = 30 * time.Minute
	}
	return c
}
