package blackbox

import (
	"encoding/csv"
	"io"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// stateCase leads a campaign and its code, or a gift card, into a state. In its commands, NAME is the campaign or wallet, CODE
// is the code, and SOON and LATER are times before and after the clock's advance.
type stateCase struct {
	name  string
	setUp []string
	// payer is the state of the campaign or wallet, and code that of CODE.
	payer, code string
}

const (
	launchFixed   = "campaign create NAME --currency USD --amount-off 15.00 --code CODE --funds "
	launchPercent = "campaign create NAME --currency USD --percent 10 --code CODE --funds "
	withoutCode   = "campaign create NAME --currency USD --amount-off 15.00 --funds 100.00"
	sellCard      = "card sell --wallet NAME --code CODE --currency USD --key NAME --amount "
	holdCode      = "order reserve NAME b --code CODE --budget NAME --currency USD --ttl 100h --amount "
	payCode       = "order commit NAME b"
)

var stateCases = []stateCase{
	{"open", []string{launchFixed + "15.00"}, "OPEN", "ACTIVE"},
	{"unfunded", []string{"campaign create NAME --currency USD --percent 10", "code create NAME CODE"}, "NOT_FUNDED", "NOT_FUNDED"},
	{"scheduled", []string{launchFixed + "100.00 --starts LATER"}, "SCHEDULED", "SCHEDULED"},
	{"started", []string{launchFixed + "100.00 --starts SOON"}, "OPEN", "ACTIVE"},
	{"ended", []string{launchFixed + "100.00 --ends SOON"}, "ENDED", "ENDED"},
	{"frozen", []string{launchFixed + "100.00", "campaign freeze NAME"}, "FROZEN", "FROZEN"},
	{"closed", []string{launchFixed + "100.00", "campaign close NAME"}, "CLOSED", "CLOSED"},

	{"empty", []string{launchPercent + "20.00", holdCode + "20.00", payCode}, "SOLD_OUT", "SOLD_OUT"},
	{"too-little", []string{launchFixed + "20.00", holdCode + "15.00", payCode}, "SOLD_OUT", "SOLD_OUT"},
	{"percentage", []string{launchPercent + "20.00", holdCode + "15.00", payCode}, "OPEN", "ACTIVE"},
	{"no-uses", []string{launchFixed + "100.00 --uses 1", holdCode + "15.00", payCode}, "SOLD_OUT", "SOLD_OUT"},
	{"use-returned", []string{launchFixed + "100.00 --uses 1", holdCode + "15.00", "order release NAME b"}, "OPEN", "ACTIVE"},
	{"limit-of-money", []string{"limit create NAME --amount 10.00 --currency USD", launchFixed + "100.00 --limit NAME"}, "SOLD_OUT", "SOLD_OUT"},
	{"limit-paused", []string{"limit create NAME --uses 0", launchFixed + "100.00 --limit NAME", "limit pause NAME"}, "OPEN", "ACTIVE"},
	{"smaller-code", []string{withoutCode, "campaign defund NAME --amount 95.00", `code create NAME CODE --payload {"amount_minor":200}`}, "SOLD_OUT", "ACTIVE"},

	{"in-stock", []string{withoutCode, "code generate NAME --count 1 --claims"}, "OPEN", "IN_STOCK"},
	{"code-scheduled", []string{withoutCode, "code create NAME CODE --starts LATER"}, "OPEN", "SCHEDULED"},
	{"code-expired", []string{withoutCode, "code create NAME CODE --ends SOON"}, "OPEN", "EXPIRED"},
	{"code-used", []string{withoutCode, "code create NAME CODE --unique", holdCode + "15.00", payCode}, "USED", "USED"},
	{"code-paused", []string{launchFixed + "100.00", "code pause CODE"}, "OPEN", "PAUSED"},
	{"code-revoked", []string{launchFixed + "100.00", "code revoke CODE"}, "OPEN", "REVOKED"},

	{"card-active", []string{sellCard + "50.00"}, "ACTIVE", "ACTIVE"},
	{"card-held", []string{sellCard + "50.00", holdCode + "50.00"}, "HELD", "HELD"},
	{"card-used", []string{sellCard + "50.00", holdCode + "50.00", payCode}, "USED", "USED"},
	{"card-expired", []string{sellCard + "50.00 --expires SOON"}, "EXPIRED", "EXPIRED"},
	{"card-paused", []string{sellCard + "50.00", "code pause CODE"}, "PAUSED", "PAUSED"},
	{"card-revoked", []string{sellCard + "50.00", "code revoke CODE"}, "REVOKED", "REVOKED"},
	{"card-replaced", []string{sellCard + "50.00", "card replace NAME --key new-NAME"}, "ACTIVE", "REPLACED"},
	{"card-frozen", []string{sellCard + "50.00", "campaign freeze NAME"}, "FROZEN", "FROZEN"},
	{"card-merged", []string{sellCard + "50.00", "wallet create own --currency USD", "wallet merge NAME own"}, "CLOSED", "CLOSED"},
	{"card-unfunded", []string{"wallet create NAME --currency USD", "code create NAME CODE"}, "NOT_FUNDED", "NOT_FUNDED"},
	{"card-scheduled", []string{"wallet create NAME --currency USD", "code create NAME CODE", "wallet grant NAME --amount 5.00 --starts LATER"}, "SCHEDULED", "SCHEDULED"},
	// storeWithWaitingCard has sold this card.
	{"card-waiting", nil, "AWAITING_APPROVAL", "AWAITING_APPROVAL"},
}

func (c *stateCase) isCard() bool { return strings.HasPrefix(c.name, "card-") }

// storeWithWaitingCard returns a store with a card that awaits approval, which only a server with tokens can ask for.
func storeWithWaitingCard(t *testing.T) (dir string) {
	t.Helper()
	dir, tokens := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml")
	ana := newToken(t, tokens, "ana", "default", "operator")
	newToken(t, tokens, "ben", "default", "approver")

	s := serveEnv(t, dir, []string{"COFFER_TOKENS=" + tokens})
	s.may(t, ana, strings.Fields("approval policy set fund --above 500.00 --currency USD")...)
	s.mayNot(t, ana, "APPROVAL_REQUIRED", strings.Fields("card sell --wallet card-waiting --currency USD --amount 900.00")...)
	s.end(t)
	return dir
}

// prepare runs the commands, and returns the code.
func (c *stateCase) prepare(t *testing.T, s *served, api *client.Client) *cofferv1.Coupon {
	t.Helper()
	text := "STATE-OF-" + strings.ToUpper(c.name) + "-2468"
	names := strings.NewReplacer("NAME", c.name, "CODE", text,
		"SOON", time.Now().Add(time.Hour).Format(time.RFC3339), "LATER", time.Now().Add(1000*time.Hour).Format(time.RFC3339))

	for _, line := range c.setUp {
		s.runLine(t, names.Replace(line))
	}

	res, err := api.ListCodes(t.Context(), &cofferv1.ListCodesRequest{Budget: c.name})
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(res.GetCoupons(), func(code *cofferv1.Coupon) bool { return code.GetCode() == text })
	return res.GetCoupons()[max(i, 0)]
}

// cellOf returns a column of the first row of a CSV file that has key in a cell.
func cellOf(t *testing.T, file, key, column string) string {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(file, "\ufeff"))).ReadAll()
	if err != nil {
		t.Fatalf("%v:\n%s", err, file)
	}

	row := slices.IndexFunc(rows, func(cells []string) bool { return slices.Contains(cells, key) })
	if row < 0 || !slices.Contains(rows[0], column) {
		t.Fatalf("no %s for %s in:\n%s", column, key, file)
	}
	return rows[row][slices.Index(rows[0], column)]
}

