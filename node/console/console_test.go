package console_test

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Crawling all links behind a proxy with a path prefix reaches every page and action. Each exists, is small and is
// safe.
func TestEveryLink(t *testing.T) {
	long.Test(t)
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	to, err := url.Parse(at)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to) }}
	front := serve(t, http.StripPrefix("/ops/coffer", proxy))
	b := newBrowser(t, front+"/ops/coffer")
	paths := b.followLinks("", "search?q=o-1", "search?q=o")
	for _, want := range []string{
		"", "budgets", "budget", "entries", "proof", "orders", "order-cases", "to-collect", "owing", "order", "search", "wallets", "wallet", "payments", "payment", "settle-payment", "cases", "case", "close-case", "repair-case", "events", "sink", "queues", "queue", "sagas", "saga", "cluster", "drain-region", "approvals", "approval",
		"fund", "freeze", "reshard", "grant", "update", "limit", "refund", "release", "reclaim", "refund-job", "release-job", "resolve", "pause", "rewind", "replay", "discard", "retry-saga", "stop-saga", "compensate-saga",
		"create-campaign", "change-discount", "create-wallet", "limits", "create-limit", "change-limit", "pause-limit", "attach-limit", "detach-limit", "close", "defund", "codes", "code", "add-codes", "revoke-code",
		"customer", "extra-use", "close-cases", "repair-cases", "report", "export", "zone", "console.css", "console.js", "coffer.svg",
	} {
		if !paths[want] {
			t.Errorf("no link leads to /%s", want)
		}
	}
}

// Spent amounts exclude holds and refunds.
func TestOverviewSums(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	newBrowser(t, at).open("").has(t, "<dt>Cost today</dt><dd>19.00 <", "37.50 held for open orders")
}

// A shared budget shows each region's share and last report. A drained region gets no more funds.
func TestSharedBudget(t *testing.T) {
	w := newWorld(t, access.Operator)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	b.open("budget?id=WORLD").has(t, "300.00 BRL in total", "<td>us<td class=\"num\">300.00", "<td>local")
	b.fill(b.open("drain-region?id=us")).has(t, "The region is being drained.", "drained", "Undrain…")
	b.fill(b.open("undrain-region?id=us")).has(t, "The region receives funds again.", "Drain…")
}

// Cases can be filtered by subject, severity and age.
func TestCaseFilters(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	w.Clock.Advance(25 * time.Hour)
	b := newBrowser(t, at)
	b.open("cases?order=o-3&severity=critical&budget=SPRING&older=24h").has(t, "o-3/coupon", "coffer case list --severity critical --budget SPRING --order o-3 --older 24h")
	for _, filter := range []string{"severity=notice&order=o-3", "budget=none"} {
		b.open("cases?"+filter).has(t, "No cases match.")
	}
}

// A stuck saga step opens a case, and is settled from the saga's page.
func TestStuckSaga(t *testing.T) {
	w := newWorld(t)
	d, rej := saga.Parse(`{"name":"checkout","steps":[{"name":"payment","queue":"payments"}]}`)
	if rej != nil {
		t.Fatal(rej)
	}
	k := saga.Key{Tenant: tenant, ID: "o-9"}
	_, _, err := w.Due.ChangeSaga(t.Context(), k, func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection) {
		s, _, rej := saga.Start(now, cur, saga.Request{Key: k, Definition: d})
		s.Phase, s.Steps[0] = saga.PhaseCompensate, saga.Progress{State: saga.Stuck, Error: "the card has expired"}
		return s, rej
	})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t, serve(t, w.node(t)))
	b.open("cases").has(t, "Workflow stuck", "o-9/payment", "The cancel was abandoned: the card has expired")
	b.open("case?id=SAGA_STUCK/o-9/payment").has(t, `href="saga?id=o-9"`, "Open the saga")
	b.open("saga?id=o-9").has(t, "Settle…")
	b.fill(b.open("settle-saga?id=o-9&step=payment"), "reason", "paid back by hand").has(t, "The step is settled.", "Payment is undone: paid back by hand", "All steps are undone")
	b.open("cases?state=closed").has(t, "o-9/payment", "paid back by hand")
}

