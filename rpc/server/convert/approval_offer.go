package convert

import (
	"cmp"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// CodeOfApproval returns the ID of the code that a request would update, and false if it is about something else.
func CodeOfApproval(m *cofferv1.Approval) (id string, _ bool) {
	for _, v := range m.GetValues() {
		if v.GetField() == "code_id" && m.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_LIMIT {
			return v.GetValue(), true
		}
	}
	return "", false
}

// offersOf returns the sentence of the campaign or the code that a request is about, and the one that it asks for, if that
// differs.
func offersOf(r *approval.Request, subject store.Subject) (now, requested string) {
	c, campaign := &r.Command, subject.Budget

	switch {
	case campaign == nil || campaign.Kind != ledger.KindPromotion:
	case subject.Code != nil:
		now = codeOffer(subject.Code.Terms, campaign)
		requested = codeOffer(termsAfter(subject.Code.Terms, coupons.ProposalOf(r)), campaign)
	case c.Op.OnBudget():
		now = campaignOffer(&campaign.Policy, campaign.Currency)
		requested = campaignOffer(policyAfter(campaign.Policy, c), campaign.Currency)
	}

	if requested == now {
		return now, ""
	}
	return now, cmp.Or(requested, discount.None)
}

// campaignOffer returns "" for a campaign without a discount.
func campaignOffer(p *ledger.Policy, currency string) string {
	if p.Discount == "" {
		return ""
	}

	// A later release may have stored terms that this one cannot describe.
	return cmp.Or(discount.Describe(discount.OfCampaign(p), currency), p.Discount) + discount.Schedule(p.Starts, p.Ends)
}

// policyAfter returns p with those changes of a command that its offer shows.
func policyAfter(p ledger.Policy, c *ledger.Command) *ledger.Policy {
	if c.Changes&ledger.ChangeDiscount != 0 {
		p.Discount, p.Automatic = c.Policy.Discount, c.Policy.Automatic
	}
	if c.Changes&ledger.ChangeStarts != 0 {
		p.Starts = c.Policy.Starts
	}
	if c.Changes&ledger.ChangeEnds != 0 {
		p.Ends = c.Policy.Ends
	}
	return &p
}

// codeOffer returns "" if neither the code nor its campaign has a discount. The code works while both are open.
func codeOffer(t coupon.Terms, campaign *ledger.Budget) string {
	p := &campaign.Policy
	offer := discount.Describe(discount.OfCode(t.Payload, p.Discount), campaign.Currency)

	switch {
	case offer == "" && t.Payload == "":
		return ""
	case offer == "":
		offer = "what your checkout makes of the payload " + t.Payload
	}

	starts, ends := p.Starts, p.Ends
	if t.Starts.After(starts) {
		starts = t.Starts
	}
	if endsFirst(t.Ends, ends) {
		ends = t.Ends
	}
	return offer + discount.Schedule(starts, ends)
}

// endsFirst compares two ends, of which a zero one never comes.
func endsFirst(end, other time.Time) bool {
	return !end.IsZero() && (other.IsZero() || end.Before(other))
}

// termsAfter returns t with those changes of a proposal that its offer shows.
func termsAfter(t coupon.Terms, p *coupons.Proposal) coupon.Terms {
	t.Payload = *cmp.Or(p.Payload, &t.Payload)
	t.Starts = *cmp.Or(p.Starts, &t.Starts)
	t.Ends = *cmp.Or(p.Ends, &t.Ends)
	return t
}