var stateBadge = regexp.MustCompile(`<span class="state [a-z]*">([a-z ]+)</span>`)

// badgeAfter returns the first state that a page shows after marker.
func badgeAfter(t *testing.T, page, marker string) string {
	t.Helper()
	_, rest, _ := strings.Cut(page, marker)
	m := stateBadge.FindStringSubmatch(rest)
	if m == nil {
		t.Fatalf("no state after %s in:\n%s", marker, page)
	}
	return m[1]
}

// stateInRow returns the first state in the row of a command's output that has key as a word.
func stateInRow(t *testing.T, out, key string) string {
	t.Helper()
	for _, row := range slices.Concat(strings.Split(out, "\n"), strings.Split(out, "\n\n")) { // a wide row is printed as a block
		words := strings.Fields(row)
		i := slices.IndexFunc(words, func(word string) bool { return cofferv1.Availability_value["AVAILABILITY_"+word] != 0 })
		if i >= 0 && slices.Contains(words, key) {
			return words[i]
		}
	}
	t.Fatalf("no state of %s in:\n%s", key, out)
	return ""
}

// stateViewer runs commands and opens pages. It keeps their results, because an export waits for its cutoff.
type stateViewer struct {
	*testing.T
	server *served
	seen   map[string]string
}

func (v stateViewer) page(path string) string {
	v.Helper()
	if v.seen["/"+path] == "" {
		v.seen["/"+path] = get(v, v.server.url+"/"+path)
	}
	return v.seen["/"+path]
}

func (v stateViewer) run(line string) string {
	v.Helper()
	if v.seen[line] == "" {
		v.seen[line] = v.server.runLine(v.T, line)
	}
	return v.seen[line]
}

