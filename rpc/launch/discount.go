package launch

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// listPage is the page size with which FindOverrides lists codes and batches.
const listPage = 100

// CheckDiscount returns an InputError for terms that a campaign cannot have. d may be nil.
func CheckDiscount(d *cofferv1.Discount) error {
	if d == nil {
		return nil
	}
	if r := discount.Check(d); r != nil {
		return InputError(r.Reason())
	}
	return nil
}

// OwnPayload returns the payload that a code or a batch stores, and "" for one that it inherits. terms may be nil.
func OwnPayload(terms *cofferv1.CodeTerms) string {
	if terms.GetPayloadInherited() {
		return ""
	}
	return terms.GetPayload()
}

// Unpriced returns a warning if HoldCart refuses a coupon for its terms, and otherwise "". The arguments are the coupon's
// payload, and the discount of the coupon or of its campaign.
func Unpriced(payload string, d *cofferv1.Discount) string {
	const consequence = "so HoldCart refuses the code; a checkout can still price it and call HoldOrder"

	switch {
	case payload != "" && !coupon.IsDiscount(payload):
		return "the code's payload is not a discount that Coffer understands, " + consequence
	case d == nil && discount.OfCode(payload, "") == nil:
		return "neither the code nor its campaign has a discount, " + consequence
	}
	return ""
}

// CodesAPI has the calls that find and clear the payloads of a campaign's codes.
type CodesAPI interface {
	ListCodes(context.Context, *cofferv1.ListCodesRequest) (*cofferv1.ListCodesResponse, error)
	ListCodeBatches(context.Context, *cofferv1.ListCodeBatchesRequest) (*cofferv1.ListCodeBatchesResponse, error)
	UpdateCode(context.Context, *cofferv1.UpdateCodeRequest) (*cofferv1.UpdateCodeResponse, error)
}

// Overrides lists the shared codes and batches whose payloads amend their campaign's discount.
type Overrides struct {
	Shared  []*cofferv1.Coupon
	Batches []*cofferv1.CodeBatch
}

// FindOverrides returns the overrides of a campaign, without those that are revoked or have expired.
func FindOverrides(ctx context.Context, api CodesAPI, budget string) (o Overrides, err error) {
	if o.Shared, err = sharedWithPayload(ctx, api, budget); err != nil {
		return o, err
	}
	o.Batches, err = batchesWithPayload(ctx, api, budget)
	return o, err
}

func sharedWithPayload(ctx context.Context, api CodesAPI, budget string) (found []*cofferv1.Coupon, _ error) {
	for token, more := "", true; more; more = token != "" {
		res, err := api.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: budget, PageSize: listPage, PageToken: token})
		if err != nil {
			return nil, err
		}

		for _, c := range res.GetCoupons() {
			if c.GetKind() != cofferv1.CodeKind_CODE_KIND_SHARED { // the shared ones come first
				return found, nil
			}

			ended := c.GetState() == cofferv1.CodeState_CODE_STATE_REVOKED || c.GetState() == cofferv1.CodeState_CODE_STATE_EXPIRED
			if OwnPayload(c.GetTerms()) != "" && !ended {
				found = append(found, c)
			}
		}
		token = res.GetNextPageToken()
	}
	return found, nil
}

func batchesWithPayload(ctx context.Context, api CodesAPI, budget string) (found []*cofferv1.CodeBatch, _ error) {
	for token, more := "", true; more; more = token != "" {
		res, err := api.ListCodeBatches(ctx, &cofferv1.ListCodeBatchesRequest{Budget: budget, PageSize: listPage, PageToken: token})
		if err != nil {
			return nil, err
		}

		for _, b := range res.GetBatches() {
			if b.GetTerms().GetPayload() != "" && b.GetState() != cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLED {
				found = append(found, b)
			}
		}
		token = res.GetNextPageToken()
	}
	return found, nil
}

// ClearShared removes the payloads of the shared codes, which then give their campaign's discount. It stops at the first
// error, such as a change that needs an approval.
func (o *Overrides) ClearShared(ctx context.Context, api CodesAPI) error {
	for _, c := range o.Shared {
		if _, err := api.UpdateCode(ctx, &cofferv1.UpdateCodeRequest{CodeId: c.GetCodeId(), Payload: new("")}); err != nil {
			return err
		}
	}
	return nil
}
