package store

import (
	"math"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// prefetchApproval issues the reads of the tenant's approval policy and the command's approval request.
func (b *batch) prefetchApproval(c *ledger.Command) {
	b.approvalRow(b.s.keys.ApprovalPolicy(commandTenant(c)))
	b.approvalRow(b.s.keys.Approval(commandTenant(c), approval.IDOf(c)))
}

// approvalRow returns the read of an approval row, issuing it on first use.
func (b *batch) approvalRow(k []byte) kv.Value {
	if b.approvals == nil {
		b.approvals = map[string]kv.Value{}
	}
	v := b.approvals[string(k)]
	if v == nil {
		v = b.tx.Get(k)
		b.approvals[string(k)] = v
	}
	return v
}

// checkApproval checks whether an otherwise acceptable command needs approval, and creates or updates its request. It
// returns a rejection if approval is missing, or an engine error. targetVersion is the version of the budget or
// reservation that the command changes, amount is the amount that it moves, and total is the amount compared with the
// policy's rules.
func (b *batch) checkApproval(c *ledger.Command, budget *ledger.Budget, targetVersion uint64, amount, total int64) error {
	if b.dryRun {
		return nil
	}
	if budget == nil { // the order has no budget yet
		budget = &ledger.Budget{}
	}
	proposed := approval.Request{
		Tenant: commandTenant(c), ID: approval.IDOf(c), Command: *c, Subject: targetVersion, Budget: budget.ID, Amount: amount, Total: total, Currency: budget.Currency,
	}
	proposed.Command.Term = 0 // the request may be approved and run under a later leader
	p, err := approvals.AwaitPolicy(b.approvalRow(b.s.keys.ApprovalPolicy(proposed.Tenant)), proposed.Tenant)
	if err != nil {
		return err
	}
	cur, err := b.request(c)
	if err != nil {
		return err
	}
	recentKey, recent, err := b.addRecentMovements(p, &proposed)
	if err != nil {
		return err
	}
	next, rej := approval.Admit(b.now, p, cur, proposed)
	// A 0.2.0 node mistakes some idempotency keys for internal keys. It would not find the request for such a key,
	// and would run the command unapproved.
	if next != nil && c.UsesSharedPrefix() {
		if err := b.s.db.RequireFormat3(b.tx, "a request for approval with this idempotency key"); err != nil {
			return err
		}
	}
	if next != nil {
		if err := b.putRequest(cur, next); err != nil {
			return err
		}
	}
	if rej != nil {
		return rej
	}
	if recentKey != nil {
		b.tx.Set(recentKey, schema.EncodeRecent(recent))
		delete(b.approvals, string(recentKey))
	}
	return nil
}

// request waits for the read of a command's approval request. It returns nil if there is none.
func (b *batch) request(c *ledger.Command) (*approval.Request, error) {
	id := approval.IDOf(c)
	return approvals.AwaitRequest(b.approvalRow(b.s.keys.Approval(commandTenant(c), id)), commandTenant(c), id)
}

func (b *batch) putRequest(cur, next *approval.Request) error {
	if err := b.prefetchCases(); err != nil {
		return err
	}
	b.applying = true
	err := b.s.Approvals.Put(b.tx, b.now, cur, next)
	b.applying = false
	delete(b.approvals, string(b.s.keys.Approval(next.Tenant, next.ID))) // so that later commands in the batch read the new value
	return err
}

// resolveTarget returns the target command of a Resolve, or nil if the target cannot have an approval request.
func resolveTarget(c *ledger.Command) *ledger.Command {
	if c.Op != ledger.OpResolve || !c.Target.Proposable() {
		return nil
	}
	return &ledger.Command{Op: c.Target, Key: c.Key, Attempt: c.Attempt, ID: c.ID}
}

// closeApprovalRequest closes the open approval request of a command that can never take effect. c is either a Resolve
// that voided the command (voided is true), or the command itself, which was finally rejected with rej.
func (b *batch) closeApprovalRequest(c *ledger.Command, rej *ledger.Rejection, voided bool) error {
	reason := ""
	switch target := resolveTarget(c); {
	case b.dryRun:
	case voided && target != nil:
		c, reason = target, approval.Voided
	case rej != nil && c.Approvable():
		reason = approval.TerminalReason(rej)
	}
	if reason == "" {
		return nil
	}
	cur, err := b.request(c)
	if err != nil || cur == nil || cur.State != approval.Open || c.Op.OnBudget() && c.Budget != cur.Command.Budget {
		return err
	}
	return b.putRequest(cur, cur.End(b.now, reason))
}

// addRecentMovements adds the amounts that the same user recently funded, or defunded, to proposed.Total. It does so
// only if an approval rule applies to the total over a time window. It returns the key of the row that tracks the
// user's movements, and the value to store there once the command takes effect. The key is nil if no such rule
// applies.
func (b *batch) addRecentMovements(p *approval.Policy, proposed *approval.Request) (key schema.Key, recent approval.Recent, err error) {
	c := &proposed.Command
	window := p.Window(c.Op.ApprovedAs(), proposed.Currency)
	if window == 0 {
		return nil, nil, nil
	}
	key = b.s.keys.Recent(c.Op.ApprovedAs(), c.Budget, c.By.Person)
	raw, ok, err := b.approvalRow(key).Wait()
	if err != nil {
		return nil, nil, err
	}
	if ok {
		if recent, err = schema.DecodeRecent(raw); err != nil {
			return nil, nil, schema.Corrupt("recent movements", err)
		}
	}
	since := b.now.Add(-window)
	proposed.Total = min(proposed.Total, math.MaxInt64-recent.Since(since)) + recent.Since(since)
	return key, recent.With(approval.Movement{At: b.now, Amount: proposed.Amount}, since), nil
}

// approvalVersion returns the reservation version that an approval applies to. If the budget is closed and the funds
// would therefore go to its reversal sink, the version is increased by one, so that an approval given while the budget
// was open no longer matches. The increased version cannot be mistaken for a later version of an open budget, because
// closed budgets never reopen.
func approvalVersion(row *rowState, d *ledger.Decision) uint64 {
	version := uint64(row.EventSeq)
	if d.SinkEntry != nil {
		version++
	}
	return version
}

// cumulativeAmount returns the total of a benefit's refunds or reclaims, including command c. Approval rules apply to
// this total. Otherwise a user could evade approval by splitting a refund into small ones, even if each is undone in
// the ledger after the customer has received the money.
func cumulativeAmount(c *ledger.Command, row *rowState, o *ledger.Outcome) int64 {
	if c.Op == ledger.OpReclaim {
		return o.Committed
	}
	total := o.Amount
	for i := range row.Attempts {
		for _, r := range row.Attempts[i].Receipts {
			if r.Op == c.Op { // voided receipts need no exception, because their amount is zero
				total = min(total, math.MaxInt64-r.Outcome.Amount) + r.Outcome.Amount
			}
		}
	}
	return total
}

func commandTenant(c *ledger.Command) string {
	if c.Op.OnBudget() {
		return c.Budget.Tenant
	}
	return c.Key.Tenant
}
