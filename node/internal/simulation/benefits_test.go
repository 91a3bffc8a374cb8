package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// leftoverBudget runs out, and its shoppers take what is left. perkBudget pays for nothing and only counts uses.
	leftoverBudget, perkBudget = "LEFTOVERS", "PERKS"
	storeCredit                = "store-credit"
	perkLimit                  = "perk-per-email"
	optionShoppers             = 4
)

// tooOld is a command whose outcome the shop cannot know, because the order was archived before it got a response.
var tooOld = incident{name: "command after archiving"}

// optionShopper pays with up-to amounts and store credit, takes a zero-cost perk, and may raise a reservation.
type optionShopper struct {
	*agent
	*account
	// email is the address in its plain spelling, or empty for a guest.
	email string
	// perk is true while the customer has the perk.
	perk bool
	// whole is true if the shop uses HoldOrder and CommitOrder. cart has the benefits that were accepted, and order is
	// the response to the last accepted revision.
	whole    bool
	revision uint64
	cart     []*cofferv1.CartBenefit
	order    *cofferv1.Order
}

func startOptionShoppers(a *agent) {
	if !a.has("benefit options", 50) {
		return
	}
	must(a, (*api).CreateLimit, &cofferv1.Limit{
		Limit: perkLimit, By: []string{"email"}, Max: new(int64(1)), Fold: true, SkipMissing: true,
		Per: cofferv1.LimitPeriod_LIMIT_PERIOD_YEAR, TimeZone: "Asia/Seoul", AnchorTime: timestamppb.New(a.now().Add(-time.Hour)),
	})
	a.createBudget(perkBudget, 1, perkLimit)
	a.createBudget(leftoverBudget, a.between(500, 2500))
	must(a, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: storeCredit, Currency: currency, Policy: &cofferv1.WalletPolicy{OverdraftMinor: 500}})
	a.budgets[storeCredit] = &budget{}
	for priority := range uint32(2) {
		grant := &cofferv1.GrantRequest{Wallet: storeCredit, AmountMinor: a.between(300, 1200), Currency: currency, IdempotencyKey: fmt.Sprint(storeCredit, priority), Priority: priority + 1}
		must(a, (*api).Grant, grant)
	}
	var all []*optionShopper
	for i := range optionShoppers {
		a.spawn(fmt.Sprint("o-options-", i), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod)
			s := &optionShopper{agent: a, account: a.openAccount(a.topic), email: pick(a, "ann@example.com", "ann@example.com", "bo@example.com", "")}
			s.whole = a.has(cartFeature, 60) && i%2 == 1
			all = append(all, s)
			s.shop()
		})
	}
	a.checks = append(a.checks, func(a *agent) { checkOptions(a, all) })
}

func (s *optionShopper) shop() {
	attributes := map[string]string{}
	if s.email != "" {
		attributes["email"] = pick(s.agent, s.email, strings.ToUpper(s.email), " "+s.email)
	}
	var held []*cofferv1.Outcome
	for _, r := range []*cofferv1.ReserveRequest{
		{BenefitKey: "perk", Budget: perkBudget, ZeroCost: true, Attributes: attributes},
		{BenefitKey: "leftover", Budget: leftoverBudget, UpTo: true, AmountMinor: s.between(200, 1200)},
		{BenefitKey: "credit", Wallet: storeCredit, UpTo: true, AmountMinor: s.between(200, 1200)},
	} {
		r.OrderId, r.Currency, r.Ttl = s.id, currency, durationpb.New(longHold)
		o, refused := s.hold(r, attributes)
		switch got := o.GetAmountMinor(); {
		case refused == ledger.LimitReachedCode && s.email == "":
			s.abort("the limit refused a guest")
		case refused != "":
			continue
		case got > r.GetAmountMinor() || got == 0 && r.GetUpTo():
			s.abort("%s holds %d of up to %d", r.GetBenefitKey(), got, r.GetAmountMinor())
		case got < r.GetAmountMinor():
			s.note("benefits cut to what was left")
		}
		held = append(held, o)
	}
	s.pause(0, 3*time.Second)
	if s.chance(15) {
		s.note("abandoned orders")
		return
	}
	s.ended = true
	var refused ledger.Code
	if s.whole && len(held) > 0 {
		s.note("carts with benefit options")
		_, refused = send(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{
			OrderId: s.id, Revision: s.order.GetRevision(), PaymentId: s.id + "-p", AmountMinor: s.order.DueMinor,
		}, ledger.Gone)
	}
	for _, o := range held {
		if s.whole {
			o.AmountMinor = s.inCart(o.GetBenefitKey()).GetAmountMinor() // a later revision may have got more of it
		} else {
			_, refused = send(s.agent, (*api).Commit, &cofferv1.CommitRequest{OrderId: s.id, BenefitKey: o.GetBenefitKey()}, ledger.Gone)
		}
		s.record(o, o.GetAmountMinor(), refused)
		s.perk = s.perk || o.GetBudget() == perkBudget
	}
	for _, o := range held {
		if !s.whole && o.GetBudget() != perkBudget && s.chance(50) {
			s.grow(o)
		}
		if s.chance(30) {
			s.giveBack(o)
		}
	}
}

