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
	run("order hold o-31 --revision 1 --total 100 --benefit first,budget=SUMMER,amount=30.00 --attribute customer=c-17")
	file := csvFile(t, "order_id,state,paid,refunded,benefit,currency\no-31,CANCELLED,0.00,0.00,30.00,BRL\n")
	_, found, _ := coffer(t, "reconcile", "--orders", file, "--grace", "0s", "--server", s.url)
	contains(t, found, "ORPHAN_HOLD/o-31/first")
	contains(t, run("case repair ORPHAN_HOLD/o-31/first --dry-run"), "thrice customer=c-17 2 uses 3 uses 3 uses", "it would emit 1 event: coffer.reservation.released.v1")
}