func TestStatementByAttribute(t *testing.T) {
	w := newWorld(t, access.Operator)
	at := serve(t, w.node(t))
	w.populate(at)
	w.Must(ledger.Command{
		Op: ledger.OpCharge, Key: ledger.ChargeKey(tenant, "tagged"), Budget: ledger.ParseBudget(tenant, "acme"), Amount: 3, Currency: "CREDIT",
		Attributes: []ledger.Attribute{{Name: "model", Value: "large"}},
	})

	b := newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	b.open("wallet?id=acme").has(t, "model: large")
	b.open("wallet?id=acme&total_by=model").has(t, `large<td class="num">1<td class="num">3`, "(none)")
	b.open("wallet?id=acme&total_by=model").omits(t, "Input tokens")

	w.Must(ledger.Command{
		Op: ledger.OpCharge, Key: ledger.ChargeKey(tenant, "metered"), Budget: ledger.ParseBudget(tenant, "acme"), Amount: 2, Currency: "CREDIT",
		Usage: &ledger.ModelUsage{Model: "small", Tokens: ledger.Tokens{Input: 1200, Output: 31}},
	})
	b.open("wallet?id=acme").has(t, "small, 1,200 tokens in, 31 out", "total_by=model", ">by model<")
	b.open("wallet?id=acme&total_by=model").has(t, "Input tokens",
		`small<td class="num">1<td class="num">2<td class="num">1,200<td class="num">31`, `large<td class="num">1<td class="num">3<td class="num">0`)
}

