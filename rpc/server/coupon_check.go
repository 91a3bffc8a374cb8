package server

import (
	"cmp"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

func (s *couponService) CheckCode(ctx context.Context, m *cofferv1.CheckCodeRequest) (*cofferv1.CheckCodeResponse, error) {
	q, r := codeQueryOf(ctx, m)
	if r != nil {
		return nil, r
	}

	checks, errs := s.admitChecks(ctx, []store.CodeQuery{q})
	if errs[0] != nil {
		return nil, errs[0]
	}
	return s.answerCheck(ctx, q, checks[0]), nil
}

func (s *couponService) CheckCodes(ctx context.Context, m *cofferv1.CheckCodesRequest) (*cofferv1.CheckCodesResponse, error) {
	results := make([]*cofferv1.CodeCheckResult, len(m.GetChecks()))

	var queries []store.CodeQuery
	var indexes []int
	for i, request := range m.GetChecks() {
		q, r := codeQueryOf(ctx, request)
		r = cmp.Or(checkKnownFields(request), s.rules.check(request), r)
		if r != nil {
			results[i] = s.failedCheck(r)
			continue
		}
		queries, indexes = append(queries, q), append(indexes, i)
	}

	checks, errs := s.admitChecks(ctx, queries)
	for n, i := range indexes {
		if errs[n] != nil {
			results[i] = s.failedCheck(convert.RejectionOf(errs[n]))
			continue
		}
		answer := s.answerCheck(ctx, queries[n], checks[n])
		results[i] = &cofferv1.CodeCheckResult{Result: &cofferv1.CodeCheckResult_Check{Check: answer}}
	}
	return &cofferv1.CheckCodesResponse{Results: results}, nil
}

func (s *couponService) failedCheck(r *ledger.Rejection) *cofferv1.CodeCheckResult {
	s.metrics.rejected(r)
	return &cofferv1.CodeCheckResult{Result: &cofferv1.CodeCheckResult_Error{Error: convert.CommandError(r)}}
}

// admitChecks runs queries once their tenant's gate lets them.
func (s *couponService) admitChecks(ctx context.Context, queries []store.CodeQuery) (checks []store.CodeCheck, errs []error) {
	if len(queries) == 0 {
		return nil, nil
	}

	r := s.carts.do(ctx, shedding.Check, len(queries), func() { checks, errs = s.store.CheckCodes(withGuesser(ctx), queries) })
	if r != nil {
		return nil, slices.Repeat([]error{r}, len(queries))
	}

	s.regions.redirectChecks(ctx, queries, checks)
	return checks, errs
}

func codeQueryOf(ctx context.Context, m *cofferv1.CheckCodeRequest) (q store.CodeQuery, r *ledger.Rejection) {
	q = store.CodeQuery{
		Tenant: tenantOf(ctx), Code: m.GetCode(), Attributes: convert.AttributesOf(m.GetAttributes()), Order: m.GetOrderId(),
		Type: convert.CodeTypes.From(m.GetCodeType()), Count: store.CountIfCapped,
		// A check normally has to name a customer, so that guesses can be rate limited. Operators and proposers need not
		// name one, because they can already look up any code with GetCode.
		Anonymous: hasRoleOrIsOperator(ctx, codeFinders),
	}
	if m.GetBudget() != "" {
		q.Budget, r = parseBudgetName(ctx, m.GetBudget())
	}
	return q, r
}

// answerCheck returns what the caller may learn from a check, and records a refusal.
func (s *couponService) answerCheck(ctx context.Context, q store.CodeQuery, check store.CodeCheck) *cofferv1.CheckCodeResponse {
	if r := check.Refusal; r != nil {
		if canRedeem(ctx) && (q.Order != "" || len(q.Attributes) > 0) {
			s.callLog.RefusedCheck(q, r)
		}
		detail := convert.DetailOf(r)
		if hasRoleOrIsOperator(ctx, procedures.Reviewers|procedures.Staff) {
			detail.CodeReason = string(r.CodeReason)
		}
		return &cofferv1.CheckCodeResponse{Rejection: detail}
	}
	code := check.Code
	res := &cofferv1.CheckCodeResponse{
		Valid: true, CodeId: code.ID, Kind: convert.CodeKind(code.Kind), Budget: code.Budget.String(), Currency: check.Currency,
		Payload: code.Payload, Decimals: uint32(ledger.Digits(check.Currency)),
	}
	if code.Uses != coupon.Unlimited {
		res.UsesLeft = new(max(0, code.Uses-check.Used))
	}
	if code.Kind == coupon.GiftCard {
		res.BalanceMinor, res.HeldMinor = check.Available, check.Held
		card := coupons.View{Code: *code, CardEnds: check.CardEnds}
		for _, part := range cmp.Or(check.Card, &ledger.Bucket{}).Expiring() {
			res.Expiring = append(res.Expiring, &cofferv1.ExpiringCredits{AmountMinor: part.Amount, ExpireTime: convert.Timestamp(part.Expires)})
			card.CardEnds = ledger.Later(card.CardEnds, part.Expires) // a permanent top-up must not hide this end
		}
		res.ExpireTime = convert.Timestamp(card.End())
		return res
	}

	view := coupons.View{Code: *code, CampaignEnds: check.CampaignEnds}
	res.ExpireTime = convert.Timestamp(view.End())
	res.Discount = discount.OfCode(code.Payload, check.CampaignDiscount)
	res.Payload, res.PayloadInherited = discount.ShownPayload(code.Payload, check.CampaignDiscount)
	return res
}

// canRedeem reports whether the caller may place orders.
func canRedeem(ctx context.Context) bool { return hasRoleOrIsOperator(ctx, serviceRole|checkoutRole) }

// withGuesser keeps a caller who cannot redeem from using up the guesses of customers.
func withGuesser(ctx context.Context) context.Context {
	if canRedeem(ctx) {
		return ctx
	}
	return store.GuessingAs(ctx, callerFrom(ctx).Person)
}
