package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Peers redeem codes by their IDs, and return the true reason of a refusal for the order's history only.
func TestCodesAreForwarded(t *testing.T) {
	t.Parallel()
	w := startTrio(t, nil)
	first := w.nodes[0]
	c := first.client
	fund(t, c, 16)
	for _, req := range []*cofferv1.CreateCodeRequest{{Budget: "B", Code: "SAVE20"}, {Budget: "B", Code: "SAVE30"}, {Budget: "B", Code: "SP-7K2M-9QXD", Customer: "holder"}} {
		if _, err := c.CreateCode(t.Context(), req); err != nil {
			t.Fatal(err)
		}
	}
	const orders = 12
	ttl := durationpb.New(time.Hour)
	for i := range orders {
		order, attributes := fmt.Sprint("o", i), map[string]string{"customer": fmt.Sprint("c", i)}
		cart := []*cofferv1.CartBenefit{{BenefitKey: "a", Code: "save20", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 1}, {BenefitKey: "b", Code: "save 30", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 1}}
		if _, err := c.HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{OrderId: order, Revision: 1, TotalMinor: new(int64(100)), Currency: "BRL", Ttl: ttl, Attributes: attributes, Benefits: cart}); err != nil {
			t.Fatal(err)
		}
		res, err := c.Execute(t.Context(), []*cofferv1.Command{{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
			OrderId: order, BenefitKey: "stolen", Code: "sp7k2m9qxd", AmountMinor: 1, Currency: "BRL", Ttl: ttl, Attributes: attributes,
			CodeType: cofferv1.CodeType_CODE_TYPE_COUPON,
		}}}})
		if d := res[0].GetError().GetDetail(); err != nil || d.GetReason() != string(ledger.CodeRefused) || d.GetCodeReason() != "" {
			t.Fatalf("%v, %v", res, err)
		}
	}
	if s := first.parts.exec.Stats(); s.Forwarded == 0 || s.ForwardFailed != 0 || s.RanHere != 0 {
		t.Errorf("forwarding: %+v", s)
	}
	for _, code := range []string{"SAVE20", "SAVE30"} {
		if res, err := c.GetCode(t.Context(), &cofferv1.GetCodeRequest{Code: code}); err != nil || res.GetCoupon().GetUsed() != orders {
			t.Errorf("%v, %v", res, err)
		}
	}
	for i := range orders {
		until(t, "the refusal in the order's history", func() bool {
			res, err := c.ExplainOrder(t.Context(), fmt.Sprint("o", i), "stolen")
			return client.ReasonOf(err) == "" && strings.Contains(res.String(), "9QXD belongs to another customer")
		})
	}
}

func TestChangedDiscountAppliesOnEveryNode(t *testing.T) {
	t.Parallel()
	w := startTrio(t, nil)
	fund(t, w.nodes[0].client, 4)
	created, err := w.nodes[0].client.CreateCode(t.Context(), &cofferv1.CreateCodeRequest{Budget: "B", Code: "SAVE"})
	if err != nil {
		t.Fatal(err)
	}

	for round, percent := range []int64{2, 3, 1} {
		update := &cofferv1.UpdateCodeRequest{CodeId: created.GetCoupon().GetCodeId(), Payload: new(fmt.Sprintf(`{"percent":%d}`, percent))}
		_, err := w.nodes[round].client.UpdateCode(t.Context(), update)
		if err != nil {
			t.Fatal(err)
		}

		for _, n := range w.nodes {
			for _, order := range []string{"held on " + n.id, fmt.Sprint("new on ", n.id, round)} {
				cart, err := n.client.HoldCart(t.Context(), &cofferv1.HoldCartRequest{
					OrderId: order, Currency: "BRL", Codes: []string{"SAVE"}, Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(100))}},
				})
				if got := cart.GetDiscountMinor(); got != percent {
					t.Errorf("order %q has a discount of %d, %v; want %d", order, got, err, percent)
				}
			}
		}
	}
}
