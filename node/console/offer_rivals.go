package console

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// maxComparedCampaigns bounds the campaigns with codes among which a preview looks for rivals.
const maxComparedCampaigns = 200

// rivalSummary tells a preview how a campaign's discount meets the others. The campaign need not exist.
func (v *visit) rivalSummary(b *cofferv1.Budget) ([]labeledText, error) {
	d := b.GetDiscount()
	if discount.IsEmpty(d) {
		return nil, nil
	}

	others, isComplete, err := v.campaignsBeside(b)
	if err != nil {
		return nil, err
	}

	var forGoods, forShipping []string
	for _, other := range others {
		name := other.GetBudget() + " (" + discount.Describe(other.GetDiscount(), other.GetCurrency()) + ")"
		if discount.CompeteForGoods(d, other.GetDiscount()) {
			forGoods = append(forGoods, name)
		}
		if d.GetFreeShipping() && other.GetDiscount().GetFreeShipping() {
			forShipping = append(forShipping, name)
		}
	}

	summary := []labeledText{
		{"Other discounts", combiningText(d)},
		{"Competes for goods with", firstNames(forGoods)},
		{"Competes for shipping with", firstNames(forShipping)},
	}

	switch {
	case v.Restricted():
		summary = append(summary, labeledText{"Compared with", "only the campaigns that your key can see"})
	case !isComplete:
		summary = append(summary, labeledText{"Compared with", fmt.Sprintf("all automatic campaigns, and the first %d by ID", maxComparedCampaigns)})
	case len(forGoods)+len(forShipping) == 0:
		summary = append(summary, labeledText{"Competes with", "no other campaign"})
	}
	return summary, nil
}

func combiningText(d *cofferv1.Discount) string {
	var text string
	switch {
	case d.GetCombines() && discount.IsBundle(d):
		return "it applies on top of them, but an item gets only one bundle or gift"
	case d.GetCombines():
		return "it applies on top of them"
	case !discount.LowersGoods(d):
		text = "it applies beside every discount on goods"
	case d.GetExclusive() && !discount.IsGift(d):
		text = "its items get no other discount, even one that combines, and the cart's lowest total decides"
	case discount.IsGift(d):
		text = "the other goods keep their discounts, and still count towards the gift"
	default:
		text = "an item gets only one discount that does not combine, chosen for the cart's lowest total"
	}

	hasThreshold := d.GetMinimumMinor() > 0 || d.GetMinimumUnits() > 0 || len(d.GetTiers()) > 0 || discount.IsBundle(d)
	if hasThreshold && !discount.CountsAllGoods(d) {
		text += ". Items that get another one do not count towards this one"
	}
	if !d.GetAutomatic() {
		text += ". A cart takes only one code that does not combine"
	}
	return text
}

// campaignsBeside returns the other campaigns whose discounts a cart can meet together with that of b. It also reports
// whether it has read all campaigns.
func (v *visit) campaignsBeside(b *cofferv1.Budget) (others []*cofferv1.Budget, isComplete bool, _ error) {
	automatic, err := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{Automatic: true})
	if err != nil {
		return nil, false, err
	}
	page, err := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{PageSize: maxComparedCampaigns})
	if err != nil {
		return nil, false, err
	}
	withCodes := slices.DeleteFunc(page.GetBudgets(), func(other *cofferv1.Budget) bool { return other.GetDiscount().GetAutomatic() })

	for _, other := range slices.Concat(automatic.GetBudgets(), withCodes) {
		isOther := other.GetBudget() != b.GetBudget() && other.GetCurrency() == b.GetCurrency()
		takeTurns := endsBy(other, b.GetStartTime()) || endsBy(b, other.GetStartTime())

		if isOther && !isOver(other) && !takeTurns {
			others = append(others, other)
		}
	}
	return others, page.GetNextPageToken() == "", nil
}

// endsBy reports whether a campaign has ended at a time, which may be nil.
func endsBy(b *cofferv1.Budget, t *timestamppb.Timestamp) bool {
	return b.GetEndTime() != nil && !b.GetEndTime().AsTime().After(t.AsTime())
}
