package fundscmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// codesToExamine bounds the codes among which an export looks for the campaign's own. The shared ones come first.
const codesToExamine = 100

type budgetExport struct {
	Budgets []string `arg:"" name:"budget" help:"Names of the campaigns: KEY or FUNDER/KEY."`
}

func (budgetExport) Help() string {
	return `Prints the file that "coffer campaign apply" reads. It has all settings of each campaign, its
funds, and one shared code without terms of its own. It names other limits, but does not define
them. For further codes, see "coffer code export".

Example:
  coffer campaign export FRIDAY POST >friday.yaml`
}

func (b *budgetExport) Run(c *cli.Context) error {
	var file strings.Builder
	encoder := yaml.NewEncoder(&file)
	encoder.SetIndent(2)

	for _, id := range b.Budgets {
		campaign, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*campaign, error) { return exportCampaign(ctx, c, s, id) })
		if err != nil {
			return err
		}
		if err := encoder.Encode(campaign.settings().node()); err != nil {
			return err
		}
	}

	if err := encoder.Close(); err != nil {
		return err
	}
	return c.Show(map[string]string{"file": file.String()}, func() { c.Printf("%s", file.String()) })
}

// campaign is all that a file can say about a campaign.
type campaign struct {
	*cofferv1.Budget
	code string
	// maxUses has the maximum of each of [launch.UseLimits], or 0 if the campaign lacks that limit.
	maxUses     [2]int64
	otherLimits []string
}

// useKeys has the key of each of [launch.UseLimits].
var useKeys = [...]string{"uses", "per-customer"}

// loadCampaign reads a campaign without its code.
func loadCampaign(ctx context.Context, s *cli.Server, id string) (*campaign, error) {
	res, err := s.GetBudget(ctx, id)
	if err != nil {
		return nil, err
	}
	if res.GetBudget().GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		return nil, fmt.Errorf("%s is a wallet, and no campaign", id)
	}

	found := &campaign{Budget: res.GetBudget(), otherLimits: slices.Clone(res.GetBudget().GetLimits())}
	for i, own := range launch.UseLimits(id, 0, 0) {
		at := slices.Index(found.otherLimits, own.GetLimit())
		if at < 0 {
			continue
		}

		stored, err := findLimit(ctx, s, own.GetLimit())
		if err != nil {
			return nil, err
		}
		if countsLike(stored, own) && stored.GetMax() > 0 {
			found.maxUses[i], found.otherLimits = stored.GetMax(), slices.Delete(found.otherLimits, at, at+1)
		}
	}
	return found, nil
}

// findLimit returns nil if there is no such limit.
func findLimit(ctx context.Context, s *cli.Server, name string) (*cofferv1.Limit, error) {
	res, err := s.GetLimit(ctx, name)
	if connect.CodeOf(err) == connect.CodeNotFound {
		return nil, nil
	}
	return res.GetLimit(), err
}

// countsLike reports whether a stored limit counts the same uses as one of a launch.
func countsLike(stored, own *cofferv1.Limit) bool {
	countsUses := stored.GetCurrency() == "" && !stored.GetSkipMissing() && slices.Equal(stored.GetBy(), own.GetBy())
	neverResets := stored.GetPer() == own.GetPer()
	alwaysApplies := !stored.GetPaused() && stored.GetStartTime() == nil && stored.GetEndTime() == nil
	return countsUses && neverResets && alwaysApplies
}

// exportCampaign reads a campaign with its code, and warns of what a copy would lack.
func exportCampaign(ctx context.Context, c *cli.Context, s *cli.Server, id string) (*campaign, error) {
	found, err := loadCampaign(ctx, s, id)
	if err != nil {
		return nil, err
	}
	if state := found.GetState(); state != cofferv1.BudgetState_BUDGET_STATE_OPEN {
		c.Notef("warning: campaign %s is %s, but a copy of it will be open\n", id, wordOf(state, "BUDGET_STATE_"))
	}

	res, err := s.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: id, PageSize: codesToExamine})
	if err != nil {
		return nil, err
	}

	var plain []string
	codes := slices.DeleteFunc(res.GetCoupons(), hasEnded)
	for _, code := range codes {
		if isPlain(code) {
			plain = append(plain, code.GetCode())
		}
	}

	if len(plain) > 0 {
		found.code = slices.Min(plain)
	}
	if exported := min(1, len(plain)); len(codes) > exported || res.GetNextPageToken() != "" {
		c.Notef("warning: campaign %s has codes that are not in the file (see: coffer code export)\n", id)
	}
	return found, nil
}