// Each action takes effect, and the ledger records the user and the reason.
func TestActions(t *testing.T) {
	w := newWorld(t, access.Operator)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	for _, tc := range []struct {
		confirm string
		values  []string
		says    []string
	}{
		{"fund?id=SPRING", []string{"amount", "12.34", "reason", "the weekend"}, []string{"The funds were added.", "1,012.34"}},
		{"freeze?id=SPRING", []string{"reason", "a wrong coupon"}, []string{"The campaign is frozen.", "frozen", "Unfreeze…"}},
		{"unfreeze?id=SPRING", []string{"reason", "it is right now"}, []string{"The campaign is no longer frozen.", ">open<"}},
		{"update?id=SPRING", []string{"name", "Spring sale", "spent", "80", "dry", "2h", "until", "2030-01-02T03:04", "late", "is refused", "reason", "a better deal"}, []string{
			"The changes were saved.", "Spring sale", "Alert when spent or held</span> 80 %", "2 Jan 2030, 03:04:00 UTC", "A payment after the hold expires: opens a case for review → is refused", "a better deal (operator)",
		}},
		{"reshard?id=SPRING", []string{"buckets", "3", "reason", "a sale"}, []string{"The budget was resharded.", "3 buckets"}},
		{"grant?id=acme", []string{"amount", "70", "reason", "sorry"}, []string{"The credits were granted.", "+70", "sorry (operator)"}},
		{"grant?id=acme", []string{"amount", "7", "days", "30", "kinds", "gpu, night", "priority", "5", "reason", "a gift"}, []string{"The credits were granted.", "a gift (operator)", "gpu, night"}},
		{"grant?id=acme", []string{"amount", "3", "days", "40", "notice", "30", "reason", "a voucher"}, []string{"The credits were granted.", "a voucher (operator)"}},
		{"wallet-debt?id=acme", []string{"amount", "300", "settle", "the debt cap", "reason", "long tasks"}, []string{"The debt policy was saved.", "settlements may owe up to 300"}},
		{"wallet-debt?id=acme", []string{"amount", "", "settle", "the debt cap", "reason", "trusted"}, []string{"The debt policy was saved.", "settlements may owe any amount"}},
		{"refund-job?id=j-1&benefit=$job&attempt=1", []string{"reason", "it crashed"}, []string{"The charge was refunded.", "Refunded 20 CREDIT", "it crashed (operator)"}},
		{"reclaim-job?id=j-1&benefit=$job&attempt=1", []string{"reason", "it did not"}, []string{"The amount was charged again.", "it did not (operator)"}},
		{"release-job?id=j-2&benefit=$job&attempt=1", []string{"reason", "it never ran"}, []string{"The hold was released.", "Released 30 CREDIT", "it never ran (operator)"}},
		{"reclaim?id=o-2&benefit=coupon&attempt=1", []string{"amount", "2.50", "payment", "p-9", "reason", "paid at last"}, []string{"The funds were reclaimed", "Reclaimed 2.50 BRL (operation p-9)"}},
		{"refund?id=o-1&benefit=coupon&attempt=1", []string{"amount", "1.00", "reason", "one came back"}, []string{"The amount was refunded.", "Refunded 1.00 BRL", "one came back (operator)"}},
		{"refund?id=o-6&benefit=gift&attempt=1", []string{"units0", "2", "reason", "two shirts"}, []string{"The amount was refunded.", "Refunded 4.00 BRL", "line shirt ×2"}},
		{"release?id=o-3&benefit=coupon&attempt=1", []string{"reason", "he gave up"}, []string{"The hold was released.", "Released 12.50 BRL", "he gave up (operator)"}},
		{"resolve?id=o-0&benefit=coupon&attempt=1", []string{"command", "commit"}, []string{"The request is resolved", "COMMIT voided after a caller lost the response"}},
		{"settle-payment?id=p-1", []string{"result", "succeeded", "reason", "the bank says so"}, []string{"The payment is settled.", "the bank says so", "Shown to the customer", "paid"}},
		{"repair-case?id=ORPHAN_HOLD%2Fo-4%2Fcoupon", nil, []string{"The repair was recorded.", "Released 12.50 BRL", "settled by a RELEASE"}},
		{"close-case?id=HELD_TWICE%2Fo-3%2Fcoupon", []string{"reason", "one is a gift"}, []string{"The case is closed.", "one is a gift", "It was closed manually.", "One is a gift <span"}},
		{"pause?id=bus", []string{"reason", "maintenance"}, []string{"Deliveries are paused.", "Paused: maintenance", "Resume…"}},
		{"resume?id=bus", nil, []string{"Deliveries have resumed."}},
		{"rewind?id=bus", []string{"since", "2026-03-01T11:00"}, []string{"The sink was rewound."}},
		{"replay?queue=mail&id=mail-1", nil, []string{"The task was requeued."}},
		{"stop-saga?id=o-1", []string{"reason", "the van is away"}, []string{"The saga has stopped.", "The saga was stopped: the van is away", "Resume…"}},
		{"resume-saga?id=o-1", nil, []string{"The saga has resumed."}},
		{"retry-saga?id=o-1", nil, []string{"The saga is being retried."}},
		{"compensate-saga?id=o-1", []string{"reason", "he left"}, []string{"undone because he left", "All steps are undone"}},
		{"discard?queue=mail&id=mail-2", []string{"reason", "he has left"}, []string{"The task was discarded."}},
	} {
		b.fill(b.open(tc.confirm), tc.values...).has(t, tc.says...)
	}
	b.open("entries?id=SPRING").has(t, "the weekend (operator)", "a wrong coupon (operator)")
	b.fill(b.open("refund?id=o-1&benefit=coupon&attempt=1&amount=1&reason=r"), "amount", "9999").has(t, "Refund too large", "9,999.00 BRL", "(allowed: 9.00 BRL)")
	w.Audit()
}

