package blackbox

import (
	"strings"
	"testing"
)

// The dry run of a repair shows the effect on limits and the event that would be emitted.
func TestDryRunShowsLimitsAndEvents(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	run := func(args string) string {
		return strings.Join(strings.Fields(s.cli(t, strings.Fields(args)...)), " ")
	}
	run("limit create thrice --by customer --uses 3")
	run("campaign create SUMMER --currency BRL --limit thrice")
	run("campaign fund SUMMER --amount 100")
	const voucher = " --budget SUMMER --amount 30.00 --attribute customer=c-17 --quote testdata/basket.json"
	run("order reserve o-31 first" + voucher)
	run("order commit o-31 first")
	run("order reserve o-31 second" + voucher)
	_, found, _ := coffer(t, "reconcile", "--orders", "testdata/orders.csv", "--grace", "0s", "--server", s.url)
	contains(t, found, "HELD_TWICE/o-31/second")
	contains(t, run("case repair HELD_TWICE/o-31/second --dry-run"), "thrice customer=c-17 1 use 2 uses 3 uses", "it would emit 1 event: coffer.reservation.released.v1")
}
