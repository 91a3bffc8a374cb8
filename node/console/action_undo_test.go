package console_test

import (
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var undoLink = regexp.MustCompile(`href="(undo-refund\?[^"]*)"`)

func TestUndoAPayoutAndItsReturn(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.returnSock()
	b.fill(b.open("payout?id=lined"), "payment", "pi_9", "refund", "<re>&1", "reason", "paid").has(t, "The payout was recorded.")

	links := undoLink.FindAllStringSubmatch(b.open(linedPage).body, -1)
	if len(links) != 2 {
		t.Fatalf("the order has %d links to undo, want 2", len(links))
	}
	ofReturn, ofPayout := html.UnescapeString(links[0][1]), html.UnescapeString(links[1][1])
	if !strings.Contains(ofReturn, "refund=sock") {
		ofReturn, ofPayout = ofPayout, ofReturn
	}

	b.preview(b.open(ofReturn), "reason", "too early").has(t, "1 × socks", "10.00 BRL of card", "underpaid by 8.00 BRL")

	preview := b.preview(b.open(ofPayout), "reason", "the bank refused")
	preview.has(t, "8.00 BRL of payment pi_9", changeRow("Owed to the customer", "0.00", "8.00"))
	for range 2 {
		b.fill(preview).has(t, "It is undone.", "Owed</dt><dd>8.00", "the bank refused")
	}
	b.open(ofPayout).has(t, "This is undone already.")

	preview = b.preview(b.open(ofReturn), "reason", "the wrong order")
	preview.has(t, changeRow("Refund of card", "10.00", "0.00"), changeRow("The order's total", "80.00", "100.00"))
	done := b.fill(preview)
	done.has(t, "It is undone.", "the wrong order")
	done.omits(t, "<dt>Owed", "undo-refund?")
}

// The ledger would accept the undo, and ignore a later refund with that ID.
func TestUndoNeedsItsRefund(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()

	token := b.open(linedPage).field("form")
	if got := b.send("undo-refund", "form", token, "id", "lined", "refund", "sock", "reason", "r").status; got != http.StatusNotFound {
		t.Errorf("the undo has status %d, want %d", got, http.StatusNotFound)
	}

	s.returnSock()
	b.open(linedPage).has(t, "Owed</dt><dd>8.00")
}

func TestUndoAVoidFromAList(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.sellPacks()
	d.b.open("undo-void?id=w").has(t, "None of the wallet's latest grants has a void")

	d.must(d.api.Grant(t.Context(), &cofferv1.GrantRequest{Wallet: "w", AmountMinor: 700, Currency: "BRL", IdempotencyKey: "ranked", Priority: 5}))
	d.must(d.api.Grant(t.Context(), &cofferv1.GrantRequest{Wallet: "w", AmountMinor: 50, Currency: "BRL", IdempotencyKey: "untouched"}))
	d.must(d.api.VoidGrant(t.Context(), &cofferv1.VoidGrantRequest{Wallet: "w", Grant: "<b>first", IdempotencyKey: "v-1"}))
	d.must(d.api.VoidGrant(t.Context(), &cofferv1.VoidGrantRequest{Wallet: "w", Grant: "ranked", IdempotencyKey: "v-2", AmountMinor: new(int64(300))}))

	form := d.b.open("undo-void?id=w")
	form.has(t, `value="whole:<b>first"`, "Taken back as a whole: 10.00 BRL", `value="3.00:ranked"`, "Taken back: 3.00 BRL")
	form.omits(t, "untouched", "whole:ranked", "0:<b>first")
	if strings.Contains(form.body, "<b>first") {
		t.Error("a grant's name is markup")
	}

	for _, step := range []struct {
		void, amount string
		balance      int64
	}{{"3.00:ranked", "1", 1550}, {"2.00:ranked", "", 1750}, {"whole:<b>first", "", 2750}} {
		list := d.b.open("undo-void?id=w")
		list.has(t, `value="`+step.void+`"`)
		preview := d.b.preview(list, "void", step.void, "amount", step.amount, "reason", "a mistake")
		for range 2 {
			d.b.fill(preview).has(t, "The credits were given back.")
		}
		if got := d.wallet("w").GetBalanceMinor(); got != step.balance {
			t.Errorf("after %s, the balance is %d, want %d", step.void, got, step.balance)
		}
	}
	d.b.open("undo-void?id=w").has(t, "None of the wallet's latest grants has a void")
}

func TestUndoAVoidOfGoodwill(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	wallet := d.giveGoodwill("c-1", "sorry").GetWallet()
	statement, err := d.api.Statement(t.Context(), &cofferv1.StatementRequest{Wallet: wallet})
	d.must(nil, err)
	grant := statement.GetRows()[0].GetCause()
	d.must(d.api.VoidGrant(t.Context(), &cofferv1.VoidGrantRequest{Wallet: wallet, Grant: grant, IdempotencyKey: "v"}))

	form := d.b.open("undo-void?id=" + wallet)
	form.has(t, `value="whole:`+grant)
	d.b.fill(form, "void", "whole:"+grant, "reason", "a mistake").has(t, "The credits were given back.")
	if got := d.wallet(wallet).GetBalanceMinor(); got != 1000 {
		t.Errorf("the balance is %d, want 1000", got)
	}
}

func TestUndoAVoidAwaitsApprovalForItsValue(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b, ctx := s.as(t, "operator"), t.Context()
	s.must(s.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"}))
	s.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "w", AmountMinor: 700, Currency: "BRL", IdempotencyKey: "g"}))
	s.must(s.api.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "w", Grant: "g", IdempotencyKey: "v", AmountMinor: new(int64(300))}))
	policy := approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpFund}}}
	s.must(s.Approvals.SetPolicy(ctx, policy, ledger.Caller{Person: "ana"}))

	form := b.open("undo-void?id=w")
	form.has(t, `value="3.00:g"`)

	request := b.fill(form, "void", "3.00:g", "reason", "a mistake")
	if request.url.Path != "/approval" {
		t.Fatalf("the form leads to %s, want the request", request.url)
	}
	request.has(t, "3.00")
}
