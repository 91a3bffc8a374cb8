package server

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// A case is settled by its repair, or by resolving its fact. Either may need approval. The ID of such a request follows
// from its command, so a case finds its request without an index.

// addRequest adds the fact of an open case, and the request to settle it. res must have the case's repair, if it has one.
func (s *caseService) addRequest(ctx context.Context, c *casefile.Case, res *cofferv1.GetCaseResponse) error {
	if c.State != casefile.Open {
		return nil
	}

	waiver, err := s.addFact(ctx, c, res)
	if err != nil {
		return err
	}
	repair, differs, err := s.repairRequest(ctx, c.Tenant, res.GetRepair())
	if err != nil {
		return err
	}

	switch {
	case repair != nil && (waiver == nil || repair.IsWaiting(s.store.Now())):
		res.ApprovalId, res.ApprovalDiffers = repair.ID, differs
	case waiver != nil:
		res.ApprovalId = waiver.ID
	}
	return nil
}

// addFact adds the fact of a case, and returns the stored request to resolve it, or nil.
func (s *caseService) addFact(ctx context.Context, c *casefile.Case, res *cofferv1.GetCaseResponse) (*approval.Request, error) {
	found, err := s.store.Due.FactOfCase(ctx, c)
	if err != nil || found == nil {
		return nil, err
	}

	res.FactSource, res.FactEventId = found.ID.Source, found.ID.Event
	if found.Waiver == nil {
		return nil, nil
	}

	policy, err := s.store.Approvals.Policy(ctx, c.Tenant)
	if err != nil {
		return nil, err
	}
	res.ResolveApprovalsRequired = uint32(policy.Approvals(found.Waiver))
	return s.findRequest(ctx, c.Tenant, found.Waiver.ID)
}

// repairRequest returns the stored request to run a repair, or nil. Its requester can name another revision or amount under
// the same ID, and then it differs.
func (s *caseService) repairRequest(ctx context.Context, tenant string, repair *cofferv1.Command) (_ *approval.Request, differs bool, _ error) {
	if repair == nil {
		return nil, false, nil
	}

	// A person must say what happens to gift cards. The repair's description assumes that they stay spent.
	repair = proto.CloneOf(repair)
	if reversal := repair.GetReversePayment(); reversal != nil && reversal.GetWallets() == cofferv1.ReversalWallets_REVERSAL_WALLETS_UNSPECIFIED {
		reversal.Wallets = cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP
	}

	suggested, invalid := convert.CommandOf(tenant, repair)
	if invalid != nil {
		return nil, false, nil //nolint:nilerr // nobody can have asked for an invalid command
	}

	request, err := s.findRequest(ctx, tenant, approval.IDOf(&suggested))
	return request, request != nil && !slices.Equal(suggested.Values(), request.Command.Values()), err
}

// findRequest returns nil if there is no such request.
func (s *caseService) findRequest(ctx context.Context, tenant, id string) (*approval.Request, error) {
	request, err := s.store.Approvals.Get(ctx, tenant, id)
	if errors.Is(err, &ledger.Rejection{Code: ledger.ApprovalNotFound}) {
		return nil, nil
	}
	return request, err
}

// endRequest ends the request to repair a case that is about to be dismissed. It comes first, because a closed case has no
// repair, so a second attempt would not find the request.
func (s *caseService) endRequest(ctx context.Context, c *casefile.Case) error {
	if c.Order == "" {
		return nil
	}

	res := &cofferv1.GetCaseResponse{}
	if err := s.addOrderDetails(ctx, c, res); err != nil {
		return err
	}

	request, _, err := s.repairRequest(ctx, c.Tenant, res.GetRepair())
	if request == nil {
		return err
	}
	return s.store.Approvals.End(ctx, c.Tenant, request.ID, "its case was closed without a repair")
}
