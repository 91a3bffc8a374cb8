package review

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type requestID struct{ tenant, id string }

func requestOf(c *ledger.Command) requestID { return requestID{tenantOf(c), approval.IDOf(c)} }

func (s *Desk) policy(tenant string) *cell.Cell[*approval.Policy] {
	return s.policies.Get(tenant, func() *cell.Cell[*approval.Policy] {
		return &cell.Cell[*approval.Policy]{Key: s.db.Keys.ApprovalPolicy(tenant), Value: &approval.Policy{Tenant: tenant}}
	})
}

// LoadPolicy returns the approval policy of a tenant. A transaction reads it once.
func (s *Desk) LoadPolicy(tenant string) (*approval.Policy, error) {
	row := s.policy(tenant)
	err := row.Load(s.tx, cell.Serializable, func(raw []byte) (*approval.Policy, error) {
		p, err := schema.DecodeApprovalPolicy(tenant, raw)
		return p, schema.CorruptIf("approval policy of tenant "+tenant, err)
	})
	return row.Value, err
}

// HasRule reports whether a tenant has an approval rule for an operation.
func (s *Desk) HasRule(tenant string, op ledger.Op) (bool, error) {
	p, err := s.LoadPolicy(tenant)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(p.Rules, func(r approval.Rule) bool { return r.Op == op }), nil
}

func (s *Desk) request(k requestID) *cell.Cell[*approval.Request] {
	return s.requests.Get(k, func() *cell.Cell[*approval.Request] {
		return &cell.Cell[*approval.Request]{Key: s.db.Keys.Approval(k.tenant, k.id)}
	})
}

// loadRequest returns an approval request, or nil if there is none.
func (s *Desk) loadRequest(k requestID) (*approval.Request, error) {
	row := s.request(k)
	err := row.Load(s.tx, cell.Serializable, func(raw []byte) (*approval.Request, error) {
		r, err := schema.DecodeApproval(k.tenant, k.id, raw)
		return r, schema.CorruptIf("approval request "+k.id, err)
	})
	return row.Value, err
}

func (s *Desk) putRequest(cur, next *approval.Request) error {
	if err := s.prefetchCases(); err != nil {
		return err
	}
	s.Applying = true
	err := s.approvals.Put(s.tx, s.now, cur, next)
	s.Applying = false
	delete(s.requests, requestID{next.Tenant, next.ID}) // so that later commands in the batch read the new value
	delete(s.indexes, next.Command.Key)
	return err
}

// AdmitBenefit handles the approval of a command on a benefit. d is the command's decision in the view v. It returns a
// rejection if approval is missing, or an engine error.
func (s *Desk) AdmitBenefit(c *ledger.Command, v *ledger.View, d *ledger.Decision) error {
	if c.Stage != 0 {
		return s.admitTotal(c, v, d)
	}
	if !c.Approvable() || d.Rejection != nil || d.Result.Replayed || c == s.Exempt {
		return s.closeRequest(c, d.Rejection, d.Result.Void)
	}
	outcome := &d.Result.Outcome
	amount := outcome.Amount
	if c.Op == ledger.OpReclaimCharge && d.Entry != nil { // it may collect several settlements, one at a time
		amount = max(-d.Entry.Delta.Available, v.Row.Attempt(c.Attempt).Owed())
	}
	return s.admit(c, v.Budget, approvalVersion(v.Row, d), amount, cumulativeAmount(c, v.Row, outcome), 0)
}

// AdmitBudget is like AdmitBenefit for a budget command.
func (s *Desk) AdmitBudget(c *ledger.Command, v *ledger.BudgetView, d *ledger.BudgetDecision) error {
	if !c.Approvable() || d.Rejection != nil || d.Result.Replayed || c == s.Exempt {
		return s.closeRequest(c, d.Rejection, false)
	}
	p, err := s.LoadPolicy(c.Budget.Tenant)
	if err != nil {
		return err
	}
	budget, created := v.Budget, int64(0)
	if budget == nil { // a new wallet has no ledger for the request's notes
		budget = &ledger.Budget{Currency: c.Currency}
	}
	if watched, _ := p.Watches(budget.Currency); watched {
		created = ledger.CreatedValue(v, c, d)
	}
	amount := ledger.MovedAmount(c, d)
	version := budget.Version
	if v.Into != nil { // approvers agree to the amount that a merge moves
		version = ledger.Hash64(version, strconv.FormatInt(amount, 10))
	}
	return s.admit(c, budget, version, amount, amount, created)
}

