package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readApprovals checks that each request matches what its approvers saw, is indexed only under its state, and has
// taken effect if it is DONE.
func (a *audit) readApprovals(ctx context.Context) error {
	return a.scanPages(ctx, "approvals", a.s.keys.Table(schema.TableApproval).All(), a.visitApprovals)
}

func (a *audit) visitApprovals(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	for _, row := range rows {
		f.checked(checkApprovals)
		tenant, id, sub, err := a.s.keys.ReadApproval(row.Key)
		if err != nil {
			f.add(checkReadable, "approval key %x cannot be read", row.Key)
			continue
		}
		if sub == schema.ApprovalRecents {
			if _, err := schema.DecodeRecent(row.Value); err != nil {
				f.add(checkReadable, "recent movements of a user of tenant %s cannot be read: %v", tenant, err)
			}
			continue
		}
		if id == "" {
			if _, err := schema.DecodeApprovalPolicy(tenant, row.Value); err != nil {
				f.add(checkReadable, "approval policy of tenant %s cannot be read: %v", tenant, err)
			}
			continue
		}
		raw := row.Value
		if sub != schema.ApprovalRows {
			if raw, _, err = r.Get(a.s.keys.Approval(tenant, id)).Wait(); err != nil {
				return err
			}
		}
		q, err := schema.DecodeApproval(tenant, id, raw)
		if err != nil {
			f.add(checkApprovals, "request %s of tenant %s cannot be read, or is not there: %v", id, tenant, err)
			continue
		}
		if sub == schema.ApprovalRows {
			if err := a.visitApproval(r, q, f); err != nil {
				return err
			}
		} else if !slices.ContainsFunc(a.s.keys.ApprovalPlaces(q), func(key schema.Key) bool { return string(key) == string(row.Key) }) {
			f.add(checkApprovals, "request %s of tenant %s is %s and has a stale index row", id, tenant, q.State)
		}
	}
	return nil
}

func (a *audit) visitApproval(r kv.Reader, q *approval.Request, f *findings) error {
	if err := q.Check(); err != nil {
		f.add(checkApprovals, "request %s of tenant %s: %v", q.ID, q.Tenant, err)
	}
	for _, key := range a.s.keys.ApprovalPlaces(q) {
		if _, ok, err := r.Get(key).Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkApprovals, "request %s of tenant %s is %s and not in all lists that it belongs to", q.ID, q.Tenant, q.State)
		}
	}
	if st := q.Status(a.s.db.Now()); st == approval.Open || st == approval.Approved {
		if err := a.expectOpenCases(r, q.Cases(), f); err != nil {
			return err
		}
	}
	if q.State != approval.Done || q.Policy != nil || q.Command.Op.Beside() {
		return nil
	}
	if applied, err := a.hasReceipt(r, &q.Command); err != nil || applied {
		return err
	}
	f.add(checkApprovals, "request %s of tenant %s is DONE, and the ledger has no receipt of its %s", q.ID, q.Tenant, q.Command.Op)
	return nil
}

// hasReceipt reports whether a command has a receipt. Unreadable rows count as true, since other checks report them.
func (a *audit) hasReceipt(r kv.Reader, c *ledger.Command) (bool, error) {
	if c.Op.OnBudget() {
		_, ok, err := r.Get(a.s.keys.Receipt(c.Budget.Tenant, c.ID)).Wait()
		return ok, err
	}
	raw, ok, err := r.Get(a.s.keys.Reservation(c.Key)).Wait()
	if err != nil || !ok {
		return false, err
	}
	res, err := schema.DecodeReservation(c.Key, raw)
	if err != nil {
		return true, nil //nolint:nilerr // other checks report unreadable rows
	}
	key := res.Attempt(c.Attempt)
	return res.Archive != 0 || key != nil && slices.ContainsFunc(key.Receipts, func(rc ledger.Receipt) bool {
		return rc.Op == c.Op && rc.ID == c.ID && !rc.Void && rc.Rejection == ""
	}), nil
}
