package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// Cases open and close as the page about cash on delivery and parcels says.
func TestManualDelivery(t *testing.T) {
	long.Test(t)
	t.Parallel()
	blocks := codeBlocks(readPage(t, "docs/recipes/delivery.md"), "console")
	campaign, dispatch, collect, invoice, authorize, giveUpSocks := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4], blocks[5]

	const (
		noCase    = "$ coffer case list\nno cases\n"
		collected = "$ coffer order to-collect\nno order has money to collect\n"
		refuse    = "$ coffer order return o-1 --refund r-1 --all\n…SUMMER 10.00…gets 0.00 BRL in money…REFUNDED…\n"
		awaits36  = "$ coffer order to-collect\n…o-4 … 36.00…\n"
		bounce    = "$ coffer order reverse-payment o-2 --payment transfer-1 --reversal back --wallets keep\n…to collect: 180.00 BRL…UNDERPAID by 90.00…\n"
		underpaid = "$ coffer case list --severity critical\n…UNDERPAID…\n"
	)

	// The help of "coffer order commit" has these steps, for a parcel that has left without a date.
	const lateDate = "$ coffer order cart o-3 --currency BRL --item shoes=100.00 --code SAVE10\n" +
		"$ coffer order commit o-3 --revision 1 --paid --payment placed-3 --payment-amount 0\n" +
		"$ coffer order commit o-3 --revision 1 --collect-by 14d\n…to collect: 90.00 BRL, by …verdict: SHIP, revision 1\n"

	capture := func(amount, id string) string {
		return strings.Join([]string{
			"$ echo created_utc,currency,gross,reporting_category,source_id,payment_intent_id > report.csv",
			"$ echo $(date -u +%F),brl," + amount + ",charge," + id + ",pay-4 >> report.csv",
			"$ coffer statement import report.csv --channel stripe",
			"…" + amount + " BRL…\n",
		}, "\n")
	}
	shoes, socks := capture("54.00", "ch_1"), capture("36.00", "ch_2")

	for name, story := range map[string][]string{
		"cash is collected":               {campaign, dispatch, noCase, collect, collected, noCase},
		"the parcel is refused":           {campaign, dispatch, refuse, collected, noCase},
		"an instalment bounces":           {campaign, invoice, noCase, bounce, underpaid},
		"the date comes late":             {campaign, lateDate, noCase},
		"both parcels ship":               {campaign, authorize, shoes, awaits36, noCase, socks, collected, noCase},
		"the statement precedes a payout": {campaign, authorize, shoes, awaits36, giveUpSocks, collected, noCase},
		"the statement follows a payout":  {campaign, authorize, giveUpSocks, shoes, collected, noCase},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			serverAfter(t, story...).wantOutput(t, "order owing", "no …")
		})
	}
}
