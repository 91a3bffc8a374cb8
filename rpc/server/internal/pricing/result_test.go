package pricing

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestRefuse(t *testing.T) {
	for _, c := range []struct {
		rejection ledger.Rejection
		// reason is empty if the whole call must fail.
		reason string
	}{
		{ledger.Rejection{Code: ledger.CodeRefused}, "INVALID"},
		{ledger.Rejection{Code: ledger.TooManyGuesses}, "TOO_MANY_GUESSES"},
		{ledger.Rejection{Code: ledger.InsufficientBudget}, "UNAVAILABLE"},
		{ledger.Rejection{Code: ledger.OperationLimit}, "UNAVAILABLE"},
		{ledger.Rejection{Code: ledger.InvalidArgument, Field: "attributes"}, "UNAVAILABLE"},
		{ledger.Rejection{Code: ledger.InvalidArgument, Field: "attributes.email"}, "UNAVAILABLE"},

		{ledger.Rejection{Code: ledger.InvalidArgument, Field: "ttl"}, ""},
		{ledger.Rejection{Code: ledger.WrongRegion, Field: "attributes.home"}, ""},
		{ledger.Rejection{Code: ledger.Overloaded}, ""},
		{ledger.Rejection{Code: ledger.Unavailable}, ""},
		{ledger.Rejection{Code: ledger.OutcomeUnknown}, ""},
		{ledger.Rejection{Code: ledger.PaymentInProgress}, ""},
		{ledger.Rejection{Code: ledger.OrderPaid}, ""},
	} {
		t.Run(fmt.Sprint(c.rejection.Code, " ", c.rejection.Field), func(t *testing.T) {
			cart := withCoupons(lines{goods("a", 100)}, `{"percent":10}`).cart(t)
			expect(t, "the code is left out", cart.Codes[0].Refuse(&c.rejection), c.reason != "")
			expect(t, "the refusals", refused(cart.Price()), c.reason)
		})
	}
}

func TestGuestIsAskedToLogIn(t *testing.T) {
	c := newCart(t, &request{Codes: []string{"once-10"}})
	c.Codes[0].RequireLogin(ledger.RefuseCode(ledger.CodeNeedsCustomer))

	expectMessage(t, "the refusal", c.Price().refusedMessages()[0], &cofferv1.RefusedBenefit{
		Reason: cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED, Message: "Log in to use this code.", CodeIndex: new(uint32), Label: "once-10",
	})
}

func TestEachReasonHasItsOwnMessage(t *testing.T) {
	taken := map[string]bool{"": true}
	for number, name := range cofferv1.RefusalReason_name {
		if number == 0 {
			continue
		}

		message := messages[cofferv1.RefusalReason(number)]
		if taken[message] {
			t.Errorf("%s has the message %q", name, message)
		}
		taken[message] = true
	}
}

// rejectionOf returns the rejection of a hold whose benefits were rejected with one code.
func rejectionOf(code ledger.Code, keys ...string) *ledger.Rejection {
	r := &ledger.Rejection{Code: code}
	for _, key := range keys {
		r.Refusals = append(r.Refusals, ledger.Refusal{Benefit: key, Rejection: &ledger.Rejection{Code: code}})
	}
	return r
}

func TestReject(t *testing.T) {
	b := basket{lines: lines{goods("a", 100)}, own: discounts{own("S", 20)}, codes: []code{cardOf("A", 500), couponOf("TEN", `{"percent":10}`)}}
	const unchanged = "discount:S 20, coupon:TEN 8, card:A up to 72"

	mixed := rejectionOf(ledger.InsufficientBudget, "card:A")
	mixed.Refusals = append(mixed.Refusals, rejectionOf(ledger.CodeRefused, "coupon:TEN").Refusals...)

	for _, c := range []struct {
		name          string
		rejection     *ledger.Rejection
		again         bool
		held, refused string
	}{
		{"the discount", rejectionOf(ledger.InsufficientBudget, "discount:S"), true, "coupon:TEN 10, card:A up to 90", "UNAVAILABLE"},
		{"the card", rejectionOf(ledger.InsufficientBudget, "card:A"), true, "discount:S 20, coupon:TEN 8", "UNAVAILABLE"},
		{"only the one that is priced first", mixed, true, "discount:S 20, card:A up to 80", "INVALID"},
		{"the whole order", rejectionOf(ledger.InsufficientBudget), false, unchanged, ""},
		{"a benefit of another revision", rejectionOf(ledger.InsufficientBudget, "coupon:OLD"), false, unchanged, ""},
		{"a payment in flight", rejectionOf(ledger.PaymentInProgress, "coupon:TEN"), false, unchanged, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			cart := b.cart(t)
			expect(t, "another try", cart.Price().Reject(c.rejection), c.again)

			next := cart.Price()
			expect(t, "the held benefits", held(next), c.held)
			expect(t, "the refusals", refused(next), c.refused)
		})
	}
}

