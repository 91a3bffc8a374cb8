//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// python is the interpreter for which Debian installs aiohttp.
	python = "/usr/bin/python3"

	// Every order takes one cent of its budget. Those of floodBudget are compared only in total, and send no events.
	saleBudget  = "SALE"
	floodBudget = "FLOOD"
	currency    = "USD"

	// A caller starts a checkout at this interval, whether or not its earlier ones have ended.
	checkoutInterval = 500 * time.Millisecond
	// holdTTL is the lifetime of the holds that are left to expire.
	holdTTL = 2 * time.Second

	// direct names the caller that bypasses the balancer, and calls a node that no fault hits.
	direct = "direct"
)

// balanced names the callers behind the balancer. All use their client's default settings.
var balanced = []string{"go", "python", "asyncio", "typescript"}

// startCallers begins checkouts and leaves holds to expire, until ctx is done.
func (r *round) startCallers(ctx context.Context) {
	pace := func(caller string, interval time.Duration, start func(order string)) {
		r.pacers.Go(func() {
			for i := 1; ctx.Err() == nil; i++ {
				order := fmt.Sprint(caller, "-", i)
				r.books.begin(caller, order)
				start(order)
				if i == 1 { // so that no backlog builds up while a program starts
					await(order+" to end", func() bool { return !r.books.read().checkouts[order].ended.IsZero() })
				}
				time.Sleep(interval)
			}
		})
	}

	pace("go", checkoutInterval, r.goCaller(hub))
	pace("python", checkoutInterval, r.foreignCaller(python, "bench/drill/caller.py", "threads"))
	pace("asyncio", checkoutInterval, r.foreignCaller(python, "bench/drill/caller.py", "asyncio"))
	pace("typescript", checkoutInterval, r.foreignCaller("node", "bench/drill/caller.mjs"))
	pace(direct, checkoutInterval/2, r.goCaller(r.survivor))

	r.pacers.Go(func() { r.abandonHolds(ctx) })
}

func (r *round) goCaller(to machine) func(order string) {
	c := r.cluster.client(to)
	return func(order string) {
		go func() {
			err := checkOut(c, saleBudget, order, func() { r.books.hold(order) })
			r.books.end(order, err == nil)
		}()
	}
}

// foreignCaller starts a program that checks out each order on its input, and prints "ORDER paid" or "ORDER failed".
// Before that, it prints "ORDER held" if the cart is accepted.
func (r *round) foreignCaller(args ...string) func(order string) {
	cmd := hub.command(append(args, hub.url(apiPort))...)
	cmd.Env = append(os.Environ(), "PYTHONPATH=rpc/python", "PYTHONDONTWRITEBYTECODE=1", "SSL_CERT_FILE="+r.cluster.cert.File, "NODE_EXTRA_CA_CERTS="+r.cluster.cert.File)
	orders := must(cmd.StdinPipe())
	results := bufio.NewScanner(must(cmd.StdoutPipe()))
	check(cmd.Start())

	go func() {
		for results.Scan() {
			order, result, _ := strings.Cut(results.Text(), " ")
			if result == "held" {
				r.books.hold(order)
			} else {
				r.books.end(order, result == "paid")
			}
		}
	}()
	return func(order string) { must(fmt.Fprintln(orders, order)) }
}

func (r *round) abandonHolds(ctx context.Context) {
	c := r.cluster.client(r.survivor)
	for i := 1; ctx.Err() == nil; i++ {
		order, err := c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
			OrderId: fmt.Sprint("abandoned-", i), Revision: 1, Currency: currency, Ttl: durationpb.New(holdTTL),
			Lines:    []*cofferv1.PricedLine{{LineId: "socks", PriceMinor: new(int64(100))}},
			Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: saleBudget, AmountMinor: 1}},
		})
		if err == nil {
			r.books.abandon(order.GetOrderId(), order.GetBenefits()[0].GetExpireTime().AsTime())
		}
		time.Sleep(time.Second)
	}
}

// orderCalls is a *client.Client, or its Orders, whose calls have a deadline.
type orderCalls interface {
	HoldCart(context.Context, *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error)
	CommitOrder(context.Context, *cofferv1.CommitOrderRequest) (*cofferv1.Order, error)
}

// checkOut buys goods of 1.00 with the code of a budget, which has the budget's name. It calls onHeld once the cart is
// accepted.
func checkOut(c orderCalls, budget, order string, onHeld func()) error {
	ctx := context.Background()
	cart, err := c.HoldCart(ctx, &cofferv1.HoldCartRequest{
		OrderId: order, Currency: currency, Codes: []string{budget}, Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(100))}},
	})
	if err != nil {
		return err
	}
	onHeld()

	_, err = c.CommitOrder(ctx, &cofferv1.CommitOrderRequest{
		OrderId: order, Revision: cart.GetRevision(), PaymentId: order, AmountMinor: new(cart.GetDueMinor()), Paid: true,
	})
	return err
}
