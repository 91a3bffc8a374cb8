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
	"slices"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	currency = "BRL"
	deadline = 20 * time.Second // of each call, with its retries
	maxTries = 10               // how often a shopper tries a busy shop

	overloaded = "OVERLOADED"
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
		_, err = call(ctx, c.CreateCode, &cofferv1.CreateCodeRequest{Budget: acct.budget, Code: acct.budget, Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})
		check(err)
	}
	for n := 1; n <= orders; n++ {
		sell(ctx, c.Orders(), n, fmt.Sprintf("%s-%d", runID, n), books[n%2])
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
func sell(ctx context.Context, orders client.Orders, n int, order string, acct *account) {
	req := &cofferv1.HoldCartRequest{
		OrderId: order, Currency: currency, Customer: fmt.Sprint("c-", n), Address: "203.0.113.7", Codes: []string{acct.budget},
		Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(2000))}, {LineId: "shoes", PriceMinor: new(3000 + 250*int64(n%10))}},
	}
	shown := priceCart(ctx, orders, req) // at every view of the cart
	cart := holdCart(ctx, orders, req)   // when the customer goes to pay

	declines := false
	if cart.GetDueMinor() != shown.GetDueMinor() || cart.GetDiscountMinor() != shown.GetDiscountMinor() {
		fmt.Printf("The price has changed from %d to %d. Do you still want to order?\n", shown.GetDueMinor(), cart.GetDueMinor())
		declines = n%2 == 1
	}

	switch {
	case n%8 == 0: // the customer closes the payment page, and may come back
		acct.reserved += cart.GetDiscountMinor()
	case declines, n%5 == 0: // the customer cancels the order
		_, err := call(ctx, orders.ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: order})
		check(err)
	default:
		paid, err := call(ctx, orders.CommitOrder, &cofferv1.CommitOrderRequest{
			OrderId: order, Revision: cart.GetRevision(), PaymentId: "pay-" + order, AmountMinor: new(cart.GetDueMinor()), Paid: true,
		})
		check(err)
		if paid.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
			check(fmt.Errorf("do not ship %s: %s", order, paid.GetVerdict()))
		}
		acct.committed += cart.GetDiscountMinor()

		if n%7 == 0 {
			payOut(ctx, orders, order, returnSocks(ctx, orders, order))
			acct.refunded += cart.GetLines()[0].GetDiscountMinor()
		}
	}
}

// priceCart returns the price to show, and holds nothing. If the call fails, that is the full price.
func priceCart(ctx context.Context, orders client.Orders, req *cofferv1.HoldCartRequest) *cofferv1.HoldCartResponse {
	price, err := call(ctx, orders.PriceCart, req)
	if err == nil {
		return price
	}

	full := &cofferv1.HoldCartResponse{}
	for _, line := range req.GetLines() {
		full.DueMinor += line.GetPriceMinor()
	}
	return full
}

// holdCart returns the held cart. If no response arrives, it sells at the full price.
func holdCart(ctx context.Context, orders client.Orders, req *cofferv1.HoldCartRequest) *cofferv1.HoldCartResponse {
	cart, err := holdOrWait(ctx, orders, req)
	if errors.Is(err, client.ErrOutcomeUnknown) && client.ReasonOf(err) != overloaded {
		req.Codes, req.Automatic = nil, new(false)
		cart, err = holdOrWait(ctx, orders, req)
	}
	check(err)

	// The hold has the codes' text. A shop with a database stores it apart, to resend it after a restore.
	cart.Hold = nil
	return cart
}

// holdOrWait holds a cart. During a flood, the shopper keeps the codes, and is asked to try again.
func holdOrWait(ctx context.Context, orders client.Orders, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	for tries := 1; ; tries++ {
		cart, err := call(ctx, orders.HoldCart, req)

		var refusal *client.Error
		isBusy := errors.As(err, &refusal) && refusal.Reason() == overloaded
		if !isBusy || tries == maxTries {
			return cart, err
		}

		fmt.Println("Many people are checking out. Please try again in a few seconds.")
		time.Sleep(time.Duration(refusal.Detail.GetRetryAfterMs()) * time.Millisecond)
	}
}

// returnSocks returns one line, and says what that return owes. If no response arrives, the order shows whether the
// return took effect.
func returnSocks(ctx context.Context, orders client.Orders, order string) int64 {
	after, err := call(ctx, orders.RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: order, RefundId: "r-1", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}},
	})
	if !errors.Is(err, client.ErrOutcomeUnknown) {
		check(err)
		return after.GetRefund().GetReturned().GetOwedMinor()
	}

	found, getErr := call(ctx, orders.GetOrder, &cofferv1.GetOrderRequest{OrderId: order})
	i := slices.IndexFunc(found.GetRefunds(), func(r *cofferv1.OrderRefund) bool { return r.GetRefundId() == "r-1" })
	if i < 0 {
		check(errors.Join(err, getErr))
	}
	return found.GetRefunds()[i].GetReturned().GetOwedMinor()
}

// payOut reports the bank's refund, after which nothing is owed.
func payOut(ctx context.Context, orders client.Orders, order string, amount int64) {
	after, err := call(ctx, orders.RefundOrder, &cofferv1.RefundOrderRequest{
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
