package console_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/console"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// sale is the preview of a campaign with a budget of 100 BRL, 2 uses and the code SAVE20 for 20%.
const sale = "create-campaign?id=SALE&amount=100&currency=brl&uses=2&each=1&percent=20&code=SAVE20"

// A campaign with a mistake is explained and creates nothing, whether previewed or posted.
func TestInvalidCampaignCreatesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	b.fill(b.open("create-limit"), "id", "TAKEN-total", "max", "7", "by", "").has(t, "7 uses in total")
	preview := b.open(sale)
	before := len(w.rows())
	for _, tc := range [][3]string{
		{"id", "SPRING", "already exists"},
		{"id", "TAKEN", "The limit TAKEN-total already exists"},
		{"id", "a/b/c", "role=\"alert\""},
		{"currency", "B$L", "role=\"alert\""},
		{"amount", "0", "The amount is 0"},
		{"uses", "-1", "The number of uses is \"-1\""},
		{"codes", "many", "The number of single-use codes"},
		{"code", "hel-lo", "already belongs to WELCOME"},
		{"code", "--", "must not be empty"},
		{"until", "2020-01-01T00:00", "must end in the future"},
		{"zone", "Mars/Olympus", "is unknown"},
	} {
		p := b.fill(preview, tc[0], tc[1])
		if p.has(t, tc[2], ">Preview<"); p.status != http.StatusBadRequest {
			t.Errorf("%s=%s: status %d", tc[0], tc[1], p.status)
		}
	}
	if after := len(w.rows()); after != before {
		t.Errorf("the store had %d rows and has %d", before, after)
	}
}

// Launching twice, even from two previews, funds once.
func TestCampaignIsLaunchedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	first, second := b.open(sale+"&codes=30"), b.open(sale+"&codes=30")
	b.edit(first).has(t, `name="code" value="SAVE20" type="text"`, ">Preview<")
	for _, p := range []*page{first, first, second} {
		b.fill(p).has(t, "The campaign was launched.", "0 of 30 are ready")
	}
	if got := w.Totals(storetest.Budget("SALE")).Funded; got != 10_000 {
		t.Errorf("funded %d", got)
	}
	b.open(sale).has(t, "already exists")
	other := b.open("create-campaign?id=OTHER&amount=5&currency=BRL&off=1&codes=30")
	if !strings.Contains(other.body, "Launch campaign") {
		t.Fatalf("a second campaign is rejected:\n%s", other.body)
	}
	b.fill(other).has(t, "The campaign was launched.", "of 5.00")
}

// If funding needs approval, the campaign waits unfunded.
func TestCampaignNeedsApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Approver)
	at := serve(t, w.node(t))
	policy := approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpFund}}}
	if _, err := w.Approvals.SetPolicy(t.Context(), policy, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	marketer, approver := newBrowser(t, at), newBrowser(t, at)
	marketer.login(w.tokens["operator"], "")
	approver.login(w.tokens["approver"], "")
	request := marketer.fill(marketer.open(sale))
	request.has(t, "Add funds to SALE", "100.00")
	marketer.open("budgets").has(t, ">not funded<")
	approver.fill(approver.open("approve?seen=1&id="+request.url.Query().Get("id"))).has(t, "You approved the request.")
	marketer.open("budget?id=SALE").has(t, ">open<", "SAVE20")
}

