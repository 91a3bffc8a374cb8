package server

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A checkout gets a customer's whole coupons, but never the code of a gift card.
func TestListCustomerCodesByRole(t *testing.T) {
	const couponText, cardText = "ANN-7K2M-9QXD-3F8H", "CARD-5R6C-4NVB-2WYT"
	w, r := newAuthEnv(t)

	card := ledger.BudgetID{Tenant: spring.Tenant, Key: "card"}
	w.store.Must(ledger.Command{Op: ledger.OpCreate, Budget: card, Currency: "BRL", Buckets: 1, Kind: ledger.KindWallet})
	for text, budget := range map[string]ledger.BudgetID{couponText: spring, cardText: card} {
		if _, _, err := w.store.Coupons.Create(t.Context(), coupon.Request{Budget: budget, Text: text, Holder: "ann"}); err != nil {
			t.Fatal(err)
		}
	}

	for name, c := range map[string]struct {
		roles access.Roles
		want  map[string]string
	}{
		"checkout": {access.Checkout, map[string]string{"spring": couponText}},
		"service":  {access.Service, map[string]string{"spring": couponText, "card": cardText}},
		"auditor":  {access.Auditor, map[string]string{"spring": coupon.Mask(couponText), "card": coupon.Mask(cardText)}},
		"both":     {access.Auditor | access.Checkout, map[string]string{"spring": couponText, "card": coupon.Mask(cardText)}},
	} {
		caller := w.client(t, client.WithToken(r.add(name, spring.Tenant, c.roles, time.Time{})))
		res, err := caller.ListCustomerCodes(t.Context(), &cofferv1.ListCustomerCodesRequest{Customer: "ann"})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		got := map[string]string{}
		for _, m := range res.GetCoupons() {
			got[m.GetBudget()] = m.GetCode()
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s gets %v, want %v", name, got, c.want)
		}
	}
}

func TestClaimFailsIfTheFundsCannotBeRead(t *testing.T) {
	w := newEnv(t)
	w.store.Must(ledger.Command{Op: ledger.OpUnfreeze, Budget: spring, ID: "unfreeze"})

	stock := coupon.Code{Budget: spring, ID: "stock", Text: "APP-7K2M-9QXD", Kind: coupon.Unique, State: coupon.InStock, Version: 1}
	stock.Uses, stock.ClaimLimit = 1, 1
	w.store.Tamper(func(tx kv.Tx) { schema.Codes.Put(w.store.Keys, tx, nil, &stock) })

	bucket := w.store.Rows(w.store.Keys.BucketsOf(spring))[0]
	w.store.Set(bucket.Key, []byte{0xff})

	claim := &cofferv1.ClaimCodeRequest{Budget: spring.String(), Customer: "ann", IdempotencyKey: "k"}
	if res, err := w.client(t).ClaimCode(t.Context(), claim); err == nil || !strings.Contains(err.Error(), string(ledger.Corrupt)) {
		t.Errorf("the claim gets %v and the error %v, want %s", res, err, ledger.Corrupt)
	}

	w.store.Set(bucket.Key, bucket.Value)
	if res, err := w.client(t).ClaimCode(t.Context(), claim); err != nil || res.GetReplayed() {
		t.Errorf("its repeat gets %v and the error %v, want a new coupon", res, err)
	}
}
