package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readLogs checks the logs of orders and codes. They outlast their subjects, so no other row need exist.
func (a *audit) readLogs(ctx context.Context) error {
	err := tableAudit[order.LogEntry]{
		Table: schema.OrderLog, phase: "orders", check: checkOrders, valid: checkLoggedAccount,
		state:   func(e *order.LogEntry) fmt.Stringer { return e.Time },
		related: func(kv.Reader, *order.LogEntry, *findings) error { return nil },
	}.run(ctx, a)
	if err != nil {
		return err
	}

	return tableAudit[coupon.Act]{
		Table: schema.CodeLog, phase: "orders", check: checkReadable,
		state:   func(act *coupon.Act) fmt.Stringer { return act.Time },
		related: func(kv.Reader, *coupon.Act, *findings) error { return nil },
	}.run(ctx, a)
}

// checkLoggedAccount checks the equation of [order.Sale].
func checkLoggedAccount(e *order.LogEntry) error {
	s := cmp.Or(e.Before, e.Change)
	if s != nil && s.Total+s.Owed+s.Difference != s.Discounts+s.Wallets+s.Payments-s.StoreCredit {
		return errors.New("its account does not add up")
	}
	return nil
}
