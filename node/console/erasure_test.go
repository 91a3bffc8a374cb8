package console_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestEraseCustomer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop, ctx := w.client(b.at, ""), t.Context()
	b.fill(b.open(sale))
	_, err := shop.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
		OrderId: "o-1", Revision: 1, TotalMinor: new(int64(2500)), Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Attributes: map[string]string{"customer": "c-1", "email": "zq9x@example.com"},
		Benefits:   []*cofferv1.CartBenefit{{BenefitKey: "coupon", Code: "SAVE20", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 500}},
	})
	wantReason(t, "", err)
	advance := func() {
		w.Clock.Advance(time.Minute)
		_, err := w.Privacy.Advance(ctx)
		wantReason(t, "", err)
	}
	b.open("order?id=o-1").has(t, "zq9x")
	b.open("customer?id=c-1").has(t, `href="erase-customer?id=c-1"`)
	b.fill(b.open("erase-customer?id=c-1"), "reference", "T-1").has(t, "The erasure was requested.", ">running<")
	advance()
	b.open("erasure?id=T-1").has(t, ">waiting<", "Order o-1 has an open hold")
	b.open("customer").has(t, `href="erasure?id=T-1"`, "Order o-1 has an open hold")
	b.open("customer?tenant=other").omits(t, "T-1")
	_, err = shop.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o-1", Revision: 1, PaymentId: "p-1", AmountMinor: new(int64(2000))})
	wantReason(t, "", err)
	advance()
	b.open("erasure?id=T-1").has(t, ">completed<", "Backups, logs")
	b.open("customer").omits(t, "T-1")
	b.open("customer?id=c-1").has(t, "No recent order or coupon has this customer ID.")
	for _, path := range []string{"order?id=o-1", "orders?with=erased%3DT-1"} {
		shown := b.open(path)
		if shown.has(t, "o-1"); strings.Contains(shown.body, "zq9x") {
			t.Errorf("%s still shows the e-mail address", path)
		}
	}
}

func TestErasureNamesTheOtherRegions(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	b.open("erase-customer?id=c-1").omits(t, "this region")

	_, err := w.Regions.Set(t.Context(), "eu", "http://127.0.0.1:1")
	wantReason(t, "", err)

	form := b.open("erase-customer?id=c-1")
	form.has(t, "Repeat the erasure in region eu")
	b.fill(form, "reference", "T-1").has(t, "would not reach region eu")
	b.fill(form, "reference", "T-1", "this_region", "yes").has(t, "The erasure was requested.", "Region eu")
}