// hold sends a reserve, or adds its benefit to the cart.
func (s *optionShopper) hold(r *cofferv1.ReserveRequest, attributes map[string]string) (*cofferv1.Outcome, ledger.Code) {
	expected := []ledger.Code{ledger.InsufficientBudget, ledger.LimitReachedCode, ledger.Gone}
	if !s.whole {
		return send(s.agent, (*api).Reserve, r, expected...)
	}
	s.revision++
	cart := append(slices.Clip(s.cart), &cofferv1.CartBenefit{
		BenefitKey: r.GetBenefitKey(), Budget: r.GetBudget(), Wallet: r.GetWallet(), AmountMinor: r.GetAmountMinor(), UpTo: r.GetUpTo(), ZeroCost: r.GetZeroCost(),
	})
	order, refused := send(s.agent, (*api).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: s.id, Revision: s.revision, Lines: goods(cartDue), Benefits: cart, Currency: currency, Ttl: r.GetTtl(), Attributes: attributes,
	}, expected...)
	if refused != "" {
		return nil, refused
	}
	s.cart, s.order = cart, order
	return s.inCart(r.GetBenefitKey()), ""
}

// inCart returns a benefit of the last accepted revision as the outcome of a reserve.
func (s *optionShopper) inCart(key string) *cofferv1.Outcome {
	i := slices.IndexFunc(s.order.GetBenefits(), func(b *cofferv1.BenefitState) bool { return b.GetBenefitKey() == key })
	if i < 0 {
		s.abort("%s is missing from %v", key, s.order)
	}
	b := s.order.GetBenefits()[i]
	return &cofferv1.Outcome{BenefitKey: key, Budget: b.GetBudget(), AmountMinor: b.GetHeldMinor()}
}

// record adds an accepted amount to what the customer has received.
func (s *optionShopper) record(o *cofferv1.Outcome, amount int64, refused ledger.Code) {
	if refused == ledger.Gone {
		s.suffer(tooOld)
		s.unjudged, s.byHand = true, true
	} else if amount != 0 {
		s.received[o.GetBudget()] += amount
	}
}

// grow raises a committed reservation. A rejected increase is not final, so the shop resolves it.
func (s *optionShopper) grow(o *cofferv1.Outcome) {
	r := &cofferv1.CommitRequest{OrderId: s.id, BenefitKey: o.GetBenefitKey(), PaymentId: s.id + "-edit", AmountMinor: new(s.between(1, 200)), Increase: true}
	_, refused := send(s.agent, (*api).Commit, r, ledger.InsufficientBudget, ledger.Gone)
	if refused == ledger.InsufficientBudget {
		var res *cofferv1.ResolveResponse
		resolve := &cofferv1.ResolveRequest{OrderId: s.id, BenefitKey: r.GetBenefitKey(), Id: r.GetPaymentId(), Operation: cofferv1.Operation_OPERATION_COMMIT}
		if res, refused = send(s.agent, (*api).Resolve, resolve, ledger.Gone); res.GetResolution() == cofferv1.Resolution_RESOLUTION_VOID {
			return
		}
	}
	s.note("paid orders that grew")
	s.record(o, r.GetAmountMinor(), refused)
}

// giveBack refunds the perk, or a part of another benefit.
func (s *optionShopper) giveBack(o *cofferv1.Outcome) {
	refundID := s.id + "-r-" + o.GetBenefitKey()
	r := &cofferv1.ReverseRequest{OrderId: s.id, BenefitKey: o.GetBenefitKey(), RefundId: refundID, ZeroCost: o.GetBudget() == perkBudget}
	if r.ZeroCost {
		s.perk = false
	} else {
		r.AmountMinor = s.between(1, o.GetAmountMinor())
	}

	var refused ledger.Code
	if s.whole {
		refund := &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: r.GetRefundId(), AmountsMinor: map[string]int64{r.GetBenefitKey(): r.GetAmountMinor()}}
		_, refused = send(s.agent, (*api).RefundOrder, refund, ledger.ApprovalRequired, ledger.Gone)
	} else {
		_, refused = send(s.agent, (*api).Reverse, r, ledger.ApprovalRequired, ledger.Gone)
	}
	s.record(o, -r.GetAmountMinor(), refused)
}

// checkOptions requires that the perk's limit counts each customer once in any spelling, and that only increases
// overdrew the store credit.
func checkOptions(a *agent, all []*optionShopper) {
	if slices.ContainsFunc(all, func(s *optionShopper) bool { return s.unjudged }) {
		return
	}
	perks := map[string]int64{}
	for _, s := range all {
		if s.perk {
			perks[s.email]++
		}
	}
	for _, email := range []string{"ann@example.com", "bo@example.com"} {
		u := read(a, (*api).GetLimitUsage, &cofferv1.GetLimitUsageRequest{Limit: perkLimit, Attributes: map[string]string{"email": email}}).GetUsage()
		if counted := u.GetMax() - u.GetLeft(); perks[email] > 1 || counted != perks[email] {
			a.fail("operator", "%s has %d perks; the limit counts %d and allows 1", email, perks[email], counted)
		}
	}
	if left := a.balances(storeCredit).GetAvailableMinor(); left < 0 && a.counts["paid orders that grew"] == 0 {
		a.fail("operator", "reserves of up to an amount overdrew %s to %d", storeCredit, left)
	}
}
