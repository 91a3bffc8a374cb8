//go:build fdb

package blackbox

import (
	"cmp"
	"fmt"
	"os"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Three kinds of cart are checked out on a cluster that is COFFER_TEST_DISTANCE away. The test logs the duration of each
// call in round trips.
func TestCheckoutOnAFarCluster(t *testing.T) {
	trip, err := time.ParseDuration(os.Getenv("COFFER_TEST_DISTANCE"))
	if err != nil {
		t.Skip("COFFER_TEST_DISTANCE sets the round-trip time")
	}
	place, proxy := farCluster(t)
	ctx, s := t.Context(), serve(t, place)
	c := client.New(s.url)
	defer c.Close()
	ok := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"sale", "shipping"} {
		ok(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL"}))
		ok(c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: name, AmountMinor: 100, Currency: "BRL", IdempotencyKey: name}))
	}
	ok(c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "card", Currency: "BRL"}))
	ok(c.Grant(ctx, &cofferv1.GrantRequest{Wallet: "card", AmountMinor: 100, Currency: "BRL", IdempotencyKey: "card"}))
	const shared, gift = "SAVE20", "GIFT-4X7K-9PQM-2WZT"
	ok(c.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "sale", Code: shared, Terms: &cofferv1.CodeTerms{UsesPerCustomer: 1}}))
	ok(c.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "card", Code: gift, Kind: cofferv1.CodeKind_CODE_KIND_GIFT_CARD}))
	proxy.SetDistance(trip)
	for _, second := range []*cofferv1.CartBenefit{
		{BenefitKey: "wallet", Wallet: "card", AmountMinor: 1},
		{BenefitKey: "gift-card", Code: gift, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD, AmountMinor: 1},
		{BenefitKey: "second-budget", Budget: "shipping", AmountMinor: 1},
	} {
		for i := range 3 {
			id, last := fmt.Sprint(second.GetBenefitKey(), "-", i), time.Now()
			trips := func(_ any, err error) float64 {
				ok(nil, err)
				took := time.Since(last)
				last = time.Now()
				return float64(took) / float64(trip)
			}
			customer := map[string]string{"customer": id}
			code := cmp.Or(second.GetCode(), shared)
			check := trips(c.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: code, OrderId: id, Attributes: customer}))
			hold := trips(c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
				OrderId: id, Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Minute), Attributes: customer,
				TotalMinor: new(int64(1000)),
				Benefits:   []*cofferv1.CartBenefit{{BenefitKey: "coupon", Code: shared, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 1}, second},
			}))
			commit := trips(c.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: id, Revision: 1, PaymentId: id, AmountMinor: new(999 - second.GetAmountMinor())}))
			t.Logf("%s: check %.1f, hold %.1f, commit %.1f", id, check, hold, commit)
		}
	}
	proxy.SetDistance(0)
	checkAudit(t, s.cli(t, "audit"))
}
