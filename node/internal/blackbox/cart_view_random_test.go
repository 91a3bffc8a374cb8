package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/seeded"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	secondCardCode = "CARD-3WPN-8RTY-6BVC"
	viewShoppers   = 12
)

// viewWalk is a shop whose every HoldCart follows a PriceCart.
type viewWalk struct {
	helpDesk
	random *rand.Rand
	// paid counts each shopper's paid orders, and so names the next one.
	paid map[string]int
	// seen counts the benefits and the refusals of all carts, by label.
	seen map[string]int
}

func TestViewsPriceLikeHolds(t *testing.T) {
	t.Parallel()
	const walks, steps = 4, 200
	seed, seen := seeded.Seed(t), map[string]int{}

	for walk := range uint64(walks) {
		t.Run(fmt.Sprint("walk ", walk), func(t *testing.T) {
			w, staff := twoDesks(t)
			s := &viewWalk{helpDesk: w, random: rand.New(rand.NewPCG(seed, walk)), paid: map[string]int{}, seen: seen}
			s.open(walk%2 == 0)

			for range steps {
				s.step(staff)
			}
			w.audit()
		})
	}

	for _, label := range []string{"DOOR", "ONCE", "FEW", "CAPPED", "store credit", "…4HTP"} {
		if seen[label] == 0 || seen["no "+label] == 0 {
			t.Errorf("%s was given %d times and refused %d times, want both", label, seen[label], seen["no "+label])
		}
	}
}

// open creates campaigns with ample and with scarce funds and uses, two gift cards, and store credit for every second shopper.
// If the automatic sale is scarce, few views can do with a quick trial.
func (s *viewWalk) open(scarce bool) {
	saleFunds := int64(ampleFunds)
	if scarce {
		saleFunds = 9000
	}

	perCustomer := &cofferv1.Limit{Limit: "each", By: []string{"customer"}, Currency: "BRL", Max: new(int64(2500)), SkipMissing: true}
	inTotal := &cofferv1.Limit{Limit: "total", Currency: "BRL", Max: new(int64(4000))}

	s.launch("SHIP", ampleFunds, &cofferv1.Discount{FreeShipping: true, MinimumMinor: 9000, Automatic: true, Combines: true})
	s.launch("DOOR", saleFunds, &cofferv1.Discount{Percent: 15, Automatic: true}, perCustomer)
	s.launch("ONCE", ampleFunds, &cofferv1.Discount{Percent: 20}, oncePer("customer"))
	s.launch("CAPPED", ampleFunds, &cofferv1.Discount{Percent: 10, Combines: true}, inTotal)

	s.budget("OWN", 4, ampleFunds, nil)
	few := &cofferv1.CodeTerms{Payload: `{"percent":30}`, Uses: new(int64(3))}
	s.offerCode(&cofferv1.CreateCodeRequest{Budget: "OWN", Code: "FEW", Terms: few})
	s.offerCode(&cofferv1.CreateCodeRequest{
		Budget: "OWN", Code: secretCode, Kind: cofferv1.CodeKind_CODE_KIND_UNIQUE, Terms: &cofferv1.CodeTerms{Payload: `{"percent":50}`},
	})

	s.offerCode(&cofferv1.CreateCodeRequest{Budget: s.issueCard("card", 30_000, nil), Code: giftCardCode})
	s.offerCode(&cofferv1.CreateCodeRequest{Budget: s.issueCard("second-card", 4000, nil), Code: secondCardCode})
	for i := 0; i < viewShoppers; i += 2 {
		s.issueCard(fmt.Sprint("c", i), 3000+2000*int64(i), nil)
	}
}

