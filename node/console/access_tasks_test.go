package console_test

import (
	"html"
	"net/http"
	"regexp"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// These tests do the tasks of docs/console.md, each with only the role of its section.

// perform follows a page's link to an action, and submits its form.
func (b *browser) perform(from, action string, values ...string) *page {
	b.Helper()
	link := regexp.MustCompile(`href="(` + action + `(\?[^"]*)?)"`).FindStringSubmatch(b.open(from).body)
	if link == nil {
		b.Fatalf("%s does not offer %s", from, action)
	}

	p := b.fill(b.open(html.UnescapeString(link[1])), append(values, "reason", "asked for")...)
	if p.status != http.StatusOK {
		b.Fatalf("%s has status %d: %s", action, p.status, regexp.MustCompile(`role="alert".*`).FindString(p.body))
	}
	if done := p.url.Query().Get("done"); done != action {
		b.Errorf("%s leads to %s", action, p.url)
	}
	return p
}

func TestTasksOfMarketing(t *testing.T) {
	t.Parallel()
	b := newOffice(t).browserOf(t, "marketing")
	const campaign, limit = "budget?id=SPRING", "limit?id=daily"

	b.perform("budgets", "create-campaign", "offer", "percent", "via", "shared", "percent", "20", "id", "SPRING", "amount", "100", "currency", "BRL", "uses", "500", "each", "1", "code", "SAVE20")
	b.open(campaign).has(t, "Redemptions", "Refusals", "SAVE20")
	b.perform(campaign, "update", "name", "Spring sale")
	b.perform(campaign, "change-discount", "percent", "25")
	b.perform(campaign, "fund", "amount", "5")
	b.perform(campaign, "defund", "amount", "5")
	b.perform(campaign, "add-codes", "code", "RADIO")

	b.perform("limits", "create-limit", "id", "daily", "max", "3")
	b.perform(limit, "change-limit", "max", "4")
	b.perform(limit, "pause-limit")
	b.perform(limit, "resume-limit")
	b.open(limit+"&by.customer=c-1").has(t, "<dt>Left</dt><dd>4 uses")
	b.perform(campaign, "attach-limit", "limit", "daily")
	b.perform(campaign, "detach-limit")

	code := "code?" + b.open("search?q=SAVE20").url.RawQuery
	b.perform(code, "change-code", "uses", "9")
	for _, action := range []string{"pause-code", "resume-code", "revoke-code"} {
		b.perform(code, action)
	}
	for _, action := range []string{"freeze", "unfreeze", "close"} {
		b.perform(campaign, action)
	}
}

func TestTasksOfSupport(t *testing.T) {
	t.Parallel()
	o := newBusyOffice(t)
	b := o.browserOf(t, "support")
	o.do("operator", `ReservationService/Commit {"order_id":"o-3","benefit_key":"coupon","payment_id":"pay-3"}`)
	o.catchUp()

	for query, want := range map[string]string{
		"c-17": "customer?id=c-17", "o-1": "Refunded 2.50 BRL", "pay-3": "o-3", "r-1": "o-1", "SPRING": "1,000.00", "acme": "allowance",
		"once": "for each customer", "customer%3Dc-17": "o-6", address: "o-9", cardCode: cardWallet,
	} {
		b.open("search?q="+query).has(t, want)
	}

	b.perform("customer?id=c-17", "extra-use").has(t, "Refused orders", "Accepted orders", "Coupons", "Wallets")
	b.perform("customer?id=c-99", "goodwill", "amount", "5", "currency", "BRL")
	b.perform("wallet?id=c-17", "grant", "amount", "5")
	b.perform("order?id=o-1", "refund", "amount", "1")
	b.perform("order?id=o-0", "release")
	b.perform("order?id=j-1", "refund-job")
	b.perform("order?id=j-2", "release-job")

	o.must(o.client(o.at, "operator").HoldOrder(t.Context(), cartOf("cart")))
	b.perform("order?id=cart", "release-order").omits(t, "<dt>Due")

	card := "code?id=" + o.cardID
	o.wantHidden("a paused card", b.perform(card, "pause-code").body, cardCode, "Resume…")
	o.wantHidden("a revoked card", b.perform(card, "revoke-code").body, cardCode)
	o.wantHidden("a frozen card", b.perform("wallet?id="+cardWallet, "freeze-wallet").body, cardCode, "Unfreeze…")
}

func TestSupportChangesNoCampaign(t *testing.T) {
	t.Parallel()
	o := newBusyOffice(t)

	for _, line := range []string{
		`BudgetService/FreezeBudget {"budget":"SPRING","idempotency_key":"k"}`,
		`CouponService/RevokeCode {"code":"HELLO","reason":"r"}`,
		`CouponService/UpdateCode {"code":"HELLO","paused":true}`,
		`CouponService/UpdateCode {"code":"` + cardCode + `","paused":false}`,
		`CouponService/UpdateCode {"code":"` + cardCode + `","paused":true,"forever":true}`,
	} {
		o.refused(ledger.PermissionDenied, "support", line)
	}
	o.refused(ledger.BudgetKindMismatch, "support", `CreditService/Grant {"wallet":"SPRING","idempotency_key":"k","amount_minor":1,"currency":"BRL"}`)

	b := o.browserOf(t, "support")
	o.wantHidden("a campaign", b.open("budget?id=SPRING").body, "Freeze…")
	o.wantHidden("a coupon", b.open("code?id="+o.codeID).body, "Pause…", "Revoke…")
}

func TestTasksOfFinance(t *testing.T) {
	t.Parallel()
	b := newBusyOffice(t).browserOf(t, "finance")
	b.open("report?from=2026-03&kind=campaigns").has(t, "SPRING")
	b.open("report?from=2026-03&kind=wallets").has(t, "Owed to customers")

	for _, query := range []string{
		"dataset=entries", "dataset=orders", "dataset=codes", "dataset=statements", "dataset=report", "dataset=activity", "format=parquet",
		"list=budgets", "list=limits", "list=wallets", "list=cases", "list=payments", "list=approvals",
	} {
		if p := b.open("download?" + query); p.header.Get("Content-Disposition") == "" {
			t.Errorf("%s is no file: status %d", query, p.status)
		}
	}
	b.perform("cases?kind=HELD_TWICE", "close-cases")
}

// Operators may do everything, and the tests of each page cover their other tasks.
func TestTasksThatOperatorsShare(t *testing.T) {
	t.Parallel()
	o := newBusyOffice(t)

	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "both", Roles: []string{"support", "marketing"}})
	o.do("both", `CouponService/RevokeCode {"code":"HELLO","reason":"leaked"}`)
	wantReason(t, ledger.CodeRefused, redeem(t.Context(), o.client(o.at, "operator"), "o-10", "c-2", "HELLO"))
	o.catchUp()
	o.browserOf(t, "both").perform("customer?id=c-2", "issue-code")

	approver, request := o.browserOf(t, "approver"), "approval?id="+approval.IDOf(&closing)
	approver.perform(request, "approve")
	id := o.valueOf("approval_id", o.try("both", `BudgetService/CloseBudget {"budget":"WELCOME","idempotency_key":"k"}`))
	approver.perform("approval?id="+id, "reject")
	o.wantHidden("the approver's page", approver.open("approval?id="+id).body, "Withdraw…")

	// The proposer withdraws the rejected request, and can ask again.
	o.browserOf(t, "operator").perform("approval?id="+id, "withdraw")
	o.valueOf("approval_id", o.try("both", `BudgetService/CloseBudget {"budget":"WELCOME","idempotency_key":"k"}`))
	approver.open("approval?id="+id).has(t, "Approve…")
}