func hasEnded(code *cofferv1.Coupon) bool {
	return code.GetState() == cofferv1.CodeState_CODE_STATE_REVOKED || code.GetState() == cofferv1.CodeState_CODE_STATE_EXPIRED
}

// isPlain reports whether a code is shared, and gives everybody its campaign's offer.
func isPlain(code *cofferv1.Coupon) bool {
	terms := code.GetTerms()
	isLimited := terms.GetUses() > 0 || terms.GetUsesPerCustomer() > 0 || len(code.GetExceptions()) > 0
	isScheduled := terms.GetEndTime() != nil || terms.GetStartTime().AsTime().After(time.Now())
	isUsable := code.GetKind() == cofferv1.CodeKind_CODE_KIND_SHARED && !code.GetPaused() && !hasEnded(code)
	return isUsable && !isLimited && !isScheduled && launch.OwnPayload(terms) == ""
}

// setting is a key of a campaign file with one of a text, a list and further keys. With none of them, it is not set.
type setting struct {
	key   string
	text  string
	list  []string
	terms settings
}

type settings []setting

// settings returns what a file says about c. It also has those that are not set, so that applying it removes them.
func (c *campaign) settings() settings {
	p, currency := c.GetPolicy(), c.GetCurrency()

	funds := c.GetBalances().GetFundedMinor()
	if isShared := p.GetRegion() != ""; isShared { // all its regions are funded at once
		funds = 0
	}

	return settings{
		{key: campaignKey, text: c.GetBudget()},
		{key: "name", text: c.GetDisplayName()},
		{key: "currency", text: currency},
		{key: "funds", text: amountText(funds, currency)},
		{key: "starts", text: timeText(c.GetStartTime())},
		{key: "ends", text: timeText(c.GetEndTime())},
		{key: discountKey, terms: termsOf(c.GetDiscount(), currency)},
		{key: "code", text: c.code},
		{key: useKeys[0], text: numberText(c.maxUses[0])},
		{key: useKeys[1], text: numberText(c.maxUses[1])},
		{key: "limit", list: slices.Sorted(slices.Values(c.otherLimits))},
		{key: "alert-spent", text: numberText(c.GetAlerts().GetSpentPercent())},
		{key: "alert-dry", text: durationText(c.GetAlerts().GetDryWithin())},
		{key: "late-commit", text: wordOf(p.GetLateCommit(), "LATE_COMMIT_")},
		{key: "exhaustion", text: wordOf(p.GetExhaustion(), "EXHAUSTION_")},
		{key: "on-unavailable", text: wordOf(p.GetOnUnavailable(), "ON_UNAVAILABLE_")},
		{key: "risk", text: wordOf(p.GetRisk(), "RISK_CLASS_")},
		{key: "over-percent", text: fmt.Sprint(p.GetOverCommit().GetPercent())},
		{key: "over-amount", text: plainAmount(p.GetOverCommit().GetAmountMinor(), currency)},
		{key: "reversal-sink", text: p.GetReversalSink()},
		{key: "max-lifetime", text: durationText(p.GetMaxLifetime())},
		{key: "retention", text: durationText(p.GetRetention())},
		{key: "region", text: p.GetRegion()},
		{key: "buckets", text: numberText(c.GetBuckets())},
	}
}

