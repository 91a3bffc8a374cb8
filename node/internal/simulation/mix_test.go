package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// mix is a caller who uses one ID for reservations and for an order. Nobody else uses its campaign and wallet.
type mix struct {
	*solo
	campaign, wallet string
	// revision is the last one that was sent, and serial numbers the payments and refunds.
	revision uint64
	serial   int
	// paid has the amount of each payment, and reversed the payment of each reversal that is not undone.
	paid     map[string]int64
	reversed map[string]string
	// lastRefund and lastPayment are the IDs that an undo and a reversal name.
	lastRefund, lastPayment string
	// isOrder and hasReserved are set by the first HoldOrder and the first Reserve that are accepted.
	isOrder, hasReserved bool
}

// Commands on single benefits and on whole orders end in right money or a refusal, however they are mixed.
func TestMixOfReservationsAndOrders(t *testing.T) {
	const mixes, steps = 40, 30
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		first, _ := seeds(t)
		for i := range mixes {
			caller := *a
			caller.topic = fmt.Sprint("mix-", first, "-", i)
			caller.rng = a.random(caller.topic)
			newMix(&caller).run(steps)
		}

		for _, name := range slices.AppendSeq([]string{"SHIP", "REVIEW", "reservations"}, maps.Keys(mixSteps)) {
			if a.counts[name] == 0 {
				t.Errorf("no mix has reached %s", name)
			}
		}
		a.inspect()
	})
}

func newMix(a *agent) *mix {
	m := &mix{solo: newSolo(a), paid: map[string]int64{}, reversed: map[string]string{}, lastRefund: "none", lastPayment: "none"}
	m.campaign = m.ownBudget("campaign", 700, &cofferv1.CreateBudgetRequest{Policy: &cofferv1.BudgetPolicy{LateCommit: latePolicy(a)}})
	m.wallet = m.ownWallet(nil)
	m.give(m.wallet, "value", &cofferv1.GrantRequest{AmountMinor: 700})
	return m
}

// mixSteps send one call each, and report whether it was accepted. Carts use the keys a and b, and reservations also c.
var mixSteps = map[string]func(*mix) bool{
	"Reserve": func(m *mix) bool {
		request := m.reserveRequest(m.campaign, m.between(1, 3)*100)
		request.Attempt, request.Ttl = pick[uint32](m.agent, 1, 1, 2), durationpb.New(time.Minute)
		accepted := tryMixed(m, (*api).Reserve, request)
		m.hasReserved = m.hasReserved || accepted
		return accepted
	},
	"Commit": func(m *mix) bool { return tryMixed(m, (*api).Commit, m.commitRequest("", 0)) },
	"Release": func(m *mix) bool {
		return tryMixed(m, (*api).Release, &cofferv1.ReleaseRequest{OrderId: m.id, BenefitKey: m.benefit})
	},
	"Reverse":   func(m *mix) bool { return tryMixed(m, (*api).Reverse, m.refundRequest(m.nextRefund(), 100)) },
	"Reinstate": func(m *mix) bool { return tryMixed(m, (*api).Reinstate, m.reinstateRequest(m.lastRefund)) },
	"Reclaim": func(m *mix) bool {
		return tryMixed(m, (*api).Reclaim, &cofferv1.ReclaimRequest{OrderId: m.id, BenefitKey: m.benefit})
	},

	"HoldOrder": func(m *mix) bool {
		m.revision++
		benefits := []*cofferv1.CartBenefit{benefit("a", m.campaign, m.between(1, 3)*100), {BenefitKey: "b", Wallet: m.wallet, AmountMinor: 300}}
		request := m.cartRequest(m.revision, time.Minute, benefits[:m.between(0, 2)]...)
		mugs := m.between(2, 4)
		request.Lines, request.Net = []*cofferv1.PricedLine{{LineId: "mug", Quantity: mugs, PriceMinor: new(mugs * 500)}}, true
		accepted := tryMixed(m, (*api).HoldOrder, request)
		m.isOrder = m.isOrder || accepted
		return accepted
	},
	"CommitOrder": func(m *mix) bool {
		o := m.look().GetOrder()
		m.serial++
		m.lastPayment = fmt.Sprint("p", m.serial)
		m.paid[m.lastPayment] = o.GetDueMinor()
		return tryMixed(m, (*api).CommitOrder, &cofferv1.CommitOrderRequest{
			OrderId: m.id, Revision: o.GetRevision(), PaymentId: m.lastPayment, AmountMinor: new(o.GetDueMinor()), Paid: m.chance(50),
		})
	},
	"ReleaseOrder": func(m *mix) bool {
		return tryMixed(m, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: m.id})
	},
	"return": func(m *mix) bool {
		request := &cofferv1.RefundOrderRequest{OrderId: m.id, RefundId: m.nextRefund(), Everything: m.chance(40)}
		if !request.GetEverything() {
			request.Lines = []*cofferv1.RefundLine{{LineId: "mug", Quantity: 1}}
		}
		return tryMixed(m, (*api).RefundOrder, request)
	},
	"undo": func(m *mix) bool {
		accepted := tryMixed(m, (*api).RefundOrder, m.undoRequest(m.lastRefund))
		if accepted {
			delete(m.reversed, m.lastRefund)
		}
		return accepted
	},
	"reversal": func(m *mix) bool {
		accepted := tryMixed(m, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{
			OrderId: m.id, ReversalId: m.nextRefund(), PaymentId: m.lastPayment, Wallets: pick(m.agent, keepWallets, returnWallets),
		})
		if accepted {
			m.reversed[m.lastRefund] = m.lastPayment
		}
		return accepted
	},
	"expiry": func(m *mix) bool {
		m.skip(time.Minute + time.Second)
		m.until("the holds to expire", func() bool { return m.money().held == 0 })
		return true
	},
}

