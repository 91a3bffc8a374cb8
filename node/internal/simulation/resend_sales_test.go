package simulation

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// In these sales, holds and funds run out during the outage.
const fundsLife, longOutage = time.Hour, 2 * time.Hour

// keptCall is a call that a shop has recorded, so that it can resend it.
type keptCall func(*agent)

func keep[Q, R any](method func(*api, context.Context, Q) (R, error), request Q) keptCall {
	return func(a *agent) { send(a, method, request, ledger.StaleRevision) }
}

// source is a campaign or wallet with 1000, and its code if it has one.
type source struct{ campaign, wallet, code string }

func (f source) name() string { return f.campaign + f.wallet }

func (f source) benefit(amount int64) *cofferv1.CartBenefit {
	if f.code != "" && f.wallet != "" {
		return &cofferv1.CartBenefit{BenefitKey: "coupon", Code: f.code, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD, AmountMinor: amount, UpTo: true}
	}
	if f.code != "" {
		return &cofferv1.CartBenefit{BenefitKey: "coupon", Code: f.code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: amount}
	}
	return &cofferv1.CartBenefit{BenefitKey: "coupon", Budget: f.campaign, Wallet: f.wallet, AmountMinor: amount}
}

var sources = map[string]func(*solo) source{
	"campaign": endingCampaign, "coupon": endingCoupon, "grant": endingGrant, "card": endingCard, "plan": endingPeriod,
}

func (s *solo) fundsEnd() *timestamppb.Timestamp { return timestamppb.New(s.now().Add(fundsLife)) }

func (s *solo) strictPolicy() cofferv1.LateCommit {
	return pick(s.agent, cofferv1.LateCommit_LATE_COMMIT_REJECT, cofferv1.LateCommit_LATE_COMMIT_CASE)
}

func (s *solo) strictWallet() string {
	return s.ownWallet(&cofferv1.WalletPolicy{LateSettle: s.strictPolicy(), OverCommit: &cofferv1.OverCommit{Percent: 50}})
}

func endingCampaign(s *solo) source {
	policy := &cofferv1.BudgetPolicy{LateCommit: s.strictPolicy(), OverCommit: &cofferv1.OverCommit{Percent: 50}}
	return source{campaign: s.ownBudget("campaign", 1000, &cofferv1.CreateBudgetRequest{Policy: policy, EndTime: s.fundsEnd()})}
}

func endingCoupon(s *solo) source {
	return s.withCode(endingCampaign(s), &cofferv1.CodeTerms{Uses: new(int64(1)), EndTime: s.fundsEnd(), Payload: `{"amount_minor":600}`})
}

func endingGrant(s *solo) source {
	wallet := s.strictWallet()
	s.give(wallet, "value", &cofferv1.GrantRequest{AmountMinor: 1000, ExpiresIn: durationpb.New(fundsLife)})
	return source{wallet: wallet}
}

func endingCard(s *solo) source { return s.withCode(endingGrant(s), nil) }

func endingPeriod(s *solo) source {
	wallet := s.strictWallet()
	must(s.operator, (*api).SetPlan, &cofferv1.SetPlanRequest{
		Wallet: wallet, IdempotencyKey: s.key("plan"), Plan: "daily", AmountMinor: 1000, Currency: currency,
		Period: cofferv1.PlanPeriod_PLAN_PERIOD_DAY, AnchorTime: timestamppb.New(s.now().Add(fundsLife - 24*time.Hour)),
	})
	return source{wallet: wallet}
}

func (s *solo) withCode(f source, terms *cofferv1.CodeTerms) source {
	f.code = "6T4N-2Q8H-" + s.topic
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: f.name(), Code: f.code, Terms: terms})
	return f
}

