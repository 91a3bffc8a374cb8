package blackbox

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/record"
)

// helpDesk is a world that records refusals, as a node does.
type helpDesk struct {
	*world
	record *record.Record
}

func newHelpDesk(t *testing.T, st *storetest.Store, change ...func(*server.Deps)) helpDesk {
	t.Helper()
	chain, err := executors.New(executors.DefaultConfig(), st.Store, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Shard.Drain(context.Background()) })

	change = append(change, func(d *server.Deps) {
		d.Executor, d.CallLog = chain.Clients, chain.Record
	})
	return helpDesk{newWorld(t, st, change...), chain.Record}
}

// launch creates a campaign with a discount and, unless that is automatic, a shared code of its name.
func (w helpDesk) launch(name string, funds int64, discount *cofferv1.Discount, limits ...*cofferv1.Limit) {
	w.Helper()
	req := &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Buckets: 1, Discount: discount}
	for _, l := range limits {
		w.check(w.client.CreateLimit(w.Context(), l))
		req.Limits = append(req.Limits, l.GetLimit())
	}
	w.check(w.client.CreateBudget(w.Context(), req))
	w.fund(name, funds)

	if !discount.GetAutomatic() {
		w.offerCode(&cofferv1.CreateCodeRequest{Budget: name, Code: name})
	}
}

// shoesAndSocks is a cart of 80.00 and 20.00, with shipping of 5.00.
func shoesAndSocks(order, customer string, codes ...string) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: order, Customer: customer, Currency: "BRL", Codes: codes, Automatic: new(true),
		Lines: []*cofferv1.CartLine{
			{LineId: "shoes", PriceMinor: new(int64(8000))}, {LineId: "socks", PriceMinor: new(int64(2000))}, {LineId: "post", PriceMinor: new(int64(500)), Shipping: true},
		},
	}
}

func (w helpDesk) hold(req *cofferv1.HoldCartRequest, due int64, refused ...cofferv1.RefusalReason) *cofferv1.HoldCartResponse {
	w.Helper()
	cart, err := w.client.HoldCart(w.Context(), req)
	if err != nil {
		w.Fatal(err)
	}

	if cart.GetDueMinor() != due {
		w.Errorf("order %s has %d due, want %d", req.GetOrderId(), cart.GetDueMinor(), due)
	}
	w.wantRefusals(cart, refused...)
	return cart
}

var lastRefusal = regexp.MustCompile(` until \d.* UTC$`)

