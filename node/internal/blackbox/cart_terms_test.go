package blackbox

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// termsWatcher counts the holds whose code was checked first. Unless it confirms, it rejects all remembered terms as a
// store does that cannot confirm them, so that every cart is checked.
type termsWatcher struct {
	next     server.Executor
	confirms bool
	checks   *int
}

func (e termsWatcher) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	if len(cmds) != 1 || cmds[0].Op != ledger.OpHoldOrder {
		return e.next.DoAll(ctx, cmds)
	}

	for _, b := range cmds[0].Order.Benefits {
		isRemembered := b.Terms != ""
		if isRemembered && !e.confirms {
			return []ledger.Reply{{Err: ledger.UnconfirmedTerms()}}
		}
		if !isRemembered && b.Code != "" {
			*e.checks++
		}
	}
	return e.next.DoAll(ctx, cmds)
}

// twinShop is two nodes on one store, with a campaign of 1,500 that has a shared code.
type twinShop struct {
	nodes  [2]*world
	checks int
}

// newTwinShop returns a shop whose nodes remember the terms of codes, or else check the code of every cart.
func newTwinShop(t *testing.T, remembers bool) *twinShop {
	s, st := &twinShop{}, storetest.New(t)
	for i, peer := range []*storetest.Store{st, st.OpenPeer(st.Engine, store.Options{Writer: "n2"})} {
		s.nodes[i] = newWorld(t, peer, func(deps *server.Deps) {
			deps.Executor = termsWatcher{next: deps.Executor, confirms: remembers, checks: &s.checks}
		})
	}

	w := s.nodes[0]
	w.budget("SHOP", 1, 100_000, nil)
	terms := &cofferv1.CodeTerms{Payload: `{"percent":10}`, Uses: new(int64(6)), UsesPerCustomer: 1}
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("TEN", 2, 1500, nil), Code: "SAVE", Terms: terms})
	return s
}

// shopEvent runs on one node. It returns the response that a shopper sees, or nil.
type shopEvent func(w *world) (proto.Message, error)

// Each event reaches a random node, so a node's memory is often outdated.
func TestRememberedTermsChangeNoCart(t *testing.T) {
	t.Parallel()
	const walks, steps = 6, 120
	seed := seeded.Seed(t)

	for walk := range uint64(walks) {
		t.Run(fmt.Sprint("walk ", walk), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, walk))
			warm, cold := newTwinShop(t, true), newTwinShop(t, false)

			for step := range steps {
				node, event := random.IntN(2), randomShopEvent(random)
				got, gotErr := event(warm.nodes[node])
				want, wantErr := event(cold.nodes[node])

				if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) || !proto.Equal(got, want) {
					t.Fatalf("step %d gives %v, %v; with a check it gives %v, %v", step, got, gotErr, want, wantErr)
				}
			}

			if warm.checks >= cold.checks {
				t.Errorf("the nodes that remember made %d checks, want fewer than %d", warm.checks, cold.checks)
			}
			warm.nodes[0].audit()
		})
	}
}

func randomShopEvent(random *rand.Rand) shopEvent {
	shopper := fmt.Sprint("c", random.IntN(8))
	order := fmt.Sprint(shopper, "-", random.IntN(5)/4)

	switch n := random.IntN(100); {
	case n < 72:
		cart := randomCart(random, order, shopper)
		return func(w *world) (proto.Message, error) { return w.client.HoldCart(w.Context(), cart) }

	case n < 76:
		update := &cofferv1.UpdateBudgetRequest{
			Budget: "TEN", IdempotencyKey: fmt.Sprint(random.Int()), Discount: &cofferv1.Discount{Percent: float64(5 * random.IntN(4))},
		}
		return func(w *world) (proto.Message, error) {
			_, err := w.client.UpdateBudget(w.Context(), update)
			return nil, err
		}

	case n < 84:
		update := randomCodeUpdate(random)
		return func(w *world) (proto.Message, error) {
			_, err := w.client.UpdateCode(w.Context(), update)
			return nil, err
		}

	case n < 94:
		return func(w *world) (proto.Message, error) {
			_, err := w.client.ReleaseOrder(w.Context(), &cofferv1.ReleaseOrderRequest{OrderId: order})
			return nil, err
		}

	default:
		return func(w *world) (proto.Message, error) {
			w.expire(6 * time.Minute)
			return nil, nil
		}
	}
}

func randomCart(random *rand.Rand, order, shopper string) *cofferv1.HoldCartRequest {
	m := &cofferv1.HoldCartRequest{
		OrderId: order, Customer: shopper, Address: shopper, Currency: "BRL", Codes: []string{"SAVE"}, Ttl: durationpb.New(15 * time.Minute),
		Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(1000 * (1 + random.Int64N(3)))}},
	}

	switch random.IntN(12) {
	case 0:
		m.Customer = ""
	case 1:
		m.Address = "elsewhere"
	case 2:
		m.Codes = []string{"save"}
	case 3:
		m.Codes = nil
		for range 5 { // two such carts use up the shopper's guesses
			m.Codes = append(m.Codes, fmt.Sprint("WRONG", random.Int()))
		}
	case 4:
		m.Discounts = []*cofferv1.CartDiscount{{Campaign: "SHOP", AmountMinor: 500}}
	case 5:
		m.Currency = "USD"
	}
	return m
}

func randomCodeUpdate(random *rand.Rand) *cofferv1.UpdateCodeRequest {
	payloads := []string{`{"percent":10}`, `{"percent":20}`, `{"amount_minor":300}`, `{"percent":10,"minimum_minor":2000}`, "", ""}

	m := &cofferv1.UpdateCodeRequest{Code: "SAVE"}
	switch random.IntN(4) {
	case 0:
		m.Paused = new(random.IntN(3) == 0)
	case 1:
		m.Uses = new(3 + random.Int64N(6))
	default:
		m.Payload = &payloads[random.IntN(len(payloads))]
	}
	return m
}
