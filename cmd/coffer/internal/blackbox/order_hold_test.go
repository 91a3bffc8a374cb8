package blackbox

import (
	"strings"
	"testing"
)

// docs/recipes/checkout.md covers the usual course of a cart.
func TestHoldOrderUsage(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"hold o":                                                            "a cart is required",
		"hold o --benefit budget=B,amount=1":                                "must begin with the benefit key",
		"hold o --benefit c,amount=1":                                       "requires one of budget, wallet, code",
		"hold o --benefit c,budget=B,wallet=W,amount=1":                     "budget cannot be combined with wallet",
		"hold o --benefit c,budget=B,amount=1,up-to=2":                      "exactly one of amount, minor, up-to, zero-cost",
		"hold o --benefit c,budget=B,amount=1,50":                           `option "50" is unknown`,
		"hold o --benefit c,budget=B,budget=C,amount=1":                     "budget is repeated",
		"hold o --benefit c,budget=B,zero-cost=false":                       "zero-cost takes no value",
		"hold o --benefit c,budget=B,minor=1.5,currency=BRL":                "a whole number of minor units",
		"hold o --up-to-total 1 --benefit c,budget=B,amount=1,currency=BRL": "--up-to-total requires a --benefit with up-to",
		"hold o --up-to-total 0 --benefit c,budget=B,up-to=1,currency=BRL":  "allowed: more than 0",
		"commit o c --paid":                                                 "--paid applies to the whole order",
		"commit o --amount 1":                                               "--amount requires a benefit",
		"commit o c --revision 2":                                           "--revision applies to the whole order",
		"release o --attempt 2":                                             "--attempt requires a benefit",
	} {
		fails(t, exitUsage, want, strings.Fields("order "+line+" --server http://"+nowhere())...)
	}
	fails(t, exitUsage, "is empty", "order", "release", "o", "", "--server", "http://"+nowhere())
}

// The command line learns the currency of gift cards from the server, even of one that the total leaves out.
func TestGiftCardsShareATotal(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	run := func(line string) string { return untimed(s.cli(t, strings.Fields(line)...)) }
	for _, card := range []string{"A", "B"} {
		run("wallet create " + card + " --currency BRL")
		run("wallet grant " + card + " --amount 50 --key " + card)
		run("code create " + card + " GIFT-CARD-" + card)
	}
	const cards = " --total 100 --benefit a,code=GIFT-CARD-A,type=gift-card,up-to=70 --benefit b,code=GIFT-CARD-B,type=gift-card,up-to=70"
	contains(t, run("order hold o --revision 1 --up-to-total 40.5"+cards), "40.50")
	contains(t, run("order hold o --revision 1 --up-to-total 40.5"+cards), "already done")
	contains(t, run("order hold o --revision 2 --up-to-total 70"+cards), "50.00", "20.00")
	contains(t, run("code check GIFT-CARD-A --order o"), "valid")
}
