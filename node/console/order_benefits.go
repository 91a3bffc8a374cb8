package console

import (
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// benefitRow is a discount, gift card or wallet that pays for an order.
type benefitRow struct {
	*cofferv1.BenefitState
	// Name is what staff call the benefit, such as "code TEN". CodeID is empty if it has no code.
	Name, CodeID string
	// IsWallet is set if a refund of the benefit reaches the customer.
	IsWallet bool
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
