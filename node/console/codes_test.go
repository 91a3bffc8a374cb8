package console_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// liveWithCodes extends a running code, and answers support's questions about it and about a gift card.
func liveWithCodes(u *user) {
	u.login("operator")
	u.search("SAVE20")
	u.sees("Used by", "o-3 c-2")
	u.click("Change…")
	u.fill("Total uses", "800", "Ends", "2099-03-31T00:00", "Percent off", "200")
	u.click("Preview")
	u.sees("The percentage must be from 0 to 100")
	u.fill("Percent off", "")
	u.click("Preview")
	u.sees("Total uses no limit 800")
	u.click("Change")
	u.sees("The code was changed.", "of 800", "31 Mar 2099")

	u.w.must(u.shop.CreateWallet(u.ctx, &cofferv1.CreateWalletRequest{Wallet: "found", Currency: "BRL"}))
	u.w.must(u.w.client(u.at, "operator").CreateCode(u.ctx, &cofferv1.CreateCodeRequest{Budget: "found", Code: "4H7N-2W9R-K7PA"}))
	u.search("k7pa")
	u.sees("Gift card …K7PA", "Full code 4H7N-2W9R-K7PA", "Balance 0.00 BRL")
}

func TestCodesStaySecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Auditor, access.Service)
	server := w.node(t)
	at, ctx := serve(t, server), t.Context()
	ops, shop, auditor := w.client(at, "operator"), w.client(at, "service"), w.client(at, "auditor")
	w.must(ops.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"}))
	sale := &cofferv1.CreateCodeRequest{Budget: "w", IdempotencyKey: "k", Pattern: "############"}
	res, err := ops.CreateCode(ctx, sale)
	w.must(res, err)
	text := res.GetCoupon().GetCode()
	for _, sale.IdempotencyKey = range []string{"k", "other"} {
		_, err = shop.CreateCode(ctx, sale)
		wantReason(t, ledger.CodeExists, err)
	}
	b := newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	seen := []string{
		fmt.Sprint(ops.RevokeCode(ctx, &cofferv1.RevokeCodeRequest{CodeId: text, Reason: "lost " + text})),
		fmt.Sprint(shop.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: text + strings.Repeat(" ", 200)})),
		fmt.Sprint(ops.GetBudget(ctx, text)),
		b.send("search", "q", "code="+text).url.String(), b.send("show?view=customer", "id", text).url.String(),
	}
	const reserve = `{"reserve":{"order_id":"o","benefit_key":"b","budget":"X","amount_minor":1,"currency":"BRL","ttl":"60s"}}`
	const cart = `{"order_id":"o","revision":1,"currency":"BRL","ttl":"60s","total_minor":9,"benefits":[{"benefit_key":"b","wallet":"X","amount_minor":1}]}`
	for call, request := range map[string]string{
		"ReservationService/Execute":     `{"commands":[` + reserve + `,{"hold_order":` + cart + `}]}`,
		"ReservationService/ExecuteBulk": `{"template":` + strings.Replace(reserve, `"order_id":"o",`, "", 1) + `,"order_ids":["p"]}`,
		"ReservationService/HoldOrder":   cart,
		"ReservationService/Preview":     `{"command":` + reserve + `}`,
		"CouponService/CheckCodes":       `{"checks":[{"code":"A","order_id":"X\u0001"}]}`,
		"CouponService/ClaimCodes":       `{"claims":[{"budget":"X","customer":"c","idempotency_key":"k"}]}`,
	} {
		for role, code := range map[string]string{"operator": text, "service": "4H7N-2W9R-K7PA"} {
			got := post(server, call, w.tokens[role], tenant, strings.ReplaceAll(request, "X", code))
			if strings.Contains(got, code) || !strings.Contains(got, "…") {
				t.Errorf("%s as %s: %s", call, role, got)
			}
		}
	}
	for _, path := range []string{"", "report", "export", "cases", "orders", "wallet?id=w"} {
		for _, form := range regexp.MustCompile(`(?s)<form.*?</form>`).FindAllString(b.open(path).body, -1) {
			if typed := regexp.MustCompile(`<input (id|name)=|"month"`); typed.MatchString(form) && !strings.Contains(form, `"post"`) {
				t.Errorf("what is typed into this form reaches a URL: %s", form)
			}
		}
	}
	seen = append(seen, b.send("show", "tenant", "4H7N-2W9R-K7PA").url.String(), b.send("show?view=download", "budget", text).url.String())
	w.must(nil, w.Reports().Activities(ctx, tenant, report.Period{Cutoff: w.Now().Add(time.Hour)}, func(a *report.Activity) error {
		seen = append(seen, a.Subject)
		return nil
	}))
	if all := strings.Join(seen, "\n"); strings.Contains(all, text) || strings.Contains(all, "4H7N") || !strings.Contains(all, "lost …") {
		t.Errorf("%s is not masked in:\n%s", text, all)
	}

	guess := func(c *client.Client, customer string, n int, want ledger.Code) {
		t.Helper()
		var res *cofferv1.CheckCodeResponse
		for i := range n {
			subject := map[string]string{"customer": customer, "address": "a"}
			res, err = c.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: fmt.Sprint("X", i), Attributes: subject})
		}
		if res.GetRejection().GetReason() != string(want) {
			t.Errorf("guess %d of %s gives %v, %v; want %s", n, customer, res, err, want)
		}
	}
	guess(auditor, "c", 11, ledger.TooManyGuesses)
	guess(shop, "c", 10, ledger.CodeRefused)
	guess(shop, "neighbour", 1, ledger.CodeRefused)
	guess(shop, "neighbour", 1, ledger.TooManyGuesses)
	w.catchUp()
	b.send("search", "q", "neighbour").has(t, "code check", "Unknown code")
}

func TestOneMoreUseOfACodeNeedsApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Approver)
	at, ctx := serve(t, w.node(t)), t.Context()
	ops, b, approver := w.client(at, "operator"), newBrowser(t, at), newBrowser(t, at)
	b.fill(b.login(w.tokens["operator"], "create-campaign?offer=shop"), "id", "B", "amount", "100", "currency", "BRL")
	if v, err := w.Budget(ctx, storetest.Budget("B")); err != nil || v.Policy.LateCommit != ledger.LateReclaim {
		t.Errorf("the new campaign does not reclaim: %v, %v", v, err)
	}
	res, err := ops.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "B", Code: "HI", Terms: &cofferv1.CodeTerms{UsesPerCustomer: 1}})
	w.must(res, err)
	id := res.GetCoupon().GetCodeId()
	w.must(w.Approvals.SetPolicy(ctx, approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpLimit}}}, ledger.Caller{Person: "ana"}))
	wantReason(t, "", redeem(ctx, ops, "o-1", "c", "HI"))
	w.catchUp()
	b.open("customer?id=c").has(t, "Code HI", "1 use for each customer", "Allow one more use…")
	request := b.fill(b.open("extra-use?customer=c&id=" + id))
	wantReason(t, ledger.CodeRefused, redeem(ctx, ops, "o-2", "c", "HI"))
	approver.fill(approver.login(w.tokens["approver"], "approve?seen=1&"+request.url.RawQuery), "reason", "fine")
	wantReason(t, "", redeem(ctx, ops, "o-3", "c", "HI"))
	b.fill(b.open("pause-code?id="+id)).has(t, "The code is paused.", "Resume…")
	w.Audit()
}
