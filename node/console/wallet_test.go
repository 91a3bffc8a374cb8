package console_test

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// useWallet gives the wallet "team" a trial of 900, a pack of 5,000 and 24 days of held and settled work, which costs 3
// times its day. 870 of the trial expire, and 40 go to the wallet "lab".
func (w *world) useWallet() {
	team := ledger.ParseBudget(tenant, "team")
	for _, name := range []string{"team", "lab"} {
		w.Must(ledger.Command{Op: ledger.OpCreate, Budget: ledger.ParseBudget(tenant, name), Kind: ledger.KindWallet, Currency: "CREDIT"})
	}
	w.Must(
		ledger.Command{Op: ledger.OpFund, Budget: team, ID: "trial", Amount: 900, Currency: "CREDIT", TTL: 108 * time.Hour, Terms: &ledger.Terms{Free: true}},
		ledger.Command{Op: ledger.OpFund, Budget: team, ID: "pack", Amount: 5000, Currency: "CREDIT", Priority: 5},
	)

	for day := int64(1); day <= 24; day++ {
		w.Clock.Advance(24 * time.Hour)
		key := ledger.ChargeKey(tenant, fmt.Sprint("call-", day))
		attributes := []ledger.Attribute{{Name: "member", Value: "ann"}, {Name: "model", Value: "large"}}
		w.Must(
			ledger.Command{Op: ledger.OpHold, Key: key, Budget: team, Amount: 100, Currency: "CREDIT", TTL: time.Hour, Attributes: attributes},
			ledger.Command{Op: ledger.OpSettle, Key: key, Amount: 3 * day},
		)
	}
	w.Must(ledger.Command{Op: ledger.OpTransferCredits, Budget: team, ID: "share", Amount: 40, Currency: "CREDIT", Terms: &ledger.Terms{Into: "lab"}})
}

var nextPageLink = regexp.MustCompile(`href="([^"#]*)[^"]*" rel="next"`)

func TestWalletPage(t *testing.T) {
	w := newWorld(t, access.Support)
	at := serve(t, w.node(t))
	w.useWallet()
	b := newBrowser(t, at)
	b.login(w.tokens["support"], "")

	p := b.open("wallet?id=team")
	p.has(t, "<dt>Granted</dt><dd>5,860", "of which 870 expired", "<dt>Spent in 25 days</dt><dd>900", "<dt>Busiest day</dt><dd>72", "transfer to", ">call-11<")
	p.lacks(t, ">call-10<", "<td>hold")
	if bars := strings.Count(p.body, `<rect class="bar-spent"`); bars != 24 {
		t.Errorf("the chart has %d bars, want 24", bars)
	}
	if strings.Index(p.body, ">call-24<") > strings.Index(p.body, ">call-23<") {
		t.Error("the newest charge is not listed first")
	}

	older := b.open(html.UnescapeString(nextPageLink.FindStringSubmatch(p.body)[1]))
	older.has(t, ">call-10<", "<td>expired", "<td>grant")
	older.lacks(t, ">call-11<", `rel="next"`)

	b.open("wallet?id=team&rows=entries").has(t, "<td>hold", "<td>settle")
	b.open("wallet?id=lab").has(t, "transfer from", "<dt>Granted</dt><dd>40")
	b.open("wallets").lacks(t, "Granted") // the list has no expired credits, so it would say 4,990
	b.open("customer?id=team").lacks(t, "Check its spelling")
	b.open("goodwill?id=new").has(t, `name="currency" value="CREDIT"`, "<details><summary>More options")
	b.open("wallet?id=lab").lacks(t, "Usage by day")

	third := storetest.Start.AddDate(0, 0, 3).Format(time.DateOnly)
	b.open("wallet?id=team&from="+third+"&to="+third).has(t, "<dt>Spent in 1 day</dt><dd>9", `opening balance<td><td class="num">5,891`)
}
