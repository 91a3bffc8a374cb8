package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readApprovals checks that each request matches what its approvers saw, is indexed only under its state, and has
// taken effect if it is DONE.
func (a *audit) readApprovals(ctx context.Context) error {
	return tableAudit[approval.Request]{
		Table: schema.Approvals, phase: "approvals", check: checkApprovals, valid: (*approval.Request).Check, related: a.visitApproval, other: a.visitNonRequest,
		state: func(q *approval.Request) fmt.Stringer { return q.State },
	}.run(ctx, a)
}

// visitNonRequest checks the rows of the approvals table that are not requests: each approval policy, and each record
// of a user's recent fund movements, must be decodable.
func (a *audit) visitNonRequest(_ kv.Reader, row kv.KeyValue, f *findings) (known bool, _ error) {
	f.checked(checkApprovals)
	tenant, id, sub, err := a.s.keys.ReadApproval(row.Key)
	if known = err == nil && id == ""; known && sub == schema.ApprovalRecents {
		if _, err := schema.DecodeRecent(row.Value); err != nil {
			f.unreadable("recent movements of a user of tenant %s cannot be read: %v", tenant, err)
		}
	} else if known {
		if _, err := schema.DecodeApprovalPolicy(tenant, row.Value); err != nil {
			f.unreadable("approval policy of tenant %s cannot be read: %v", tenant, err)
		}
	}
	return known, nil
}

func (a *audit) visitApproval(r kv.Reader, q *approval.Request, f *findings) error {
	if q.IsWaiting(a.s.db.Now()) {
		if err := a.expectOpenCases(r, q.Cases(), f); err != nil {
			return err
		}
	}
	if q.State != approval.Done || q.Policy != nil || q.Command.Op.Administrative() {
		return nil
	}
	if applied, err := a.hasReceipt(r, &q.Command); err != nil || applied {
		return err
	}
	f.add(checkApprovals, "request %s of tenant %s is DONE, and the ledger has no receipt of its %s", q.ID, q.Tenant, q.Command.Op)
	return nil
}

// hasReceipt reports whether a command has a receipt. It returns true if the reservation is archived, or is unreadable
// (which other checks report).
func (a *audit) hasReceipt(r kv.Reader, c *ledger.Command) (bool, error) {
	if c.Op == ledger.OpCreate {
		_, ok, err := r.Get(a.s.keys.Budget(c.Budget)).Wait()
		return ok, err
	}
	if c.Op.OnBudget() {
		_, ok, err := r.Get(a.s.keys.Receipt(c.Budget.Tenant, c.ID)).Wait()
		return ok, err
	}
	if c.Op.OnOrder() {
		return a.hasRefund(r, c)
	}
	raw, ok, err := r.Get(a.s.keys.Reservation(c.Key)).Wait()
	if err != nil || !ok {
		return false, err
	}
	res, err := schema.DecodeReservation(c.Key, raw)
	if err != nil {
		return true, nil //nolint:nilerr // other checks report unreadable rows
	}
	if res.Archive != 0 {
		return true, nil
	}
	if c.Stage != 0 {
		return hasTotal(res, c), nil
	}

	attempt := res.Attempt(c.Attempt)
	return attempt != nil && slices.ContainsFunc(attempt.Receipts, func(rc ledger.Receipt) bool {
		return rc.Op == c.Op && rc.ID == c.ID && !rc.Void && rc.Rejection == ""
	}), nil
}

// hasTotal implements hasReceipt for a total. Its receipt is that of a step, such as a refund, and it may have yielded to
// another total.
func hasTotal(res *ledger.Reservation, c *ledger.Command) bool {
	return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool {
		standing := a.StandingTotal()
		return standing != nil && standing.Stage >= c.Stage
	})
}

// hasRefund implements hasReceipt for a RefundOrder, its undo or a repair, which the order's history records until all benefits
// are archived.
func (a *audit) hasRefund(r kv.Reader, c *ledger.Command) (bool, error) {
	keys := a.s.keys
	o := history.ReadOrder(keys, r, c.Key.Tenant, c.Key.Order)
	err := o.Wait()
	if schema.IsCorrupt(err) {
		return true, nil // other checks report unreadable rows
	}
	if err != nil {
		return false, err
	}
	if c.RepairsOrder() && len(o.History.Repairs) > 0 {
		return true, nil
	}
	if refund := o.History.Refund(c.ID); refund != nil {
		return refund.Cancelled() || c.Op == ledger.OpRefundOrder && (refund.Priced || refund.Postponed), nil
	}
	if o.Overfull {
		return true, nil // its history may not have been found
	}

	rows, _, err := o.Reservations().Wait()
	if err != nil || len(rows) == 0 {
		return false, err
	}
	res, err := keys.DecodeReservationRow(rows[0])
	return err != nil || res.Archive != 0, nil //nolint:nilerr // other checks report unreadable rows
}
