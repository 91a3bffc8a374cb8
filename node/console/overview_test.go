package console_test

import (
	"net/http"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestOverviewMakesNoClaimAboutHiddenCases(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.populate(o.at)

	finance := o.browserOf(t, "finance")
	finance.open("cases?severity=critical").has(t, "Benefit held twice")
	finance.open("").has(t, "Needs review", "Benefit held twice")
	finance.open("").part(`aria-label="Finance"`, "</div>").has(t, ">Cases<")

	for _, role := range []string{"support", "marketing"} {
		p := o.browserOf(t, role).open("")
		p.has(t, "SPRING")
		p.lacks(t, "No open cases", "Needs review", ">Cases<")
	}
}

func TestRestrictedKeyIsNotToldThatThereIsNothing(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.populate(o.at)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "acme", Roles: []string{"finance"}, Funders: []string{"acme"}})

	b := o.browserOf(t, "acme")
	for _, path := range []string{"", "budgets", "wallets"} {
		p := b.open(path)
		p.has(t, "Your key covers no")
		p.lacks(t, " yet")
	}
}

func TestEmptyListsSayWhatMarketingMaySee(t *testing.T) {
	t.Parallel()
	b := newOffice(t).browserOf(t, "marketing")
	b.open("search?q=o-1").has(t, "excludes orders and customers")
	b.open("approvals").has(t, "no open requests about campaigns")
}

func TestMenuOmitsUnusedFeatures(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	operator := o.browserOf(t, "operator")
	item := func(page string) string { return `class="item" href="` + page }

	unused := []string{"payments", "approvals", "events", "queues", "sagas"}
	for _, page := range unused {
		operator.open("").lacks(t, item(page))
		if status := operator.open(page).status; status != http.StatusOK {
			t.Errorf("%s has the status %d", page, status)
		}
	}

	// Only those who can start a feature see it before its first use.
	finance, marketing := o.browserOf(t, "finance"), o.browserOf(t, "marketing")
	finance.open("").lacks(t, item("limits"), item("wallets"))
	marketing.open("").has(t, item("limits"))
	marketing.open("").lacks(t, "create-wallet")
	operator.open("").has(t, item("limits"), item("wallets"), item("keys"))

	o.populate(o.at)
	finance.open("").has(t, item("limits"), item("wallets"))
	for _, page := range unused {
		operator.open("").has(t, item(page))
		operator.open("?tenant=other").lacks(t, item(page))
	}
}