// routes are the ways to spend 600 of a source. A route returns no calls for a source that it cannot use.
var routes = map[string]func(*solo, source) []keptCall{
	"paid": func(s *solo, f source) []keptCall { return []keptCall{s.keptHold(f, 1, 600), s.keptPayment(600)} },
	"cart": (*solo).keptCart,
	"raised": func(s *solo, f source) []keptCall {
		commit := &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 2, PaymentId: s.id, AmountMinor: new(int64(1400))}
		return []keptCall{s.keptHold(f, 1, 200), s.keptHold(f, 2, 600), keep((*api).CommitOrder, commit)}
	},
	"edited": func(s *solo, f source) []keptCall {
		edit := s.cartRequest(2, longHold, f.benefit(600))
		edit.Lines = append(coatAndHat(1500, 500), &cofferv1.PricedLine{LineId: "scarf", PriceMinor: new(int64(700))})
		second := &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 2, PaymentId: s.id + "-2", AmountMinor: new(int64(300)), Paid: true}
		return []keptCall{s.keptHold(f, 1, 200), s.keptPayment(200), keep((*api).HoldOrder, edit), keep((*api).CommitOrder, second)}
	},
	"returned": func(s *solo, f source) []keptCall {
		hat := &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "r", Lines: []*cofferv1.RefundLine{{LineId: "hat", Quantity: 1}}}
		return []keptCall{s.keptHold(f, 1, 800), s.keptPayment(800), keep((*api).RefundOrder, hat)}
	},
	"fact": func(s *solo, f source) []keptCall {
		return []keptCall{s.keptHold(f, 1, 600), s.keptFact()}
	},
	"registered": func(s *solo, f source) []keptCall {
		return append([]keptCall{s.keptHold(f, 1, 600)}, s.keptRegistration()...)
	},
	"single": func(s *solo, f source) []keptCall {
		return []keptCall{s.keptReserve(f, 500), keep((*api).Commit, s.commitRequest(s.id, 600))}
	},
	"metered": func(s *solo, f source) []keptCall {
		if f.wallet == "" {
			return nil
		}
		return []keptCall{
			keep((*api).Hold, &cofferv1.HoldRequest{JobId: s.id, Wallet: f.wallet, AmountMinor: 500, Currency: currency, Ttl: durationpb.New(longHold)}),
			keep((*api).Settle, &cofferv1.SettleRequest{JobId: s.id, OperationId: "part", AmountMinor: new(int64(100)), Partial: true}),
			keep((*api).Settle, &cofferv1.SettleRequest{JobId: s.id, AmountMinor: new(int64(500))}),
		}
	},
}

func (s *solo) keptHold(f source, revision uint64, amount int64) keptCall {
	cart := s.cartRequest(revision, longHold, f.benefit(amount))
	cart.Lines = coatAndHat(1500, 500)
	return keep((*api).HoldOrder, cart)
}

// keptCart pays the first of two tabs. In place of each HoldCart, the shop resends the hold of its response.
func (s *solo) keptCart(f source) []keptCall {
	cart := &cofferv1.HoldCartRequest{OrderId: s.id, Currency: currency}
	switch {
	case f.code != "":
		cart.Codes = []string{f.code}
	case f.wallet != "":
		cart.Customer, cart.UseWallet = f.wallet, true
	default:
		cart.Discounts = []*cofferv1.CartDiscount{{Campaign: f.campaign, AmountMinor: 600}}
	}

	pages := map[int64]*cofferv1.HoldCartResponse{}
	tab := func(price int64) keptCall {
		return func(a *agent) {
			if page := pages[price]; page != nil {
				must(a, (*api).HoldOrder, page.GetHold())
				return
			}

			request := proto.CloneOf(cart)
			request.Lines = []*cofferv1.CartLine{{LineId: "coat", PriceMinor: new(price)}, {LineId: "present", PriceMinor: new(int64(1400)), GiftCard: true}}
			pages[price] = must(a, (*api).HoldCart, request)
		}
	}
	return []keptCall{tab(600), tab(700), func(a *agent) { must(a, (*api).CommitOrder, paymentOf(pages[600])) }}
}

// keptPayment pays what the first keptHold leaves due, given the amount of its benefit.
func (s *solo) keptPayment(benefit int64) keptCall {
	return keep((*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 1, PaymentId: s.id, AmountMinor: new(2000 - benefit), Paid: true})
}

func (s *solo) keptReserve(f source, amount int64) keptCall {
	b := f.benefit(amount)
	request := s.reserveRequest(b.GetBudget(), amount)
	request.Wallet, request.Code, request.CodeType = b.GetWallet(), b.GetCode(), b.GetCodeType()
	return keep((*api).Reserve, request)
}

func (s *solo) keptFact() keptCall {
	return keep(submitFact, &cofferv1.NewFact{
		Source: "shop", EventId: s.id, Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, OrderId: s.id, ReferenceId: s.id,
		Revision: 1, AmountMinor: new(int64(1400)),
	})
}

func (s *solo) keptRegistration() []keptCall {
	return []keptCall{
		keep((*api).StartPayment, &cofferv1.StartPaymentRequest{PaymentId: s.id, OrderId: s.id, Revision: 1, AmountMinor: 1400, Currency: currency, Channel: channelName}),
		keep((*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: s.id, Result: succeeded}),
	}
}
