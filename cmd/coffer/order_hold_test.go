package main

import (
	"strings"
	"testing"
)

// docs/recipes/checkout.md covers the usual course of a cart.
func TestHoldOrderUsage(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"hold o":                                             "a cart is required",
		"hold o --benefit budget=B,amount=1":                 "must begin with the benefit key",
		"hold o --benefit c,amount=1":                        "requires one of budget, wallet, code",
		"hold o --benefit c,budget=B,wallet=W,amount=1":      "budget cannot be combined with wallet",
		"hold o --benefit c,budget=B,amount=1,up-to=2":       "exactly one of amount, minor, up-to, zero-cost",
		"hold o --benefit c,budget=B,amount=1,50":            `option "50" is unknown`,
		"hold o --benefit c,budget=B,budget=C,amount=1":      "budget is repeated",
		"hold o --benefit c,budget=B,zero-cost=false":        "zero-cost takes no value",
		"hold o --benefit c,budget=B,minor=1.5,currency=BRL": "a whole number of minor units",
		"commit o --amount 1":                                "--amount requires a benefit",
		"commit o c --revision 2":                            "--revision applies to the whole order",
		"release o --attempt 2":                              "--attempt requires a benefit",
	} {
		fails(t, exitUsage, want, strings.Fields("order "+line+" --server http://"+nowhere())...)
	}
	fails(t, exitUsage, "is empty", "order", "release", "o", "", "--server", "http://"+nowhere())
}
