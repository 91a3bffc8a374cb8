package console_test

import (
	"context"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/console"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// followLinks opens some pages and all that they lead to, and returns the paths. Each must exist, and be small and safe.
func (b *browser) followLinks(starts ...string) (paths map[string]bool) {
	b.Helper()
	paths = map[string]bool{}
	var next []string
	for _, start := range starts {
		next = append(next, b.at+"/"+start)
	}

	for from := map[string]string{}; len(next) > 0; next = next[1:] {
		link := next[0]
		target, ours := strings.CutPrefix(link, b.at+"/")
		if !ours {
			b.Errorf("%s leads to %s", from[link], link)
			continue
		}
		path, _, _ := strings.Cut(target, "?")
		paths[path] = true

		p := b.answer(b.Get(link))
		if p.status != http.StatusOK {
			b.Errorf("%s leads to %s, which has status %d", from[link], target, p.status)
		}
		if len(p.body) > 100_000 {
			b.Errorf("%s has %d bytes", link, len(p.body))
		}
		if !strings.Contains(p.header.Get("Content-Type"), "html") {
			continue
		}

		if b.check != nil {
			b.check(p)
		}

		if csp := p.header.Get("Content-Security-Policy"); !strings.HasPrefix(csp, "default-src 'none'") || strings.Contains(csp, "unsafe") {
			b.Errorf("%s: policy %q", link, csp)
		}
		if strings.Contains(p.body, " style=") || strings.Contains(p.body, "<style") || strings.Contains(p.body, "onclick") {
			b.Errorf("%s has what its policy forbids", link)
		}

		for _, to := range p.links(b.T) {
			if from[to] == "" {
				from[to], next = "/"+target, append(next, to)
			}
		}
	}
	return paths
}

// oweARefund makes the order "lined" owe 8.00, and lets the background work notice it.
func (s *till) oweARefund() {
	s.sellLined()
	s.returnSock()
	s.Clock.Advance(time.Hour)
	s.must(nil, s.facts.Settle(context.Background(), tenant, "lined"))
}

// A history also names facts and archive files, which have no page. Without authentication, everything is permitted.
func TestHistoryLinksOnlyToPages(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := newTill(w, serve(t, w.node(t)))
	s.oweARefund()

	p := newBrowser(t, s.at).open("order?id=lined")
	p.has(t, "is pending", "Record payout…")
	p.omits(t, `href="fact`)
}

var pageInTemplate = regexp.MustCompile(`\.To "([^"]+)"`)

// This covers the links whose conditions no other test meets.
func TestTemplatesLinkOnlyToPages(t *testing.T) {
	t.Parallel()
	routes := slices.Concat(console.Views(), slices.Collect(maps.Keys(console.Actions())), []string{"zone"})
	templates, err := fs.Glob(os.DirFS("."), "pages/*.html")
	if err != nil || len(templates) == 0 {
		t.Fatalf("%d templates, %v", len(templates), err)
	}

	for _, name := range templates {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range pageInTemplate.FindAllStringSubmatch(string(text), -1) {
			if !slices.Contains(routes, m[1]) {
				t.Errorf("%s links to /%s, which does not exist", name, m[1])
			}
		}
	}
}

// refillCard lets the page that repairs the order "short" show a preview instead of "Not enough funds".
func (s *till) refillCard() {
	s.must(s.api.Grant(context.Background(), &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "top-up"}))
}

// troubles creates the states in which orders, cards and cases offer further links.
func (s *till) troubles() {
	ctx := context.Background()
	s.sellWithCodes()
	s.sellSofa()
	s.oweARefund()
	s.loseCommit()
	s.sellOnCredit()

	s.holdSofa("twice")
	s.payTotal("twice", "pi_first", 100_000)
	s.payTotal("twice", "pi_second", 100_000)
	s.must(s.api.ReversePayment(ctx, &cofferv1.ReversePaymentRequest{
		OrderId: "sofa", PaymentId: "pi_sofa", ReversalId: "chargeback", Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP,
	}))
	s.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 100, Currency: "BRL", IdempotencyKey: "part", OrderId: "lined"}))
	s.refillCard()

	s.must(s.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "c-55", Currency: "BRL"}))
	s.must(s.api.FreezeBudget(ctx, &cofferv1.FreezeBudgetRequest{Budget: "c-55", IdempotencyKey: "fraud"}))
	s.must(s.api.FreezeBudget(ctx, &cofferv1.FreezeBudgetRequest{Budget: "WELCOME", IdempotencyKey: "abuse"}))
	s.catchUp()
}

// newTroubledTill returns a till with data for every page, and an operator's browser.
func newTroubledTill(t *testing.T, roles ...access.Roles) (*till, *browser) {
	w := newWorld(t, roles...)
	s := newTill(w, serve(t, w.node(t)))
	w.populate(s.at)
	s.troubles()

	b := newBrowser(t, s.at)
	if len(roles) > 0 {
		b = s.as(t, "operator")
	}
	for _, form := range []string{"pause?id=bus", "pause-limit?id=once", "pause-code?id=" + w.codeID, "drain-region?id=us"} {
		b.fill(b.open(form), "reason", "a test")
	}
	return s, b
}

func wantReached(t *testing.T, reached map[string]bool, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if !reached[path] {
			t.Errorf("no link leads to /%s", path)
		}
	}
}

func TestNoDeadLinkWithoutAuthentication(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s, b := newTroubledTill(t)
	wantReached(t, b.followLinks(""),
		"collect", "collect-by", "return", "release-order", "payout", "store-credit", "accept-difference", "repair-case", "unfreeze", "unfreeze-wallet",
		"replace-card", "extend-card", "take-back", "goodwill", "erase-customer", "resume", "resume-limit", "resume-code", "undrain-region")

	s.Clock.Advance(400 * 24 * time.Hour)
	s.must(nil, s.facts.Settle(t.Context(), tenant, "lined"))
	b.open("cases").has(t, "Refund is overdue")
	b.followLinks("")
}

func TestNoDeadLinkFromAnArchivedOrder(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newWorld(t)
	w.Store = w.OpenPeer(w.Engine, store.Options{Archive: &storetest.Files{}})
	s := newTill(w, serve(t, w.node(t)))

	s.must(s.hold("old", 1, "bo@example.com", discount("coupon", 100)))
	s.pay("old", "pi_old")
	s.refillCard()
	s.catchUp()
	s.Clock.Advance(400 * 24 * time.Hour)
	s.ArchiveBudget("AUTUMN", 24*time.Hour)

	b := newBrowser(t, s.at)
	b.open("order?id=old").has(t, "This order is archived")
	b.followLinks("order?id=old")
}

func TestNoDeadLinkForAnyRole(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s, _ := newTroubledTill(t, access.Operator, access.Approver, access.Marketing, access.Support, access.Finance)
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "web", Roles: []string{"checkout"}})

	reached := map[string]bool{}
	for _, role := range []string{"operator", "approver", "marketing", "support", "finance"} {
		maps.Copy(reached, s.as(t, role).followLinks(""))
	}
	wantReached(t, reached, "payout", "approve", "reject", "rotate-key", "revoke-key")
}