func (m *mix) nextRefund() string {
	m.serial++
	m.lastRefund = fmt.Sprint("r", m.serial)
	return m.lastRefund
}

// run begins either as reservations or as an order, and favors the steps that bring money.
func (m *mix) run(steps int) {
	names := append(slices.Sorted(maps.Keys(mixSteps)), "Reserve", "Commit", "HoldOrder", "CommitOrder", "CommitOrder")
	name := pick(m.agent, "Reserve", "HoldOrder", "HoldOrder")
	for range steps {
		m.benefit = pick(m.agent, "a", "a", "b", "c")
		if mixSteps[name](m) {
			m.counts[name]++
		}
		m.checkVerdict()
		name = pick(m.agent, names...)
	}
}

// tryMixed sends a request once. It must be accepted, or be rejected for a reason and move no money.
func tryMixed[Q, R any](m *mix, method func(*api, context.Context, Q) (R, error), request Q) (accepted bool) {
	before := m.money()
	_, err := attempt(m.agent, method, request)
	m.tell(m.topic, "%s: %s", describe(request), verdict(err))

	switch reason := client.ReasonOf(err); {
	case err == nil:
		return true
	case transient(reason), reason == ledger.Internal:
		m.abort("%s has failed: %v", describe(request), err)
	case m.money() != before:
		m.abort("a rejected call has changed %+v to %+v", before, m.money())
	}
	return false
}

// taken is what the campaign and the wallet have given together.
type taken struct{ held, spent int64 }

func (m *mix) money() (sum taken) {
	for _, name := range []string{m.campaign, m.wallet} {
		b := m.balances(name)
		sum.held += b.GetReservedMinor()
		sum.spent += b.GetCommittedMinor() - b.GetReversedMinor()
	}
	return sum
}

func (m *mix) look() *cofferv1.GetOrderResponse {
	res, err := attempt(m.agent, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: m.id})
	if err != nil && client.ReasonOf(err) != ledger.ReservationNotFound {
		m.abort("GetOrder has failed: %v", err)
	}
	return res
}

// checkVerdict requires that reservations have no verdict, and that an order which ships has got exactly its price.
func (m *mix) checkVerdict() {
	res := m.look()
	switch verdict := res.GetOrder().GetVerdict(); {
	case m.hasReserved && !m.isOrder:
		m.counts["reservations"]++
		if verdict != cofferv1.OrderVerdict_ORDER_VERDICT_UNSPECIFIED {
			m.abort("reservations have the verdict %s", verdict)
		}
	case verdict == verdictReview:
		m.counts["REVIEW"]++
	case verdict == verdictShip:
		m.counts["SHIP"]++
		m.checkShipped(res)
	}
}

func (m *mix) checkShipped(res *cofferv1.GetOrderResponse) {
	var own taken
	for _, b := range res.GetOrder().GetBenefits() {
		own.held += b.GetHeldMinor()
		own.spent += b.GetCommittedMinor() - b.GetReversedMinor()
	}
	if all := m.money(); all != own {
		m.abort("the ID has taken %+v, but the order ships with %+v: %v", all, own, res)
	}

	given := own.spent - res.GetOrder().GetOwedMinor()
	for _, p := range res.GetPayments() {
		if !slices.Contains(slices.Collect(maps.Values(m.reversed)), p.GetPaymentId()) {
			given += m.paid[p.GetPaymentId()]
		}
	}

	var price int64
	for _, l := range res.GetLines() {
		price += l.GetLine().GetPriceMinor()
	}
	if given != price {
		m.abort("the customer has given %d for goods of %d, but the order ships: %v", given, price, res)
	}
}
