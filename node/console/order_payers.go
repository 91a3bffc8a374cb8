package console

import (
	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// payer is a discount, gift card or wallet that pays for an order.
type payer struct {
	*cofferv1.Reservation
	// Name is the benefit's code, which is masked unless it is shared, or else its key.
	Name string
	// IsWallet is set if a refund of the benefit reaches the customer.
	IsWallet bool
}

// readPayers returns the attempts that hold or have spent an amount.
func readPayers(v *visit, attempts []*cofferv1.Reservation) (payers []*payer, _ error) {
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)

	for _, r := range attempts {
		if r.GetHeldMinor()+r.GetCommittedMinor() > 0 {
			p := &payer{Reservation: r, Name: r.GetBenefitKey()}
			payers = append(payers, p)
			g.Go(func() error { return ignoreElsewhere(p.identify(v)) })
		}
	}
	return payers, g.Wait()
}

func (p *payer) identify(v *visit) error {
	if p.GetCodeId() == "" {
		res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: p.GetBudget()})
		p.IsWallet = res.GetWallet().GetWallet() == p.GetBudget()
		return err
	}

	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: p.GetCodeId()})
	if err != nil {
		return err
	}

	p.IsWallet = res.GetCoupon().GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD
	p.Name = "code " + maskedCode(res.GetCoupon())
	if p.IsWallet {
		p.Name = "gift card " + maskedCode(res.GetCoupon())
	}
	return nil
}

// payerName returns the name of a benefit's latest attempt.
func (s orderSummary) payerName(benefit string) string {
	name := benefit
	for _, p := range s.Payers {
		if p.GetBenefitKey() == benefit {
			name = p.Name
		}
	}
	return name
}
