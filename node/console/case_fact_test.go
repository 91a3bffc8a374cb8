package console_test

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger/fact"
)

// A case links to its fact, even if the source and event id contain slashes.
func TestCaseOfFactWithSlashes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	f := fact.Fact{ID: fact.ID{Tenant: tenant, Source: "shop/eu", Event: "e/1"}, Kind: fact.PaymentSucceeded, Order: "o", Ref: "p"}.Normalize()
	got, err := w.Due.SubmitFacts(t.Context(), []fact.Fact{f}, fact.DefaultSchedule())
	if err != nil {
		t.Fatal(err)
	}
	refused := fact.Verdict{ID: f.ID, Version: got[0].Version, State: fact.Exception, Reason: "nothing is reserved"}
	if _, err := w.Due.MarkFacts(t.Context(), "o", []fact.Verdict{refused}, fact.DefaultSchedule()); err != nil {
		t.Fatal(err)
	}
	newBrowser(t, serve(t, w.node(t))).open("case?id=FACT_EXCEPTION/shop/eu/e/1").has(t, "source=shop%2Feu", "id=e%2F1")
}
