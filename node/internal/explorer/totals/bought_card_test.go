//go:build long

package totals

import (
	"cmp"
	"fmt"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// An order has paid 13 for shoes of 5 and a gift card of 8.
const (
	boughtWallet            = "bought"
	boughtPrice, boughtBill = 8, 13
)

type cardEvent uint8

const (
	sellsCard cardEvent = iota
	disputesAll
	disputesPart
	winsDispute
	freezesByHand
	unfreezesByHand
	revokesCard
	replacesCard
	holdsByWallet
	cardEvents
)

type freezer uint8

const (
	nobody freezer = iota
	theOrder
	aPerson
)

// cardModel has the rules of a bought gift card, and imports nothing of the product.
type cardModel struct {
	sold, revoked, held bool
	frozenBy            freezer
	// disputed is the amount of the reversal that stands.
	disputed int
}

// allows reports whether an event can happen.
func (m cardModel) allows(e cardEvent) bool {
	switch e {
	case sellsCard:
		return true
	case disputesAll, disputesPart:
		return m.disputed == 0
	case winsDispute:
		return m.disputed > 0
	case holdsByWallet:
		return m.sold && !m.held
	default:
		return m.sold
	}
}

// step returns the model after an event, and the event's refusal.
func (m cardModel) step(e cardEvent) (_ cardModel, refusal string) {
	switch e {
	case sellsCard:
		if !m.sold && m.disputed > 0 {
			return m, "ILLEGAL_STATE"
		}
		m.sold = true
	case disputesAll, disputesPart:
		m.disputed = map[cardEvent]int{disputesAll: boughtBill, disputesPart: 2}[e]
		if m.sold {
			m.frozenBy = cmp.Or(m.frozenBy, theOrder)
		}
	case winsDispute:
		m.disputed = 0
		if m.frozenBy == theOrder {
			m.frozenBy = nobody
		}
	case freezesByHand, unfreezesByHand:
		if (m.frozenBy == nobody) == (e == unfreezesByHand) {
			return m, "BUDGET_ILLEGAL_STATE"
		}
		m.frozenBy = map[cardEvent]freezer{freezesByHand: aPerson}[e]
	case revokesCard:
		m.revoked, m.held = true, false
	case replacesCard:
		m.revoked = false
	case holdsByWallet:
		if r := cmp.Or(when(m.revoked, "CODE_REFUSED"), when(m.frozenBy != nobody, "BUDGET_FROZEN")); r != "" {
			return m, r
		}
		m.held = true
	}
	return m, ""
}

// cardView is what the shop reads of the card and its order.
type cardView struct {
	availability  string
	balance, held int
	cases         string
}

func (m cardModel) view() cardView {
	v := cardView{cases: when(m.disputed > 0, "SOLD_CARD_UNPAID")}
	if !m.sold {
		return v
	}

	v.availability = "AVAILABILITY_" + cmp.Or(when(m.revoked, "REVOKED"), when(m.frozenBy != nobody, "FROZEN"), "ACTIVE")
	v.balance = boughtPrice
	if m.held {
		v.balance, v.held = boughtPrice-1, 1
	}
	return v
}

// cardPosition is the model and the product after a sequence of events.
type cardPosition struct {
	*position
	model cardModel
	// events makes the keys unique. dispute is the ID of the last reversal.
	events  int
	dispute string
}

// TestBoughtCard tries every event in every state of the model.
func TestBoughtCard(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := &search{product: newProduct(t, world{}), reported: map[string]bool{}}

	queue := []cardPosition{{position: s.advance(s.origin, event{}, s.payForCard)}}
	visited := map[cardModel]bool{{}: true}
	for ; len(queue) > 0; queue = queue[1:] {
		for e := range cardEvents {
			if !queue[0].model.allows(e) {
				continue
			}

			at, f := s.stepCard(queue[0], e)
			s.report(f)
			if f == nil && !visited[at.model] {
				visited[at.model] = true
				queue = append(queue, at)
				s.report(s.audit(at.position))
			}
		}
	}

	// Three states precede the sale. After it, the card is free, held or revoked in each of eight states of dispute and freeze.
	if want := 3 + 3*8; len(visited) != want {
		t.Errorf("the search has reached %d states, want %d", len(visited), want)
	}
}

func (s *search) stepCard(from cardPosition, e cardEvent) (cardPosition, *fault) {
	at := from
	at.events++
	key := fmt.Sprint("k", at.events)
	if e == disputesAll || e == disputesPart {
		at.dispute = key
	}

	var refusal string
	at.model, refusal = from.model.step(e)
	at.position = s.advance(from.position, event{}, func() { s.sendCard(e, key, at) })

	if at.got.refusal != refusal {
		return at, at.fault("the outcome "+at.got.refusal, "the model has %q", refusal)
	}

	got := cardView{cases: at.seen.otherCases}
	if w := s.boughtCard(); w != nil {
		got.availability, got.balance, got.held = w.GetAvailability().String(), int(w.GetBalanceMinor()), int(w.GetHeldMinor())
	}
	if want := at.model.view(); got != want {
		return at, at.fault("the card", "it is %+v, and the model has %+v", got, want)
	}
	return at, nil
}

func (p *product) payForCard() {
	lines := []*cofferv1.PricedLine{
		{LineId: "shoes", PriceMinor: new(int64(boughtBill - boughtPrice))},
		{LineId: "gift", PriceMinor: new(int64(boughtPrice)), GiftCard: true},
	}
	call(p, p.orders.HoldOrder, &cofferv1.HoldOrderRequest{OrderId: orderID, Revision: 1, Currency: currency, Lines: lines},
		"order hold o --revision 1 --empty --item shoes=5 --item gift=8 --gift-card-line gift --currency", currency)

	payment := &cofferv1.CommitOrderRequest{OrderId: orderID, Revision: 1, Paid: true, PaymentId: paymentID(p1), AmountMinor: new(int64(boughtBill))}
	call(p, p.orders.CommitOrder, payment, "order commit o --revision 1 --paid --payment", paymentID(p1), "--payment-amount", boughtBill)
}

// boughtCard returns the card's wallet, or nil before its sale.
func (p *product) boughtCard() *cofferv1.Wallet {
	res, err := p.credits.GetWallet(p.t.Context(), &cofferv1.GetWalletRequest{Wallet: boughtWallet})
	if reasonOf(err) != "BUDGET_NOT_FOUND" {
		p.must(err)
	}
	return res.GetWallet()
}

func (p *product) sendCard(e cardEvent, key string, to cardPosition) {
	switch e {
	case sellsCard:
		sale := &cofferv1.SellGiftCardRequest{Wallet: boughtWallet, IdempotencyKey: "sale", AmountMinor: boughtPrice, Currency: currency, OrderId: orderID}
		call(p, p.credits.SellGiftCard, sale, "card sell --order o --key sale --wallet", boughtWallet, "--amount", boughtPrice, "--currency", currency)
	case disputesAll, disputesPart:
		reversal := &cofferv1.ReversePaymentRequest{
			OrderId: orderID, ReversalId: key, PaymentId: paymentID(p1), AmountMinor: new(int64(to.model.disputed)),
			Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP,
		}
		call(p, p.orders.ReversePayment, reversal, "order reverse-payment o --wallets keep --reversal", key, "--payment", paymentID(p1), "--amount", to.model.disputed)
	case winsDispute:
		call(p, p.orders.ReversePayment, &cofferv1.ReversePaymentRequest{OrderId: orderID, ReversalId: to.dispute, Undo: true},
			"order reverse-payment o --undo --reversal", to.dispute)
	case freezesByHand:
		call(p, p.budgets.FreezeBudget, &cofferv1.FreezeBudgetRequest{Budget: boughtWallet, IdempotencyKey: key}, "campaign freeze", boughtWallet, "--key", key)
	case unfreezesByHand:
		call(p, p.budgets.UnfreezeBudget, &cofferv1.UnfreezeBudgetRequest{Budget: boughtWallet, IdempotencyKey: key}, "campaign unfreeze", boughtWallet, "--key", key)
	case revokesCard:
		id := p.boughtCard().GetCard().GetCodeId()
		call(p, p.coupons.RevokeCode, &cofferv1.RevokeCodeRequest{CodeId: id}, "code revoke --id", id)
	case replacesCard:
		call(p, p.credits.ReplaceGiftCard, &cofferv1.ReplaceGiftCardRequest{Wallet: boughtWallet, IdempotencyKey: key}, "card replace", boughtWallet, "--key", key)
	case holdsByWallet:
		hold := &cofferv1.HoldRequest{JobId: key, Wallet: boughtWallet, AmountMinor: 1, Currency: currency, Ttl: durationpb.New(ttl)}
		call(p, p.credits.Hold, hold, "charge hold", key, "--amount 1 --wallet", boughtWallet)
	}
}
