package blackbox

import (
	"strings"
	"testing"
)

func TestRequireConfirmedFailsUntilAllRegionsHaveTheChange(t *testing.T) {
	t.Parallel()
	eu, us := serve(t, t.TempDir()), serve(t, t.TempDir())
	eu.cli(t, "limit", "create", "first", "--uses", "10", "--all-regions")
	eu.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--region", "eu", "--limit", "first")
	eu.cli(t, "campaign", "fund", "SPRING", "--amount", "1000.00", "--key", "k")
	us.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--region", "us")
	eu.cli(t, "region", "add", "us", "--address", us.url) // us cannot fetch from eu yet

	changes := [][]string{
		{"code", "create", "SPRING", "SAVE20", "--uses", "20", "--all-regions"},
		{"code", "pause", "SAVE20"},
		{"limit", "pause", "first"},
		{"campaign", "freeze", "SPRING", "--key", "stop"},
	}
	for _, args := range changes {
		code, _, stderr := coffer(t, append(args, "--require-confirmed", "--json", "--server", eu.url)...)
		if code != 1 || !strings.Contains(stderr, "not confirmed by us") {
			t.Errorf("%v exits with %d: %s", args, code, stderr)
		}
	}

	us.cli(t, "region", "add", "eu", "--address", eu.url)
	for _, args := range append(changes, []string{"code", "revoke", "SAVE20"}) {
		contains(t, eu.cli(t, append(args, "--require-confirmed")...), "\nconfirmed by region us")
	}
	contains(t, us.cli(t, "code", "get", "SAVE20"), "REVOKED")
	contains(t, us.cli(t, "region", "status"), "funded with 1,000.00 BRL", "limit first", "10 uses")
	contains(t, us.cli(t, "report", "--all-regions"), "in transit", "all", "1,000.00")
}
