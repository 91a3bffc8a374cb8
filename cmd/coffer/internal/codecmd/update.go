package codecmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type codeUpdate struct {
	changedCode `embed:""`
	Uses        *int64    `help:"Maximum uses, including those so far." placeholder:"N" range:"0 or more" xor:"uses"`
	Unlimited   bool      `help:"Allow any number of uses." xor:"uses"`
	PerCustomer *int64    `help:"Maximum uses by one customer; without --customer, 0 removes it." placeholder:"N" range:"0 or more"`
	Customer    string    `help:"Apply --per-customer only to this customer." placeholder:"ID"`
	Starts      time.Time `help:"When the code becomes valid (RFC 3339)." placeholder:"TIME"`
	Ends        time.Time `help:"When the code expires (RFC 3339)." placeholder:"TIME" xor:"ends"`
	Forever     bool      `help:"Remove the end." xor:"ends"`

	discountFlags `embed:""`
	Payload       *string `help:"Any text up to 1 KiB for your own pricing, or the whole discount as JSON. With \"\", the code gives its campaign's discount again." placeholder:"TEXT" xor:"percent,amount-off,free-shipping,minimum,cap"`
}

func (codeUpdate) Help() string {
	return `The code keeps its counts and whatever you do not name. Orders keep what they hold, even beyond
a lowered maximum. A later end revives an expired code. A customer's uses are counted only while
the code has a maximum per customer, which for a unique code must be below its uses. Approval
rules for "limit" apply, and to a change of the discount also those for "update".

A shared code of a shared budget changes in all regions. --uses is then their total, and the
output shows this region's part. A higher total waits until every region has confirmed it.

Examples:
  coffer code update SAVE20 --uses 1000 --ends 2099-03-31T00:00:00Z
  coffer code update SAVE20 --per-customer 2 --customer c-17`
}

func (l *codeUpdate) Run(c *cli.Context) error {
	req := &cofferv1.UpdateCodeRequest{
		Uses: l.Uses, UsesPerCustomer: l.PerCustomer, Payload: l.Payload,
		StartTime: cli.OptionalTime(l.Starts), EndTime: cli.OptionalTime(l.Ends), Forever: l.Forever,
	}
	if l.isGiven() {
		stored, amended, err := l.amendStored(c, l.codeArg)
		if err != nil {
			return err
		}
		req.ExpectedPayload, req.Payload = &stored, &amended
	}
	if l.Unlimited {
		req.Uses = new(int64(coupon.Unlimited))
	}
	if l.Customer != "" && req.Uses != nil {
		c.Notef("warning: the maximum of uses is that of all customers together\n")
	}
	if l.Customer != "" {
		subject := map[string]string{ledger.CustomerAttribute: l.Customer}
		req.UsesPerCustomer, req.Exceptions = nil, []*cofferv1.LimitException{{Attributes: subject, Max: l.PerCustomer}}
	}
	return l.update(c, req)
}

// Check requires something to change.
func (l *codeUpdate) Check(given map[string]bool) error {
	if given["customer"] && (l.Customer == "" || l.PerCustomer == nil) {
		return errors.New("--customer needs an ID, and that customer's maximum as --per-customer")
	}
	for _, flag := range []string{"starts", "ends", "forever", "payload", "percent", "amount-off", "free-shipping", "minimum", "cap"} {
		if given["customer"] && given[flag] {
			return fmt.Errorf("--%s cannot apply to one customer; leave out --customer to change the code for everyone", flag)
		}
	}
	if *l == (codeUpdate{changedCode: l.changedCode}) {
		return errors.New("nothing to change; pass --uses, --ends or --percent, for example")
	}
	return nil
}

// changedCode identifies the code to change.
type changedCode struct {
	codeArg         `embed:""`
	cli.ConfirmFlag `embed:""`
}

func (a changedCode) update(c *cli.Context, req *cofferv1.UpdateCodeRequest) error {
	req.CodeId, req.Code = a.idOrText()
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.UpdateCodeResponse, error) {
		return s.UpdateCode(ctx, req)
	})
	if req.Payload != nil {
		warnIfCouponUnpriced(c, res.GetCoupon())
	}
	return showSharedChange(c, a.ConfirmFlag, res, err)
}

type codePause struct {
	changedCode `embed:""`
}

func (codePause) Help() string {
	return `An order that holds the code can still commit, but cannot raise its amount.

Example:
  coffer code pause SAVE20`
}

func (l *codePause) Run(c *cli.Context) error {
	return l.update(c, &cofferv1.UpdateCodeRequest{Paused: new(true)})
}

type codeResume struct {
	changedCode `embed:""`
}

func (codeResume) Help() string {
	return `Example:
  coffer code resume SAVE20`
}

func (l *codeResume) Run(c *cli.Context) error {
	return l.update(c, &cofferv1.UpdateCodeRequest{Paused: new(false)})
}

// batchArg identifies the batch to change.
type batchArg struct {
	Batch    string `arg:"" help:"ID of the batch."`
	waitFlag `embed:""`
}

func (a batchArg) update(c *cli.Context, req *cofferv1.UpdateCodeBatchRequest) error {
	req.BatchId = a.Batch
	return a.runBatch(c, func(s *cli.Server) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.UpdateCodeBatch, req)
		return res.GetBatch(), err
	}, cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED)
}

type batchUpdate struct {
	batchArg `embed:""`
	NoClaims bool `help:"Take the unclaimed codes out of the stock. They stay valid." xor:"claims"`
	Claims   bool `help:"Put them back." xor:"claims"`
}

func (batchUpdate) Help() string {
	return `Example:
  coffer code batch update flyers --no-claims`
}

func (l *batchUpdate) Run(c *cli.Context) error {
	return l.update(c, &cofferv1.UpdateCodeBatchRequest{NoClaims: &l.NoClaims})
}

// Check requires something to change.
func (l *batchUpdate) Check(map[string]bool) error {
	if l.Claims == l.NoClaims {
		return errors.New("pass either --no-claims or --claims")
	}
	return nil
}

type batchPause struct {
	batchArg `embed:""`
}

func (batchPause) Help() string {
	return `The codes can be neither redeemed nor claimed. Pausing takes about as long as generating them
did; to stop all orders at once, freeze the budget.

Example:
  coffer code batch pause flyers`
}

func (l *batchPause) Run(c *cli.Context) error {
	return l.update(c, &cofferv1.UpdateCodeBatchRequest{Paused: new(true)})
}

type batchResume struct {
	batchArg `embed:""`
}

func (batchResume) Help() string {
	return `A code that was paused by itself stays paused.

Example:
  coffer code batch resume flyers`
}

func (l *batchResume) Run(c *cli.Context) error {
	return l.update(c, &cofferv1.UpdateCodeBatchRequest{Paused: new(false)})
}
