package availability

import (
	"cmp"
	"time"

	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// Campaign is the availability of a campaign. Note is a sentence about what it lacks, or "".
type Campaign struct {
	Availability cofferv1.Availability
	Note         string
}

const noDiscount = ", so new orders do not get this discount."

// withoutCodes is a campaign that could pay, if a customer had a code.
var withoutCodes = Campaign{used, "All its codes are used" + noDiscount}

// ofCampaign disregards the campaign's codes.
func ofCampaign(campaign *store.Standing, now time.Time) Campaign {
	switch state := ofOwnDiscount(campaign, now); state {
	case soldOut:
		return Campaign{state, whySoldOut(campaign)}
	case open:
		return Campaign{state, unpaidTier(campaign)}
	case ended:
		return Campaign{state, "Its end has passed" + noDiscount}
	default:
		return Campaign{Availability: state}
	}
}

// needsCodes reports whether a campaign is not automatic, and has paid for something, so that its codes may be used up.
func needsCodes(campaign *store.Standing) bool {
	hasUses := campaign.Total.Reserved > 0 || campaign.Total.Committed > 0
	return hasUses && !discount.OfCampaign(&campaign.Policy).GetAutomatic()
}

func whySoldOut(campaign *store.Standing) string {
	uses, least := TotalUses(campaign), max(fixedAmount(discount.OfCampaign(&campaign.Policy)), 1)

	switch {
	case uses != nil && uses.GetLeft() == 0:
		return "No uses are left" + noDiscount
	case campaign.Total.Available <= 0:
		return "No funds are left" + noDiscount
	case !limitsAllow(campaign, least):
		return "A limit is reached, so the campaign cannot pay its full discount."
	}
	return onlyLeft(campaign) + ", so the campaign cannot pay its full discount. An order whose discount is no more than that still gets it."
}

// unpaidTier describes the lowest tier whose amount exceeds the funds, or returns "".
func unpaidTier(campaign *store.Standing) string {
	d := discount.OfCampaign(&campaign.Policy)
	for _, tier := range d.GetTiers() {
		off := min(tier.GetAmountMinor(), cmp.Or(d.GetCapMinor(), tier.GetAmountMinor()))
		if off > campaign.Total.Available {
			return onlyLeft(campaign) + ", so an order that reaches the tier of " + money.Text(off, campaign.Currency) + " off gets no discount."
		}
	}
	return ""
}

func onlyLeft(campaign *store.Standing) string {
	return "Only " + money.Text(campaign.Total.Available, campaign.Currency) + " are left"
}
