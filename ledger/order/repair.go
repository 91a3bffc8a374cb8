package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// runRepair runs the repair of a case. It is the ordinary command, but applies only to the order that its case has seen,
// and may need an approval.
func runRepair(c call) (ledger.Result, error) {
	h, repair := c.History, c.command.Order.Repair
	fingerprint := fingerprintOf(c.command)
	if slices.Contains(h.Repairs, fingerprint) {
		return c.dispatch()
	}

	f := newRefunder(c)
	if s := c.standing(); repair.Outdated || !h.IsOrder() || s.Version() != repair.Version {
		return ledger.Result{}, refuseOutdated(c, f.tx)
	}

	// A refund is admitted once its shares are known.
	if !c.command.Op.RefundsOrder() {
		if err := admitRepair(c, f.tx); err != nil {
			return ledger.Result{}, err
		}

		approved := *c.command
		approved.By.Proposes = false
		c.command = &approved
	}

	c.beginsRepair = true
	res, err := c.dispatch()
	if err != nil {
		return res, err
	}

	h.Repairs = append(h.Repairs, fingerprint)
	h.Repairs = h.Repairs[max(0, len(h.Repairs)-revision.MaxRepairs):]
	res.Replayed = false
	return res, nil
}

// fingerprintOf covers every field of a repair, since its retry needs neither a case nor an approval.
func fingerprintOf(c *ledger.Command) uint64 {
	cart := c.Order
	return ledger.Hash64(cart.Repair.Version, c.CartDigest(), string(c.Canonical()), fmt.Sprint(cart.Revision, cart.Paid))
}

func refuseOutdated(c call, tx Transaction) error {
	const reason = "the order has changed since its case was computed, or the case is closed"
	if err := tx.EndRequest(c.command, reason); err != nil {
		return err
	}

	return &ledger.Rejection{
		Code: ledger.CaseIllegalState, Message: "this repair no longer applies: " + reason,
		Instead: "compare a current order file (coffer reconcile --orders), and review the case again (coffer case get)",
	}
}

// admitRepair checks the revision and the approval of a repair that commits or releases the order.
func admitRepair(c call, tx Transaction) error {
	h, number := c.History, c.command.Order.Revision

	r := h.Revisions.Find(number)
	if r == nil || r.End == revision.Void || c.command.ID == "" && !h.Payments.Unpaid(number) {
		return revision.Stale(number, "an unpaid revision", "is not one that the order can still sell")
	}

	var shares []revision.Share
	for cost := range r.EachCost() {
		lacks, unspent := c.benefits().Lacks(cost)

		// The rules for reclaims do not concern what is still held. The approvers of a proposal see all of it.
		needsApproval := c.command.By.Proposes || lacksHold(c.Order, cost) != nil
		if a := c.attempt(cost); a != nil && unspent && needsApproval {
			shares = append(shares, revision.ShareOf(c.benefit(cost.Benefit), a, lacks))
		}
	}
	return tx.Admit(c.command, amountsOf(shares))
}

// isRepairing reports whether the pending commit is that of a repair.
func isRepairing(o *Order) bool {
	p := o.History.Payment(o.Pending.Command.ID)
	return p != nil && p.Reclaims && o.Pending.cause() == bySuccess
}
