package blackbox

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func (w *world) launch(name string, d *cofferv1.Discount) {
	w.Helper()
	w.succeeds(w.client.CreateBudget(w.Context(), &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Discount: d}))
	w.fund(name, 100_000)
}

func discountUpdate(name string, d *cofferv1.Discount) *cofferv1.UpdateBudgetRequest {
	return &cofferv1.UpdateBudgetRequest{Budget: name, IdempotencyKey: fmt.Sprint(name, d.GetPercent()), Discount: d}
}

// wantDue holds goods of 100.00.
func (w *world) wantDue(order string, due int64, codes ...string) {
	w.Helper()
	cart, err := w.client.HoldCart(w.Context(), &cofferv1.HoldCartRequest{
		OrderId: order, Currency: "BRL", Automatic: new(true), Codes: codes, Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(10_000))}},
	})
	if err != nil || cart.GetDueMinor() != due {
		w.Errorf("order %s has %d due, want %d; error: %v", order, cart.GetDueMinor(), due, err)
	}
}

func hereAndThere(t *testing.T) (here, there *world) {
	nodes := twoNodes(t)
	return nodes[0], nodes[1]
}

func TestCodeFollowsItsCampaignAtOnceOnEveryNode(t *testing.T) {
	t.Parallel()
	here, there := hereAndThere(t)
	here.launch("TEN", &cofferv1.Discount{Percent: 10})
	here.offerCode(&cofferv1.CreateCodeRequest{Budget: "TEN", Code: "TEN"})

	there.wantDue("first", 9000, "TEN")
	there.wantDue("remembered", 9000, "TEN")

	here.succeeds(here.client.UpdateBudget(t.Context(), discountUpdate("TEN", &cofferv1.Discount{Percent: 15})))
	there.wantDue("next", 8500, "TEN")
	here.audit()
}

func TestAutomaticTermsAreAtMostASecondOld(t *testing.T) {
	t.Parallel()
	here, there := hereAndThere(t)
	here.launch("SALE", &cofferv1.Discount{Percent: 20, Automatic: true})
	here.wantDue("a", 8000)
	there.wantDue("b", 8000)

	here.succeeds(here.client.UpdateBudget(t.Context(), discountUpdate("SALE", &cofferv1.Discount{Percent: 30, Automatic: true})))
	here.wantDue("a", 7000)

	here.store.Clock.Advance(time.Second)
	there.wantDue("b", 7000)

	here.succeeds(here.client.UpdateBudget(t.Context(), discountUpdate("SALE", &cofferv1.Discount{})))
	here.wantDue("a", 10_000)
	here.audit()
}

func TestRacingLaunchesStopAtTheMaximum(t *testing.T) {
	t.Parallel()
	here, there := hereAndThere(t)

	_, errs := together(ledger.MaxAutomatic+15, func(i int) (*cofferv1.Outcome, error) {
		_, err := []*world{here, there}[i%2].client.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{
			Budget: fmt.Sprint("C", i), Currency: "BRL", Discount: &cofferv1.Discount{Percent: 1, Automatic: true},
		})
		return nil, err
	})

	created := 0
	for _, err := range errs {
		if err == nil {
			created++
		} else {
			here.refused(err, ledger.InvalidArgument)
		}
	}
	if created != ledger.MaxAutomatic {
		t.Errorf("%d automatic campaigns were created, want %d", created, ledger.MaxAutomatic)
	}
}

func TestEveryReadOfACodeShowsWhatItInherits(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, ten := t.Context(), &cofferv1.Discount{Percent: 10}
		w.launch("TEN", ten)
		w.succeeds(w.client.GenerateCodes(ctx, &cofferv1.GenerateCodesRequest{Budget: "TEN", BatchId: "flyers", Count: 1, Claimable: true}))
		w.succeeds(nil, w.work.Pass(ctx))

		seen := map[string]*cofferv1.Coupon{}
		see := func(call string) func(interface{ GetCoupon() *cofferv1.Coupon }, error) {
			return func(res interface{ GetCoupon() *cofferv1.Coupon }, err error) {
				w.succeeds(nil, err)
				seen[call] = res.GetCoupon()
			}
		}
		claim := &cofferv1.ClaimCodeRequest{Budget: "TEN", Customer: "ann", IdempotencyKey: "k"}
		see("a claim")(w.client.ClaimCode(ctx, claim))
		see("a repeated claim")(w.client.ClaimCode(ctx, claim))
		see("a read")(w.client.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: seen["a claim"].GetCodeId()}))
		see("an update")(w.client.UpdateCode(ctx, &cofferv1.UpdateCodeRequest{CodeId: seen["a claim"].GetCodeId(), Uses: new(int64(2))}))

		// A copy of those terms must go on inheriting.
		see("a copy")(w.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "TEN", Code: "COPY", Terms: seen["a read"].GetTerms()}))

		held, err := w.client.ListCustomerCodes(ctx, &cofferv1.ListCustomerCodesRequest{Customer: "ann"})
		w.succeeds(nil, err)
		seen["a list"] = held.GetCoupons()[0]

		for call, c := range seen {
			if c.GetTerms().GetPayload() != `{"percent":10}` || !c.GetTerms().GetPayloadInherited() || !proto.Equal(c.GetDiscount(), ten) {
				t.Errorf("%s gives %v, want the campaign's 10 %% as an inherited payload", call, c)
			}
		}
	})
}

func TestChangeOfADiscountNeedsTheApprovalsOfUpdatesAndOfLimits(t *testing.T) {
	t.Parallel()
	for _, rule := range []string{"UPDATE", "LIMIT"} {
		t.Run(rule, func(t *testing.T) {
			inOffice(t, func(o *office) {
				ctx, ana := t.Context(), o.as("ana")
				approve := func(_ any, err error) {
					t.Helper()
					o.succeeds(o.approve("ben", o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())))
				}
				wantDiscount := func(c *client.Client, want *cofferv1.Discount) {
					t.Helper()
					if res, err := c.GetBudget(ctx, "SALE"); err != nil || !proto.Equal(res.GetBudget().GetDiscount(), want) {
						t.Errorf("the discount is %v, want %v; error: %v", res.GetBudget().GetDiscount(), want, err)
					}
				}

				before, after := &cofferv1.Discount{Percent: 10}, &cofferv1.Discount{Percent: 90, Automatic: true, Except: []string{"sale"}}
				o.succeeds(ana.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "SALE", Currency: "BRL", Discount: before}))
				approve(ana.SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{Rules: rulesFor(rule)}))

				res, err := ana.UpdateBudget(ctx, discountUpdate("SALE", after))
				wantDiscount(ana, before)

				approve(res, err)
				wantDiscount(ana, after)
			})
		})
	}
}
