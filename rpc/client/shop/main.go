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

const coupon, currency = "coupon", "BRL"

// account is the shop's record of a budget, in cents.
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
		_, err := c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: acct.budget, Currency: currency})
		check(err)
		_, err = c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: acct.budget, Currency: currency, AmountMinor: 200 * int64(orders), IdempotencyKey: acct.budget})
		check(err)
	}
	for n := 1; n <= orders; n++ {
		sell(ctx, c, n, fmt.Sprintf("%s-%d", runID, n), books[n%2])
	}
	for _, acct := range books {
		res, err := c.GetBudget(ctx, acct.budget)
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
	amount := 500 + 25*int64(n%10)
	_, err := c.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: order, BenefitKey: coupon, Budget: acct.budget, AmountMinor: amount, Currency: currency, Ttl: durationpb.New(15 * time.Minute),
	})
	if !applied(ctx, c, err, &cofferv1.ResolveRequest{OrderId: order, BenefitKey: coupon, Operation: cofferv1.Operation_OPERATION_RESERVE}) {
		return // sold without the coupon
	}
	acct.reserved += amount
	if n%8 == 0 {
		return // the customer has not decided yet
	}
	if n%5 == 0 { // the customer abandons the order
		_, err := c.Release(ctx, &cofferv1.ReleaseRequest{OrderId: order, BenefitKey: coupon})
		if applied(ctx, c, err, &cofferv1.ResolveRequest{OrderId: order, BenefitKey: coupon, Operation: cofferv1.Operation_OPERATION_RELEASE}) {
			acct.reserved -= amount
		}
		return
	}
	_, err = c.Commit(ctx, &cofferv1.CommitRequest{OrderId: order, BenefitKey: coupon})
	if !applied(ctx, c, err, &cofferv1.ResolveRequest{OrderId: order, BenefitKey: coupon, Operation: cofferv1.Operation_OPERATION_COMMIT}) {
		return
	}
	acct.reserved -= amount
	acct.committed += amount
	if n%7 == 0 {
		_, err := c.RefundOrder(ctx, &cofferv1.ReverseRequest{OrderId: order, BenefitKey: coupon, RefundId: "r-1", AmountMinor: 200})
		if applied(ctx, c, err, &cofferv1.ResolveRequest{OrderId: order, BenefitKey: coupon, Operation: cofferv1.Operation_OPERATION_REFUND, Id: "r-1"}) {
			acct.refunded += 200
		}
	}
}

// applied reports whether a command took effect. If the outcome is unknown, it calls Resolve, which confirms the
// command or guarantees that it never takes effect.
func applied(ctx context.Context, c *client.Client, err error, resolve *cofferv1.ResolveRequest) bool {
	if client.ReasonOf(err) == ledger.InsufficientBudget {
		return false // the budget is exhausted
	}
	if !errors.Is(err, client.ErrOutcomeUnknown) {
		check(err)
		return true
	}
	res, err := c.Resolve(ctx, resolve)
	check(err)
	return res.GetResolution() == cofferv1.Resolution_RESOLUTION_APPLIED
}

// check exits if err is not nil.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
