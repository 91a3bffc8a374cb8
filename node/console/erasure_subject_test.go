package console_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var (
	eraseLink      = regexp.MustCompile(`href="(erase-customer\?[^"]*)"`)
	selectedOption = regexp.MustCompile(`<option selected>([^<]*)`)
)

// chargeTeam charges a wallet that keeps a balance, once for each set of attributes. The charges are named a, b, and so on.
func (d desk) chargeTeam(t *testing.T, attributes ...map[string]string) {
	d.grantTwice()
	for i, a := range attributes {
		d.must(d.api.Charge(t.Context(), &cofferv1.ChargeRequest{
			JobId: string(rune('a' + i)), Wallet: "w", AmountMinor: new(int64(10)), Currency: "BRL", Attributes: a,
		}))
	}
	d.catchUp()
}

// lookUpAndErase erases whom the page of customers finds for a query, and runs the erasure T-1. pairs changes the form.
func (d desk) lookUpAndErase(t *testing.T, query string, pairs ...string) {
	t.Helper()
	link := eraseLink.FindStringSubmatch(d.b.open("customer?id=" + url.QueryEscape(query)).body)
	if link == nil {
		t.Fatalf("the page of %s offers no erasure", query)
	}

	form := d.b.open(html.UnescapeString(link[1]))
	balances := selectedOption.FindStringSubmatch(form.body)[1] // fill sends only inputs
	d.b.fill(form, append([]string{"reference", "T-1", "balances", balances}, pairs...)...).has(t, "The erasure was requested.")

	d.Clock.Advance(time.Minute)
	d.must(d.Privacy.Advance(t.Context()))
}

func (d desk) wantErased(t *testing.T, order, text string) {
	t.Helper()
	if body := d.b.open("order?id=" + order).body; strings.Contains(strings.ToLower(body), text) {
		t.Errorf("order %s still shows %s", order, text)
	}
}

func TestEraseGuestByAddress(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	addresses := map[string]string{"o-1": "zq9x@example.com", "o-2": "Zq9x@Example.com", "o-3": "zq9x+other@example.com"}
	for order, address := range addresses {
		d.must(d.api.HoldCart(ctx, &cofferv1.HoldCartRequest{
			OrderId: order, Currency: "BRL", Attributes: map[string]string{"email": address},
			Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(4000))}},
		}))
		d.must(d.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: order, Revision: 1, PaymentId: "p-" + order, AmountMinor: new(int64(4000)), Paid: true}))
	}
	d.catchUp()

	d.lookUpAndErase(t, "ZQ9X@example.com")

	d.b.open("erasure?id=T-1").has(t, ">completed<")
	d.wantErased(t, "o-1", "zq9x")
	d.wantErased(t, "o-2", "zq9x")
	d.b.open("order?id=o-3").has(t, "other@example.com")
}

func TestEraseFindsTheAttribute(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		attribute, value, query string
		form                    []string
	}{
		"member":                 {"member", "zq9x", "zq9x", nil},
		"member in another case": {"member", "Zq9x", "zq9x", nil},
		"member with an address": {"member", "zq9x@example.com", "zq9x@example.com", nil},
		"name and value":         {"seat", "zq9x", "seat=zq9x", []string{"balances", "Erase anyway"}},
		"typed attribute":        {"seat", "zq9x", "zq9x", []string{"by", "seat", "balances", "Erase anyway"}},
		"address as customer ID": {"customer", "Zq9x@example.com", "zq9x@example.com", []string{"balances", "Erase anyway"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDesk(t)
			d.chargeTeam(t, map[string]string{"team": "acme", c.attribute: c.value}, map[string]string{"team": "acme", c.attribute: "colleague"})

			d.lookUpAndErase(t, c.query, c.form...)

			d.b.open("erasure?id=T-1").has(t, ">completed<")
			d.wantErased(t, "a", "zq9x")
			d.b.open("order?id=b").has(t, "colleague")
		})
	}
}

func TestEraseTakesTheCustomerBeforeAMemberOfTheSameName(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.chargeTeam(t, map[string]string{"customer": "zq9x"}, map[string]string{"member": "zq9x"})
	d.b.open("erase-customer?id=zq9x").has(t, "Other records have member=zq9x")

	d.lookUpAndErase(t, "zq9x", "balances", "Erase anyway")

	d.wantErased(t, "a", "zq9x")
	d.b.open("order?id=b").has(t, "zq9x")
}

func TestErasureOfNobodySaysSo(t *testing.T) {
	t.Parallel()
	d := newDesk(t)

	d.lookUpAndErase(t, "nobody@example.com")

	shown := d.b.open("erasure?id=T-1")
	shown.has(t, ">nobody found<", "Nothing was erased")
	if strings.Contains(shown.body, "completed") {
		t.Error("the page calls the erasure completed")
	}
}