// S34: an action that needs approval redirects to its request. The approver sees it, and the refund is made once.
func TestApprovals(t *testing.T) {
	w := newWorld(t, access.Operator, access.Approver)
	at := serve(t, w.node(t))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "SPRING", "f", 5000), storetest.Reserve("SPRING", "o-1", 1250), storetest.On(ledger.OpCommit, "o-1", "", 0))
	rule := approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpReverse, Above: 100}}}
	if _, err := w.Approvals.SetPolicy(t.Context(), rule, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	requester, approver := newBrowser(t, at), newBrowser(t, at)
	requester.login(w.tokens["operator"], "")
	approver.login(w.tokens["approver"], "")
	p := requester.fill(requester.open("refund?id=o-1&benefit=coupon&attempt=1"), "amount", "5.00", "reason", "it broke")
	p.has(t, "Refund coupon of order o-1", "open", "Requested by operator: 5.00 BRL", "0 of 1")
	if got := w.Totals(storetest.Budget("SPRING")); got != (ledger.Balances{Funded: 5000, Available: 3750, Committed: 1250}) {
		t.Errorf("before the approval the budget has %+v", got)
	}
	id := "?id=" + p.url.Query().Get("id")
	requester.fill(requester.open("approve"+id+"&seen=1")).has(t, "Permission denied", "a person other than operator")
	approver.open("approvals").has(t, "Refund coupon of order o-1", "5.00")
	approver.open("approve"+id+"&seen=1").has(t, "Refunded", "0.00 BRL", "5.00 BRL", "Approve 5.00 BRL")
	approver.fill(approver.open("approve"+id+"&seen=1"), "reason", "I saw it").has(t, "You approved the request.", "done", "Approved by approver: 5.00 BRL", "I saw it")
	approver.open("order?id=o-1").has(t, "Refunded 5.00 BRL")
	w.Audit()
}

// A late payment opens a case that links to its repair.
func TestLatePayment(t *testing.T) {
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{LateCommit: ledger.LateCase}), storetest.OnBudget(ledger.OpFund, "SPRING", "f", 5000), storetest.Reserve("SPRING", "o-1", 1250))
	w.Clock.Advance(24 * time.Hour)
	w.Must(storetest.On(ledger.OpExpire, "o-1", "", 0))
	w.Refused(ledger.LateCommitCase, storetest.On(ledger.OpCommit, "o-1", "p-1", 0))
	b.open("cases").has(t, "The order was paid after its hold of 12.50 BRL had expired", `href="case?id=LATE_COMMIT%2Fo-1%2Fcoupon"`)
	b.open("case?id=LATE_COMMIT/o-1/coupon").has(t, "Reclaim 12.50 BRL", "repair-case?")
	b.fill(b.open("repair-case?id=LATE_COMMIT/o-1/coupon")).has(t, "The repair was recorded.", "Reclaimed 12.50 BRL")
	b.open("cases").has(t, "No cases need review.")
}

// An action's page previews its changes, or the reason why it would be rejected.
func TestPreviews(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	before := len(w.rows())
	seen := b.open("update?id=SPRING").field("subject")
	for ask, says := range map[string][]string{
		"repair-case?id=ORPHAN_HOLD%2Fo-4%2Fcoupon":                 {"The suggested repair is to release order o-4, which holds 12.50 BRL"},
		"fund?id=SPRING&amount=5&reason=r":                          {"Available in SPRING", "952.50 BRL", "957.50 BRL", "Funded", "1,005.00 BRL", "Add 5.00 BRL"},
		"grant?id=acme&amount=5&reason=r":                           {"Available in acme", "450 CREDIT", "455 CREDIT"},
		"grant?id=acme&amount=5&days=soon&reason=r":                 {"The validity is \"soon\" days", ">Preview<"},
		"grant?id=acme&amount=5&days=0&reason=r":                    {"allowed: 1 or more", ">Preview<"},
		"reclaim?id=o-2&benefit=coupon&attempt=1&reason=r":          {"Spent", "12.50 BRL", "Available in SPRING", "940.00 BRL"},
		"refund-job?id=j-1&benefit=$job&attempt=1":                  {"Wallet acme, attempt 1.", "Available in acme", "470 CREDIT"},
		"refund?id=o-1&benefit=coupon&attempt=1&amount=1&reason=r":  {"Refunded", "2.50 BRL", "3.50 BRL", "Available in SPRING", "953.50 BRL"},
		"refund?id=o-1&benefit=coupon&attempt=1&amount=99&reason=r": {"Refund too large", ">Preview<"},
		"refund?id=o-6&benefit=gift&attempt=1&units0=3&reason=r":    {"Refunded", "6.00 BRL"},
		"refund?id=o-6&benefit=gift&attempt=1&units0=4&reason=r":    {"Refund too large"},
		"release?id=o-3&benefit=coupon&attempt=1":                   {"Held", "12.50 BRL", "0.00 BRL", "965.00 BRL"},
		"resolve?id=o-0&benefit=coupon&attempt=1&command=reserve":   {"The request took effect, and stands."},
		"resolve?id=o-0&benefit=coupon&attempt=1&command=commit":    {"The request has not taken effect. Resolving voids it."},
		"freeze?id=SPRING":                                                     {"State", "open", "frozen"},
		"reshard?id=SPRING&buckets=3&reason=r":                                 {"Buckets", "<b>3</b>"},
		"reshard?id=SPRING&buckets=2&reason=r":                                 {">Preview<", "alert"},
		"update?id=SPRING&name=Sale&late=is+refused&reason=r&subject=" + seen:  {"A payment after the hold expires", "opens a case for review", "<b>Sale</b>"},
		"update?id=SPRING&name=Sale&late=is+refused&reason=r&subject=1" + seen: {">Preview<", "alert"},
	} {
		b.open(ask).has(t, says...)
	}
	if after := len(w.rows()); after != before {
		t.Errorf("the store had %d rows and has %d", before, after)
	}
}

