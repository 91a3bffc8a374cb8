package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/long"
)

// Cases open and close as the page about cash on delivery and parcels says.
func TestManualDelivery(t *testing.T) {
	long.Test(t)
	t.Parallel()
	blocks := codeBlocks(readPage(t, "docs/recipes/delivery.md"), "console")
	campaign, dispatch, collect, authorize, giveUpSocks := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]

	const (
		underpaid = "$ coffer case list --severity critical\n…UNDERPAID…\n"
		noCase    = "$ coffer case list --severity critical\nno cases\n"
		refuse    = "$ coffer order return o-1 --refund r-1 --all\n…SUMMER 10.00…gets 0.00 BRL in money…REFUNDED…\n"
	)

	capture := func(amount, id string) string {
		return strings.Join([]string{
			"$ echo created_utc,currency,gross,reporting_category,source_id,payment_intent_id > report.csv",
			"$ echo $(date -u +%F),brl," + amount + ",charge," + id + ",pay-2 >> report.csv",
			"$ coffer statement import report.csv --channel stripe",
			"…" + amount + " BRL…\n",
		}, "\n")
	}
	shoes, socks := capture("54.00", "ch_1"), capture("36.00", "ch_2")

	for name, story := range map[string][]string{
		"cash is collected":               {campaign, dispatch, underpaid, collect, noCase},
		"the parcel is refused":           {campaign, dispatch, underpaid, refuse, noCase},
		"both parcels ship":               {campaign, authorize, shoes, underpaid, socks, noCase},
		"the statement precedes a payout": {campaign, authorize, shoes, underpaid, giveUpSocks, noCase},
		"the statement follows a payout":  {campaign, authorize, giveUpSocks, shoes, noCase},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			serverAfter(t, story...).wantOutput(t, "order owing", "no …")
		})
	}
}
