package blackbox

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	"github.com/coffer-ledger/coffer/node/internal/outbound/regions"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
)

const foreignCard = "CARD-7Q4M-2X9K"

// askingRegion is a region with its own share of SPRING, whose follow-up runs only when the test calls it.
type askingRegion struct {
	*world
	name   string
	remote *regions.Regions
	// cut is true while the region cannot reach the other. questions and codes count what it has tried to ask.
	cut              atomic.Bool
	questions, codes atomic.Int64
	// peerIsOlder makes the other region answer as the last release does, which knows no question about fundings.
	peerIsOlder atomic.Bool
}

func (r *askingRegion) Locate(
	ctx context.Context, target region.Region, tenant string, question *cofferv1.LocateRequest,
) (*cofferv1.LocateResponse, error) {
	r.questions.Add(1)
	r.codes.Add(int64(len(question.GetCodes())))
	if r.cut.Load() {
		return nil, http.ErrServerClosed
	}

	if r.peerIsOlder.Load() {
		question = &cofferv1.LocateRequest{Orders: question.GetOrders(), Wallets: question.GetWallets(), Codes: question.GetCodes()}
	}

	// A loaded machine must not look like a partition.
	return r.remote.Locate(context.WithoutCancel(ctx), target, tenant, question)
}

func askingRegions(t *testing.T) (eu, us *askingRegion) {
	t.Helper()
	open := func(name string) *askingRegion {
		st := storetest.New(t)
		r := &askingRegion{name: name, remote: regions.New("", nil, false)}
		r.world = newWorld(t, st, func(deps *server.Deps) { deps.Locator = locate.New(st.Store, r) })
		r.succeeds(r.client.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL", Policy: &cofferv1.BudgetPolicy{Region: name}}))

		// A funding through the API would make the locator remember that it has no other region yet.
		st.Must(ledger.Command{Op: ledger.OpFund, Budget: ledger.ParseBudget("default", "SPRING"), ID: "initial", Amount: 1000, Currency: "BRL"})
		return r
	}

	eu, us = open("eu"), open("us")
	eu.succeeds(eu.client.SetRegion(t.Context(), "us", us.url))
	us.succeeds(us.client.SetRegion(t.Context(), "eu", eu.url))
	return eu, us
}

// followUp runs the pass of a new leader, after the given time.
func (r *askingRegion) followUp(after time.Duration) {
	r.Helper()
	r.store.Clock.Advance(after)
	if err := locate.NewFollowUp(locate.New(r.store.Store, r)).Pass(r.Context()); err != nil {
		r.Fatal(err)
	}
}

// wantCases compares the open cases, each as "KIND: evidence", with a part of each.
func (r *askingRegion) wantCases(want ...string) {
	r.Helper()
	res, err := r.client.ListCases(r.Context(), &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
	r.succeeds(res, err)

	if len(res.GetCases()) != len(want) {
		r.Fatalf("the open cases are %v, want %q", res.GetCases(), want)
	}
	for i, c := range res.GetCases() {
		if got := c.GetKind() + ": " + c.GetEvidence(); !strings.Contains(got, want[i]) {
			r.Errorf("the case is %q, want %q in it", got, want[i])
		}
	}
}

// wantRejection compares the reason of err, and the region that it names.
func (r *askingRegion) wantRejection(err error, reason ledger.Code, region string) {
	r.Helper()
	e, rejected := errors.AsType[*client.Error](err)
	if !rejected || e.Reason() != reason || e.Region() != region {
		r.Fatalf("the error is %v, want %s with region %q", err, reason, region)
	}
}

func (r *askingRegion) sell(key string) error {
	_, err := r.client.SellGiftCard(r.Context(), &cofferv1.SellGiftCardRequest{
		Wallet: "card", IdempotencyKey: key, Code: foreignCard, AmountMinor: 5000, Currency: "BRL",
	})
	return err
}

// cartFrom returns a revision of order o-1. home may be empty.
func cartFrom(home string, revision uint64, benefits ...*cofferv1.CartBenefit) *cofferv1.HoldOrderRequest {
	attributes := map[string]string{"customer": "ann"}
	if home != "" {
		attributes[ledger.HomeAttribute] = home
	}
	return &cofferv1.HoldOrderRequest{
		OrderId: "o-1", Revision: revision, Benefits: benefits, Ttl: durationpb.New(time.Hour), Currency: "BRL", Attributes: attributes,
		TotalMinor: totalWith(benefits...),
	}
}

var (
	springCoupon = &cofferv1.CartBenefit{BenefitKey: "coupon", Budget: "SPRING", AmountMinor: 100}
	cardByWallet = &cofferv1.CartBenefit{BenefitKey: "card", Wallet: "card", AmountMinor: 100}
	cardByCode   = &cofferv1.CartBenefit{BenefitKey: "card", Code: foreignCard, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD, AmountMinor: 100}
	paidCommit   = &cofferv1.CommitOrderRequest{OrderId: "o-1", Revision: 1, PaymentId: "p-1", Paid: true, AmountMinor: new(int64(usualDue))}
)

func TestMisdirectedPayment(t *testing.T) {
	t.Parallel()
	const lost = `FACT_EXCEPTION: PAYMENT_SUCCEEDED was not applied: region eu has the order, and has not heard of "p-1" for revision 1 of order "o-1"`

	// An earlier misdirected call may have left something of the order behind.
	for name, before := range map[string]func(*askingRegion){
		"alone": func(*askingRegion) {},
		"after a release": func(us *askingRegion) {
			us.succeeds(us.client.ReleaseOrder(us.Context(), &cofferv1.ReleaseOrderRequest{OrderId: "o-1", Revision: 1}))
		},
		"after an empty cart": func(us *askingRegion) { us.succeeds(us.client.HoldOrder(us.Context(), cartFrom("eu", 2))) },
		"after a rejected cart": func(us *askingRegion) {
			_, err := us.client.HoldOrder(us.Context(), cartFrom("eu", 1, cardByWallet))
			us.wantRejection(err, ledger.WrongRegion, "eu")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eu, us := askingRegions(t)
			eu.succeeds(eu.client.HoldOrder(t.Context(), cartFrom("eu", 1, springCoupon)))
			before(us)

			for range 2 {
				_, err := us.client.CommitOrder(t.Context(), paidCommit)
				us.wantRejection(err, ledger.WrongRegion, "eu")
			}

			_, err := us.client.GetOrder(t.Context(), &cofferv1.GetOrderRequest{OrderId: "o-1"})
			us.wantRejection(err, ledger.WrongRegion, "eu")

			us.followUp(time.Minute)
			us.wantCases(lost)

			// Planning the fact again must not lose the region.
			us.store.Clock.Advance(48 * time.Hour)
			us.succeeds(nil, us.facts.Settle(t.Context(), "default", "o-1"))
			us.wantCases(lost)

			eu.succeeds(eu.client.CommitOrder(t.Context(), paidCommit))
			us.followUp(0)
			us.wantCases()
			us.store.Audit()
		})
	}
}

func TestFollowedPaymentOpensNoCase(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	shop := client.New(us.url, client.WithRegion("eu", eu.url, ""), client.WithAttemptTimeout(time.Minute))
	defer shop.Close()
	eu.succeeds(shop.HoldOrder(t.Context(), cartFrom("eu", 1, springCoupon)))

	_, err := us.client.CommitOrder(t.Context(), paidCommit)
	us.wantRejection(err, ledger.WrongRegion, "eu")
	us.followUp(time.Minute - time.Second)
	us.wantCases()

	order, err := shop.CommitOrder(t.Context(), paidCommit)
	if err != nil || order.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		t.Fatalf("the commit returns %v, %v", order, err)
	}

	refund := &cofferv1.RefundOrderRequest{OrderId: "o-1", RefundId: "r-1", Everything: true}
	order, err = shop.RefundOrder(t.Context(), refund)
	if err != nil || order.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_REFUNDED {
		t.Fatalf("the refund returns %v, %v", order, err)
	}

	us.followUp(time.Hour)
	us.store.Clock.Advance(48 * time.Hour)
	us.succeeds(nil, us.facts.Settle(t.Context(), "default", "o-1"))
	us.wantCases()
}

