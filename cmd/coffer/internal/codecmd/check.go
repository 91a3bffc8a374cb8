package codecmd

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

type codeCheck struct {
	Code      string            `arg:"" help:"The code, in any spelling."`
	Customer  string            `help:"Customer who wants to redeem the code." placeholder:"ID"`
	Order     string            `help:"Order that would redeem the code; what it holds counts as available." placeholder:"ID"`
	Budget    string            `help:"Refuse the code unless it belongs to this budget." placeholder:"BUDGET"`
	Type      string            `help:"Refuse the code unless it is of this type: coupon or gift-card." enum:",coupon,gift-card" default:"" placeholder:"TYPE"`
	Attribute map[string]string `help:"Other attribute that the order would have, such as address=203.0.113.7; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
}

func (codeCheck) Help() string {
	return `Reports whether an order could redeem the code now, and exits with code 1 if not. It reserves
nothing, but a refused code counts as a failed guess of the customer. The reason for a refusal
is shown to every role except service. For a gift card, it shows the balance, and what unpaid
orders hold beside it.

The check tries the smallest amount, so it rejects the code of a zero-cost benefit if its
budget was funded and is now empty.

Examples:
  coffer code check SAVE20 --customer c-17
  coffer code check sp-7k2m-9qxd --attribute address=203.0.113.7`
}

func (l *codeCheck) Run(c *cli.Context) error {
	req := &cofferv1.CheckCodeRequest{Code: l.Code, OrderId: l.Order, Budget: l.Budget, Attributes: withCustomer(l.Attribute, l.Customer)}
	req.CodeType = cli.CodeType(l.Type)
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CheckCodeResponse, error) {
		return s.CheckCode(ctx, req)
	})
	refusal := res.GetRejection()
	switch {
	case err != nil:
		return err
	case c.JSON, refusal == nil:
		warnIfUnpriced(c, res.GetKind(), res.GetPayload(), res.GetDiscount())
		return c.ShowCheck(res, refusal == nil, func() { printCheck(c, res) })
	case refusal.GetCodeReason() != "":
		reason := ledger.CodeReason(refusal.GetCodeReason())
		return fmt.Errorf("%s: %s (%s); tell the customer only that it is not valid", refusal.GetReason(), reason.Describe(coupon.Mask(l.Code)), reason)
	}
	return c.WithFlagHint(cli.ItemError{Detail: refusal}, refusal)
}

// endsOf says when a code ends, with the amounts if a gift card's balance does not all end at once.
func endsOf(res *cofferv1.CheckCodeResponse) (ends []string) {
	last, explained := res.GetExpireTime(), false
	for _, part := range res.GetExpiring() {
		at := part.GetExpireTime().AsTime()
		endsAll := at.Equal(last.AsTime()) && part.GetAmountMinor() == res.GetBalanceMinor()
		if endsAll || at.After(last.AsTime()) {
			break
		}

		ends = append(ends, terminal.Money(part.GetAmountMinor(), res.GetCurrency())+" at "+terminal.Timestamp(part.GetExpireTime()))
		explained = at.Equal(last.AsTime())
	}

	if last != nil && !explained {
		ends = append(ends, terminal.Timestamp(last))
	}
	return ends
}

func printCheck(c *cli.Context, res *cofferv1.CheckCodeResponse) {
	t := c.Table([]string{"valid", res.GetCodeId()})
	t.Row("budget", res.GetBudget())
	if res.GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD {
		t.Row("balance", terminal.Major(res.GetBalanceMinor(), res.GetCurrency())+" "+res.GetCurrency())
	}
	if held := res.GetHeldMinor(); held > 0 {
		t.Row("held", terminal.Money(held, res.GetCurrency())+" more, by unpaid orders")
	}
	if res.UsesLeft != nil {
		t.Row("uses left", res.GetUsesLeft())
	}
	for _, end := range endsOf(res) {
		t.Row("expires", end)
	}
	if res.GetPayload() != "" {
		t.Row("payload", res.GetPayload())
	}
	if res.GetDiscount() != nil {
		t.Row("discount", discount.Describe(res.GetDiscount(), res.GetCurrency()))
	}
	t.Print()
}