// Support can see why a customer got no benefit: their remaining limit and the rejected commands, even for an order
// with no holds.
func TestRefusedOrders(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	now := w.Clock.Now()
	refused := schema.Calls{
		CallKey: schema.CallKey{OrderKey: storetest.Order("o-9"), Attempt: 1, Op: ledger.OpCommit, Reason: ledger.ReservationNotFound},
		Count:   3, First: now, Last: now, Detail: "there is no reservation",
	}
	again := schema.Calls{CallKey: schema.CallKey{OrderKey: storetest.Order("o-1"), Attempt: 1, Op: ledger.OpCommit}, Count: 2, First: now, Last: now}
	if err := w.Calls.Add(t.Context(), []schema.Calls{refused, again}); err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t, at)
	b.open("search?q=o-9").has(t, "No funds were held for this order", "refused ×3", "there is no reservation")
	b.open("order?id=o-1").has(t, "sent again ×2", "Refunded 2.50 BRL")
	b.open("order?id=o-p-1").has(t, "Payment p-1 of 99.90 BRL was sent to acme", "payment?id=p-1")
	b.open("budget?id=WELCOME").has(t, "1 use for each customer", "80 %")
	b.open("limit?id=once&by.customer=c-17").has(t, "<dt>Left</dt><dd>0 uses", "<dt>Resets</dt><dd>never")
	b.open("limit?id=once&by.customer=c-18").has(t, "<dt>Left</dt><dd>1 use<")
}

// Amounts and ids beyond JavaScript's integer range round-trip exactly.
func TestExactNumbers(t *testing.T) {
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	const id = "3544790567247868102"
	w.Must(storetest.Create(id, 1, ledger.Policy{}))
	p := b.open("fund?id=" + id + "&amount=90071992547409.93&reason=all+of+it")
	p.has(t, "90,071,992,547,409.93 BRL", id)
	b.fill(p).has(t, "The funds were added.", "90,071,992,547,409.93")
	if got := w.Totals(storetest.Budget(id)).Available; got != 9007199254740993 {
		t.Errorf("the budget has %d", got)
	}
}

// A dead letter is replayed by id, even if the list has changed.
func TestDeadLettersByID(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	one, two := newBrowser(t, at), newBrowser(t, at)
	ask := two.open("replay?queue=mail&id=mail-5")
	one.fill(one.open("discard?queue=mail&id=mail-1"), "reason", "gone").has(t, "The task was discarded.")
	two.fill(ask).has(t, "The task was requeued.", "mail-2", "mail-4")
	two.open("queue?id=mail&state=ready").has(t, "mail-5")
	late := two.fill(two.open("replay?queue=mail&id=mail-2"), "id", "mail-1")
	if late.status != http.StatusConflict {
		t.Errorf("a job that was discarded: status %d", late.status)
	}
	late.has(t, "no longer a dead letter: it is discarded")
}