// An empty cart succeeds in any region, and a payment for it would then be accepted there too.
func TestClientSendsACartHome(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	shop := client.New(us.url, client.WithRegion("eu", eu.url, ""), client.WithAttemptTimeout(time.Minute))
	defer shop.Close()

	eu.succeeds(shop.HoldOrder(t.Context(), cartFrom("eu", 1)))
	eu.succeeds(shop.HoldOrder(t.Context(), cartFrom("eu", 2, springCoupon)))
	eu.succeeds(shop.CommitOrder(t.Context(), paidCommit))

	for name, c := range map[string]*client.Client{"eu": eu.client, "the shop": shop} {
		res, err := c.GetOrder(t.Context(), &cofferv1.GetOrderRequest{OrderId: "o-1"})
		if err != nil || res.GetOrder().GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
			t.Errorf("%s reads %v, %v", name, res, err)
		}
	}
}

func TestPaymentWaitsWhileRegionsAreApart(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	eu.succeeds(eu.client.HoldOrder(t.Context(), cartFrom("eu", 1, springCoupon)))

	us.cut.Store(true)
	order, err := us.client.CommitOrder(t.Context(), paidCommit)
	if err != nil || order.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		t.Fatalf("the commit returns %v, %v", order, err)
	}
	us.followUp(time.Hour)
	us.wantCases()

	us.cut.Store(false)
	us.followUp(0)
	us.wantCases("region eu has the order")
}

