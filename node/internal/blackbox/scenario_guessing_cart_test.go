package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	invalidCode    = cofferv1.RefusalReason_REFUSAL_REASON_INVALID
	tooManyGuesses = cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_GUESSES
)

// typeCodes holds shoes with some codes. Every shopper has the same address.
func (w *world) typeCodes(order, customer string, codes ...string) *cofferv1.HoldCartResponse {
	w.Helper()
	cart, err := w.client.HoldCart(w.Context(), &cofferv1.HoldCartRequest{
		OrderId: order, Customer: customer, Address: "203.0.113.7", Currency: "BRL", Codes: codes,
		Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(1000))}},
	})
	if err != nil {
		w.Fatal(err)
	}
	return cart
}

func (w *world) wantRefusals(cart *cofferv1.HoldCartResponse, want ...cofferv1.RefusalReason) {
	w.Helper()
	var got []cofferv1.RefusalReason
	for _, r := range cart.GetRefused() {
		got = append(got, r.GetReason())
	}
	if !slices.Equal(got, want) {
		w.Errorf("order %s has the refusals %v, want %v", cart.GetOrderId(), got, want)
	}
}

func TestCartsAndChecksShareTheirGuesses(t *testing.T) {
	t.Parallel()
	for name, attributes := range map[string]map[string]string{"customer": {"customer": "ann"}, "guest": {"address": "203.0.113.7"}} {
		t.Run(name, func(t *testing.T) {
			nodes, customer := twoNodes(t), attributes["customer"]
			w := nodes[0]
			w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("SPRING", 1, 1000, nil), Code: "RIGHT", Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})

			check := func(code string, want ledger.Code) {
				res, err := w.client.CheckCode(w.Context(), &cofferv1.CheckCodeRequest{Code: code, Attributes: attributes})
				if got := res.GetRejection().GetReason(); got != string(want) {
					t.Errorf("the check of %s gets %q, %v; want %s", code, got, err, want)
				}
			}

			// Of the ten guesses, these use nine, because a repeated code is no new guess.
			check("WRONG", ledger.CodeRefused)
			for i := range 8 {
				w.wantRefusals(nodes[i%2].typeCodes(fmt.Sprint("o", i), customer, "WRONG", fmt.Sprint("WRONG", i)), invalidCode, invalidCode)
			}

			w.wantRefusals(w.typeCodes("last", customer, "TENTH", "ELEVENTH", "RIGHT"), invalidCode, tooManyGuesses, tooManyGuesses)
			check("RIGHT", ledger.TooManyGuesses)

			w.store.Clock.Advance(10 * time.Minute)
			w.wantRefusals(w.typeCodes("later", customer, "RIGHT"))
		})
	}
}

// All codes have the same length and end, which the label repeats.
func TestRefusalsOfACartLookAlike(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		const used, ended, early, others, revoked, lostCard = "USED-8W2Z-K7PA", "PAST-8W2Z-K7PA", "NEXT-8W2Z-K7PA", "HERS-8W2Z-K7PA", "DEAD-8W2Z-K7PA", "CARD-8W2Z-K7PA"
		campaign, now := w.budget("SPRING", 1, 1000, nil), w.store.Now()

		for code, terms := range map[string]*cofferv1.CodeTerms{
			used: {Uses: new(int64(1))}, revoked: nil,
			ended: {EndTime: timestamppb.New(now.Add(time.Second))}, early: {StartTime: timestamppb.New(now.Add(time.Hour))},
		} {
			w.offerCode(&cofferv1.CreateCodeRequest{Budget: campaign, Code: code, Customer: "ann", Terms: terms})
		}
		w.offerCode(&cofferv1.CreateCodeRequest{Budget: campaign, Code: others, Customer: "eve"})
		w.mustRedeem(used, "first", "customer", "ann")

		w.succeeds(w.client.SellGiftCard(w.Context(), &cofferv1.SellGiftCardRequest{
			Wallet: "card", IdempotencyKey: "sale", Code: lostCard, AmountMinor: 500, Currency: "USD",
		}))
		for _, code := range []string{revoked, lostCard} {
			w.succeeds(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{Code: code}))
		}
		w.store.Clock.Advance(time.Second)

		for _, customer := range []string{"ann", "mal", ""} {
			responseTo := func(code string) *cofferv1.HoldCartResponse {
				cart := w.typeCodes(customer+code[:4], customer, code)
				cart.OrderId, cart.Hold.OrderId = "", ""
				return cart
			}

			want := responseTo("FAKE-8W2Z-K7PA")
			w.wantRefusals(want, invalidCode)
			for _, code := range []string{used, ended, early, others, revoked, lostCard} {
				want := proto.CloneOf(want)
				if isOwnUse := customer == "ann" && code == used; isOwnUse {
					want.Refused[0].Message = "You have already used this code, or it is in another of your carts."
				}

				if got := responseTo(code); !proto.Equal(got, want) {
					w.Errorf("customer %q gets %v for %s, want %v", customer, got, code, want)
				}
			}
		}
	})
}
