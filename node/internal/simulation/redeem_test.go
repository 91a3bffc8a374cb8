package simulation

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	codeBudget = "VOUCHERS"
	giftCard   = "card-1"
	// giftCardValue covers only some of the orders that present the card.
	giftCardValue   = 1500
	redeemersAtSite = 8
	// guessLimit and guessWindow are the defaults of the settings guesses.*.
	guessLimit, guessWindow = 10, 10 * time.Minute
)

// voucher is what the marketing team knows about a code.
type voucher struct {
	text, budget, holder string
	// uses and perCustomer are 0 if unlimited.
	uses, perCustomer int64
	// ids holds the code's ID in each region that has it.
	ids map[*site]string
	// orders lists the accounts that asked for the code, whatever the response.
	orders []*account
	// revoking is set before the operator revokes the code, and revoked afterwards.
	revoking, revoked bool
}

// startRedeemers lets shoppers compete for a few codes, while somebody tries to guess one.
func startRedeemers(a *agent) {
	if !a.has("redeemed codes", 50) {
		return
	}
	a.createBudget(codeBudget, plenty)
	must(a, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: giftCard, Currency: currency})
	must(a, (*api).Grant, &cofferv1.GrantRequest{Wallet: giftCard, AmountMinor: giftCardValue, Currency: currency, IdempotencyKey: "sold " + giftCard})
	a.budgets[giftCard] = &budget{}
	shared := a.offerCode(&voucher{text: "SAVE-20", budget: codeBudget, uses: 3, perCustomer: a.between(1, 2)})
	personal := a.offerCode(&voucher{text: "SORRY-4F8H-2N6R", budget: codeBudget, uses: 1, holder: customers[0]})
	vouchers := []*voucher{
		shared, shared, personal,
		{text: "TYPO", budget: codeBudget},
		a.offerCode(&voucher{text: "SP-7K2M-9QXD", budget: codeBudget, uses: 1}),
		a.offerCode(&voucher{text: "GIFT-3C5V-8W2Z", budget: giftCard}),
	}
	if len(a.sites) > 1 {
		worldwide := a.offerCode(&voucher{text: "WORLD", budget: sharedBudget, uses: 3})
		vouchers = append(vouchers, worldwide)
		a.spawnRedeemers(a.sites[1], redeemersAtSite/2, worldwide)
	}
	a.spawnRedeemers(a.home, redeemersAtSite, vouchers...)
	if a.chance(30) {
		a.spawn("revocation", a.home, roleOperator, shared.revoke)
	}
	if a.chance(40) {
		a.spawn("guesser", a.home, roleShop, personal.guess)
	}
}

// offerCode creates a code. On a shared budget it does so in every region, and the first has all the uses.
func (a *agent) offerCode(v *voucher) *voucher {
	v.ids = map[*site]string{}
	for i, s := range a.sites {
		request := &cofferv1.CreateCodeRequest{Budget: v.budget, Code: v.text, Customer: v.holder, Terms: &cofferv1.CodeTerms{UsesPerCustomer: v.perCustomer}}
		if v.uses > 0 {
			request.Terms.Uses = new(v.uses * int64(1-i))
		}
		if v.uses == 1 {
			request.Kind = cofferv1.CodeKind_CODE_KIND_UNIQUE
		}
		if i == 0 || v.budget == sharedBudget {
			v.ids[s] = must(a.at(s), (*api).CreateCode, request).GetCoupon().GetCodeId()
		}
	}
	a.checks = append(a.checks, v.check)
	return v
}

func (w *world) spawnRedeemers(s *site, n int, vouchers ...*voucher) {
	w.spawnNamedRedeemers("v-", s, n, vouchers...)
}

// spawnNamedRedeemers starts shoppers whose order IDs have the given prefix.
func (w *world) spawnNamedRedeemers(prefix string, s *site, n int, vouchers ...*voucher) {
	for i := range n {
		w.spawn(fmt.Sprint(prefix, s.name, "-", i), s, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod)
			o := &order{agent: a, account: a.openAccount(a.topic), ttl: longHold, attempts: map[string]uint32{}}
			o.customer = pick(a, customers...)
			if !o.redeem(pick(a, vouchers...)) {
				return
			}
			o.think()
			switch a.rng.IntN(6) {
			case 0:
				o.note("abandoned codes")
			case 1:
				o.note("codes of failed payments")
				o.release(o.cart[0])
				o.end()
			case 2, 3:
				// What is held is not archived, so only the retry of a successful commit can be too old.
				send(a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: o.id, PaymentId: o.nextID("p")}, ledger.Gone)
				o.deliver()
			default:
				checkOutDirectly(o)
			}
		})
	}
}

