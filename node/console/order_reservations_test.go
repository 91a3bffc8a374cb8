package console_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (s *till) reserve(id, key string, amount int64) {
	s.must(s.api.Reserve(context.Background(), &cofferv1.ReserveRequest{
		OrderId: id, BenefitKey: key, Budget: "AUTUMN", AmountMinor: amount, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	}))
}

func (s *till) wantHeld(budget string, want int64) {
	s.Helper()
	if got := s.Totals(storetest.Budget(budget)).Reserved; got != want {
		s.Errorf("%s holds %d, want %d", budget, got, want)
	}
}

func TestReservationsHaveNoVerdict(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.reserve("ride", "coupon", 700)

	p := b.open("order?id=ride")
	p.has(t, ">open<", "release?attempt=1&benefit=coupon&id=ride")
	p.omits(t, "release-order", "Receipt")

	s.must(s.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: "ride", PaymentId: "pi_ride", Paid: true}))
	p = b.open("order?id=ride")
	p.has(t, ">paid<")
	p.omits(t, "to ship", "not ship", "return?id=")

	b.fill(b.open("refund?id=ride&benefit=coupon&attempt=1"), "amount", "2.00", "reason", "late").has(t, ">partly refunded<")
	s.wantRefunded("AUTUMN", 200)
}

func TestReservationBesideAnOrderIsReleased(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.reserve("basket", "extra", 300)

	p := b.open("order?id=basket")
	p.has(t, "Do not ship.", ">needs review<", "release?attempt=1&benefit=extra&id=basket")
	p.omits(t, "Refund…")

	p = b.fill(b.open("release?id=basket&benefit=extra&attempt=1"), "reason", "a mistake")
	p.has(t, "Ready to ship.")
	p.omits(t, "Reclaim…")
	s.wantHeld("AUTUMN", 0)
}

func TestHoldsOfAnOrderAreReleasedTogether(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	b.open("order?id=basket").omits(t, "release-order")

	s.must(s.hold("cart", 1, "bo@example.com", discount("coupon", 100), discount("shipping", 200)))
	p := b.open("order?id=cart")
	p.has(t, "release-order?id=cart")
	p.omits(t, "Release…")

	// The customer changes the cart while the form is open.
	outdated := b.open("release-order?id=cart")
	s.must(s.hold("cart", 2, "bo@example.com", discount("coupon", 400)))
	b.fill(outdated, "reason", "gave up").omits(t, "The holds were released.")
	s.wantHeld("AUTUMN", 400)

	p = b.fill(b.open("release-order?id=cart"), "reason", "gave up")
	p.has(t, "The holds were released.", ">released<", "gave up (support)")
	p.omits(t, "release-order?", "Reclaim…")
	s.wantHeld("AUTUMN", 0)
}
