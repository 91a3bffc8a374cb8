package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A bare customer ID or code is found. A role that may not look up codes learns nothing about them.
func TestSearchAndCustomer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Auditor)
	at := serve(t, w.node(t))
	w.populate(at)
	b, auditor := newBrowser(t, at), newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	auditor.login(w.tokens["auditor"], "")
	b.open("search?q=c-17").has(t, `href="customer?id=c-17"`, `href="wallet?id=c-17"`)
	b.open("search?q=hel-lo").has(t, "HELLO", `{"percent": 20}`, "Revoke…")
	b.open("search?q=customer%3Dc-17").has(t, "o-6")
	auditor.open("search?q=HELLO").has(t, "Nothing matches HELLO.")
	b.open("customer?id=c-17").has(t, ">o-6<", ">o-7<", "Customer c-17 has used 1 of 1 allowed by limit once, which never resets.",
		">o-8<", "Unknown code", `href="code?id=`+w.codeID, `href="wallet?id=c-17"`, "Allow one more use…")
	auditor.open("customer?id=c-17").has(t, `href="code?id=`+w.codeID+`">…`)
	b.open("customer?id=c-99").has(t, "No recent order or coupon has this customer ID.")

	confirm := b.open("extra-use?id=once&customer=c-17")
	for range 2 {
		b.fill(confirm).has(t, "The customer has one more use")
	}
	b.fill(b.fill(confirm, "form", "stale")).has(t, "The customer has one more use") // the form is shown again with the same maximum
	b.open("limit?id=once&by.customer=c-17").has(t, "<dt>Left</dt><dd>1 use<")
}

// A refused cart is listed and counted once, and support can replace the revoked code.
func TestRefusedCartAndNewCode(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop := w.client(b.at, "")
	b.fill(b.open(sale))
	cart := func(order string) error {
		_, err := shop.HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{
			OrderId: order, Revision: 1, TotalMinor: new(int64(2500)), Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: map[string]string{"customer": "c-1"},
			Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Code: "SAVE20", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 500}},
		})
		return err
	}
	wantReason(t, "", cart("o-1"))
	wantReason(t, ledger.LimitReachedCode, cart("o-2"))
	wantReason(t, ledger.LimitReachedCode, cart("o-2"))
	b.fill(b.open("revoke-code?"+b.open("search?q=SAVE20").url.RawQuery), "reason", "leaked").has(t, "The code was revoked.", "leaked")
	wantReason(t, ledger.CodeRefused, redeem(t.Context(), shop, "o-3", "c-2", "SAVE20"))
	w.catchUp()
	b.open("customer?id=c-1").has(t, ">o-2<", "has used 1 of 1 allowed by limit SALE-per-customer")
	b.open("budget?id=SALE").has(t, `<dt>Refusals</dt><dd><a href="#refusals">2<`, "Code revoked")
	b.open("customer?id=c-2").has(t, "Code revoked", `href="issue-code?customer=c-2&id=SALE"`)
	b.fill(b.open("issue-code?customer=c-2&id=SALE")).has(t, "The code was issued.")
	held, err := shop.ListCustomerCodes(t.Context(), &cofferv1.ListCustomerCodesRequest{Customer: "c-2"})
	if err != nil || len(held.GetCoupons()) != 1 {
		t.Fatalf("the customer has %v, %v", held, err)
	}
	wantReason(t, "", redeem(t.Context(), shop, "o-4", "c-2", held.GetCoupons()[0].GetCode()))
}

// Cases of one kind are repaired or closed together. A case that was opened or changed after the review stays open.
func TestCasesTogether(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "SPRING", "f", 5000))
	for i := range 3 {
		k := reconciler.Key{Tenant: tenant, Order: fmt.Sprint("o-", i)}
		w.must(w.client(b.at, "").HoldOrder(t.Context(), couponCart(k.Order, 1000)))
		if _, _, err := w.Reconciler.Orders(t.Context(), []reconciler.Key{k}, reconciler.Look{Files: map[reconciler.Key]*difference.Line{k: {State: difference.Cancelled}}}); err != nil {
			t.Fatal(err)
		}
	}
	b.open("cases?kind=ORPHAN_HOLD").has(t, "Repair all…", "Close all…")
	review := b.open("repair-cases?kind=ORPHAN_HOLD")
	review.has(t, "Repair 3 cases", "Release order o-2, which holds 10.00 BRL")
	b.fill(review).has(t, "The repairs were recorded.")
	if got := w.Totals(storetest.Budget("SPRING")); got != (ledger.Balances{Funded: 5000, Available: 5000}) {
		t.Errorf("after the repairs the budget has %+v", got)
	}

	open := func(order, evidence string) {
		c := casefile.Case{Tenant: tenant, Kind: casefile.HeldTwice, Subject: order + "/coupon", Order: order, Evidence: evidence}
		w.Tamper(func(tx kv.Tx) {
			if err := w.Cases.Change(tx, w.Clock.Now(), nil, []casefile.Case{c}, ""); err != nil {
				t.Error(err)
			}
		})
	}
	open("a", "held twice")
	open("b", "held twice")
	open("c", "held twice")
	review = b.open("close-cases?kind=HELD_TWICE")
	open("c", "held three times")
	open("d", "held twice")
	b.fill(review, "reason", "gifts").has(t, "2 of 3 succeeded", "HELD_TWICE/c/coupon: The case has changed")
	if rows := parseCSV(t, b.open("download?list=cases&kind=HELD_TWICE").body); len(rows) != 3 || rows[1][3]+rows[2][3] != "cd" {
		t.Errorf("the open cases are %q", rows)
	}
}

