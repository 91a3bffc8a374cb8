package server

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/availability"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// This file has the remarks of a PriceCart with what_if.

// remark adds a sentence, which has no period yet. Two codes of one campaign may have the same.
func (w *whatIf) remark(campaign, sentence string) {
	if campaign == unnamedDraft {
		campaign = ""
	}

	remark := &cofferv1.CampaignRemark{Campaign: campaign, Message: sentence + "."}
	isSame := func(other *cofferv1.CampaignRemark) bool {
		return other.GetCampaign() == campaign && other.GetMessage() == remark.GetMessage()
	}
	if !slices.ContainsFunc(w.remarks, isSame) {
		w.remarks = append(w.remarks, remark)
	}
}

// remarkMissed adds the sentence that the page of an order would have.
func (w *whatIf) remarkMissed(campaign, why string) {
	subject := campaign
	if campaign == unnamedDraft {
		subject = "The draft"
	}
	w.remark(campaign, calls.DescribeMissed(subject, why))
}

// remarkOnLeftOut explains the coupons and the automatic campaigns that pricing has left out.
func (w *whatIf) remarkOnLeftOut(priced *pricing.Priced) {
	for _, r := range priced.Refused() {
		switch {
		case r.Budget == "" || r.Why == "": // addCodes has refused it
		case r.Code != "":
			w.remark(r.Budget, calls.DescribeMissed("The code of "+r.Budget, r.Why))
		default:
			w.remarkMissed(r.Budget, r.Why)
		}
	}

	for campaign, why := range priced.Missed(w.calendar) {
		w.remarkMissed(campaign, why)
	}
}

// remarkOnFunds names the campaigns that could not pay today what they give the cart.
func (w *whatIf) remarkOnFunds(ctx context.Context, priced *pricing.Priced) error {
	var ids []ledger.BudgetID
	var amounts []int64
	for campaign, amount := range priced.Promotions() {
		if campaign != unnamedDraft {
			ids, amounts = append(ids, ledger.ParseBudget(tenantOf(ctx), campaign)), append(amounts, amount)
		}
	}

	campaigns, err := w.store.BudgetsNamed(ctx, ids)
	if err != nil {
		return err
	}
	standings, err := w.store.Standings(ctx, campaigns)
	if err != nil {
		return err
	}

	for i := range standings {
		if lack := availability.Lack(&standings[i], amounts[i], w.calendar.Now); lack != "" {
			w.remark(ids[i].String(), ids[i].String()+" "+lack+", so a shopper would not get this discount")
		}
	}
	return nil
}