// termsOf returns the terms that a discount has. d may be nil.
func termsOf(d *cofferv1.Discount, currency string) settings {
	var tiers, funders []string
	for _, tier := range d.GetTiers() {
		tiers = append(tiers, tierText(tier, currency))
	}
	for _, f := range d.GetFunders() {
		funders = append(funders, fmt.Sprint(f.GetFunderId(), "=", f.GetWeight()))
	}

	yes := map[bool]string{true: "true"}
	return slices.DeleteFunc(settings{
		{key: "automatic", text: yes[d.GetAutomatic()]},
		{key: "percent", text: percentText(d.GetPercent())},
		{key: "amount-off", text: amountText(d.GetAmountMinor(), currency)},
		{key: "per-unit", text: yes[d.GetPerUnit()]},
		{key: "buy", text: numberText(d.GetBuy())},
		{key: "get", text: numberText(d.GetGet())},
		{key: "price", text: amountText(d.GetPriceMinor(), currency)},
		{key: "gift-tag", list: d.GetGiftTags()},
		{key: "free-shipping", text: yes[d.GetFreeShipping()]},
		{key: "minimum", text: amountText(d.GetMinimumMinor(), currency)},
		{key: "minimum-units", text: numberText(d.GetMinimumUnits())},
		{key: "after-discounts", text: yes[d.GetAfterDiscounts()]},
		{key: "tier", list: tiers},
		{key: "max-units", text: numberText(d.GetMaxUnits())},
		{key: "cap", text: amountText(d.GetCapMinor(), currency)},
		{key: "only", list: d.GetOnly()},
		{key: "except", list: d.GetExcept()},
		{key: "requires", list: d.GetRequires()},
		{key: "combines", text: yes[d.GetCombines()]},
		{key: "exclusive", text: yes[d.GetExclusive()]},
		{key: "funder", list: funders},
	}, setting.isUnset)
}

func (s setting) isUnset() bool { return s.text == "" && len(s.list) == 0 && len(s.terms) == 0 }

func (all settings) node() *yaml.Node {
	mapping := &yaml.Node{Kind: yaml.MappingNode}
	for _, s := range all {
		if !s.isUnset() || slices.Contains(removable, s.key) {
			mapping.Content = append(mapping.Content, textNode(s.key), s.node())
		}
	}
	return mapping
}

func (s setting) node() *yaml.Node {
	switch {
	case s.isUnset():
		return &yaml.Node{Kind: yaml.ScalarNode, Value: none}
	case len(s.terms) > 0:
		return s.terms.node()
	case len(s.list) == 0:
		return textNode(s.text)
	}

	list := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, item := range s.list {
		list.Content = append(list.Content, textNode(item))
	}
	return list
}

func textNode(text string) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode, Value: text}
	if text == none || isNull(node) {
		node.Style = yaml.DoubleQuotedStyle
	}
	return node
}

// tierText is the inverse of parseTiers.
func tierText(tier *cofferv1.DiscountTier, currency string) string {
	var minimums []string
	if tier.GetMinimumMinor() > 0 {
		minimums = append(minimums, plainAmount(tier.GetMinimumMinor(), currency))
	}
	if tier.GetMinimumUnits() > 0 {
		minimums = append(minimums, numberText(tier.GetMinimumUnits())+"units")
	}

	off := plainAmount(tier.GetAmountMinor(), currency)
	if tier.GetPercent() > 0 {
		off = percentText(tier.GetPercent()) + "%"
	}
	return strings.Join(minimums, "+") + "=" + off
}

func plainAmount(minor int64, currency string) string {
	return strings.ReplaceAll(terminal.Major(minor, currency), ",", "")
}

// The following functions write a value as its flag takes it, and return "" for zero.

func amountText(minor int64, currency string) string {
	if minor == 0 {
		return ""
	}
	return plainAmount(minor, currency)
}

func numberText[T int64 | uint32](n T) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}

func percentText(percent float64) string {
	if percent == 0 {
		return ""
	}
	return strconv.FormatFloat(percent, 'f', -1, 64)
}

func timeText(t *timestamppb.Timestamp) string {
	if t.GetSeconds() == 0 {
		return ""
	}
	return t.AsTime().Truncate(time.Millisecond).Format(time.RFC3339Nano)
}

func durationText(value *durationpb.Duration) string {
	const day = 24 * time.Hour

	switch d := value.AsDuration().Truncate(time.Millisecond); {
	case d == 0:
		return ""
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return fmt.Sprintf("%dh", d/time.Hour)
	default:
		return d.String()
	}
}

func wordOf(value fmt.Stringer, prefix string) string {
	return strings.ToLower(strings.ReplaceAll(terminal.Enum(value, prefix), "_", "-"))
}
