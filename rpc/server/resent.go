package server

import (
	"context"
	"errors"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// restoreGuard keeps the funds of a restored store for the calls that it has lost. A card of 50.00 that paid an order
// after the backup is full again. If a new order took it first, the resent order would find it empty, and the shop would
// have shipped 100.00.
type restoreGuard struct {
	db          *db.DB
	checksRoles bool
}

func (g restoreGuard) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		resent, err := g.isResent(ctx)
		if err != nil {
			return err
		}
		callerFrom(ctx).waitsForLive = !resent

		if !resent && procedures.Of(spec.Procedure).NeedsLive {
			if err := g.db.Read(ctx, g.db.RequireLive); err != nil {
				return err
			}
		}
		return next(ctx, spec, stream)
	}
}

// markInterceptor passes the mark of a resent call on to the ledger.
func (g restoreGuard) markInterceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		// A node without restore.wait ignores a mark that the caller may not set.
		if resent, _ := g.isResent(ctx); resent {
			callerFrom(ctx).Resent = true
			ctx = db.WithResent(ctx)
		}
		return next(ctx, spec, stream)
	}
}

// isResent reports whether the call is marked as resent. It rejects a mark that the caller may not set.
func (g restoreGuard) isResent(ctx context.Context) (bool, error) {
	const permitted = access.Resender | access.Operator

	var mark string
	if info, ok := connect.CallInfoForServerContext(ctx); ok {
		mark = info.RequestHeader().Get(client.ResentHeader)
	}

	switch {
	case mark == "" || mark == "false":
		return false, nil
	case mark != "true":
		return false, ledger.Invalid(client.ResentHeader, ledger.Excerpt(mark), "true or false", "is not valid")
	case g.checksRoles && callerFrom(ctx).roles&permitted == 0:
		return false, roleDenied(ctx, "may not mark a call as resent", permitted)
	}
	return true, nil
}

// standbyExecutor is the wrapper that marks new spending with NeedsLive, including the commands that the caller approves.
// It neither waits nor refuses. The store refuses a marked command while it is in standby; see restoreGuard for why.
type standbyExecutor struct{ next Executor }

// DoAll implements Executor.
func (e standbyExecutor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	waits := callerFrom(ctx).waitsForLive
	for i := range cmds {
		// Even a resent cart waits, because it could give the number of a lost revision to other contents.
		cmds[i].NeedsLive = isCart(&cmds[i]) || waits && isNewSpending(&cmds[i])
	}

	replies := e.next.DoAll(ctx, cmds)
	for i := range replies {
		if !waits && cmds[i].NeedsLive {
			replies[i].Err = explainResentCart(replies[i].Err)
		}
	}
	return replies
}

// isCart reports whether c is the hold of a HoldCart, which leaves the number of its revision to the store.
func isCart(c *ledger.Command) bool {
	return c.Op == ledger.OpHoldOrder && c.Order != nil && c.Order.FromCart && c.Order.Revision == 0
}

// explainResentCart replaces the refusal of a store in standby, which asks for the mark that a resent cart already has.
func explainResentCart(err error) error {
	var r *ledger.Rejection
	isStandby := errors.As(err, &r) && r.Code == ledger.Unavailable && r.Cause == nil
	if !isStandby {
		return err
	}

	return &ledger.Rejection{
		Code:    ledger.Unavailable,
		Message: "the store was restored, and a cart cannot be resent",
		Instead: "resend the hold that you stored from the cart's response, with HoldOrder or coffer order hold",
	}
}

// isNewSpending reports whether c asks for funds that are not held for it. Reports of what has already happened, such as
// a payment, a settlement or a refund, do not.
func isNewSpending(c *ledger.Command) bool {
	switch c.Op {
	case ledger.OpHoldOrder: // a cart without benefits is the fallback during an outage
		return c.Order != nil && len(c.Order.Benefits) > 0
	case ledger.OpReserve, ledger.OpHold, ledger.OpCharge, ledger.OpReclaim, ledger.OpReclaimCharge:
		return !c.Delivered
	case ledger.OpTransferCredits, ledger.OpVoidGrant, ledger.OpDefund, ledger.OpClose: // closing includes merging
		return true
	default:
		return c.Increase
	}
}