// statesShown returns the state that each page, download and command gives the campaign or wallet, and the code.
func (c *stateCase) statesShown(t *testing.T, v stateViewer, code *cofferv1.Coupon) (payer, ofCode map[string]string) {
	t.Helper()
	const title = `class="title"`
	id := code.GetCodeId()
	linkToCode := "code?id=" + url.QueryEscape(id)

	ofCode = map[string]string{
		"its page":          badgeAfter(t, v.page(linkToCode), title),
		"the page of codes": badgeAfter(t, v.page("codes?id="+c.name), linkToCode),
		"the download":      cellOf(t, v.page("download?dataset=codes"), id, "availability"),
		"export codes":      cellOf(t, v.run("export codes"), id, "availability"),
		"code export":       cellOf(t, v.run("code export "+c.name), id, "availability"),
		"code get":          stateInRow(t, v.run("code get "+id), "state"),
		"code list":         stateInRow(t, v.run("code list "+c.name), code.GetCode()),
	}
	if batch := code.GetBatchId(); batch != "" {
		ofCode["the download of its batch"] = cellOf(t, v.page("download?list=batch&batch="+batch), code.GetCode(), "state")
	}

	if !c.isCard() {
		return map[string]string{
			"its page":      badgeAfter(t, v.page("budget?id="+c.name), title),
			"the list":      badgeAfter(t, v.page("budgets"), ">"+c.name+"</a>"),
			"the overview":  badgeAfter(t, v.page(""), ">"+c.name+"</a>"),
			"the download":  cellOf(t, v.page("download?list=budgets"), c.name, "state"),
			"campaign get":  stateInRow(t, v.run("campaign get "+c.name), c.name),
			"campaign list": stateInRow(t, v.run("campaign list"), c.name),
		}, ofCode
	}

	ofCode["the page of cards"] = badgeAfter(t, v.page("cards"), linkToCode)
	ofCode["card get"] = stateInRow(t, v.run("card get "+c.name), id)
	return map[string]string{
		"its statement":  badgeAfter(t, v.page("wallet?id="+c.name), title),
		"the list":       badgeAfter(t, v.page("wallets"), "wallet?id="+c.name),
		"the download":   cellOf(t, v.page("download?list=wallets"), c.name, "state"),
		"export wallets": cellOf(t, v.run("export wallets"), c.name, "availability"),
		"wallet get":     stateInRow(t, v.run("wallet get "+c.name), c.name),
		"wallet list":    stateInRow(t, v.run("wallet list"), c.name),
	}, ofCode
}

func wantState(t *testing.T, of string, shown map[string]string, want string) {
	t.Helper()
	asName := strings.NewReplacer("USED UP", "USED", " ", "_")
	for where, got := range shown {
		if asName.Replace(strings.ToUpper(got)) != want {
			t.Errorf("%s: %s says %q, want %s", of, where, got, want)
		}
	}
}

func TestEveryStateAgreesWithACart(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := dev(t, io.Discard, "--dir", storeWithWaitingCard(t))
	api := client.New(s.url)
	defer api.Close()

	codes, covered := map[string]*cofferv1.Coupon{}, map[string]bool{"UNSPECIFIED": true}
	for _, c := range stateCases {
		codes[c.name], covered[c.payer], covered[c.code] = c.prepare(t, s, api), true, true
	}
	for name := range cofferv1.Availability_value {
		if !covered[strings.TrimPrefix(name, "AVAILABILITY_")] {
			t.Errorf("no case has %s", name)
		}
	}
	s.runLine(t, "clock advance 2h")

	v := stateViewer{t, s, map[string]string{}}
	for _, c := range stateCases {
		payer, code := c.statesShown(t, v, codes[c.name])
		wantState(t, c.name, payer, c.payer)
		wantState(t, "the code of "+c.name, code, c.code)

		if c.isCard() {
			if spendable := strings.Contains(v.page("wallet?id="+c.name), "Spendable"); spendable != (c.payer == "ACTIVE") {
				t.Errorf("%s: the statement says Spendable: %t", c.name, spendable)
			}
		}

		cart, err := api.HoldCart(t.Context(), &cofferv1.HoldCartRequest{
			OrderId: "cart-" + c.name, Customer: "shopper-" + c.name, Currency: "USD", Codes: []string{codes[c.name].GetCode()},
			Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(40_00))}},
		})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if pays, want := cart.GetDueMinor() < 40_00, c.code == "ACTIVE" || c.code == "IN_STOCK"; pays != want {
			t.Errorf("%s: the code is %s, but a cart of 40.00 costs %d: %v", c.name, c.code, cart.GetDueMinor(), cart.GetRefused())
		}
	}

	if got := cellOf(t, v.run("export codes"), "code-used", "state"); got != "USED" {
		t.Errorf("the export calls a used code %s", got)
	}
}

func TestExportsOfCodesWaitForTheirBatch(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	s.runLine(t, "campaign create IDLE --currency USD --funds 10.00 --percent 10 --code IDLE10")
	s.runLine(t, "campaign create BUSY --currency USD")
	s.runLine(t, "code generate BUSY --count 100000000 --id flyers --no-wait")

	for _, line := range []string{"export codes", "export codes --budget BUSY", "code export BUSY", "code export BUSY --batch flyers"} {
		s.refusesLine(t, line, "BUSY is still getting its codes")
	}
	s.runLine(t, "export codes --budget IDLE", "IDLE10")
	s.runLine(t, "code export IDLE", "IDLE10")
}

func TestGrantShowsTheStateOfACard(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	s.runLine(t, "card sell --wallet stolen --code STOLEN-CARD-2468 --currency USD --key sale --amount 50.00")
	s.runLine(t, "code revoke STOLEN-CARD-2468")
	s.runLine(t, "wallet grant stolen --amount 5.00 --key more", "REVOKED")
}
