package launch

import (
	"context"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Codes describes new codes of a campaign.
type Codes struct {
	// Shared is the text of a shared code, or empty. Unique is the number of single-use codes to generate.
	Shared  string
	Unique  int64
	Payload string
	// HadShared is set by Create if the campaign had the shared code already.
	HadShared bool

	// own is the shared code, if the campaign has it already.
	own   *cofferv1.Coupon
	start *timestamppb.Timestamp
}

// Payload returns the payload of a discount, or "" if the discount is empty.
func Payload(d coupon.Discount) (string, error) {
	if d == (coupon.Discount{}) {
		return "", nil
	}
	if err := d.Check(); err != nil {
		return "", InputError(err.Error())
	}
	if d.Amount > 0 && d.Cap > 0 {
		return "", InputError("a fixed amount cannot have a cap")
	}

	return d.Payload(), nil
}

// Check rejects a discount without a code, and a shared code that another budget has. It only reads.
func (c *Codes) Check(ctx context.Context, api API, budget string, now time.Time) error {
	if c.Shared == "" {
		if c.Unique == 0 && c.Payload != "" {
			return InputError("a discount belongs to a code; enter a shared code or a number of single-use codes")
		}
		return nil
	}

	res, err := api.GetCode(ctx, &cofferv1.GetCodeRequest{Code: c.Shared})
	if connect.CodeOf(err) == connect.CodePermissionDenied { // a restricted key sees only its own codes, so Create decides
		return nil
	}
	if err != nil {
		return ignoreNotFound(err)
	}

	other := res.GetCoupon()
	if other.GetBudget() == budget {
		c.own, c.start = other, other.GetTerms().GetStartTime()
	}

	ended := other.GetState() == cofferv1.CodeState_CODE_STATE_REVOKED ||
		other.GetExpireTime() != nil && other.GetExpireTime().AsTime().Before(now)
	switch {
	case ended && other.GetKind() == cofferv1.CodeKind_CODE_KIND_SHARED:
		// The start tells this request from a repetition of the one that created the old code.
		c.start = timestamppb.New(now)
	case c.own == nil:
		return InputError("the code already belongs to " + other.GetBudget() + "; choose another code, or revoke that one first")
	}
	return nil
}

// Existing returns the shared code if Check has found that the campaign has it already, and otherwise nil.
func (c *Codes) Existing() *cofferv1.Coupon { return c.own }

// Create creates codes that have passed Check. The single-use codes are generated in the background, as the given batch.
func (c *Codes) Create(ctx context.Context, api API, budget, batch string) (err error) {
	if c.Shared != "" {
		terms := &cofferv1.CodeTerms{Payload: c.Payload, StartTime: c.start}
		var res *cofferv1.CreateCodeResponse
		res, err = api.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget, Code: c.Shared, Kind: cofferv1.CodeKind_CODE_KIND_SHARED, Terms: terms})
		c.HadShared = res.GetReplayed()
	}
	if c.Unique > 0 && err == nil {
		terms := &cofferv1.CodeTerms{Payload: c.Payload}
		_, err = api.GenerateCodes(ctx, &cofferv1.GenerateCodesRequest{Budget: budget, BatchId: batch, Count: c.Unique, Terms: terms})
	}
	return err
}
