package ordercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// checkWholeOrder implements Check without a benefit.
func (o *orderRefund) checkWholeOrder(given map[string]bool) error {
	if err := (orderOrBenefitArgs{}).checkScope(given); err != nil {
		return err
	}
	onlyMoney := given["payment-amount"] || given["goodwill"]
	switch partial := given["item"] || given["benefit"]; {
	case o.Given():
		return errors.New("an amount must name its benefit; pass --benefit KEY=AMOUNT")
	case given["fee"] && o.Fee == "":
		return errors.New("--fee is empty")
	case given["goodwill"] && o.Goodwill == "":
		return errors.New("--goodwill is empty")
	case given["goodwill-line"] && o.GoodwillLine == "":
		return errors.New("--goodwill-line is empty")
	case given["goodwill-line"] && !given["goodwill"]:
		return cli.UnusedFlagError("goodwill-line", "with --goodwill")
	case partial && o.All:
		return errors.New("--all can't be used together with --item or --benefit")
	case !partial && !o.All && !o.Undo && !onlyMoney:
		return errors.New("say what to refund; pass --item LINE=UNITS, --benefit KEY=AMOUNT or --all")
	}
	return checkAmountFlag(given, "payment-amount", o.PaymentAmount)
}

// refundOrder executes "coffer order refund" without a benefit.
func (o *orderRefund) refundOrder(ctx context.Context, c *cli.Context, s *cli.Server, lines []*cofferv1.RefundLine) error {
	if err := o.checkUndo(ctx, s); err != nil {
		return err
	}

	amounts, err := o.amounts(ctx, s)
	if err != nil {
		return err
	}

	name := cmp.Or(o.paymentAmountFlag, "--payment-amount")
	flag := amountOfOrder{order: o.Order, payment: o.Payment, flag: name, major: o.PaymentAmount, currency: o.Currency, givesBack: true}
	paymentAmount, _, err := flag.parse(ctx, s)
	if err != nil {
		return err
	}

	fee, err := o.inOrderCurrency(ctx, s, "--fee", o.Fee)
	if err != nil {
		return err
	}
	goodwill, err := o.inOrderCurrency(ctx, s, "--goodwill", o.Goodwill)
	if err != nil {
		return err
	}

	return runOnOrder(ctx, c, s, o.DryRun, s.RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: o.Order, RefundId: o.Refund, Lines: lines, AmountsMinor: amounts, Everything: o.All,
		FeeMinor: fee, GoodwillMinor: goodwill, GoodwillLineId: o.GoodwillLine, Reason: o.Reason, Provisional: o.provisional,
		GiftCardWallets: o.GiftCard, GiftCardNotIssued: o.GiftCardNotIssued, GiftCardOverride: o.GiftCardOverride,
		Undo: o.Undo, PaymentId: o.Payment, PaymentAmountMinor: paymentAmount, CorrelationId: o.Correlation,
	})
}

// inOrderCurrency parses an amount in the currency of the order's total. It returns 0 if the flag is not given.
func (o *orderRefund) inOrderCurrency(ctx context.Context, s *cli.Server, flag, major string) (int64, error) {
	if major == "" {
		return 0, nil
	}

	res, err := s.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: o.Order})
	if err != nil {
		return 0, s.ExplainUnsent("order "+o.Order, err)
	}
	if res.GetOrder().GetCurrency() == "" {
		return 0, cli.Usagef("%s requires an order with priced lines", flag)
	}

	amount, err := terminal.ParseMajor(flag, major, res.GetOrder().GetCurrency())
	if err != nil {
		return 0, cli.Usage(err)
	}
	return amount, nil
}

// amounts parses the values of --benefit, each in the currency of its benefit.
func (o *orderRefund) amounts(ctx context.Context, s *cli.Server) (map[string]int64, error) {
	if len(o.Amounts) == 0 {
		return nil, nil
	}
	res, err := s.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: o.Order})
	if err != nil {
		return nil, s.ExplainUnsent("order "+o.Order, err)
	}
	amounts, currencies := map[string]int64{}, map[string]string{}
	for _, b := range res.GetOrder().GetBenefits() {
		currencies[b.GetBenefitKey()] = b.GetCurrency()
	}
	for _, value := range o.Amounts {
		key, amount, ok := cutLast(value)
		if _, repeated := amounts[key]; !ok || repeated {
			return nil, cli.Usagef("--benefit is %.80q (allowed: KEY=AMOUNT, such as gift=5.00, once for each benefit)", value)
		}
		if currencies[key] == "" {
			return nil, fmt.Errorf("order %s has no benefit %q; it has %q", o.Order, key, slices.Sorted(maps.Keys(currencies)))
		}
		if amounts[key], err = terminal.ParseMajor("--benefit "+key+": the amount", amount, currencies[key]); err != nil {
			return nil, cli.Usage(err)
		}
	}
	return amounts, nil
}

// cutLast splits NAME=VALUE at the last equals sign, because a name may contain one.
func cutLast(s string) (name, value string, found bool) {
	if i := strings.LastIndexByte(s, '='); i >= 0 {
		return s[:i], s[i+1:], true
	}
	return s, "", false
}