func TestMisdirectedCallsThatSucceedNameTheRegion(t *testing.T) {
	t.Parallel()
	success := saysPaid("o-1", "p-1")

	type located interface{ GetRegion() string }
	calls := map[string]struct {
		send func(context.Context, *client.Client) (located, error)
		// held and spent are those of eu once a client has followed.
		held, spent int64
		// reserves puts a reservation in the place of the order.
		reserves bool
	}{
		"release of an order": {send: func(ctx context.Context, c *client.Client) (located, error) {
			return c.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: "o-1", Revision: 1})
		}},
		"release of a reservation": {reserves: true, send: func(ctx context.Context, c *client.Client) (located, error) {
			return c.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "o-1", BenefitKey: "coupon:A"})
		}},
		"empty cart with a home": {send: func(ctx context.Context, c *client.Client) (located, error) {
			return c.HoldOrder(ctx, cartFrom("eu", 2))
		}},
		"empty cart": {send: func(ctx context.Context, c *client.Client) (located, error) { return c.HoldOrder(ctx, cartFrom("", 2)) }},
		"fact": {spent: 100, send: func(ctx context.Context, c *client.Client) (located, error) {
			results, err := c.SubmitFacts(ctx, success)
			if err != nil {
				return nil, err
			}
			return results[0], nil
		}},
	}

	for name, call := range calls {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eu, us := askingRegions(t)
			if call.reserves {
				eu.ok(eu.client.Reserve(t.Context(), reserveFor("SPRING", "o-1", 100, ledger.HomeAttribute, "eu")))
			} else {
				eu.succeeds(eu.client.HoldOrder(t.Context(), cartFrom("eu", 1, springCoupon)))
			}

			if result, err := call.send(t.Context(), us.client); err != nil || result.GetRegion() != "eu" {
				t.Fatalf("us returns %v, %v", result, err)
			}

			shop := client.New(us.url, client.WithRegion("eu", eu.url, ""), client.WithAttemptTimeout(time.Minute))
			defer shop.Close()
			if result, err := call.send(t.Context(), shop); err != nil || result.GetRegion() != "" {
				t.Fatalf("a client that follows returns %v, %v", result, err)
			}

			budget, err := eu.client.GetBudget(t.Context(), "SPRING")
			eu.succeeds(budget, err)
			if got := budget.GetBudget().GetBalances(); got.GetReservedMinor() != call.held || got.GetCommittedMinor() != call.spent {
				t.Errorf("eu has %v, want %d held and %d spent", got, call.held, call.spent)
			}

			us.followUp(time.Hour)
			us.wantCases()
		})
	}
}

