package review

import (
	"fmt"
	"math"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxRequestsOfOrder bounds the approval requests that are read for one order.
const maxRequestsOfOrder = 1000

// requestIndex starts the read of the index of an order's requests, unless it has begun.
func (s *Desk) requestIndex(order ledger.OrderKey) kv.Rows {
	return *s.indexes.Get(order, func() *kv.Rows {
		all := s.db.Keys.ApprovalsOf(order.Tenant, order.Order).All()
		return new(s.tx.Range(all, kv.RangeOptions{Limit: maxRequestsOfOrder}))
	})
}

// CheckEnteredReturn applies [approval.CheckEnteredReturn] to the stored requests of the order of c.
func (s *Desk) CheckEnteredReturn(c *ledger.Command) error {
	entries, _, err := s.requestIndex(c.Key).Wait()
	if err != nil {
		return err
	}

	requests, err := schema.Approvals.ResolveAll(&s.db.Keys, s.tx, entries)
	if err != nil {
		return err
	}
	if rejection := approval.CheckEnteredReturn(s.now, c, requests); rejection != nil {
		return rejection
	}
	return nil
}

// AdmitRefund is like AdmitBenefit for a RefundOrder or its undo, which moves the given shares of an order's benefits.
// One request covers all of them. Rules apply to the order's total in each currency, including its earlier refunds.
// returned is the money of its earlier returns, or undos, which no benefit has a receipt for.
func (s *Desk) AdmitRefund(c *ledger.Command, benefits []*ledger.Reservation, shares []ledger.BenefitAmount, returned ledger.BenefitAmount) error {
	policy, err := s.LoadPolicy(c.Key.Tenant)
	if err != nil {
		return err
	}
	var strictest approval.Request
	for i, share := range shares {
		r := approval.Request{Command: *c, Budget: share.Budget, Currency: share.Currency}
		for _, other := range shares {
			if other.Currency == r.Currency {
				r.Amount = addCapped(r.Amount, other.Amount)
			}
		}
		r.Total = addCapped(r.Amount, MovedBefore(c, benefits, r.Currency))
		if returned.Currency == r.Currency {
			r.Total = addCapped(r.Total, returned.Amount)
		}
		if i == 0 || policy.Approvals(&r) > policy.Approvals(&strictest) {
			strictest = r
		}
	}
	// Approvers agree to these shares, so any other division voids their votes.
	version := uint64(strictest.Total)
	for _, share := range shares {
		version = ledger.Hash64(version, share.Benefit, share.Budget.String(), fmt.Sprint(share.Amount))
	}
	budget := &ledger.Budget{ID: strictest.Budget, Currency: strictest.Currency}
	if err := s.admit(c, budget, version, strictest.Amount, strictest.Total, 0); err != nil || c.Op != ledger.OpUndoRefund {
		return err
	}
	return s.closeRequest(refundOf(c), &ledger.Rejection{Code: ledger.Voided}, false)
}

// refundOf returns the key of the refund that an undo takes back.
func refundOf(undo *ledger.Command) *ledger.Command {
	return &ledger.Command{Op: ledger.OpRefundOrder, Key: undo.Key, ID: undo.ID}
}

// MovedBefore returns the total of an order's other refunds or, if c is an undo, of its other reinstatements.
func MovedBefore(c *ledger.Command, benefits []*ledger.Reservation, currency string) (total int64) {
	for _, res := range benefits {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			for j := range a.Receipts {
				if rc := &a.Receipts[j]; rc.Op == c.Op.ApprovedAs() && rc.ID != c.ID && a.Leg.Currency == currency {
					total = addCapped(total, rc.Outcome.Amount)
				}
			}
		}
	}
	return total
}

func addCapped(a, b int64) int64 { return min(a, math.MaxInt64-b) + b }