// admit checks whether an otherwise acceptable command needs approval, and creates or updates its request.
// targetVersion is the version of the budget or reservation that the command changes, amount is the amount that it
// moves, total is the amount compared with the policy's rules, and created is the value that it creates.
func (s *Desk) admit(c *ledger.Command, budget *ledger.Budget, targetVersion uint64, amount, total, created int64) error {
	if budget == nil { // the order has no budget yet
		budget = &ledger.Budget{}
	}
	k := requestOf(c)
	proposed := approval.Request{
		Tenant: k.tenant, ID: k.id, Command: *c, Subject: targetVersion,
		Budget: budget.ID, Amount: amount, Total: total, Currency: budget.Currency,
	}
	proposed.Command.Term = 0 // the request may be approved and run under a later leader
	p, err := s.LoadPolicy(k.tenant)
	if err != nil {
		return err
	}
	cur, err := s.loadRequest(k)
	if err != nil {
		return err
	}
	sums, err := s.addUp(p, &proposed, created)
	if err != nil {
		return err
	}
	next, rej := approval.AdmitValue(s.now, p, cur, proposed, sums.value)
	if s.probing {
		return refusal(rej)
	}
	if s.DryRun {
		return s.foresee(cmp.Or(next, cur), rej)
	}
	if next != nil {
		if err := s.putRequest(cur, next); err != nil {
			return err
		}
	}
	if rej != nil {
		return rej
	}
	approved := cur != nil && cur.Status(s.now) == approval.Approved && bytes.Equal(cur.Command.Canonical(), c.Canonical())
	s.record(&sums, approved)
	return nil
}

// CheckBudget returns the rejection of AdmitBudget for an accepted decision, unless the command would only have to wait.
// It changes nothing.
func (s *Desk) CheckBudget(c *ledger.Command, v *ledger.BudgetView, d *ledger.BudgetDecision) error {
	s.probing = true
	defer func() { s.probing = false }()
	return s.AdmitBudget(c, v, d)
}

func refusal(rej *ledger.Rejection) error {
	if rej == nil || rej.Code == ledger.ApprovalRequired {
		return nil
	}
	return rej
}

// Waiting returns the command that waits for approval under the key of c, or nil.
func (s *Desk) Waiting(c *ledger.Command) (*ledger.Command, error) {
	r, err := s.loadRequest(requestOf(c))
	if err != nil || r == nil {
		return nil, err
	}

	if !r.IsWaiting(s.now) {
		return nil, nil
	}
	return &r.Command, nil
}

// foresee lets a dry run continue past missing approvals, and notes how many the request r lacks.
func (s *Desk) foresee(r *approval.Request, rej *ledger.Rejection) error {
	switch {
	case rej == nil:
	case rej.Code == ledger.PermissionDenied:
		return rej
	default:
		s.Missing = max(s.Missing, r.Needs()-len(r.Approvers()))
	}
	return nil
}

// closeRequest closes the open approval request of a command that can never take effect. c is either a Resolve that
// voided the command (voided is true), or the command itself, which was finally rejected with rej.
func (s *Desk) closeRequest(c *ledger.Command, rej *ledger.Rejection, voided bool) error {
	reason := ""
	switch target := resolveTarget(c); {
	case s.DryRun:
	case voided && target != nil:
		c, reason = target, approval.Voided
	case rej != nil && c.Approvable():
		reason = approval.TerminalReason(rej)
	}
	if reason == "" {
		return nil
	}
	return s.EndRequest(c, reason)
}

// PrefetchRequest issues the read of EndRequest.
func (s *Desk) PrefetchRequest(c *ledger.Command) {
	s.request(requestOf(c)).Prefetch(s.tx, cell.Serializable)
}

// EndRequest closes the open approval request with the key of c, if there is one.
func (s *Desk) EndRequest(c *ledger.Command, reason string) error {
	cur, err := s.loadRequest(requestOf(c))
	if err != nil || cur == nil || cur.State != approval.Open || c.Op.OnBudget() && c.Budget != cur.Command.Budget {
		return err
	}
	return s.putRequest(cur, cur.End(s.now, reason))
}

// approvalVersion returns the reservation version that an approval applies to. If the budget is closed and the funds
// would therefore go to its reversal sink, the version is increased by one, so that an approval given while the budget
// was open no longer matches. The increased version cannot be mistaken for a later version of an open budget, because
// closed budgets never reopen.
func approvalVersion(res *ledger.Reservation, d *ledger.Decision) uint64 {
	version := uint64(res.EventSeq)
	if d.SinkEntry != nil {
		version++
	}
	return version
}

// cumulativeAmount returns the total of a benefit's refunds or reclaims, including command c. Approval rules apply to
// this total. Otherwise a user could evade approval by splitting a refund into small ones, even if each is undone in
// the ledger after the customer has received the money.
func cumulativeAmount(c *ledger.Command, res *ledger.Reservation, o *ledger.Outcome) int64 {
	if c.Op == ledger.OpReclaim {
		return o.Committed
	}
	total := o.Amount
	for i := range res.Attempts {
		for _, r := range res.Attempts[i].Receipts {
			if r.Op == c.Op { // voided receipts need no exception, because their amount is zero
				total = addCapped(total, r.Outcome.Amount)
			}
		}
	}
	return total
}
