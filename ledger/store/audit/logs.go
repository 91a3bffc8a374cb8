package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readLogs checks the logs of orders and codes. They outlast their subjects, so no other row need exist.
func (a *audit) readLogs(ctx context.Context) error {
	err := tableAudit[order.LogEntry]{
		Table: schema.OrderLog, phase: "orders", check: checkOrders,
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
