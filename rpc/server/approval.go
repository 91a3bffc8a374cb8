package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

type approvalService struct {
	store *store.Store
	// exec runs approved commands on behalf of their proposers.
	exec Executor
	// tokens and provider, which may be nil, are used to count possible approvers.
	tokens   auth.Tokens
	provider access.Provider
	// nonLedgerOps applies approved changes that are not ledger commands.
	nonLedgerOps map[ledger.Op]func(ctx context.Context, r *approval.Request) error
	sharing      sharing
	regions      locator
}

func newApprovalService(deps *Deps, exec Executor) *approvalService {
	return &approvalService{
		store:    deps.Store,
		exec:     exec,
		tokens:   deps.Tokens,
		provider: deps.Provider,
		nonLedgerOps: map[ledger.Op]func(context.Context, *approval.Request) error{
			ledger.OpLimit:         redoLimitOrCode(deps.Store.Limits, deps.Store.Coupons),
			ledger.OpChannel:       deps.Store.Due.RedoChannel,
			ledger.OpSettlePayment: deps.Payments.Redo,
			ledger.OpWaive:         deps.Store.Due.RedoWaiver,
		},
		sharing: sharing{deps.Sharing},
		regions: locator{deps.Locator},
	}
}

func (s *approvalService) GetApprovalPolicy(ctx context.Context, _ *cofferv1.GetApprovalPolicyRequest) (*cofferv1.GetApprovalPolicyResponse, error) {
	p, err := s.store.Approvals.Policy(ctx, tenantOf(ctx))
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetApprovalPolicyResponse{Policy: convert.ApprovalPolicyMessage(p)}, nil
}

func (s *approvalService) SetApprovalPolicy(ctx context.Context, m *cofferv1.SetApprovalPolicyRequest) (*cofferv1.SetApprovalPolicyResponse, error) {
	p, r := convert.ApprovalPolicyOf(tenantOf(ctx), m.GetPolicy())
	if r != nil {
		return nil, r
	}
	if r := s.checkEnoughApprovers(callerFrom(ctx), p.Normalize()); r != nil {
		return nil, r
	}
	policy, err := s.store.Approvals.SetPolicy(ctx, p, callerFrom(ctx).Caller)
	if err != nil {
		return nil, err
	}
	return &cofferv1.SetApprovalPolicyResponse{Policy: convert.ApprovalPolicyMessage(policy)}, nil
}

// checkEnoughApprovers rejects a policy that requires more approvers than exist besides the caller. Such a policy
// would block the operations that it covers, including any change to the policy itself.
func (s *approvalService) checkEnoughApprovers(by *caller, p approval.Policy) *ledger.Rejection {
	if r := p.Check(); r != nil {
		return r
	}
	rule := p.Strictest()
	if rule == nil || s.tokens == nil {
		return nil
	}
	mayApprove := func(tenant string, roles access.Roles) bool {
		return (tenant == by.tenant || tenant == access.EveryTenant) && rule.May(roles.Names())
	}
	if s.provider != nil {
		for _, g := range s.provider.Groups() {
			if mayApprove(g.Tenant, g.Roles) {
				return nil // only the provider knows how many members a group has
			}
		}
	}
	person := approval.FoldPerson(by.Person)
	others := map[string]bool{}
	for _, e := range s.tokens().Entries() {
		holder := approval.FoldPerson(e.Holder())
		if e.Person != "" && holder != person && mayApprove(e.Tenant, e.Roles) && !e.Expired(time.Now()) {
			others[holder] = true
		}
	}
	if len(others) >= rule.People {
		return nil
	}
	r := invalidArgument("rules", fmt.Sprintf("%d people", rule.People), "require more approvers than exist",
		fmt.Sprintf("%d, the number of other people who have a token with their name and role %s", len(others), strings.Join(rule.Approvers(), " or ")))
	r.Instead = "create tokens for them first (coffer token new --person), or require fewer approvers"
	return r
}