// wantRows compares the events of an order that have moved no funds.
func (w helpDesk) wantRows(c *client.Client, order string, want ...string) {
	w.Helper()
	res, err := c.ExplainOrder(w.Context(), order, "")
	if err != nil {
		w.Fatal(err)
	}

	var got []string
	for _, e := range res.GetTimeline() {
		isReload := e.GetCount() > 0 && e.GetReason() == ""
		if e.GetEntry() == nil && !isReload {
			got = append(got, fmt.Sprint(e.GetCount(), " ", lastRefusal.ReplaceAllString(e.GetText(), "")))
		}
	}

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		w.Errorf("order %s has the rows\n%s\nwant\n%s", order, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func (w helpDesk) wantCounts(budget, want string) {
	w.Helper()
	w.record.Flush(w.Context())
	res, err := w.client.Ledger().ListRefusals(w.Context(), &cofferv1.ListRefusalsRequest{Budget: budget})
	if err != nil {
		w.Fatal(err)
	}

	var counts []string
	for _, r := range res.GetCounts() {
		counts = append(counts, fmt.Sprintf("%d %s/%s", r.GetCount(), r.GetReason(), r.GetCause()))
	}
	if got := strings.Join(counts, ", "); got != want {
		w.Errorf("%s counts %q, want %q", budget, got, want)
	}
}

const (
	needsLogin    = cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED
	belowMinimum  = cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM
	notAvailable  = cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE
	notApplicable = cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE
	otherCoupon   = cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON
)

func oncePer(attribute string) *cofferv1.Limit {
	return &cofferv1.Limit{Limit: "once", By: []string{attribute}, Max: new(int64(1))}
}

func TestEachOrderSaysWhyItsCodeWasRefused(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("TEN", 100_000, &cofferv1.Discount{Percent: 10, MinimumMinor: 5000}, oncePer("customer"))

	w.hold(shoesAndSocks("guest", "", "TEN"), 10500, needsLogin)
	w.wantRows(w.client, "guest", "1 code TEN of campaign TEN was refused: the shopper was not logged in")

	socks := shoesAndSocks("socks", "c-1", "ten")
	socks.Lines = socks.Lines[1:2]
	for _, price := range []int64{1000, 3000, 2000} { // the carts share one row
		socks.Lines[0].PriceMinor = &price
		w.store.Clock.Advance(time.Second)
		w.hold(socks, price, belowMinimum)
		w.record.FlushOrder(t.Context(), "default", "socks")
	}
	w.wantRows(w.client, "socks", "3 code TEN of campaign TEN was refused: the goods that it is for cost less than 50.00 BRL; only 20.00 BRL counted; 3 times")

	w.hold(shoesAndSocks("first", "c-2", "TEN"), 9500)
	second := w.hold(shoesAndSocks("second", "c-2", "TEN"), 10500, notAvailable)
	if message := second.GetRefused()[0].GetMessage(); !strings.Contains(message, "already used") {
		t.Errorf("the shopper reads %q", message)
	}
	w.wantRows(w.client, "first")
	w.wantRows(w.client, "second", "1 code TEN of campaign TEN was refused: "+
		"this customer has already used it, or has it in another cart (limit once allows 1 use per customer)")

	w.wantCounts("TEN", "3 CODE_REFUSED/BELOW_MINIMUM, 1 CODE_REFUSED/CUSTOMER_REQUIRED, 1 LIMIT_REACHED/once")
}

// The checks pass, because both campaigns have some funds. The first hold is rejected by both, and the second by one again.
func TestRefusalsOfHoldsCountOnce(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("SALE", 100, &cofferv1.Discount{Percent: 20, Automatic: true, Combines: true})
	w.launch("FIVE", 100, &cofferv1.Discount{AmountMinor: 500, Combines: true})
	w.budget("OWN", 1, 100, nil)

	cart := shoesAndSocks("o", "", "FIVE")
	cart.Discounts = []*cofferv1.CartDiscount{{Campaign: "OWN", AmountMinor: 200}}
	w.hold(cart, 10500, notAvailable, notAvailable, notAvailable)

	w.wantRows(w.client, "o",
		"1 the discount of campaign OWN was refused: not enough funds are left for it",
		"1 the discount of campaign SALE was refused: not enough funds are left for it",
		"1 code FIVE of campaign FIVE was refused: not enough funds are left for it")
	for _, campaign := range []string{"OWN", "SALE", "FIVE"} {
		w.wantCounts(campaign, "1 INSUFFICIENT_BUDGET/")
	}
}

func TestAutomaticCampaignSaysWhyItRejectedAHold(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("SALE", 100_000, &cofferv1.Discount{Percent: 20, Automatic: true}, oncePer("customer"))

	w.hold(shoesAndSocks("guest", ""), 10500, needsLogin)
	w.wantRows(w.client, "guest", "1 the discount of campaign SALE was refused: the shopper was not logged in")

	lasting := shoesAndSocks("lasting", "c-1")
	lasting.Ttl = durationpb.New(14 * 24 * time.Hour)
	w.hold(lasting, 10500, cofferv1.RefusalReason_REFUSAL_REASON_TTL_TOO_LONG)
	w.wantRows(w.client, "lasting", "1 the discount of campaign SALE was refused: the checkout asked to hold it for longer than is allowed")

	w.wantCounts("SALE", "1 INVALID_ARGUMENT/CUSTOMER_REQUIRED, 1 TTL_TOO_LONG/")
}

func TestOneRowForEachCodeAndExactReason(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("TEN", 100_000, &cofferv1.Discount{Percent: 10})
	w.launch("NEW", 100_000, &cofferv1.Discount{Percent: 5, Requires: []string{"first-order"}})

	w.hold(shoesAndSocks("o", "", "NEW", "ABCD-1234", "WXYZ-1234"), 10500, notApplicable, invalidCode, invalidCode)
	tagged := shoesAndSocks("o", "", "TEN", "NEW", "abcd1234")
	tagged.Tags = []string{"first-order"}
	w.hold(tagged, 9500, otherCoupon, invalidCode)

	w.wantRows(w.client, "o",
		"1 code NEW of campaign NEW was refused: the cart lacks the tag first-order",
		"1 code NEW of campaign NEW was refused: it does not combine with the discount of campaign TEN",
		"1 code …1234 was refused: no such code exists",
		"2 code …1234 was refused: no such code exists; 2 times")
}

func TestRefusalsNameNoPersonAndNoSecret(t *testing.T) {
	t.Parallel()
	o := openOffice(t)
	w := newHelpDesk(t, o.store, func(d *server.Deps) { d.Tokens = func() *access.Set { return o.known } })
	o.world = w.world
	w.client = o.as("ops")

	w.launch("TEN", 100_000, &cofferv1.Discount{Percent: 10}, oncePer("email"))
	revoked := w.singleUse("TEN")
	w.check(w.client.RevokeCode(t.Context(), &cofferv1.RevokeCodeRequest{CodeId: revoked}))
	const card = "CARD-7K2M-9QXD-4HTP"
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("wallet-of-ana", 5000, nil), Code: card})
	w.check(w.client.FreezeBudget(t.Context(), &cofferv1.FreezeBudgetRequest{Budget: "wallet-of-ana", IdempotencyKey: "k"}))

	first, second := shoesAndSocks("first", "ana", "TEN"), shoesAndSocks("second", "ana", "TEN", secretCode, card)
	first.Attributes = map[string]string{"email": "ana@example.com"}
	second.Attributes = first.GetAttributes()
	w.hold(first, 9500)
	w.hold(second, 10500, notAvailable, invalidCode, notAvailable)

	limit := "1 code TEN of campaign TEN was refused: limit once allows 1 use per email, and too little of that is left"
	frozen := "1 gift card " + coupon.Mask(card) + " was refused: its funds are frozen"
	w.wantRows(w.client, "second", limit, frozen, "1 code "+coupon.Mask(secretCode)+" of campaign TEN was refused: it was revoked")
	w.wantRows(o.as("shop"), "second", limit, frozen, "1 refused: CODE_REFUSED, code is not valid for this order")

	if res, err := o.as("shop").ExplainOrder(t.Context(), "second", ""); err != nil || strings.Contains(res.String(), revoked) {
		t.Errorf("the shop learns the ID of the revoked code: %v, %v", res, err)
	}
}

