package fundscmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// offerKeys lists the settings that an offer's sentence says.
var offerKeys = []string{discountKey, "starts", "ends"}

// planCampaign only reads. Wherever its steps stop, a campaign gives no more than either its old settings or the file allow:
//
//  1. Limits are created, and those that fall are lowered.
//  2. One call creates or updates the campaign, with its discount, times and list of limits.
//  3. Limits that rise are raised, and the code is created.
//  4. A new campaign gets its funds.
func planCampaign(ctx context.Context, s *cli.Server, stated *statedCampaign) (*campaignPlan, error) {
	p := &campaignPlan{Campaign: stated.flags.Budget, stated: stated, Changes: []settingChange{}, Warnings: []string{}}

	var err error
	p.current, err = loadCampaign(ctx, s, p.Campaign)
	switch {
	case connect.CodeOf(err) == connect.CodeNotFound:
		p.Created, p.current = true, &campaign{}
	case err != nil:
		return nil, err
	case p.current.GetCurrency() != stated.flags.Currency:
		return nil, fmt.Errorf("its currency is %s, and cannot change to %s", p.current.GetCurrency(), stated.flags.Currency)
	}
	p.compare()

	raises, err := p.planLimits(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := p.planSettings(ctx, s); err != nil {
		return nil, err
	}
	p.steps = append(p.steps, raises...)

	if err := p.planCode(ctx, s); err != nil {
		return nil, err
	}
	return p, p.planFunds(ctx, s)
}

// compare sets p.wanted, the offers, and the changes other than of the code and the funds.
func (p *campaignPlan) compare() {
	r, flags, states := p.stated.request, &p.stated.flags, p.stated.states

	p.wanted = &campaign{maxUses: p.current.maxUses, otherLimits: p.current.otherLimits, Budget: &cofferv1.Budget{
		Budget: p.Campaign, Currency: r.GetCurrency(), DisplayName: r.GetDisplayName(), Buckets: r.GetBuckets(), Policy: r.GetPolicy(),
		Alerts: r.GetAlerts(), Discount: p.current.GetDiscount(), StartTime: p.current.GetStartTime(), EndTime: p.current.GetEndTime(),
	}}
	cli.SetIf(states[discountKey], &p.wanted.Discount, r.GetDiscount())
	cli.SetIf(states["starts"], &p.wanted.StartTime, r.GetStartTime())
	cli.SetIf(states["ends"], &p.wanted.EndTime, r.GetEndTime())
	cli.SetIf(states[useKeys[0]], &p.wanted.maxUses[0], flags.Uses)
	cli.SetIf(states[useKeys[1]], &p.wanted.maxUses[1], flags.PerCustomer)
	cli.SetIf(states["limit"], &p.wanted.otherLimits, flags.Limit)

	// Only the export of a limit with other terms names it in the list. If it has those of a launch here, it is the same.
	for i, own := range p.useLimits() {
		if at := slices.Index(p.wanted.otherLimits, own.GetLimit()); at >= 0 && cmp.Or(own.GetMax(), p.current.maxUses[i]) > 0 {
			p.wanted.maxUses[i] = cmp.Or(own.GetMax(), p.current.maxUses[i])
			p.wanted.otherLimits = slices.Delete(slices.Clone(p.wanted.otherLimits), at, at+1)
		}
	}

	before := p.current.settings()
	for i, after := range p.wanted.settings() {
		isPlannedApart := slices.Contains([]string{campaignKey, "currency", "funds", "code"}, after.key)
		if from, to := before[i].String(), after.String(); states[after.key] && !isPlannedApart && from != to {
			p.addChange(after.key, from, to)
		}
	}

	if !p.Created {
		p.Offer = p.current.offer()
	}
	if offer := p.wanted.offer(); offer != p.Offer {
		p.NewOffer = offer
	}
}

// String returns the setting's value on one line.
func (s setting) String() string {
	if s.isUnset() {
		return none
	}

	var terms []string
	for _, term := range s.terms {
		terms = append(terms, term.key+": "+term.String())
	}
	if len(s.list) > 0 {
		return fmt.Sprintf("%q", s.list)
	}
	return cmp.Or(s.text, strings.Join(terms, ", "))
}

// offer returns the sentence of c, which also says if c has no start.
func (c *campaign) offer() string {
	timeOf := func(t *timestamppb.Timestamp) time.Time {
		if t.GetSeconds() == 0 {
			return time.Time{}
		}
		return t.AsTime()
	}

	offer := cmp.Or(discount.Describe(c.GetDiscount(), c.GetCurrency()), discount.None)
	if timeOf(c.GetStartTime()).IsZero() {
		offer += "; starts at once"
	}
	return offer + discount.Schedule(timeOf(c.GetStartTime()), timeOf(c.GetEndTime()))
}

func (p *campaignPlan) addChange(key, from, to string) {
	if p.Created {
		from = none
	}
	p.Changes = append(p.Changes, settingChange{key, from, to})
}

func (p *campaignPlan) changes(keys ...string) bool {
	return slices.ContainsFunc(p.Changes, func(c settingChange) bool { return slices.Contains(keys, c.Key) })
}

func (p *campaignPlan) useLimits() [2]*cofferv1.Limit {
	return launch.UseLimits(p.Campaign, p.wanted.maxUses[0], p.wanted.maxUses[1])
}

// limitNames returns all limits that the campaign is to have, in order.
func (p *campaignPlan) limitNames() []string {
	names := slices.Clone(p.wanted.otherLimits)
	for _, own := range p.useLimits() {
		if own.GetMax() > 0 {
			names = append(names, own.GetLimit())
		}
	}

	slices.Sort(names)
	return names
}

// call returns the step that sends a request with a method of the client.
func call[Req, Res any](method func(*cli.Server, context.Context, Req) (Res, error), request Req) step {
	return func(ctx context.Context, s *cli.Server) error {
		_, err := method(s, ctx, request)
		return err
	}
}

// planLimits plans to create and lower the limits of uses, and returns the steps that raise them.
func (p *campaignPlan) planLimits(ctx context.Context, s *cli.Server) (raises []step, _ error) {
	for _, name := range p.wanted.otherLimits {
		if stored, err := findLimit(ctx, s, name); stored == nil {
			return nil, cmp.Or(err, fmt.Errorf("the limit %s does not exist here, so create it first (coffer limit create)", name))
		}
	}

	for i, own := range p.useLimits() {
		if own.GetMax() == 0 || !p.changes(useKeys[i]) {
			continue
		}

		stored, err := findLimit(ctx, s, own.GetLimit())
		update := call((*cli.Server).UpdateLimit, &cofferv1.UpdateLimitRequest{Limit: own.GetLimit(), Max: own.Max})

		switch {
		case err != nil:
			return nil, err
		case stored == nil:
			p.steps = append(p.steps, call((*cli.Server).CreateLimit, own))
		case !countsLike(stored, own):
			return nil, fmt.Errorf("%s needs the limit %s, which has other terms here (coffer limit get)", useKeys[i], own.GetLimit())
		case own.GetMax() < stored.GetMax():
			p.steps = append(p.steps, update)
		case own.GetMax() > stored.GetMax():
			raises = append(raises, update)
		}
	}
	return raises, nil
}

// planSettings plans to create the campaign, or to update and reshard it.
func (p *campaignPlan) planSettings(ctx context.Context, s *cli.Server) error {
	if p.Created {
		p.stated.request.Limits = p.limitNames()
		p.steps = append(p.steps, call((*cli.Server).CreateBudget, p.stated.request))
		return nil
	}

	if update := p.update(); update != nil {
		if err := checkUpdate(ctx, s, update); err != nil {
			return err
		}

		p.steps = append(p.steps, func(ctx context.Context, s *cli.Server) error {
			res, err := s.UpdateBudget(ctx, update)
			p.regions = res.GetRegions()
			return err
		})
	}

	if p.changes("buckets") {
		key := p.key("reshard", uint64(p.current.GetRoutingEpoch()))
		reshard := &cofferv1.ReshardBudgetRequest{Budget: p.Campaign, Buckets: p.wanted.GetBuckets(), IdempotencyKey: key}
		p.steps = append(p.steps, call((*cli.Server).ReshardBudget, reshard))
	}
	return nil
}

// key is the same until the campaign has changed. So a repeat finds its approval request, and an edited file replaces that.
func (p *campaignPlan) key(action string, version uint64) string {
	return fmt.Sprintf("apply-%s-%.8x-%d", action, sha256.Sum256([]byte(p.Campaign)), version)
}

// update returns the request for the settings that differ, or nil. Naming others could need an approval for no change.
func (p *campaignPlan) update() *cofferv1.UpdateBudgetRequest {
	from, to := p.current, p.wanted
	u := &cofferv1.UpdateBudgetRequest{Policy: &cofferv1.BudgetPolicy{}}

	// The zero time and the campaign's own name remove a setting.
	cli.SetIf(p.changes("name"), &u.DisplayName, new(to.GetDisplayName()))
	cli.SetIf(p.changes("starts"), &u.StartTime, cmp.Or(to.GetStartTime(), &timestamppb.Timestamp{}))
	cli.SetIf(p.changes("ends"), &u.EndTime, cmp.Or(to.GetEndTime(), &timestamppb.Timestamp{}))
	cli.SetIf(p.changes(discountKey), &u.Discount, cmp.Or(to.GetDiscount(), &cofferv1.Discount{}))
	cli.SetIf(p.changes("late-commit"), &u.Policy.LateCommit, to.GetPolicy().GetLateCommit())
	cli.SetIf(p.changes("exhaustion"), &u.Policy.Exhaustion, to.GetPolicy().GetExhaustion())
	cli.SetIf(p.changes("on-unavailable"), &u.Policy.OnUnavailable, to.GetPolicy().GetOnUnavailable())
	cli.SetIf(p.changes("risk"), &u.Policy.Risk, to.GetPolicy().GetRisk())
	cli.SetIf(p.changes("reversal-sink"), &u.Policy.ReversalSink, cmp.Or(to.GetPolicy().GetReversalSink(), p.Campaign))
	cli.SetIf(p.changes("max-lifetime"), &u.Policy.MaxLifetime, to.GetPolicy().GetMaxLifetime())
	cli.SetIf(p.changes("retention"), &u.Policy.Retention, cmp.Or(to.GetPolicy().GetRetention(), &durationpb.Duration{}))
	cli.SetIf(p.changes("region"), &u.Policy.Region, to.GetPolicy().GetRegion())

	// The API replaces these two pairs whole.
	source := func(key string) *campaign {
		if p.changes(key) {
			return to
		}
		return from
	}
	cli.SetIf(p.changes("alert-spent", "alert-dry"), &u.Alerts, &cofferv1.BudgetAlerts{
		SpentPercent: source("alert-spent").GetAlerts().GetSpentPercent(),
		DryWithin:    source("alert-dry").GetAlerts().GetDryWithin(),
	})
	cli.SetIf(p.changes("over-percent", "over-amount"), &u.Policy.OverCommit, &cofferv1.OverCommit{
		Percent:     source("over-percent").GetPolicy().GetOverCommit().GetPercent(),
		AmountMinor: source("over-amount").GetPolicy().GetOverCommit().GetAmountMinor(),
	})

	if names := p.limitNames(); !slices.Equal(names, slices.Sorted(slices.Values(from.GetLimits()))) {
		u.Limits = &cofferv1.BudgetLimits{Names: names}
	}

	if proto.Equal(u, &cofferv1.UpdateBudgetRequest{Policy: &cofferv1.BudgetPolicy{}}) {
		return nil
	}
	u.Budget, u.Version, u.IdempotencyKey = p.Campaign, from.GetVersion(), p.key("update", from.GetVersion())
	return u
}

// checkUpdate returns the rejection that an update would get, such as that of a closed campaign.
func checkUpdate(ctx context.Context, s *cli.Server, update *cofferv1.UpdateBudgetRequest) error {
	trial := proto.CloneOf(update)
	trial.Limits = nil // some may not exist yet
	trial.IdempotencyKey += "-trial"
	trial.DisplayName = new(trial.GetDisplayName()) // an update must name something

	res, err := s.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Update{Update: trial}})
	if rejection := res.GetResult().GetError().GetDetail(); rejection != nil {
		return cli.ItemError{Detail: rejection}
	}
	return err
}