func (s *approvalService) ListApprovals(ctx context.Context, m *cofferv1.ListApprovalsRequest) (*cofferv1.ListApprovalsResponse, error) {
	all, next, err := s.store.Approvals.List(ctx, tenantOf(ctx), convert.ApprovalStates.From(m.GetState()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	subjects, err := s.store.SubjectsOf(ctx, all)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListApprovalsResponse{NextPageToken: next}
	for i, r := range all {
		if maySeeRequest(ctx, r, subjects[i]) {
			res.Approvals = append(res.Approvals, convert.ApprovalOf(s.store.Now(), r, subjects[i]))
		}
	}
	return res, nil
}

// maySeeRequest reports whether the caller may see a request. Marketing sees none about an order, a payment or a wallet.
func maySeeRequest(ctx context.Context, r *approval.Request, subject store.Subject) bool {
	switch c := &r.Command; {
	case hasRoleOrIsOperator(ctx, procedures.Readers|procedures.OrderStaff):
		return true
	case c.Key.Order != "", c.Op == ledger.OpSettlePayment, c.Op == ledger.OpChannel, c.Kind == ledger.KindWallet:
		return false
	}

	isAboutWallet := !r.Budget.IsZero() && subject.Budget != nil && subject.Budget.Kind == ledger.KindWallet
	return !isAboutWallet && !subject.Corrupt
}

func (s *approvalService) subjectOf(ctx context.Context, r *approval.Request) (store.Subject, error) {
	subjects, err := s.store.SubjectsOf(ctx, []*approval.Request{r})
	if err != nil {
		return store.Subject{}, err
	}
	return subjects[0], nil
}

func (s *approvalService) GetApproval(ctx context.Context, m *cofferv1.GetApprovalRequest) (*cofferv1.GetApprovalResponse, error) {
	r, err := s.store.Approvals.Get(ctx, tenantOf(ctx), m.GetApprovalId())
	if err != nil {
		return nil, err
	}
	subject, err := s.subjectOf(ctx, r)
	if err != nil {
		return nil, err
	}
	if !maySeeRequest(ctx, r, subject) {
		return nil, roleDenied(ctx, "may see only requests about campaigns", procedures.Readers|procedures.OrderStaff|access.Operator)
	}

	by, now := callerFrom(ctx), s.store.Now()
	denies := func(rejects bool) bool {
		_, refusal := r.Vote(now, &approval.Vote{Version: r.Version, Person: by.Person, Roles: by.roles.Names(), Rejects: rejects})
		return refusal != nil && refusal.Code == ledger.PermissionDenied
	}
	res := &cofferv1.GetApprovalResponse{
		Approval: convert.ApprovalOf(now, r, subject), ApproveDenied: by.unnamed || denies(false), RejectDenied: denies(true),
		BlocksCaller: blocks(r, by.Person, now),
	}

	if res.Customer, err = s.goodwillCustomer(ctx, r); err != nil {
		return nil, err
	}
	return res, s.addReason(ctx, &r.Command, res.GetApproval())
}

// blocks reports whether a person must withdraw a rejected request in order to ask again.
func blocks(r *approval.Request, person string, now time.Time) bool {
	withdrawn, _ := r.Vote(now, &approval.Vote{Version: r.Version, Person: person, Rejects: true})
	return r.State == approval.Rejected && withdrawn != nil
}

// goodwillCustomer returns the customer whose randomly named wallet a request is about, or "". Nothing leads from such a
// wallet to its customer, except the reason that the console has stored for the request, until an erasure.
func (s *approvalService) goodwillCustomer(ctx context.Context, r *approval.Request) (string, error) {
	id, isOfConsole := strings.CutPrefix(r.Command.ID, schema.ReasonPrefix)
	if !isOfConsole || !hasRoleOrIsOperator(ctx, procedures.Readers|procedures.OrderStaff) {
		return "", nil
	}

	reason, err := s.store.Privacy.Reason(ctx, r.Tenant, id)
	if err != nil || reason == nil || len(reason.Budgets) == 0 {
		return "", err
	}

	customer := reason.Budgets[0]
	wallets, err := s.store.Privacy.AssignedWallets(ctx, r.Tenant, customer)
	if !slices.Contains(wallets, r.Budget.String()) {
		return "", err
	}
	return customer, nil
}

// addReason shows the approver why a refund was requested, which the command itself does not say.
func (s *approvalService) addReason(ctx context.Context, c *ledger.Command, m *cofferv1.Approval) error {
	if !c.Op.RefundsOrder() {
		return nil
	}

	reference := schema.ReasonPrefix + schema.RefundReasonID(c.Key.Order, c.ID, c.Op == ledger.OpUndoRefund, c.Correlation)
	text := reference
	err := s.store.Privacy.RevealReasons(ctx, tenantOf(ctx), &text)
	if text != reference {
		m.Values = append(m.Values, &cofferv1.ApprovalValue{Field: "reason", Value: text})
	}
	return err
}

// vote records the caller's vote on a request.
func (s *approvalService) vote(ctx context.Context, id string, v approval.Vote) (*approval.Request, error) {
	by := callerFrom(ctx)
	v.Person, v.Roles = by.Person, by.roles.Names()
	return s.store.Approvals.Vote(ctx, by.tenant, id, &v)
}

// checkNamed rejects an approver who may be anybody. The tokens ana-laptop and ana-phone must not pass for two people.
func checkNamed(by *caller) *ledger.Rejection {
	if !by.unnamed {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.PermissionDenied, Field: "token", Value: by.Person, Message: "names no person, so it cannot approve",
		Instead: `in the token file, add the same "person: NAME" to each token that its holder has`,
	}
}

// Approve records an approval and, once the request has enough approvals, runs its command. The command is idempotent,
// so concurrent or later approvers get the first result.
func (s *approvalService) Approve(ctx context.Context, m *cofferv1.ApproveRequest) (*cofferv1.ApproveResponse, error) {
	if r := checkNamed(callerFrom(ctx)); r != nil {
		return nil, r
	}

	r, err := s.vote(ctx, m.GetApprovalId(), approval.Vote{Version: m.GetVersion(), Reason: m.GetReason()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ApproveResponse{}
	// A request to change the policy has no command to run: the vote itself applies the new policy.
	if st := r.Status(s.store.Now()); r.Policy == nil && (st == approval.Approved || st == approval.Done) {
		if err := s.regions.checkApproved(ctx, &r.Command); err != nil {
			return nil, err
		}
		if err = s.applyApproved(ctx, r, res); errors.Is(err, &ledger.Rejection{Code: ledger.ApprovalRequired}) {
			return nil, approval.Moved(r) // the request's subject has changed, which voids its approvals
		}
		if err != nil {
			return nil, explainRejection(err)
		}
		if r, err = s.store.Approvals.Get(ctx, r.Tenant, r.ID); err != nil {
			return nil, err
		}
		if res.Regions, err = s.confirmRegions(ctx, r, res.GetBudget()); err != nil {
			return nil, err
		}
	}

	subject, err := s.subjectOf(ctx, r)
	res.Approval = convert.ApprovalOf(s.store.Now(), r, subject)
	return res, err
}

// confirmRegions asks the other regions to apply an approved change that affects them, and returns their confirmations.
func (s *approvalService) confirmRegions(ctx context.Context, r *approval.Request, b *cofferv1.Budget) (*cofferv1.RegionConfirmations, error) {
	if p := coupons.ProposalOf(r); p != nil {
		return s.sharing.confirmCode(ctx, s.store.Coupons, p.CodeID)
	}
	switch op := r.Command.Op; {
	case op == ledger.OpUnfreeze, op == ledger.OpClose:
		return s.sharing.confirmState(ctx, b)
	case op == ledger.OpUpdate:
		return s.sharing.confirmTerms(ctx, &r.Command, b)
	case op == ledger.OpLimit && r.Change != nil && r.Subject != 0: // an update to an existing limit
		return s.sharing.confirmLimit(ctx, r.Command.ID)
	}
	return nil, nil
}

// applyApproved applies an approved request on behalf of its proposer.
func (s *approvalService) applyApproved(ctx context.Context, r *approval.Request, res *cofferv1.ApproveResponse) error {
	if r.Command.Op.Administrative() {
		if r.State != approval.Done {
			err := s.nonLedgerOps[r.Command.Op](ctx, r)
			if err == nil {
				return nil
			}
			if current, getErr := s.store.Approvals.Get(ctx, r.Tenant, r.ID); getErr != nil || current.State != approval.Done {
				return err
			}
		}
		res.Replayed = true // a concurrent approval applied it first
		return nil
	}
	result, err := execute(ctx, s.exec, r.Command)
	if err != nil {
		return err
	}
	if res.Replayed = result.Replayed; r.Command.Op.OnBudget() {
		res.Budget, err = states{s.store}.budgetAfter(ctx, &result)
	} else if result.Order != nil {
		res.Order = convert.OrderOf(&result)
		res.Outcome = convert.ReplyOf(r.Command.Op, &ledger.Reply{Result: result}).GetOutcome() // only a repair has one
	} else {
		res.Outcome = convert.ResultOf(&result)
	}
	return err
}

// explainRejection adds advice to the error of a command that was approved but then failed. The advice says either that
// the approval request has ended or that it can be approved again.
func explainRejection(err error) error {
	r := *convert.RejectionOf(err)
	reason := approval.TerminalReason(&r)
	refundedRedemption := r.Code == ledger.GrantIllegalState && r.Field == "order_id"

	switch {
	case reason != "":
		r.Instead = "the request has ended: " + reason
	case refundedRedemption: // its own advice is for whoever redeems the code
		r.Instead = "reject the request (coffer approval reject), or undo the refund and approve it again"
	case r.Code.Info().Class == ledger.ClassState && r.Code != ledger.CaseIllegalState:
		r.Instead = r.Advice() + "; your approval remains valid, so approve the request again afterwards"
	}
	return &r
}

func (s *approvalService) Reject(ctx context.Context, m *cofferv1.RejectRequest) (*cofferv1.RejectResponse, error) {
	// Anyone can repeat a rejection, and would get the request in the response.
	if seesOnlyCampaigns(callerFrom(ctx).roles) {
		_, err := s.GetApproval(ctx, &cofferv1.GetApprovalRequest{ApprovalId: m.GetApprovalId()})
		if err != nil {
			return nil, err
		}
	}

	r, err := s.vote(ctx, m.GetApprovalId(), approval.Vote{Version: m.GetVersion(), Reason: m.GetReason(), Rejects: true})
	if err != nil {
		return nil, err
	}

	subject, err := s.subjectOf(ctx, r)
	return &cofferv1.RejectResponse{Approval: convert.ApprovalOf(s.store.Now(), r, subject)}, err
}
