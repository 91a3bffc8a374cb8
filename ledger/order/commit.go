package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// runCommit runs a CommitOrder that can be rejected.
func runCommit(c call) (ledger.Result, error) {
	further, short := revision.CheckAmount(c.standing(), c.command.ID, c.command.Order)

	switch {
	case short != nil:
		return ledger.Result{}, short
	case further:
		return reportSuccess(c)
	default:
		return c.perform(beginCommit)
	}
}

// checkOmitted rejects a CommitOrder that says too little about its payment.
func checkOmitted(c call) *ledger.Rejection {
	if c.command.Op != ledger.OpCommitOrder || c.command.Omitted.Kind == ledger.OmitsNothing {
		return nil
	}
	m := successMessage(c.History, c.command)

	// This reports no payment. It only spends what a paid revision still lacks.
	onlyCollects := m.Anonymous && !c.command.Order.Paid && c.History.IsBought(m.Revision)

	// A saga states no amount, and needs no revision while the order has had only one.
	isUnambiguous := c.command.Order.PaysDue && len(c.History.Revisions) == 1

	if onlyCollects || isUnambiguous {
		return nil
	}
	return c.History.CheckStated(m, c.command.Omitted.Kind)
}

// amountOf returns the amount that a CommitOrder states for the given revision.
func amountOf(c *ledger.Command, number uint64) revision.Amount {
	return revision.AmountOf(c.Order.Amount, c.Order.Currency, number)
}

// beginCommit checks a CommitOrder that can be rejected.
func beginCommit(c call) (*Change, error) {
	if !c.History.Started() {
		return nil, commitNothing(c)
	}

	r, rejection := chooseRevision(c)
	if rejection != nil {
		return nil, rejection
	}
	if r == nil {
		c.History.StateAmount(c.command.ID, amountOf(c.command, c.command.Order.Revision))
		return nil, nil
	}
	if refusals := checkSpend(c, r); refusals != nil {
		return nil, refuseCommit(refusals)
	}

	return c.Scratch.newChange(Change{
		Command: *c.command, Revision: r.Number, Phase: Retake, Recorded: true, Targets: holdsBeforeRetake(c.Order, r),
	}), nil
}

// chooseRevision returns the revision that a CommitOrder is to spend, or nil if there is nothing to spend.
func chooseRevision(c call) (*revision.Revision, *ledger.Rejection) {
	before, wasPaid := c.History.Payments.LastPurchase()
	r, rejection := revision.DecideCommit(c.standing(), c.command.ID, c.command.Order.Revision)
	after, isPaid := c.History.Payments.LastPurchase()

	// A revision with nothing to spend is bought without a change.
	if isPaid != wasPaid || after != before {
		c.Fence++
		recordDate(c.Order, c.command, after)
		announcePaid(c.Order, c.command, after)
	}
	return r, rejection
}

// checkSpend returns the reasons why r cannot be committed that do not depend on a budget.
func checkSpend(c call, r *revision.Revision) (refusals refusalList) {
	for cost := range r.EachCost() {
		refusals.add(cost.Benefit, checkCost(c, cost))
	}

	for _, b := range c.command.Order.Benefits {
		if b.Quote != nil {
			refusals.add(b.Key, ledger.Invalid("quotes", "given", "none; send them with the revision", "cannot change priced lines"))
		}
	}
	return refusals
}

func checkCost(c call, cost *revision.Cost) *ledger.Rejection {
	if _, unspent := c.benefits().Lacks(cost); !unspent {
		return nil
	}

	a := c.attempt(cost)
	if a == nil {
		return c.benefit(cost.Benefit).Archived()
	}

	voided := func(rc ledger.Receipt) bool { return rc.Op == ledger.OpCommit && rc.ID == c.command.ID && rc.Void }
	if slices.ContainsFunc(a.Receipts, voided) {
		return &ledger.Rejection{Code: ledger.Voided, Message: "its commit under this payment ID was voided by a resolve"}
	}
	return nil
}

// commitNote tells the sender of a CommitOrder that its payment is one too many, or has spent credits that were void.
func commitNote(c call, standing revision.Standing) string {
	if c.command.Op != ledger.OpCommitOrder || !c.History.IsOrder() {
		return ""
	}

	p := c.History.Payment(successMessage(c.History, c.command).ID)
	if p == nil || p.Outcome != revision.Succeeded {
		return ""
	}

	problem := standing.Problems().OfPayment(p)
	if problem == nil || p.Fault != revision.SecondPayment && problem.Code != ledger.Voided {
		return ""
	}
	return problem.Reason
}

// reportSuccess runs a CommitOrder that reports a successful payment. Like a fact, it only tells the history, and then
// does the work that this leaves.
func reportSuccess(c call) (ledger.Result, error) {
	h := c.History
	m := successMessage(h, c.command)
	m.Repair = c.beginsRepair

	known := h.Payment(m.ID)
	replayed := known != nil && known.Outcome == revision.Succeeded

	// After a restore, an ordinary retry of the payment can overtake the resent call. It finds that the hold of a coupon of
	// 20 has expired, and leaves the order underpaid by 20. The resent call is not late, so it spends those 20.
	m.Retry = replayed && c.command.By.Resent && wasLate(c, known)

	recorded, _ := h.Record(m)
	number := recorded.Revision

	elsewhere, err := c.catchUp()
	if elsewhere != nil || err != nil {
		return c.ownPending(elsewhere, number, replayed), err
	}

	standing := c.standing()
	res := c.result(standing, replayed)
	if p := h.Payment(m.ID); p != nil {
		res.Order.Note = cmp.Or(standing.Problems().OfPayment(p).Note(), foreignNote(standing))
	}
	return res, nil
}

// wasLate reports whether the order still lacks a benefit because its hold had ended when p arrived.
func wasLate(c call, p *revision.Payment) bool {
	problem := c.standing().Problems().OfPayment(p)
	return p.Bought && problem != nil && problem.Code == ledger.LateCommitRejected
}

func successMessage(h *revision.History, c *ledger.Command) revision.Message {
	m := revision.Message{
		ID: c.ID, Anonymous: c.ID == "", Revision: c.Order.Revision, Outcome: revision.Succeeded,
		Amount: amountOf(c, c.Order.Revision),
		Cause:  revision.Cause{By: c.By.Person, Correlation: c.Correlation, Resent: c.By.Resent},
	}
	if m.Anonymous {
		m.Revision = h.Resolve(m.Revision, 0)
		m.ID = revision.AnonymousID(m.Revision)
	}
	return m
}
