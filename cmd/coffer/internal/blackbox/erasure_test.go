package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

func TestErasureSaysWhetherItFoundSomebody(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "c-17", "--currency", "CREDIT")

	contains(t, s.cli(t, "customer", "erase", "c-71", "--id", "typo"), "erasure typo found nobody, and erased nothing")
	contains(t, s.cli(t, "customer", "erasure", "typo", "--json"), "nobody_found")

	// The erasure finds the wallet, although it cannot change the wallet's name.
	contains(t, s.cli(t, "customer", "erase", "c-17", "--id", "wallet"), "erasure wallet is COMPLETED; records changed: 0")
	if out := s.cli(t, "customer", "erasure", "wallet"); strings.Contains(out, "nobody") {
		t.Errorf("the erasure of a wallet's owner says:\n%s", out)
	}
}

func TestErasureReachesTheCountersOfAnAddressInAnyCase(t *testing.T) {
	long.Test(t)
	t.Parallel()
	// A limit from before format 11 has a counter for each spelling.
	s := serveEnv(t, t.TempDir(), []string{"COFFER_EXPIRY_INTERVAL=250ms", "COFFER_CLUSTER_MAX_FORMAT=10"})
	for _, args := range []string{
		"limit create mail --by email --uses 1", "wallet create acme --currency CREDIT --limit mail", "wallet grant acme --amount 9 --key pack",
		"charge create j-1 --wallet acme --amount 1 --attribute email=Ann@X.com",
		"charge create j-2 --wallet acme --amount 1 --attribute email=ANN@x.com",
		"customer erase ann@x.com --by email --id e-1 --ignore-balances",
	} {
		s.cli(t, strings.Fields(args)...)
	}

	if left := s.cli(t, "export", "usage"); strings.Contains(strings.ToLower(left), "ann@") {
		t.Errorf("the address is left in:\n%s", left)
	}

	// The limit would refuse these if it still had the counters.
	s.cli(t, strings.Fields("charge create j-3 --wallet acme --amount 1 --attribute email=Ann@X.com")...)
	s.cli(t, strings.Fields("charge create j-4 --wallet acme --amount 1 --attribute email=ANN@x.com")...)
}

func TestErasureDoesNotPassForOneOfAllRegions(t *testing.T) {
	long.Test(t)
	t.Parallel()
	us, eu := serve(t, t.TempDir()), serve(t, t.TempDir())
	us.cli(t, "region", "add", "eu", "--address", eu.url)
	for _, s := range []*served{us, eu} {
		s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
		s.cli(t, "code", "create", "SPRING", "--customer", "c-17", "--key", "welcome")
	}
	otherRegion := "region eu, at " + eu.url

	fails(t, exitFailed, otherRegion, "customer", "erase", "c-17", "--id", "T-1", "--server", us.url)
	fails(t, exitFailed, "does not exist", "customer", "erasure", "T-1", "--server", us.url)
	contains(t, us.cli(t, "customer", "export", "c-17"), `"code"`, otherRegion)

	contains(t, us.cli(t, "customer", "erase", "c-17", "--id", "T-1", "--this-region"), "COMPLETED; records changed: 1", "not reached: "+otherRegion)
	fails(t, exitFailed, "has nothing about", "customer", "export", "c-17", "--server", us.url)
	contains(t, eu.cli(t, "customer", "export", "c-17"), `"code"`)
}