func TestBenefitIsTriedUnderSixteenKeys(t *testing.T) {
	c := withCoupons(lines{goods("a", 100)}, `{"percent":10}`).cart(t)

	key := "coupon:A"
	for n := 1; n <= 16; n++ {
		p := c.Price()
		expect(t, fmt.Sprint("the benefits of try ", n), held(p), key+" 10")
		expect(t, fmt.Sprint("the response of try ", n), each(c.Price().Response(nil).GetApplied(), (*cofferv1.AppliedBenefit).GetBenefitKey), []string{key})
		expect(t, fmt.Sprint("a try after ", n), p.Reject(rejectionOf(ledger.OperationLimit, key)), true)

		key = fmt.Sprint("coupon:A#", n+1)
	}
	expect(t, "the refusals", refused(c.Price()), "UNAVAILABLE")
}

func minute(n int) *timestamppb.Timestamp {
	return timestamppb.New(time.Date(2030, 1, 1, 0, n, 0, 0, time.UTC))
}

func TestResponse(t *testing.T) {
	b := basket{
		lines: lines{taxed(goods("a", 600), 20), taxed(goods("b", 400), 5)},
		own:   discounts{own("S", 100), own("HUGE", 5000)},
		codes: []code{cardOf("A", 500), couponOf("TEN", `{"percent":10}`), couponOf("TOO", `{"percent":10}`)}, wallet: 70,
	}
	c := b.cart(t)
	c.request.MinimumChargeMinor = 50

	// The discounts leave 486 and 324. Other carts hold 200 of the card, and all of the wallet.
	res := c.Price().Response(&cofferv1.Order{
		OrderId: "o", Revision: 7, Currency: currency, Region: "south", TotalMinor: new(int64(1113)), DueMinor: new(int64(623)),
		Benefits: []*cofferv1.BenefitState{
			{BenefitKey: "card:A", HeldMinor: 300}, {BenefitKey: "coupon:TEN", HeldMinor: 90}, {BenefitKey: "discount:S", HeldMinor: 100},
		},
	})

	hold := res.GetHold()
	expect(t, "the revision to resend", hold.GetRevision(), 7)
	expect(t, "its benefits", held(&Priced{Hold: hold}), "discount:S 100, coupon:TEN 90, card:A 300")
	expect(t, "its minimum charge", hold.GetMinimumChargeMinor(), 0)
	expect(t, "its total", hold.GetTotalMinor(), 1113)
	expect(t, "its mark", hold.GetFromCart(), true)

	res.Hold = nil
	expectMessage(t, "the response", res, &cofferv1.HoldCartResponse{
		OrderId: "o", Revision: 7, Currency: currency, Region: "south", TotalMinor: 1113, DueMinor: 623, DiscountMinor: 190, TaxMinor: 113,
		Lines: []*cofferv1.CartLinePrice{{LineId: "a", DiscountMinor: 114, TaxMinor: 97}, {LineId: "b", DiscountMinor: 76, TaxMinor: 16}},
		Applied: []*cofferv1.AppliedBenefit{
			{Kind: cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT, AmountMinor: 100, Label: "S", BenefitKey: "discount:S"},
			{Kind: cofferv1.BenefitKind_BENEFIT_KIND_COUPON, AmountMinor: 90, Label: "CODE-0001", BenefitKey: "coupon:TEN", CodeIndex: new(uint32(1))},
			{Kind: cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD, AmountMinor: 300, Label: "…0000", BenefitKey: "card:A", CodeIndex: new(uint32(0))},
			{Kind: cofferv1.BenefitKind_BENEFIT_KIND_WALLET, Label: "store credit", BenefitKey: "wallet"},
		},
		Refused: []*cofferv1.RefusedBenefit{
			{Reason: cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, Message: "This discount or balance does not apply to your cart.", Label: "HUGE"},
			{Reason: cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON, Message: "This code does not combine with a discount that your cart already has.", Label: "CODE-0002", CodeIndex: new(uint32(2))},
		},
	})
}

func TestCartExpiresWithItsFirstHold(t *testing.T) {
	holding := func(amount int64, until int) *cofferv1.BenefitState {
		return &cofferv1.BenefitState{HeldMinor: amount, ExpireTime: minute(until)}
	}

	for _, c := range []struct {
		name     string
		benefits []*cofferv1.BenefitState
		want     *timestamppb.Timestamp
	}{
		{"nothing is held", []*cofferv1.BenefitState{holding(0, 5)}, nil},
		{"the earliest is in the middle", []*cofferv1.BenefitState{holding(9, 15), holding(1, 10), holding(9, 12)}, minute(10)},
		{"an earlier hold has ended", []*cofferv1.BenefitState{holding(0, 5), holding(9, 15), holding(0, 6)}, minute(15)},
	} {
		res := basket{}.cart(t).Price().Response(&cofferv1.Order{Benefits: c.benefits})
		expectMessage(t, "the expiry if "+c.name, res.GetExpireTime(), c.want)
	}
}