func TestWalletOfAnotherRegion(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	ctx := t.Context()
	eu.succeeds(nil, eu.sell("sale"))

	var revision uint64
	for _, card := range []*cofferv1.CartBenefit{cardByWallet, cardByCode} {
		for _, home := range []string{"eu", ""} {
			revision++
			_, err := us.client.HoldOrder(ctx, cartFrom(home, revision, card))
			us.wantRejection(err, ledger.WrongRegion, "eu")
		}
	}

	_, err := us.client.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "card"})
	us.wantRejection(err, ledger.WrongRegion, "eu")
	_, err = us.client.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "nobody"})
	us.wantRejection(err, ledger.BudgetNotFound, "")

	hold := &cofferv1.HoldRequest{JobId: "j-1", Wallet: "card", AmountMinor: 10, Currency: "BRL", Ttl: durationpb.New(time.Hour)}
	_, err = us.client.Hold(ctx, hold)
	us.wantRejection(err, ledger.WrongRegion, "eu")

	eu.succeeds(eu.client.Hold(ctx, hold))
	_, err = us.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "j-1", AmountMinor: new(int64(5))})
	us.wantRejection(err, ledger.WrongRegion, "eu")

	check, err := us.client.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: foreignCard, Attributes: map[string]string{"customer": "bob"}})
	if r := check.GetRejection(); err != nil || r.GetRegion() != "eu" || r.GetAddress() != eu.url {
		t.Errorf("the check returns %v, %v", check, err)
	}
}

// Its benefits would otherwise be in two regions.
func TestOrderIsNotSentAfterItsCard(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	eu.succeeds(nil, eu.sell("sale"))

	_, err := us.client.HoldOrder(t.Context(), cartFrom("us", 1, springCoupon, cardByCode))
	us.wantRejection(err, ledger.CodeRefused, "eu")
	if strings.Contains(err.Error(), foreignCard) {
		t.Errorf("the error reveals the code: %v", err)
	}

	us.succeeds(us.client.HoldOrder(t.Context(), cartFrom("us", 2, springCoupon)))
	_, err = us.client.HoldOrder(t.Context(), cartFrom("", 3, cardByWallet))
	us.wantRejection(err, ledger.BudgetNotFound, "eu")
}

func TestSaleRetriedInAnotherRegion(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	eu.succeeds(nil, eu.sell("sale"))
	us.wantRejection(us.sell("sale"), ledger.WrongRegion, "eu")

	eu.followUp(0)
	eu.wantCases()

	asked := eu.questions.Load()
	eu.succeeds(nil, eu.sell("sale"))
	eu.followUp(0)
	if again := eu.questions.Load() - asked; again != 0 {
		t.Errorf("a confirmed sale causes %d more questions", again)
	}

	us.cut.Store(true)
	us.succeeds(nil, us.sell("sale"))
	us.followUp(time.Hour)
	us.wantCases()

	us.cut.Store(false)
	us.followUp(0)
	us.wantCases("CARD_SOLD_TWICE: region eu also has the code")
	us.store.Audit()
}

func TestRightlyRoutedCheckoutAsksNobody(t *testing.T) {
	t.Parallel()
	for name, benefits := range map[string][]*cofferv1.CartBenefit{"with benefits": {springCoupon, cardByCode}, "without": nil} {
		for _, pays := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " ", pays), func(t *testing.T) {
				t.Parallel()
				eu, _ := askingRegions(t)
				ctx := t.Context()
				eu.succeeds(nil, eu.sell("sale"))
				eu.followUp(0)
				eu.questions.Store(0)

				eu.succeeds(eu.client.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: foreignCard, Attributes: map[string]string{"customer": "ann"}}))
				eu.succeeds(eu.client.HoldOrder(ctx, cartFrom("eu", 1, benefits...)))
				eu.succeeds(eu.client.HoldOrder(ctx, cartFrom("", 2)))
				eu.succeeds(eu.client.HoldOrder(ctx, cartFrom("eu", 3, benefits...)))
				if pays {
					eu.succeeds(eu.client.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o-1", Revision: 3, PaymentId: "p-1", Paid: true, AmountMinor: new(int64(usualDue))}))
				} else {
					eu.succeeds(eu.client.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: "o-1", Revision: 3}))
				}
				eu.followUp(time.Minute)

				if asked := eu.questions.Load(); asked != 0 {
					t.Errorf("the checkout causes %d questions", asked)
				}
			})
		}
	}
}
