package rpc

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

// CodeChecker checks coupon codes. *store.Store implements it. Errors are as for Reader. Implementations must be safe
// for concurrent use.
type CodeChecker interface {
	CheckCode(ctx context.Context, q store.CodeQuery) (store.CodeCheck, error)
}

func (s *couponService) CheckCode(ctx context.Context, m *cofferv1.CheckCodeRequest) (*cofferv1.CheckCodeResponse, error) {
	q := store.CodeQuery{
		Tenant: tenantOf(ctx), Code: m.GetCode(), Attributes: convert.AttributesOf(m.GetAttributes()), Order: m.GetOrderId(),
		// A check normally has to name a customer, so that guesses can be rate limited. Operators and proposers need not
		// name one, because they can already look up any code with GetCode.
		Anonymous: hasRoleOrIsOperator(ctx, codeFinders),
	}
	if m.GetBudget() != "" {
		budget, r := parseBudgetName(ctx, m.GetBudget())
		if r != nil {
			return nil, r
		}
		q.Budget = budget
	}
	check, err := s.checker.CheckCode(withGuesser(ctx), q)
	if err != nil {
		return nil, err
	}
	if r := check.Refusal; r != nil {
		if s.refused != nil && canRedeem(ctx) && (q.Order != "" || len(q.Attributes) > 0) {
			s.refused(q, r)
		}
		detail := convert.DetailOf(r)
		if hasRoleOrIsOperator(ctx, reviewerRoles|staffRoles) {
			detail.CodeReason = string(r.CodeReason)
		}
		return &cofferv1.CheckCodeResponse{Rejection: detail}, nil
	}
	code := check.Code
	res := &cofferv1.CheckCodeResponse{
		Valid: true, CodeId: code.ID, Kind: convert.CodeKind(code.Kind), Budget: code.Budget.String(), Currency: check.Currency,
		Payload: code.Payload, ExpireTime: convert.Timestamp(code.Expires()),
		Decimals: uint32(ledger.Digits(check.Currency)),
	}
	if code.Uses != coupon.Unlimited {
		res.UsesLeft = new(max(0, code.Uses-check.Used))
	}
	if code.Kind == coupon.GiftCard {
		res.BalanceMinor = check.Available
		card := coupons.View{Code: *code, CardEnds: check.CardEnds}
		for _, part := range cmp.Or(check.Card, &ledger.Bucket{}).Expiring() {
			res.Expiring = append(res.Expiring, &cofferv1.ExpiringCredits{AmountMinor: part.Amount, ExpireTime: convert.Timestamp(part.Expires)})
			card.CardEnds = ledger.Later(card.CardEnds, part.Expires) // a permanent top-up must not hide this end
		}
		res.ExpireTime = convert.Timestamp(card.End())
	}
	return res, nil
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
