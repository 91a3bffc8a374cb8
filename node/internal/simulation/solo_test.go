package simulation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// soloRetention keeps a solo's orders out of the archive, so that every command gets its real outcome.
const soloRetention = 30 * 24 * time.Hour

// solo is a customer whose budgets and wallets nobody else uses. A solo therefore knows every outcome and balance
// exactly, under all faults, and can walk paths that competing shoppers seldom reach.
type solo struct {
	*agent
	*account
	operator *agent
	// benefit is the benefit that the solo's requests name.
	benefit string
}

// solos lists the stories. The name of each is a feature and a counter.
var solos = map[string]func(*solo){
	"refused increases":      askForTooMuch,
	"carts within limits":    reviseWithinLimit,
	"carts with codes":       reviseCodeAndCredit,
	"gift card refunds":      refundToGiftCard,
	"refunds by line":        refundByLine,
	"refunds after closing":  refundAfterClosing,
	"returns that fail":      failReturnAtChannel,
	"instalments":            payByInstalments,
	"order files":            mendFromOrderFile,
	"replaced late commits":  replaceLateCommit,
	"parts paid late":        payLateInParts,
	"cancelled and paid":     payCancelledOrder,
	"registered duplicates":  returnRegisteredPayments,
	"limits on money":        spendUpToLimit,
	"spelled addresses":      spellAddress,
	"members with caps":      capMembers,
	"codes taken again":      takeCodeAgain,
	"fundings in parts":      fundInParts,
	"grants by kind":         spendByKind,
	"shared credits":         redeemAndShare,
	"refunded redemptions":   refundRedemption,
	"withdrawn redemptions":  withdrawRedemption,
	"rewards that run out":   runOutOfRewards,
	"held work":              holdForWork,
	"work beyond a balance":  settleBeyondBalance,
	"renewed subscriptions":  renewAndRefund,
	"billed overage":         payOverage,
	"synced payments":        syncPayments,
	"work left unpaid":       settleUnpaidWork,
	"work after a void":      succeedAfterVoid,
	"wallets moved in":       moveIn,
	"unused plans":           leavePlansUnused,
	"whole-order refunds":    refundWholeOrder,
	"yearly codes":           changeAndReuseCode,
	"whole-order reports":    reportRefundsInAnyOrder,
	"withdrawn consent":      withdrawConsent,
	"worn-out cards":         loseAndMergeCard,
	"written-off overdrafts": refundOverdraft,
	"carts paid twice":       payCartTwice,
	"edits charged back":     chargeBackEdit,
	"edits after returns":    editAfterReturn,
	"lines paid together":    shareLines,
	"overfull carts":         overfillCart,
	"shared batches":         payBesideTopUps,
	"wide carts":             payWithManyCards,
	"younger gift cards":     becomeCardLater,
	"withdrawn keys":         checkOutWithKey,
	"replaced cards":         failRefundOfReplacedCard,
	"undone saga payments":   compensateCommit,
	"returns and payouts":    payOutReturn,
	"whole orders":           keepPlainOrder,
	"webhooks lost":          loseWebhooks,
	"won disputes":           winDisputes,
	"yearly usage":           totalUsage,
	"promotions sold out":    sellOutPromotions,
	"a season sold out":      sellOutSeason,
	"unpaid gift cards":      unpaySoldCards,
	"written-off rests":      writeOffRest,
	"zero or absent fields":  leaveOutFields,
	"zigzagging states":      watchStates,
	"zigzagging terms":       sellOutOffers,
	"zigzagging totals":      billByTotals,
}

// startSolos deals the stories out to the seeds in turn, so that any defaultSeeds consecutive seeds play them all. The
// regression seeds get none, which keeps their timing.
func startSolos(a *agent) {
	if slices.Contains(regressionSeeds, a.seed) {
		return
	}
	for i, name := range slices.Sorted(maps.Keys(solos)) {
		if uint64(i)%defaultSeeds != a.seed%defaultSeeds || !a.has(name, 100) {
			continue
		}
		a.spawn(strings.ReplaceAll(name, " ", "-"), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod/2)
			solos[name](newSolo(a))
			a.note(name)
		})
	}
}

func newSolo(a *agent) *solo {
	operator := *a
	operator.role = roleOperator
	return &solo{agent: a, account: a.openAccount(a.topic), operator: &operator, benefit: "coupon"}
}

// another returns the solo with a second order or job, which appears in the same story.
func (s *solo) another(suffix string) *solo {
	other := *s
	other.account = s.openAccount(s.topic + "-" + suffix)
	s.topics[other.id] = s.topic
	return &other
}

// ownBudget creates and funds a budget. It completes the request's name, currency and retention.
func (s *solo) ownBudget(suffix string, funds int64, request *cofferv1.CreateBudgetRequest) (name string) {
	name = s.topic + "-" + suffix
	request.Budget, request.Currency = name, cmp.Or(request.GetCurrency(), currency)
	request.Policy = cmp.Or(request.GetPolicy(), &cofferv1.BudgetPolicy{})
	request.Policy.Retention = durationpb.New(soloRetention)
	must(s.operator, (*api).CreateBudget, request)
	s.budgets[name] = &budget{}
	approved(s.operator, (*api).FundBudget, &cofferv1.FundBudgetRequest{
		Budget: name, AmountMinor: funds, Currency: request.GetCurrency(), IdempotencyKey: name,
	})
	return name
}

