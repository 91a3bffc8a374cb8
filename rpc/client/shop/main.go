// Command shop is an example shop whose coupons are funded by Coffer budgets. It keeps its own books and compares
// them with the ledger at the end. It exits with status 1 if they differ.
//
//	go run github.com/coffer-ledger/coffer/rpc/client/shop [URL] [ORDERS]
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	currency = "BRL"
	deadline = 20 * time.Second // of each call, with its retries
)

// account is the shop's record of a budget, in cents. The budget's name is also its coupon code.
type account struct {
	budget                        string
	reserved, committed, refunded int64
}

func main() {
	url, orders := "http://127.0.0.1:7420", 50
	_, _ = fmt.Sscan(strings.Join(os.Args[1:], " "), &url, &orders) // missing arguments keep their defaults
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	c := client.New(url)
	runID := rand.Text()[:8]
	books := []*account{{budget: "SPRING-" + runID}, {budget: "WELCOME-" + runID}}
	for _, acct := range books {
		_, err := call(ctx, c.CreateBudget, &cofferv1.CreateBudgetRequest{Budget: acct.budget, Currency: currency})
		check(err)
		_, err = call(ctx, c.FundBudget, &cofferv1.FundBudgetRequest{Budget: acct.budget, Currency: currency, AmountMinor: 200 * int64(orders), IdempotencyKey: acct.budget})
		check(err)
		_, err = call(ctx, c.CreateCode, &cofferv1.CreateCodeRequest{Budget: acct.budget, Code: acct.budget})
		check(err)
	}
	for n := 1; n <= orders; n++ {
		sell(ctx, c, n, fmt.Sprintf("%s-%d", runID, n), books[n%2])
	}
	for _, acct := range books {
		res, err := call(ctx, c.GetBudget, acct.budget)
		check(err)
		balances := res.GetBudget().GetBalances()
		inLedger := account{acct.budget, balances.GetReservedMinor(), balances.GetCommittedMinor(), balances.GetReversedMinor()}
		fmt.Printf("%s: reserved %d, committed %d, refunded %d\n", inLedger.budget, inLedger.reserved, inLedger.committed, inLedger.refunded)
		if *acct != inLedger {
			check(fmt.Errorf("  but the shop's records show reserved %d, committed %d, refunded %d", acct.reserved, acct.committed, acct.refunded))
		}
	}
}

// sell processes order number n, with a coupon if the budget allows. The number decides what the simulated customer
// does.
func sell(ctx context.Context, c *client.Client, n int, order string, acct *account) {
	socks := &cofferv1.PricedLine{LineId: "socks", PriceMinor: 2000}
	shoes := &cofferv1.PricedLine{LineId: "shoes", PriceMinor: 3000 + 250*int64(n%10)}
	discount := discountOn(socks, shoes)
	code, err := call(ctx, c.CheckCode, &cofferv1.CheckCodeRequest{Code: acct.budget, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, OrderId: order})
	check(err)
	var due *int64
	if code.GetValid() {
		due = hold(ctx, c, order, 1, acct.budget, socks)
	}
	if due != nil {
		due = hold(ctx, c, order, 2, acct.budget, socks, shoes)
	}
	switch {
	case due == nil: // sold without the coupon
	case n%8 == 0: // the card is declined, and the customer may try again
		acct.reserved += discount
	case n%5 == 0: // the customer cancels
		_, err := call(ctx, c.ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: order, Revision: 2})
		check(err)
	default:
		paid, err := call(ctx, c.CommitOrder, &cofferv1.CommitOrderRequest{
			OrderId: order, Revision: 2, PaymentId: "pay-" + order, AmountMinor: due, Paid: true,
		})
		check(err)
		if paid.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
			check(fmt.Errorf("do not ship %s: %s", order, paid.GetVerdict()))
		}
		acct.committed += discount
		if n%7 == 0 {
			payOut(ctx, c, order, returnSocks(ctx, c, order))
			acct.refunded += discountOn(socks)
		}
	}
}

// discountOn returns 10% of the lines' price.
func discountOn(lines ...*cofferv1.PricedLine) int64 {
	var price int64
	for _, line := range lines {
		price += line.GetPriceMinor()
	}
	return price / 10
}

// hold sends the whole cart, and returns what is due if it is held.
func hold(ctx context.Context, c *client.Client, order string, revision uint64, code string, lines ...*cofferv1.PricedLine) *int64 {
	coupon := &cofferv1.CartBenefit{BenefitKey: "coupon", Code: code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: discountOn(lines...)}
	cart, err := call(ctx, c.HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: revision, Currency: currency, Ttl: durationpb.New(15 * time.Minute),
		Lines: lines, Benefits: []*cofferv1.CartBenefit{coupon},
	})
	if client.ReasonOf(err) != ledger.InsufficientBudget && !errors.Is(err, client.ErrOutcomeUnknown) {
		check(err)
		return cart.DueMinor // the getter would turn an absent amount into 0
	}
	// This returns the earlier revision's hold, and blocks this one if it is still in flight.
	_, err = call(ctx, c.ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: order, Revision: revision})
	check(err)
	return nil
}

// returnSocks returns one line, and says what is owed. If no response arrives, the order shows whether the return took
// effect.
func returnSocks(ctx context.Context, c *client.Client, order string) int64 {
	returned, err := call(ctx, c.RefundWholeOrder, &cofferv1.RefundOrderRequest{
		OrderId: order, RefundId: "r-1", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}},
	})
	if !errors.Is(err, client.ErrOutcomeUnknown) {
		check(err)
		return returned.GetOwedMinor()
	}

	found, getErr := call(ctx, c.GetOrder, &cofferv1.GetOrderRequest{OrderId: order})
	if len(found.GetRefunds()) == 0 {
		check(errors.Join(err, getErr))
	}
	return found.GetOrder().GetOwedMinor()
}

// payOut reports the bank's refund, after which nothing is owed.
func payOut(ctx context.Context, c *client.Client, order string, amount int64) {
	after, err := call(ctx, c.RefundWholeOrder, &cofferv1.RefundOrderRequest{
		OrderId: order, RefundId: "re_1", PaymentId: "pay-" + order, PaymentAmountMinor: &amount,
	})
	check(err)
	if after.GetOwedMinor() != 0 || after.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		check(fmt.Errorf("a payout of %d does not settle %s", amount, order))
	}
}

// call gives one call its own deadline, so that a call that runs out of time leaves some for the call that recovers.
func call[Req, Res any](ctx context.Context, method func(context.Context, Req) (Res, error), req Req) (Res, error) {
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()
	return method(ctx, req)
}

// check exits if err is not nil.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
