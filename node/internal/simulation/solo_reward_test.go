package simulation

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	rewardAmount = 100
	// rewardFunds pay for three rewards and a half.
	rewardFunds = 350
)

// rewarded is a customer who has earned a reward.
type rewarded struct {
	*solo
	wallet  string
	request *cofferv1.GrantRequest
	// order is nil until the campaign has paid.
	order *account
}

// runOutOfRewards lets five customers compete for a campaign that can pay for three rewards. One then spends a part of the
// reward and loses it to a chargeback, which makes room for a fourth.
func runOutOfRewards(s *solo) {
	campaign := s.ownBudget("campaign", rewardFunds, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](s.agent, 1, 3)})

	var paid, refused []*rewarded
	const customers = 5
	for i := range customers {
		c := newRewarded(s, campaign, fmt.Sprint("customer", i))
		s.spawn(c.id, s.home, roleShop, func(a *agent) {
			c.agent = a
			if c.claim(campaign) {
				paid = append(paid, c)
			} else {
				refused = append(refused, c)
			}
			c.agent = s.agent
		})
	}
	s.until("all rewards", func() bool { return len(paid)+len(refused) == customers })
	if len(paid) != 3 {
		s.abort("the campaign has paid %d rewards, want 3", len(paid))
	}
	s.expectFunds(campaign, 50, 0)

	loser := paid[0]
	must(s.agent, (*api).Charge, loser.chargeRequest(loser.wallet, "cpu", 30))
	loser.received[loser.wallet] = 30
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: loser.order.id, RefundId: "chargeback", Everything: true})
	loser.order.received[campaign] = 0
	s.expectCredits(loser.wallet, -30, nil)

	// The key of a refused reward works once there is room, and that of a refunded one grants nothing more. A late
	// duplicate decides which of the two customers gets it.
	if refused[0].claim(campaign) == refused[1].claim(campaign) {
		s.abort("after a refund, the campaign should pay exactly one more reward")
	}
	must(s.agent, (*api).Grant, loser.request)
	s.expectFunds(campaign, 50, 0)

	s.finalChecks = append(s.finalChecks, func(a *agent) { checkRewardsCountOnce(a, campaign, append(paid, refused...)) })
}

func newRewarded(s *solo, campaign, name string) *rewarded {
	c := &rewarded{solo: s.another(name)}
	c.wallet = must(s.agent, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: c.id, Currency: currency, OfCustomer: true}).GetWallet().GetWallet()
	s.budgets[c.wallet] = &budget{}
	must(s.operator, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
		Budget: c.wallet, IdempotencyKey: c.wallet, Policy: &cofferv1.BudgetPolicy{Retention: durationpb.New(soloRetention)},
	})

	c.request = &cofferv1.GrantRequest{
		Wallet: c.wallet, IdempotencyKey: s.key(name), AmountMinor: rewardAmount, Currency: currency,
		Campaign: campaign, Attributes: map[string]string{"customer": c.id},
	}
	return c
}

// claim asks for the reward, and reports whether the campaign has paid it.
func (c *rewarded) claim(campaign string) bool {
	c.pause(0, time.Second)
	res, refusal := send(c.agent, (*api).Grant, c.request, ledger.InsufficientBudget)
	if refusal != "" {
		return false
	}

	c.order = c.openAccount(res.GetOrderId())
	c.order.received[campaign] = rewardAmount
	return true
}

// checkRewardsCountOnce requires that the wallets have been sold exactly what the campaign has spent, and have no discounts.
func checkRewardsCountOnce(a *agent, campaign string, customers []*rewarded) {
	var sold, discounts int64
	for _, c := range customers {
		report := read(a, (*api).GetReport, &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{Budget: c.wallet}, Revenue: true})
		for _, r := range report.GetRevenue() {
			sold += r.GetSoldMinor() - r.GetTakenBackMinor()
			discounts += r.GetDiscountMinor()
		}
	}

	var cost int64
	for _, r := range read(a, (*api).GetCodeSales, &cofferv1.GetCodeSalesRequest{Budget: campaign}).GetRows() {
		cost += r.GetCostMinor()
	}

	if got, want := [3]int64{cost, sold, discounts}, [3]int64{3 * rewardAmount, 3 * rewardAmount, 0}; got != want {
		a.fail(campaign, "the campaign's cost, the credits sold and their discounts are %v, want %v", got, want)
	}
}