// redeem puts a code into the cart, as the customer spells it, and reports whether it was accepted.
func (o *order) redeem(v *voucher) bool {
	it := &item{offer: offer{key: "code", budget: v.budget}, attempt: 1, amount: o.between(2, 9) * 100}
	request := &cofferv1.ReserveRequest{
		OrderId: o.id, BenefitKey: it.key, Budget: pick(o.agent, "", v.budget), AmountMinor: it.amount, Currency: currency, Ttl: durationpb.New(o.ttl),
		Code:       pick(o.agent, v.text, strings.ToLower(v.text)+" ", strings.ReplaceAll(v.text, "-", "")),
		Attributes: map[string]string{"customer": o.customer, "home": o.agent.site.name}, UpTo: v.budget == giftCard,
		CodeType: cofferv1.CodeType_CODE_TYPE_COUPON,
	}
	if v.budget == giftCard {
		request.CodeType = cofferv1.CodeType_CODE_TYPE_GIFT_CARD
	}
	expected := []ledger.Code{ledger.CodeRefused, ledger.Gone}
	if v.budget != codeBudget {
		expected = append(expected, ledger.InsufficientBudget, ledger.LimitReachedCode, ledger.BudgetFrozenCode)
	}
	invalid := v.ids == nil || v.revoked || v.holder != "" && v.holder != o.customer
	v.orders, o.attempts[it.key] = append(v.orders, o.account), 1
	outcome, refused := send(o.agent, (*api).Reserve, request, expected...)
	switch {
	case refused == "" && invalid:
		o.abort("%s was accepted, although it is unknown, revoked or another customer's", v.text)
	case refused == ledger.CodeRefused && !invalid && !v.mayBeGone(o.customer):
		o.abort("%s was refused, although it has uses left", v.text)
	case refused != "":
		o.counts["refused codes"]++
		return false
	}
	o.counts["redeemed codes"]++
	it.amount, it.expires = outcome.GetAmountMinor(), outcome.GetExpireTime().AsTime()
	o.cart = append(o.cart, it)
	return true
}

// mayBeGone reports whether other orders or a revocation can explain that the customer was refused the code.
func (v *voucher) mayBeGone(customer string) bool {
	own := int64(0)
	for _, acc := range v.orders {
		if acc.customer == customer {
			own++
		}
	}
	return v.revoking || v.budget == sharedBudget || v.uses > 0 && int64(len(v.orders)) > v.uses || v.perCustomer > 0 && own > v.perCustomer
}

func (v *voucher) revoke(a *agent) {
	a.pause(arrivalPeriod/4, arrivalPeriod)
	v.revoking = true
	must(a, (*api).RevokeCode, &cofferv1.RevokeCodeRequest{Code: v.text})
	v.revoked = true
}

// checkTwice sends two copies of a check in one call, which count as one guess. It returns the first answer.
func checkTwice(c *api, ctx context.Context, request *cofferv1.CheckCodeRequest) (*cofferv1.CheckCodeResponse, error) { //nolint:revive // like a method
	res, err := c.Coupons().CheckCodes(ctx, &cofferv1.CheckCodesRequest{Checks: []*cofferv1.CheckCodeRequest{request, request}})
	if err != nil || res.GetResults()[0].GetError() != nil {
		return c.CheckCode(ctx, request)
	}
	return res.GetResults()[0].GetCheck(), nil
}

// guess tries wrong codes and finally the right one. It must get no more answers than the limit allows.
func (v *voucher) guess(a *agent) {
	began, answers := a.now(), 0
	for i := 0; answers <= guessLimit && a.now().Sub(began) < guessWindow/2; i++ {
		request := &cofferv1.CheckCodeRequest{Code: fmt.Sprint("SORRY-", i), Attributes: map[string]string{"address": "203.0.113.7"}}
		if answers == guessLimit {
			request.Code = v.text // without a customer, whom the address alone would not lock out
		}
		res, err := attempt(a, checkTwice, request)
		switch detail := res.GetRejection(); {
		case err != nil && !transient(client.ReasonOf(err)):
			a.abort("a check failed: %v", err)
		case err != nil:
			a.pause(100*time.Millisecond, time.Second)
		case detail.GetCodeReason() != "":
			a.abort("the shop learned the true reason %s", detail.GetCodeReason())
		case detail.GetReason() == string(ledger.TooManyGuesses):
			a.note("throttled guessers")
			return
		default:
			answers++
		}
	}
	if answers > guessLimit && a.now().Sub(began) < guessWindow/2 {
		a.fail(a.topic, "got %d answers without having to wait", answers)
	}
}

// check requires that the code has counted exactly the orders that kept its benefit, and no more than it allows.
func (v *voucher) check(a *agent) {
	var kept, counted int64
	byCustomer := map[string]int64{}
	for _, acc := range v.orders {
		if acc.books.spent[v.budget] == 0 {
			continue
		}
		kept++
		if byCustomer[acc.customer]++; v.perCustomer > 0 && byCustomer[acc.customer] > v.perCustomer {
			a.fail(acc.id, "%s used %s %d times", acc.customer, v.text, byCustomer[acc.customer])
		}
	}
	for _, s := range a.sites {
		if id := v.ids[s]; id != "" {
			counted += read(a.at(s), (*api).GetCode, &cofferv1.GetCodeRequest{CodeId: id}).GetCoupon().GetUsed()
		}
	}
	if counted != kept || v.uses > 0 && kept > v.uses {
		a.fail(v.text, "%d orders kept its benefit; it counts %d and allows %d", kept, counted, v.uses)
	}
	if v.budget == giftCard && a.balances(giftCard).GetAvailableMinor() < 0 {
		a.fail(v.text, "the gift card is overdrawn")
	}
}