// Limits, codes and funds are managed in the console, and orders see each change.
func TestManageCampaign(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop, ctx := w.client(b.at, ""), t.Context()
	b.fill(b.open(sale))
	wantReason(t, "", redeem(ctx, shop, "o-1", "c-1", "SAVE20"))
	wantReason(t, "", redeem(ctx, shop, "o-2", "c-2", "SAVE20"))
	wantReason(t, ledger.LimitReachedCode, redeem(ctx, shop, "o-3", "c-3", "SAVE20"))
	b.fill(b.open("change-limit?id=SALE-total"), "max", "9").has(t, "9 uses in total", "<dt>Left</dt><dd>7 uses")
	wantReason(t, "", redeem(ctx, shop, "o-4", "c-3", "SAVE20"))
	b.fill(b.open("pause-limit?id=SALE-per-customer")).has(t, ">paused<", "Resume…")
	wantReason(t, "", redeem(ctx, shop, "o-5", "c-1", "SAVE20"))
	b.fill(b.open("resume-limit?id=SALE-per-customer")).has(t, ">active<")

	b.fill(b.open("create-limit"), "id", "daily", "max", "15.00", "currency", "BRL", "per", "every day", "zone", "Asia/Tokyo").
		has(t, "15.00 BRL per day for each customer", "Asia/Tokyo")
	b.fill(b.open("attach-limit?id=SALE"), "limit", "daily", "reason", "abuse").has(t, "The limit was attached.", "15.00 BRL per day")
	wantReason(t, ledger.LimitReachedCode, redeem(ctx, shop, "o-6", "c-6", "SAVE20"))
	b.open("order?id=o-6").has(t, "c-6 has used 0.00 of 15.00 BRL allowed by limit daily, which resets at 1 Mar 2026, 15:00:00 UTC")
	b.fill(b.open("detach-limit?id=SALE&limit=daily"), "reason", "too strict").has(t, "The limit was detached.")
	b.fill(b.open("add-codes?id=SALE"), "code", "RADIO").has(t, "The codes were added.", "All codes (2)")
	wantReason(t, "", redeem(ctx, shop, "o-7", "c-6", "RADIO"))
	wantReason(t, ledger.InsufficientBudget, redeem(ctx, shop, "o-8", "c-8", "RADIO"))
	w.catchUp()
	p := b.open("budget?id=SALE")
	p.has(t, "<dt>Redemptions</dt><dd>5<", `<dt>Refusals</dt><dd><a href="#refusals">3<`, "Not enough funds", `href="limit?id=daily">daily<`)
	if strings.Index(p.body, ">SAVE20<") > strings.Index(p.body, ">RADIO<") {
		t.Error("the most used code is not first")
	}
	for _, path := range []string{"", "budgets", "budget?id=SALE"} {
		b.open(path).has(t, ">sold out<")
	}

	b.fill(b.open("fund?id=SALE"), "amount", "30", "reason", "more")
	b.fill(b.open("close?id=SALE"), "reason", "over").has(t, "The campaign is closed.")
	b.fill(b.open("defund?id=SALE"), "amount", "30", "reason", "unused").has(t, "The funds were withdrawn.")
	if got := w.Totals(storetest.Budget("SALE")); got != (ledger.Balances{Funded: 10_000, Committed: 10_000}) {
		t.Errorf("the budget has %+v", got)
	}
	b.fill(b.open("create-wallet"), "id", "c-1", "currency", "credit", "new.CREDIT", "yes").has(t, "The wallet was created.", "CREDIT")
	w.Audit()
}

// Each role is refused every action whose procedure it may not call, and only auditors and operators download.
func TestRolesAreRefused(t *testing.T) {
	t.Parallel()
	roles := []access.Roles{access.Service, access.Proposer, access.Approver, access.Monitor}
	w := newWorld(t, roles...)
	at := serve(t, w.node(t))
	for _, role := range roles {
		b := newBrowser(t, at)
		form := b.login(w.tokens[role.String()], "").field("form")
		for action, procedure := range console.Actions() {
			if permitted, _ := server.PermittedRoles(procedure); permitted&role == 0 {
				if status := b.send(action, "form", form, "id", "x").status; status != http.StatusForbidden {
					t.Errorf("%s posts %s: status %d", role, action, status)
				}
			}
		}
		for _, path := range []string{"create-campaign", "extra-use", "issue-code", "close-cases", "export", "download?dataset=orders", "download?list=budgets"} {
			if status := b.open(path).status; status != http.StatusForbidden {
				t.Errorf("%s opens %s: status %d", role, path, status)
			}
		}
	}
}

// The server does not compare version 0, which a new campaign has.
func TestStaleEditOfANewCampaign(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	b := newBrowser(t, serve(t, w.node(t)))

	form := b.open("update?id=SPRING")
	stalePreview := b.previewOf(form, "spent", "80", "reason", "r")
	first := b.previewOf(form, "name", "Spring sale", "dry", "120m", "reason", "r")
	for range 2 {
		b.fill(first).has(t, "The changes were saved.")
	}

	const changed = "since you opened this form"
	b.previewOf(form, "spent", "80", "reason", "r").has(t, changed)
	b.fill(stalePreview).has(t, changed)
	b.open("update?id=SPRING").has(t, `name="name" value="Spring sale"`)
}
