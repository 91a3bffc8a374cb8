package console

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// benefitRow is a discount, gift card or wallet that pays for an order.
type benefitRow struct {
	*cofferv1.BenefitState
	// Name is what staff call the benefit, such as "code TEN". CodeID is empty if it has no code.
	Name, CodeID string
	// IsWallet is set if a refund of the benefit reaches the customer.
	IsWallet bool
	// ValidUntil is the end of a wallet that has got a refund, if it has one. Only the order's page sets it.
	ValidUntil *timestamppb.Timestamp
}

// Net returns what the benefit pays after its refunds.
func (p *benefitRow) Net() int64 { return p.GetAmountMinor() - p.GetReversedMinor() }

// readBenefitRows returns the benefits of an order. The attempts of those benefits have their codes.
func (v *visit) readBenefitRows(o *cofferv1.Order, attempts []*cofferv1.Reservation) ([]*benefitRow, error) {
	return mapConcurrently(o.GetBenefits(), func(b *cofferv1.BenefitState) (*benefitRow, error) {
		p := &benefitRow{BenefitState: b, Name: b.GetBenefitKey()}
		for _, r := range attempts {
			if r.GetBenefitKey() == b.GetBenefitKey() && r.GetAttempt() == b.GetAttempt() {
				p.CodeID = r.GetCodeId()
			}
		}
		return p, ignoreElsewhere(p.identify(v))
	})
}

func (p *benefitRow) identify(v *visit) error {
	if card := v.usedCard(p.GetBudget(), p.CodeID); card != nil {
		p.Name, p.CodeID, p.IsWallet = cardName(card), card.GetCodeId(), true
		return nil
	}

	if p.CodeID != "" {
		res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: p.CodeID})
		if err == nil {
			p.Name = "code " + maskedCode(res.GetCoupon())
		}
		return err
	}

	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: p.GetBudget()})
	p.IsWallet = res.GetWallet().GetWallet() == p.GetBudget()

	// HoldCart makes up its keys. Those of HoldOrder are the shop's own words.
	switch {
	case p.IsWallet && strings.HasPrefix(p.Name, "wallet"):
		p.Name = "store credit"
	case strings.HasPrefix(p.Name, "discount:"):
		p.Name = "automatic discount"
	}
	return err
}

// benefitName returns the name of the benefit with a key.
func benefitName(rows []*benefitRow, key string) string {
	if i := slices.IndexFunc(rows, func(p *benefitRow) bool { return p.GetBenefitKey() == key }); i >= 0 {
		return rows[i].Name
	}
	return key
}

// readValidity adds to rows how long their refunds can be spent. A refund gives an expired gift card a new end.
func (v *visit) readValidity(rows []*benefitRow) error {
	for _, row := range rows {
		if !row.IsWallet || row.GetReversedMinor() == 0 {
			continue
		}

		res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: row.GetBudget()})
		if ignoreFailedLookup(ignoreElsewhere(err)) != nil {
			return err
		}
		row.ValidUntil = res.GetWallet().GetExpireTime()
	}
	return nil
}
