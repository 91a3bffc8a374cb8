package server

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/memory"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

type couponService struct {
	store   *store.Store
	codes   *coupons.Store
	memory  *memory.Memory
	metrics *metrics
	rules   rules
	carts   *cartGates
	sharing sharing
	regions locator
	callLog CallLog
}

// hasRoleOrIsOperator reports whether the caller is an operator or has one of the given roles. If authentication is
// off, it returns true.
func hasRoleOrIsOperator(ctx context.Context, roles access.Roles) bool {
	granted := callerFrom(ctx).roles
	return granted == 0 || granted&(access.Operator|roles) != 0
}

// parseBudgetName parses and validates the name of one of the caller's budgets.
func parseBudgetName(ctx context.Context, name string) (ledger.BudgetID, *ledger.Rejection) {
	id := ledger.ParseBudget(tenantOf(ctx), name)
	return id, checkBudget(id)
}

func (s *couponService) CreateCode(ctx context.Context, m *cofferv1.CreateCodeRequest) (*cofferv1.CreateCodeResponse, error) {
	req, r := convert.CodeRequestOf(tenantOf(ctx), m)
	if r = cmp.Or(checkBudget(req.Budget), r); r != nil {
		return nil, r
	}
	if !hasRoleOrIsOperator(ctx, codeReaders) {
		// A service may not choose the code's text, because a CODE_EXISTS rejection would reveal which codes exist.
		if req.Kind = cmp.Or(req.Kind, coupon.GiftCard); req.Text != "" || req.Kind != coupon.GiftCard {
			return nil, roleDenied(ctx, "may create only gift cards with generated codes", access.Operator)
		}
		req.Creator = callerFrom(ctx).Person
	}
	v, replayed, err := s.codes.Create(withAliases(ctx), req)
	if err != nil {
		return nil, err
	}
	addCodeToActivity(ctx, v.ID)

	created, err := states{s.store}.codeAfter(ctx, v, true)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.CreateCodeResponse{Coupon: created, Replayed: replayed}
	if v.AllRegions || v.Kind == coupon.Shared && v.Uses == 0 {
		err = s.shareNewCode(ctx, &v.Code, res)
	}
	if err != nil {
		return nil, err
	}
	return res, nil
}

func roleDenied(ctx context.Context, message string, allowed access.Roles) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.PermissionDenied, Field: "role", Value: callerFrom(ctx).roles.String(), Limit: allowed.String(), Message: message}
}

// codeID returns the ID of the code that a request identifies by ID or by text. Only operators and codeFinders may look
// up a code by text: such lookups are not throttled and could be used to guess codes.
func (s *couponService) codeID(ctx context.Context, id, text string) (string, error) {
	switch {
	case id != "" && text != "":
		return "", &ledger.Rejection{Code: ledger.InvalidArgument, Field: "code", Message: "cannot be combined with code_id"}
	case id != "" && !coupon.IsID(id): // it may be a code's text, so it goes no further
		return "", &ledger.Rejection{Code: ledger.CodeNotFound, Field: "code_id", Message: "is not the ID of a code"}
	case id != "":
		return id, nil
	case !hasRoleOrIsOperator(ctx, codeFinders):
		return "", roleDenied(ctx, "may look up a code only by its ID", access.Operator|codeFinders)
	}
	return s.codes.LatestID(ctx, tenantOf(ctx), text)
}

func (s *couponService) GetCode(ctx context.Context, m *cofferv1.GetCodeRequest) (*cofferv1.GetCodeResponse, error) {
	id, err := s.codeID(ctx, m.GetCodeId(), m.GetCode())
	if err != nil {
		return nil, err
	}
	v, err := s.codes.Get(ctx, tenantOf(ctx), id)
	if err != nil {
		return nil, err
	}
	usage, err := s.customerUsage(ctx, v, m.GetCustomer())
	if err != nil {
		return nil, err
	}
	code, err := states{s.store}.code(ctx, v, hasRoleOrIsOperator(ctx, codeReaders))
	if err != nil {
		return nil, err
	}
	history, err := s.history(ctx, m, &v.Code)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetCodeResponse{Usage: usage, Coupon: code, History: history}, nil
}

func (s *couponService) RevokeCode(ctx context.Context, m *cofferv1.RevokeCodeRequest) (*cofferv1.RevokeCodeResponse, error) {
	id, err := s.codeID(ctx, m.GetCodeId(), m.GetCode())
	if err != nil {
		return nil, err
	}
	addCodeToActivity(ctx, id)
	masker, err := s.codes.Masker(ctx, tenantOf(ctx), m.GetReason())
	if err != nil {
		return nil, err
	}
	v, replayed, err := s.store.RevokeCode(withActor(ctx), tenantOf(ctx), id, masker.Replace(m.GetReason()))
	if err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmRevocation(ctx, &v.Code)
	if err != nil {
		return nil, err
	}
	revoked, err := states{s.store}.codeAfter(ctx, v, hasRoleOrIsOperator(ctx, codeReaders))
	if err != nil {
		return nil, err
	}
	return &cofferv1.RevokeCodeResponse{Coupon: revoked, Replayed: replayed, Regions: regions}, nil
}

