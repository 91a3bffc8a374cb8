package console_test

import (
	"net/http"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestFinanceFindsCards(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	const code = "sunshine-k7pa"
	s.must(s.api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{Code: code, IdempotencyKey: "sale", AmountMinor: 5000, Currency: "BRL"}))
	b := s.as(t, "finance")

	for _, p := range []*page{b.open("cards"), b.open("cards?suffix=K7PA"), b.send("search", "q", "K7PA")} {
		p.has(t, "…K7PA", "50.00")
		p.omits(t, "SUNSHINE", "sunshine")
	}

	// A mask would confirm a guess.
	b.send("search", "q", code).has(t, "Nothing matches "+code)
}

func TestSupportOpensOnlyTheCasesOfOrders(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.missDate()
	s.Tamper(func(tx kv.Tx) {
		s.must(nil, s.Cases.Change(tx, s.Clock.Now(), nil, []casefile.Case{
			{Tenant: tenant, Kind: casefile.HeldTwice, Subject: "no-order", Evidence: "about nobody"},
			{Tenant: tenant, Kind: casefile.HeldTwice, Subject: "closed", Evidence: "about another"},
			{Tenant: tenant, Kind: casefile.HeldTwice, Subject: "invoice/coupon", Order: "invoice", Evidence: "about the invoice"},
		}, ""))
	})
	s.must(s.api.CloseCase(t.Context(), "HELD_TWICE/closed", "", "a note of finance"))
	b := s.as(t, "support")

	p := b.open(b.overdueCase())
	p.has(t, "90.00", "What an operator can do")
	p.omits(t, "write-off", "close-case")

	const held = "case?id=HELD_TWICE/invoice/coupon"
	s.as(t, "finance").open(held).has(t, "note of finance")
	p = b.open(held)
	p.has(t, "bout the invoice")
	p.omits(t, "note of finance")

	for _, path := range []string{"case?id=HELD_TWICE/no-order", "case?id=HELD_TWICE/none", "cases", "order-cases"} {
		if got := b.open(path).status; got != http.StatusForbidden {
			t.Errorf("%s has status %d, want %d", path, got, http.StatusForbidden)
		}
	}
	b.open("orders").omits(t, "order-cases")
	b.open("").omits(t, "Needs review")
}

func TestSupportSeesNoErasures(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.must(s.api.EraseCustomer(t.Context(), &cofferv1.EraseCustomerRequest{ErasureId: "<T-1>", Customer: "c-1"}))

	s.as(t, "support").open("customer").omits(t, "T-1", "erasure")
	s.as(t, "operator").open("customer").has(t, "<T-1>")
}