// ownWallet creates an empty wallet.
func (s *solo) ownWallet(policy *cofferv1.WalletPolicy) (name string) {
	return s.ownWalletNamed("wallet", policy)
}

func (s *solo) ownWalletNamed(suffix string, policy *cofferv1.WalletPolicy) (name string) {
	return s.ownWalletIn(currency, suffix, policy)
}

func (s *solo) ownWalletIn(unit, suffix string, policy *cofferv1.WalletPolicy) (name string) {
	name = s.topic + "-" + suffix
	must(s.operator, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: name, Currency: unit, Policy: policy})
	s.budgets[name] = &budget{}
	must(s.operator, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
		Budget: name, IdempotencyKey: name, Policy: &cofferv1.BudgetPolicy{Retention: durationpb.New(soloRetention)},
	})
	return name
}

// key returns an idempotency key that no other solo uses.
func (s *solo) key(name string) string { return s.topic + " " + name }

// give grants credits under the key s.key(name). It completes the request's wallet, key and currency.
func (s *solo) give(wallet, name string, request *cofferv1.GrantRequest) *cofferv1.Wallet {
	request.Wallet, request.IdempotencyKey, request.Currency = wallet, s.key(name), currency
	return must(s.operator, (*api).Grant, request).GetWallet()
}

func (s *solo) reserveRequest(budget string, amount int64) *cofferv1.ReserveRequest {
	return &cofferv1.ReserveRequest{
		OrderId: s.id, BenefitKey: s.benefit, Budget: budget, AmountMinor: amount, Currency: currency, Ttl: durationpb.New(longHold),
		Attributes: map[string]string{"customer": s.id},
	}
}

func (s *solo) commitRequest(payment string, amount int64) *cofferv1.CommitRequest {
	return &cofferv1.CommitRequest{OrderId: s.id, BenefitKey: s.benefit, PaymentId: payment, AmountMinor: partOrAll(amount)}
}

func (s *solo) refundRequest(refund string, amount int64, lines ...*cofferv1.RefundLine) *cofferv1.ReverseRequest {
	return &cofferv1.ReverseRequest{OrderId: s.id, BenefitKey: s.benefit, RefundId: refund, AmountMinor: amount, Lines: lines}
}

func (s *solo) reinstateRequest(refund string) *cofferv1.ReinstateRequest {
	return &cofferv1.ReinstateRequest{OrderId: s.id, BenefitKey: s.benefit, RefundId: refund}
}

// expectFunds requires a budget's available and held amounts. It then pauses, to spread the story over the faults.
func (s *solo) expectFunds(budget string, available, held int64) {
	if b := s.balances(budget); b.GetAvailableMinor() != available || b.GetReservedMinor() != held {
		s.abort("%s has %v, but the customer expects %d available and %d held", budget, b, available, held)
	}
	s.pause(0, 2*time.Second)
}

// awaitFunds is like expectFunds, for a change that the ledger makes in the background.
func (s *solo) awaitFunds(budget string, available, held int64) {
	s.until(fmt.Sprintf("%s to have %d available and %d held", budget, available, held), func() bool {
		b := s.balances(budget)
		return b.GetAvailableMinor() == available && b.GetReservedMinor() == held
	})
}

// tellFact submits a fact about the job.
func (s *solo) tellFact(kind cofferv1.FactKind, reference string) {
	must(s.agent, submitFact, &cofferv1.NewFact{
		Source: "solo", EventId: fmt.Sprint(s.id, "-", kind, reference), Kind: kind, OrderId: s.id, ReferenceId: reference,
	})
}

// expectCredits requires a wallet's balance, and what is left of each grant that has credits, by the name given to
// [solo.give].
func (s *solo) expectCredits(wallet string, balance int64, grants map[string]int64) {
	w, left := read(s.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: wallet}).GetWallet(), map[string]int64{}
	for _, g := range w.GetGrants() {
		left[strings.TrimPrefix(g.GetGrant(), s.key(""))] += g.GetLeftMinor()
	}
	if w.GetBalanceMinor() != balance || len(differing(left, grants)) > 0 {
		s.abort("the balance is %d with the grants %v, but the customer expects %d with %v", w.GetBalanceMinor(), left, balance, grants)
	}
	s.pause(0, 2*time.Second)
}

// approved is like must, but repeats the request until it has the approvals that it needs.
func approved[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q) (response R) {
	a.until("an approval", func() bool {
		var refused ledger.Code
		response, refused = send(a, method, request, ledger.ApprovalRequired)
		return refused == ""
	})
	return response
}

// mustFail requires a rejection. It sends no duplicate, which might arrive once the reason is gone.
func mustFail[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q, want ...ledger.Code) {
	if _, refused := sendOnce(a, method, request, want...); refused == "" {
		a.abort("%s was accepted, want %s", describe(request), want)
	}
}

// partOrAll returns the amount of a request, which is absent if 0 stands for all.
func partOrAll(amount int64) *int64 {
	if amount == 0 {
		return nil
	}
	return &amount
}