func (s *couponService) ListCodes(ctx context.Context, m *cofferv1.ListCodesRequest) (*cofferv1.ListCodesResponse, error) {
	budget, r := parseBudgetName(ctx, m.GetBudget())
	if r != nil {
		return nil, r
	}
	if m.GetComplete() && m.GetPageToken() == "" {
		isListed := func(b *coupon.Batch) bool {
			return b.Budget == budget && (m.GetBatchId() == "" || m.GetBatchId() == b.ID)
		}
		if err := s.codes.CheckComplete(ctx, budget.Tenant, s.store.Now(), isListed); err != nil {
			return nil, err
		}
	}

	all, next, err := s.codes.List(ctx, budget, m.GetBatchId(), inCodeState(m.GetState()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	codes, err := states{s.store}.codes(ctx, all, hasRoleOrIsOperator(ctx, codeReaders))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListCodesResponse{Coupons: codes, NextPageToken: next}, nil
}

func (s *couponService) ListCustomerCodes(ctx context.Context, m *cofferv1.ListCustomerCodesRequest) (*cofferv1.ListCustomerCodesResponse, error) {
	// A checkout shows "my coupons" to whoever it has logged in. A gift card's code is money, so it gets none.
	readsCards := hasRoleOrIsOperator(ctx, procedures.Readers|procedures.OrderStaff)
	hasState := inCodeState(m.GetState())
	isListed := func(v *coupons.View) bool { return hasState(v) && (readsCards || v.Kind != coupon.GiftCard) }

	all, next, err := s.codes.ListHeld(ctx, tenantOf(ctx), m.GetCustomer(), isListed, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	codes, err := states{s.store}.codes(ctx, all, hasRoleOrIsOperator(ctx, serviceRole))
	if err != nil {
		return nil, err
	}

	if hasRoleOrIsOperator(ctx, checkoutRole) {
		revealCoupons(codes, all)
	}
	return &cofferv1.ListCustomerCodesResponse{Coupons: codes, NextPageToken: next}, nil
}

// revealCoupons gives the messages of some codes their whole texts, except those of gift cards.
func revealCoupons(messages []*cofferv1.Coupon, codes []coupons.View) {
	for i, m := range messages {
		if codes[i].Kind != coupon.GiftCard {
			m.Code, m.Masked = codes[i].Text, false
		}
	}
}

// inCodeState returns a filter that accepts the codes in the given state, or all codes if the state is unspecified.
func inCodeState(state cofferv1.CodeState) func(*coupons.View) bool {
	return func(v *coupons.View) bool {
		return state == cofferv1.CodeState_CODE_STATE_UNSPECIFIED || convert.CodeState(v) == state
	}
}

func (s *couponService) ClaimCode(ctx context.Context, m *cofferv1.ClaimCodeRequest) (*cofferv1.ClaimCodeResponse, error) {
	return claimResponse(s.claim(ctx, convert.ClaimOf(tenantOf(ctx), m))[0])
}

func (s *couponService) ClaimCodes(ctx context.Context, m *cofferv1.ClaimCodesRequest) (*cofferv1.ClaimCodesResponse, error) {
	results := make([]*cofferv1.ClaimResult, len(m.GetClaims()))

	var reqs []coupon.ClaimRequest
	var indexes []int
	for i, claim := range m.GetClaims() {
		if r := checkKnownFields(claim); r != nil {
			results[i] = s.claimResult(coupons.Claimed{Err: r})
			continue
		}
		reqs, indexes = append(reqs, convert.ClaimOf(tenantOf(ctx), claim)), append(indexes, i)
	}

	for n, claimed := range s.claim(ctx, reqs...) {
		results[indexes[n]] = s.claimResult(claimed)
	}
	return &cofferv1.ClaimCodesResponse{Results: results}, nil
}

// claim makes some claims. Their transaction reads no funds, because every order of the campaign would conflict with it.
func (s *couponService) claim(ctx context.Context, reqs ...coupon.ClaimRequest) []coupons.Claimed {
	var campaigns []string
	var valid []*coupon.ClaimRequest
	for i := range reqs {
		if req := &reqs[i]; req.Check() == nil {
			campaigns, valid = append(campaigns, req.Budget.String()), append(valid, req)
		}
	}

	lack, errs := s.memory.LackFunds(ctx, tenantOf(ctx), campaigns)
	for i, req := range valid {
		req.LacksFunds = lack[i]
		if errs[i] != nil {
			req.FundsUnread = convert.RejectionOf(errs[i])
		}
	}
	return s.codes.Claim(ctx, reqs...)
}

func (s *couponService) claimResult(c coupons.Claimed) *cofferv1.ClaimResult {
	res, err := claimResponse(c)
	if err == nil {
		return &cofferv1.ClaimResult{Result: &cofferv1.ClaimResult_Claim{Claim: res}}
	}

	r := convert.RejectionOf(err)
	s.metrics.rejected(r)
	return &cofferv1.ClaimResult{Result: &cofferv1.ClaimResult_Error{Error: convert.CommandError(r)}}
}

func claimResponse(c coupons.Claimed) (*cofferv1.ClaimCodeResponse, error) {
	if c.Err != nil {
		return nil, c.Err
	}
	return &cofferv1.ClaimCodeResponse{Coupon: convert.CouponMessage(c.View, true), Replayed: c.Replayed}, nil
}

func (s *couponService) GetCodeStock(ctx context.Context, m *cofferv1.GetCodeStockRequest) (*cofferv1.GetCodeStockResponse, error) {
	budget, r := parseBudgetName(ctx, m.GetBudget())
	if r != nil {
		return nil, r
	}
	n, err := s.codes.Stock(ctx, budget)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetCodeStockResponse{InStock: n.InStock, Active: n.Active, Expired: n.Expired, Revoked: n.Revoked, Claimed: n.Claimed}, nil
}