// The chosen time zone applies to pages and to the dates in forms.
func TestTimeZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	if p := b.fill(b.open("zone"), "zone", "../../etc/passwd"); p.status != http.StatusBadRequest {
		t.Errorf("an invalid zone: status %d", p.status)
	}
	b.fill(b.open("zone?to=order%3Fid%3Do-1"), "zone", "Asia/Kolkata").has(t, "Times in Asia/Kolkata", "17:30:00</time>", "until 1 Mar 2026, 17:45:00 IST")
	b.fill(b.open("update?id=SPRING"), "until", "2030-01-02T05:30", "reason", "r").has(t, "2 Jan 2030, 05:30:00 IST")
	newBrowser(t, b.at).open("budget?id=SPRING").has(t, "2 Jan 2030, 00:00:00 UTC")
}

// Every list and dataset downloads as a file, and a rejected request gets the form instead.
func TestDownloads(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	b.fill(b.open("update?id=SPRING"), "name", "=1+1", "reason", "r")
	for query, row := range map[string]string{
		"list=budgets":                   "SPRING,'=1+1,open,BRL,",
		"list=wallets":                   "acme,open,CREDIT,",
		"list=limits":                    "once,active,1 use for each customer",
		"list=cases":                     "Benefit held twice,critical,o-3,SPRING",
		"list=payments&order=o-p-1":      "p-1,o-p-1,unknown,acme,BRL",
		"list=approvals":                 "Close SPRING,open",
		"dataset=entries&budget=SPRING":  "first payment",
		"dataset=orders":                 "o-7",
		"dataset=codes&budget=WELCOME":   "HELLO",
		"dataset=statements&budget=acme": "allowance",
	} {
		p := b.open("download?" + query)
		if parseCSV(t, p.body); !strings.HasPrefix(p.header.Get("Content-Disposition"), "attachment; filename=") {
			t.Errorf("%s has the headers %v", query, p.header)
		}
		p.has(t, row)
	}
	b.open("download?list=budgets").has(t, "1000.00,10.00,37.50,952.50")
	if p := b.open("download?format=parquet"); !strings.HasPrefix(p.body, "PAR1") || !strings.HasSuffix(p.body, "PAR1") {
		t.Errorf("the Parquet file is %.40q", p.body)
	}
	for _, query := range []string{"from=yesterday", "dataset=secrets", "format=pdf", "list=tokens"} {
		if p := b.open("download?" + query); p.status != http.StatusBadRequest || p.header.Get("Content-Disposition") != "" {
			t.Errorf("%s has status %d and the headers %v", query, p.status, p.header)
		}
	}
	b.open("report?from=2026-03&kind=wallets").has(t, "Owed to customers", "<b>480</b>")
}

func TestAddressUnderCustomersFindsItsOrders(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.catchUp()

	p := b.send("show?view=customer", "id", "c-55@example.com").unfolded()
	p.has(t, "Results for", "customer?id=c-55", linedPage)
	p.omits(t, "button main")
	b.open("customer?id=pi_9").has(t, "Results for", linedPage)

	const warning = "No recent order or coupon has the customer ID"
	credit := []string{"amount", "5", "currency", "BRL", "reason", "late"}
	for _, id := range []string{"c-56%40example.com", "C-55"} {
		form := b.open("goodwill?id=" + id)
		form.has(t, warning)
		b.preview(form, credit...).has(t, warning)
	}
	b.preview(b.open("goodwill?id=c-55"), credit...).omits(t, warning)

	s.returnSock()
	b.preview(b.open("store-credit?order=lined"), "id", "C-55", "reason", "asked").has(t, warning)
	b.preview(b.open("store-credit?order=lined"), "id", "c-55@example.com", "reason", "asked").has(t, "is the address of the customer c-55. Enter that ID")
}

func TestWalletNamesItsCustomer(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.must(s.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "c-55", Currency: "BRL"}))
	s.catchUp()

	b.open("wallet?id=c-55").has(t, "customer?id=c-55")
	b.open("wallet?id=card-1").omits(t, "customer?id=")
}

func TestCustomerCanSpendAPersonalCode(t *testing.T) {
	d := newDesk(t)
	d.addCampaign("A", "")
	d.must(d.api.CreateCode(t.Context(), &cofferv1.CreateCodeRequest{
		Budget: "A", Code: "SORRY-3C5V-8W2Z", Kind: cofferv1.CodeKind_CODE_KIND_UNIQUE, Customer: "ann",
	}))
	canSpend := func() *page { return d.b.open("customer?id=ann").part("<h2>Can spend", "</ul>") }

	canSpend().has(t, "8W2Z")
	canSpend().omits(t, "No credit")

	d.must(d.api.CloseBudget(t.Context(), &cofferv1.CloseBudgetRequest{Budget: "A", IdempotencyKey: "close"}))
	canSpend().has(t, "No credit, gift card or personal code")
}