func (s *viewWalk) step(staff helpDesk) {
	shopper := fmt.Sprint("c", s.random.IntN(viewShoppers))
	tab := s.random.IntN(5) / 4
	order := fmt.Sprint(shopper, "-", s.paid[shopper], "-", tab)

	switch n := s.random.IntN(100); {
	case n < 76:
		s.viewAndHold(s.randomCart(order, shopper))
	case n < 82:
		held := s.viewAndHold(s.randomCart(order, shopper))
		s.check(s.client.CommitOrder(s.Context(), &cofferv1.CommitOrderRequest{
			OrderId: order, Revision: held.GetRevision(), PaymentId: order, AmountMinor: new(held.GetDueMinor()), Paid: true,
		}))
		s.paid[shopper]++
	case n < 90:
		s.check(s.client.ReleaseOrder(s.Context(), &cofferv1.ReleaseOrderRequest{OrderId: order}))
	case n < 95:
		s.check(staff.client.UpdateCode(s.Context(), &cofferv1.UpdateCodeRequest{Code: "ONCE", Paused: new(s.random.IntN(3) == 0)}))
		s.store.Clock.Advance(time.Second)
	default:
		s.expire(8 * time.Minute)
	}
}

func (s *viewWalk) randomCart(order, shopper string) *cofferv1.HoldCartRequest {
	codes := []string{"ONCE", "ONCE", "ONCE", "CAPPED", "CAPPED", "FEW", secretCode, giftCardCode, secondCardCode, fmt.Sprint("WRONG-", s.random.Int())}

	m := shoesAndSocks(order, shopper)
	m.Address, m.UseWallet = "203.0.113.7", s.random.IntN(4) > 0
	m.Lines[0].PriceMinor, m.Lines[0].TaxPercent = new(1000*(1+s.random.Int64N(12))), 8.875
	for range []int{0, 1, 1, 1, 2, 3}[s.random.IntN(6)] {
		m.Codes = append(m.Codes, codes[s.random.IntN(len(codes))])
	}

	switch s.random.IntN(10) {
	case 0:
		m.Customer = ""
	case 1:
		m.MinimumChargeMinor = 2000
	case 2:
		m.Discounts = []*cofferv1.CartDiscount{{Campaign: "OWN", AmountMinor: 300}}
	}
	return m
}

// viewAndHold requires the same response from both calls, alone and combined with other carts, and returns that of the hold.
func (s *viewWalk) viewAndHold(m *cofferv1.HoldCartRequest) *cofferv1.HoldCartResponse {
	// A wrong code may lock the shopper out, which the first view has not seen yet.
	s.check(s.client.PriceCart(s.Context(), m))

	view, err := s.client.PriceCart(s.Context(), m)
	s.check(nil, err)

	for _, combined := range s.amongOthers(&cofferv1.ExecuteRequest{PriceCarts: []*cofferv1.HoldCartRequest{m, {}, m}}) {
		if !proto.Equal(view, combined) {
			s.Fatalf("the cart %v\nhas the view %v\nand among others %v", m, view, combined)
		}
	}

	held := s.hold(m)
	want := proto.CloneOf(held)
	want.Revision, want.Hold, want.ExpireTime = 0, nil, nil
	want.NearMisses = view.GetNearMisses() // only a view has them
	if !proto.Equal(view, want) {
		s.Fatalf("the cart %v\nhas the view %v\nand the hold %v", m, view, want)
	}

	for _, b := range held.GetApplied() {
		s.seen[b.GetLabel()]++
	}
	for _, b := range held.GetRefused() {
		s.seen["no "+b.GetLabel()]++
	}
	return held
}

// hold sends half of the carts combined.
func (s *viewWalk) hold(m *cofferv1.HoldCartRequest) *cofferv1.HoldCartResponse {
	if s.random.IntN(2) == 0 {
		return s.amongOthers(&cofferv1.ExecuteRequest{HoldCarts: []*cofferv1.HoldCartRequest{{}, m}})[0]
	}

	held, err := s.client.HoldCart(s.Context(), m)
	s.check(nil, err)
	return held
}

// amongOthers returns the responses of a request's carts. It requires that exactly the empty ones are rejected.
func (s *viewWalk) amongOthers(req *cofferv1.ExecuteRequest) (accepted []*cofferv1.HoldCartResponse) {
	res, err := s.client.Reservations().Execute(s.Context(), req)
	s.check(nil, err)

	for i, m := range slices.Concat(req.GetPriceCarts(), req.GetHoldCarts()) {
		result, isEmpty := res.GetCartResults()[i], proto.Size(m) == 0
		if isEmpty != (result.GetError() != nil) {
			s.Fatalf("the cart {%v} gets %v", m, result)
		}
		if !isEmpty {
			accepted = append(accepted, result.GetCart())
		}
	}
	return accepted
}