// planCode plans to create the shared code, unless the campaign has it. Other codes stay as they are.
func (p *campaignPlan) planCode(ctx context.Context, s *cli.Server) error {
	codes := launch.Codes{Shared: p.stated.flags.Code}
	if err := codes.Check(ctx, launchAPI{s}, p.Campaign, time.Now()); err != nil || codes.Shared == "" {
		return err
	}

	if existing := codes.Existing(); existing != nil {
		if !isPlain(existing) {
			p.warnf("the code %s has ended, is paused or has terms of its own, and stays so (coffer code get)", codes.Shared)
		}
		return nil
	}

	p.addChange("code", none, codes.Shared)
	p.steps = append(p.steps, func(ctx context.Context, s *cli.Server) error { return codes.Create(ctx, launchAPI{s}, p.Campaign, "") })
	if p.Created {
		return nil
	}

	res, err := s.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: p.Campaign, PageSize: codesToExamine})
	if len(slices.DeleteFunc(res.GetCoupons(), hasEnded)) > 0 {
		p.warnf("%s is added, and its other codes stay valid (coffer code revoke)", codes.Shared)
	}
	return err
}

// planFunds plans to fund a campaign that was never launched, and otherwise reports a difference.
func (p *campaignPlan) planFunds(ctx context.Context, s *cli.Server) (err error) {
	if !p.stated.states["funds"] {
		return nil
	}

	l := launch.Launch{Budget: p.stated.request, Funds: p.stated.funds}
	funded, currency := p.current.GetBalances().GetFundedMinor(), p.wanted.GetCurrency()
	isShared := cmp.Or(p.wanted.GetPolicy().GetRegion(), p.current.GetPolicy().GetRegion()) != ""

	launches := funded == 0 && !isShared
	if launches && !p.Created {
		if launches, err = addsFunds(ctx, s, l.Funding()); err != nil {
			return err
		}
	}

	switch {
	case launches:
		p.addChange("funds", none, plainAmount(l.Funds, currency))
		p.steps = append(p.steps, call((*cli.Server).FundBudget, l.Funding()))
	case funded != l.Funds:
		p.warnf("its funds stay at %s, and the file says %s (coffer campaign fund, coffer campaign defund)",
			terminal.Money(funded, currency), terminal.Money(l.Funds, currency))
	}
	return nil
}

// addsFunds is false for a campaign whose launch has funded it, and whose funds were withdrawn since.
func addsFunds(ctx context.Context, s *cli.Server, funding *cofferv1.FundBudgetRequest) (bool, error) {
	res, err := s.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Fund{Fund: funding}})

	rejection := res.GetResult().GetError().GetDetail()
	if rejection != nil && rejection.GetReason() != string(ledger.IdempotencyConflict) {
		return false, cli.ItemError{Detail: rejection}
	}
	return res.GetAfter().GetBalances().GetFundedMinor() > res.GetBefore().GetBalances().GetFundedMinor(), err
}

func (p *campaignPlan) warnf(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}