func TestErasureRemovesTheRefusalsOfACart(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	for _, customer := range []string{"ana", "bob"} {
		w.hold(shoesAndSocks("of-"+customer, customer, "TYPO"), 10500, invalidCode)
	}
	w.record.Flush(t.Context())

	w.check(w.client.EraseCustomer(t.Context(), &cofferv1.EraseCustomerRequest{ErasureId: "e", Customer: "ana"}))
	w.store.Clock.Advance(2 * time.Minute)
	for found := true; found; {
		var err error
		found, err = w.store.Privacy.Advance(t.Context())
		w.check(nil, err)
	}

	w.wantRows(w.client, "of-ana")
	w.wantRows(w.client, "of-bob", "1 code …PO was refused: no such code exists")
}

func TestGuessesFromOneNetworkAreThrottled(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("TEN", 100_000, &cofferv1.Discount{Percent: 10})

	from := func(address, code string) *cofferv1.HoldCartRequest {
		cart := shoesAndSocks(fmt.Sprintf("o-%x", address), "", code)
		cart.Address = address
		return cart
	}
	for i := 1; i <= 10; i++ {
		w.hold(from(fmt.Sprintf("[2001:db8::%x]:%d", i, 4000+i), fmt.Sprint("WRONG", i)), 10500, invalidCode)
	}

	neighbor := from("2001:db8::b", "TEN")
	w.hold(neighbor, 10500, tooManyGuesses)
	w.hold(from("2001:db8:0:1::1", "TEN"), 9500)

	w.launch("SALE", 100_000, &cofferv1.Discount{Percent: 20, Automatic: true})
	w.hold(neighbor, 8500, tooManyGuesses)
	w.wantRows(w.client, neighbor.GetOrderId(), "2 code …N was refused: it was not checked, because too many invalid codes had been tried; 2 times")
}
