package history

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	unit         = "CREDIT"
	trialCredits = 1000
	packCredits  = 5000
	packPrice    = 60_00
	// earlyTeams sign up on the first day, and then another team does every signUpInterval.
	earlyTeams     = 6
	signUpInterval = 5 * day
)

// subscriptions has the monthly plans. A team without one buys only packs.
var subscriptions = []struct {
	plan           string
	credits, price int64
}{{"pro", 20_000, 179_00}, {"starter", 5000, 49_00}, {}}

// models has the prices in credits for a million tokens.
var models = []struct {
	name          string
	input, output int64
}{{"chat-large", 600, 3000}, {"chat-small", 100, 500}, {"code-medium", 300, 1500}}

// seller sells credits to teams, which spend them on tasks that call a model.
type seller struct {
	*timeline
	api *client.Client

	teams           []string
	tasks, invoices int
}

func (s *seller) plan() {
	for range earlyTeams {
		s.at(s.first, s.signUp)
	}
	for date := s.first.Add(signUpInterval); date.Before(s.last); date = date.Add(signUpInterval) {
		s.at(date.Add(s.upTo(day)), s.signUp)
	}
	s.daily([7]float64{6, 16, 19, 18, 18, 14, 5}, s.runTask)
}

// signUp gives a new team its trial credits and its subscription.
func (s *seller) signUp(ctx context.Context) error {
	team, sub := fmt.Sprint("team-", 101+len(s.teams)), subscriptions[len(s.teams)%len(subscriptions)]
	s.teams = append(s.teams, team)
	if _, err := s.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: team, Currency: unit}); err != nil {
		return err
	}

	_, err := s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: team, IdempotencyKey: "trial-" + team, AmountMinor: trialCredits, Currency: unit, Free: true})
	if err != nil || sub.plan == "" {
		return err
	}

	_, err = s.api.SetPlan(ctx, &cofferv1.SetPlanRequest{
		Wallet: team, IdempotencyKey: "subscription-" + team, Plan: sub.plan, Period: cofferv1.PlanPeriod_PLAN_PERIOD_MONTH, AnchorTime: timestamppb.New(s.now),
		AmountMinor: sub.credits, Currency: unit, PriceMinor: &sub.price, PriceCurrency: currency,
	})
	return err
}

// runTask charges a team for a task's tokens.
func (s *seller) runTask(ctx context.Context) error {
	team, model := s.teams[s.rnd.IntN(len(s.teams))], models[s.rnd.IntN(len(models))]
	usage := &cofferv1.ModelUsage{Model: model.name, InputTokens: 50_000 + s.rnd.Int64N(600_000), OutputTokens: 5000 + s.rnd.Int64N(90_000)}
	cost := (usage.InputTokens*model.input + usage.OutputTokens*model.output) / 1_000_000
	if err := s.topUp(ctx, team, cost); err != nil {
		return err
	}

	s.tasks++
	_, err := s.api.Charge(ctx, &cofferv1.ChargeRequest{
		JobId: fmt.Sprint("task-", 5000+s.tasks), Wallet: team, AmountMinor: new(cost), Currency: unit, Usage: usage,
		Attributes: map[string]string{"member": fmt.Sprint("user-", 1+s.rnd.IntN(4))},
	})
	return err
}

// topUp sells the team a pack if it cannot pay the cost.
func (s *seller) topUp(ctx context.Context, team string, cost int64) error {
	wallet, err := s.api.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: team})
	if err != nil || wallet.GetWallet().SpendableMinor >= cost {
		return err
	}

	s.invoices++
	_, err = s.api.Grant(ctx, &cofferv1.GrantRequest{
		Wallet: team, IdempotencyKey: fmt.Sprint("invoice-", 3000+s.invoices), AmountMinor: packCredits, Currency: unit,
		PriceMinor: new(int64(packPrice)), PriceCurrency: currency,
	})
	return err
}
