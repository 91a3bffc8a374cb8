package console_test

import (
	"context"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var (
	takeBackLink = regexp.MustCompile(`href="(take-back\?[^"]*)"`)
	anyTarget    = regexp.MustCompile(`(?:href|action)="([^"]*)"`)
)

// grantTwice gives the wallet "w" two grants of 10.00. The one that is spent last is named after Ana's street.
func (d desk) grantTwice() {
	d.must(d.api.CreateWallet(context.Background(), &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"}))

	for i, name := range []string{"welcome", anasStreet} {
		expiry := d.Clock.Now().Add(time.Duration(i+1) * time.Hour)
		d.must(d.api.Grant(context.Background(), &cofferv1.GrantRequest{
			Wallet: "w", AmountMinor: 1000, Currency: "BRL", IdempotencyKey: name, ExpireTime: timestamppb.New(expiry),
		}))
	}
}

func (d desk) expectLeft(grant string, want int64) {
	d.Helper()
	var got int64
	for _, g := range d.wallet("w").GetGrants() {
		if g.GetGrant() == grant {
			got = g.GetLeftMinor()
		}
	}

	if got != want {
		d.Errorf("grant %q has %d left, want %d", grant, got, want)
	}
}

// preview submits the first step of the page's form.
func (b *browser) preview(p *page, values ...string) *page {
	b.Helper()
	form := asked.FindStringSubmatch(p.body)

	var hidden []string
	for _, in := range filled.FindAllStringSubmatch(form[3], -1) {
		hidden = append(hidden, in[1], html.UnescapeString(in[2]))
	}
	return b.send(html.UnescapeString(form[2]), append(hidden, values...)...)
}

func TestGrantNameStaysOutOfURLs(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.grantTwice()

	wallet := d.b.open("wallet?id=w")
	link := html.UnescapeString(takeBackLink.FindAllStringSubmatch(wallet.body, -1)[1][1])
	form := d.b.open(link)
	form.has(t, "of the grant "+anasStreet)

	preview := d.b.preview(form, "amount", "10", "reason", "a mistake")
	edited := d.b.edit(preview)
	done := d.b.fill(preview)
	done.has(t, "The credits were taken back.")

	for _, p := range []*page{wallet, form, preview, edited, done} {
		for _, target := range append(anyTarget.FindAllString(p.body, -1), p.url.String()) {
			if strings.Contains(target, marker) {
				t.Errorf("the grant's name is in %s", target)
			}
		}
	}

	d.b.fill(preview).has(t, "The credits were taken back.")
	d.expectLeft(anasStreet, 0)
	d.expectLeft("welcome", 1000)

	// The wallet no longer lists the grant once it has expired, but its form can still be repeated.
	d.Clock.Advance(3 * time.Hour)
	d.b.fill(preview).has(t, "The credits were taken back.")
	if got := d.b.open(link).status; got != http.StatusNotFound {
		t.Errorf("the link of an expired grant has status %d, want %d", got, http.StatusNotFound)
	}
}

func TestTakeBackAcceptsAGrantName(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.grantTwice()

	form := d.b.open("take-back?id=w&grant=" + url.QueryEscape(anasStreet))
	d.b.fill(form, "amount", "4", "reason", "a mistake").has(t, "The credits were taken back.")
	d.expectLeft(anasStreet, 600)
	d.expectLeft("welcome", 1000)
}

func TestTakeBackSpentCreditsAndUndo(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.grantTwice()
	d.must(d.api.Charge(context.Background(), &cofferv1.ChargeRequest{JobId: "j", Wallet: "w", AmountMinor: new(int64(1800)), Currency: "BRL"}))

	form := d.b.open("take-back?id=w&grant=welcome")
	preview := d.b.preview(form, "amount", "5", "spent", "may become a debt", "reason", "a dispute")
	preview.has(t, "Debt of w")
	d.b.fill(preview).has(t, "The credits were taken back.")
	if debt := d.wallet("w").GetDebtMinor(); debt != 300 {
		t.Errorf("the wallet owes %d, want 300", debt)
	}

	undo := d.b.open("undo-void?id=w")
	d.b.preview(undo, "grant_name", "welcome", "reason", "won").has(t, "is not void")
	d.b.fill(undo, "grant_name", "welcome", "amount", "5", "reason", "won").has(t, "The credits were given back.")
	d.expectLeft(anasStreet, 200)
}

func TestTakeBackForgivesSpentCredits(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.grantTwice()
	d.must(d.api.Charge(t.Context(), &cofferv1.ChargeRequest{JobId: "j", Wallet: "w", AmountMinor: new(int64(2000)), Currency: "BRL"}))

	form := d.b.open("take-back?id=w&grant=welcome")
	d.b.fill(form, "amount", "5", "spent", "may be forgiven", "reason", "a refund").has(t, "The credits were taken back.")
	if balance := d.wallet("w").GetBalanceMinor(); balance != 0 {
		t.Errorf("the balance is %d, want 0", balance)
	}
}

func TestWalletShowsItsOverageAndAlerts(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	policy := &cofferv1.WalletPolicy{AlertBelowMinor: 200, MoreAlertsBelowMinor: []int64{500}}
	d.must(d.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "lab", Currency: "CREDIT", Policy: policy}))
	d.must(d.api.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j", Wallet: "lab", AmountMinor: new(int64(70)), Currency: "CREDIT", Delivered: true}))

	for key, start := range map[string]*timestamppb.Timestamp{"now": nil, "later": timestamppb.New(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC))} {
		d.must(d.api.Grant(ctx, &cofferv1.GrantRequest{
			Wallet: "lab", IdempotencyKey: key, AmountMinor: 900, Currency: "CREDIT",
			Overage: true, StartTime: start, PriceMinor: new(int64(900)), PriceCurrency: "USD",
		}))
	}
	d.b.open("wallet?id=lab").has(t, "overage billed", "+70", "overage up to 900", "alerts below 200", "alerts below 500")
}
