package simulation

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// stateWatcher compares the reported state of a code with what carts get for it.
type stateWatcher struct {
	*solo
	carts int
}

// expect requires the code's state. A new cart must then get something for the code exactly if it is active. That cart is paid.
func (w *stateWatcher) expect(code string, want cofferv1.Availability) {
	w.pause(0, 3*time.Second)
	reported := read(w.operator, (*api).GetCode, &cofferv1.GetCodeRequest{Code: code}).GetCoupon()
	if reported.GetAvailability() != want {
		w.abort("%s is %v, want %v", code, reported.GetAvailability(), want)
	}

	w.carts++
	shopper := w.another(fmt.Sprint("cart", w.carts))
	page, _ := sendOnce(w.agent, (*api).HoldCart, &cofferv1.HoldCartRequest{
		OrderId: shopper.id, Customer: shopper.id, Currency: currency, Automatic: new(false), Codes: []string{code}, Ttl: durationpb.New(longHold),
		Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(800))}},
	})

	given := 800 - page.GetDueMinor()
	if (given > 0) != (want == cofferv1.Availability_AVAILABILITY_ACTIVE) {
		w.abort("%s is %v, but a cart gets %d for it: %v", code, want, given, page.GetRefused())
	}
	must(w.agent, (*api).CommitOrder, paymentOf(page))
	shopper.received[reported.GetBudget()] += given
}

func (w *stateWatcher) expectCampaign(name string, want cofferv1.Availability) {
	if got := read(w.operator, (*api).GetBudget, name).GetBudget().GetAvailability(); got != want {
		w.abort("%s is %v, want %v", name, got, want)
	}
}

// watchStates takes a campaign of 150 off, and a gift card, through their states.
func watchStates(s *solo) {
	const (
		active  = cofferv1.Availability_AVAILABILITY_ACTIVE
		soldOut = cofferv1.Availability_AVAILABILITY_SOLD_OUT
	)
	w, code, limit := &stateWatcher{solo: s}, "OFF-"+s.topic, s.topic+"-total"

	approved(s.operator, (*api).CreateLimit, &cofferv1.Limit{Limit: limit, Max: new(int64(2))})
	campaign := s.ownBudget("off", 200, &cofferv1.CreateBudgetRequest{
		Discount: &cofferv1.Discount{AmountMinor: 150}, Limits: []string{limit}, Buckets: pick[uint32](s.agent, 1, 3),
	})
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: code})
	w.expect(code, active)
	w.expect(code, soldOut) // 50 are left
	w.expectCampaign(campaign, soldOut)

	approved(s.operator, (*api).FundBudget, &cofferv1.FundBudgetRequest{Budget: campaign, AmountMinor: 400, Currency: currency, IdempotencyKey: s.key("more")})
	w.expectCampaign(campaign, cofferv1.Availability_AVAILABILITY_OPEN)
	w.expect(code, active)
	w.expect(code, soldOut) // 300 are left, but no use

	approved(s.operator, (*api).CloseBudget, &cofferv1.CloseBudgetRequest{Budget: campaign, IdempotencyKey: s.key("close")})
	w.expect(code, cofferv1.Availability_AVAILABILITY_CLOSED)

	wallet, lost := s.ownWallet(nil), "LOST-CARD-"+s.topic
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: wallet, Code: lost})
	w.expect(lost, cofferv1.Availability_AVAILABILITY_NOT_FUNDED)
	s.give(wallet, "sale", &cofferv1.GrantRequest{AmountMinor: 900})
	w.expect(lost, active)

	found := must(s.operator, (*api).ReplaceGiftCard, &cofferv1.ReplaceGiftCardRequest{Wallet: wallet, IdempotencyKey: s.key("lost")}).GetCode()
	w.expect(lost, cofferv1.Availability_AVAILABILITY_REPLACED)
	w.expect(found, active)
	w.expect(found, cofferv1.Availability_AVAILABILITY_USED)
}
