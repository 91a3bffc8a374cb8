package reviewcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type approvalPolicyCmd struct {
	Get    policyGet    `cmd:"" help:"List the rules."`
	Set    policySet    `cmd:"" help:"Create or change rules."`
	Remove policyRemove `cmd:"" help:"Remove rules."`
}

type policyGet struct {
	cli.WatchFlag `embed:""`
}

func (policyGet) Help() string { return "Example:\n  coffer approval policy get" }

func (policyGet) Run(c *cli.Context) error {
	p, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ApprovalPolicy, error) {
		return s.GetApprovalPolicy(ctx)
	})
	if err != nil {
		return err
	}
	return showPolicy(c, p)
}

func showPolicy(c *cli.Context, p *cofferv1.ApprovalPolicy) error {
	return c.Show(p, func() {
		if len(p.GetRules()) == 0 {
			c.Printf("no rules: only requests from proposers require approval\n")
			return
		}
		for _, r := range p.GetRules() {
			c.Printf("%s\n", ruleText(r))
		}
	})
}

// ruleText formats an approval rule as one line.
func ruleText(r *cofferv1.ApprovalRule) string {
	text := operationName(r.GetOperation())
	if r.GetAboveMinor() > 0 {
		text += " above " + terminal.Money(r.GetAboveMinor(), r.GetCurrency())
	} else if r.GetCurrency() != "" {
		text += " in " + r.GetCurrency()
	}
	if n := r.GetDailyCapMinor(); n > 0 {
		text += " or " + terminal.Money(n, r.GetCurrency()) + " per person and day"
	}
	if n := r.GetCeilingMinor(); n > 0 {
		text += ", never above " + terminal.Money(n, r.GetCurrency())
	}
	return fmt.Sprintf("%s: %s (%s), within %s", text, terminal.Count(int64(r.GetPeople()), "approval"),
		cmp.Or(strings.Join(r.GetRoles(), " or "), "approver or operator"), r.GetValid().AsDuration())
}

func operationName(op cofferv1.ApprovalOperation) string {
	return strings.ToLower(strings.ReplaceAll(terminal.Enum(op, "APPROVAL_OPERATION_"), "_", "-"))
}

// operationArgs holds the operations that a rule applies to.
type operationArgs struct {
	Operation []string `arg:"" help:"One or more of: refund, undo-refund, reclaim, job-refund, fund, defund, void-grant, undo-void, update-grant, set-plan, update, reshard, unfreeze, close, acknowledge (a corrupt ledger), limit, channel (payment channel settings), settle-payment." enum:"refund,undo-refund,reclaim,job-refund,fund,defund,void-grant,undo-void,update-grant,set-plan,update,reshard,unfreeze,close,acknowledge,limit,channel,settle-payment"`
}

type policySet struct {
	operationArgs `embed:""`
	Above         string        `help:"Largest amount that requires no approval, in major units. An order's refunds, write-offs and accepted shortfalls are added together." type:"decimal" placeholder:"100.00" range:"0 or more"`
	DailyCap      string        `help:"For fund: the most that one person may create without approval in 24 hours, over all budgets and wallets. In a new rule, it is the default of --above." type:"decimal" placeholder:"500.00" range:"0 or more"`
	Ceiling       string        `help:"For fund: reject a command that creates more, whoever would approve it." type:"decimal" placeholder:"10000.00" range:"0 or more"`
	Currency      string        `help:"Currency that the rules apply to (default: any)." placeholder:"BRL"`
	People        uint32        `help:"Number of approvals required (default: 1)." placeholder:"N" range:"1 to 8"`
	Valid         time.Duration `help:"How long a request and its approvals remain valid (default: 72h)." placeholder:"72h" range:"1m to 2160h"`
	Role          []string      `help:"Role that may approve: approver or operator (default: both)." placeholder:"ROLE"`
}

func (policySet) Help() string {
	return `An existing rule for the same operation and currency keeps what you do not name, and the
defaults are those of a new rule. Remove a threshold, cap or ceiling with the value 0. Once any
rule exists, changing the policy also requires approval, from as many people as the strictest
rule requires.

The rule defund also covers void-grant, and close covers a merge of wallets. One
person's funding of one budget is added up over the --valid period, as is their defunding. A
rule that needs more people than have tokens is rejected. Requests that name no budget
produce no entries or events.

The rule fund covers everything that makes more money spendable:

  funds, grants, cards, imports   the amount
  a renewal                       its amount, and the unspent credits that it ends or carries
  an overdraft                    its increase
  a grant's or card's expiry      its credits, including held and spent ones, which may return
  a later end or refund grace     the funds that it applies to
  a plan                          what it adds until its end, for at most ten years, and any
                                  increase of its rollover cap
  a merge                         the closed wallet's credits, including held and spent ones
  a void                          what it collects from other grants that expire

An amount counts towards the daily cap for 24 to 25 hours. A person's API keys share one cap.

Examples:
  coffer approval policy set refund --above 100.00 --currency BRL
  coffer approval policy set fund --above 100 --daily-cap 500 --ceiling 10000 --currency BRL
  coffer approval policy set fund defund close --people 2`
}

func (p *policySet) Run(c *cli.Context) error {
	var above, daily, ceiling int64
	for _, f := range []struct {
		flag, text string
		to         *int64
	}{
		{"--ceiling", p.Ceiling, &ceiling},
		{"--daily-cap", p.DailyCap, &daily},
		{"--above", p.Above, &above},
	} {
		if f.text == "" {
			continue
		}
		if p.Currency == "" {
			return cli.Usagef("%s %s requires --currency", f.flag, f.text)
		}
		var err error
		if *f.to, err = terminal.ParseMajor(f.flag, f.text, p.Currency); err != nil {
			return cli.Usage(err)
		}
	}

	return changePolicy(c, func(rules []*cofferv1.ApprovalRule) []*cofferv1.ApprovalRule {
		for _, op := range p.operations() {
			at := slices.IndexFunc(rules, func(old *cofferv1.ApprovalRule) bool {
				return old.GetOperation() == op && old.GetCurrency() == p.Currency
			})
			if at < 0 {
				fresh := &cofferv1.ApprovalRule{Operation: op, Currency: p.Currency, AboveMinor: min(daily, cmp.Or(ceiling, daily))}
				at, rules = len(rules), append(rules, fresh)
			}

			r := rules[at]
			cli.SetIf(p.Above != "", &r.AboveMinor, above)
			cli.SetIf(p.DailyCap != "", &r.DailyCapMinor, daily)
			cli.SetIf(p.Ceiling != "", &r.CeilingMinor, ceiling)
			cli.SetIf(p.People != 0, &r.People, p.People)
			cli.SetIf(p.Valid != 0, &r.Valid, durationpb.New(p.Valid))
			cli.SetIf(len(p.Role) > 0, &r.Roles, p.Role)
		}
		return rules
	})
}

func (r *operationArgs) operations() (ops []cofferv1.ApprovalOperation) {
	for _, name := range r.Operation {
		ops = append(ops, cofferv1.ApprovalOperation(cofferv1.ApprovalOperation_value["APPROVAL_OPERATION_"+cli.EnumName(name)]))
	}
	return ops
}

// changePolicy fetches the rules, applies change, saves them and prints the resulting policy.
func changePolicy(c *cli.Context, change func([]*cofferv1.ApprovalRule) []*cofferv1.ApprovalRule) error {
	p, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ApprovalPolicy, error) {
		p, err := s.GetApprovalPolicy(ctx)
		if err != nil {
			return nil, err
		}
		return s.SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{Rules: change(p.GetRules())})
	})
	if err != nil {
		return err
	}
	return showPolicy(c, p)
}

type policyRemove struct {
	operationArgs `embed:""`
}

func (policyRemove) Help() string { return "Example:\n  coffer approval policy remove fund" }

func (p *policyRemove) Run(c *cli.Context) error {
	return changePolicy(c, func(rules []*cofferv1.ApprovalRule) []*cofferv1.ApprovalRule {
		return slices.DeleteFunc(rules, func(r *cofferv1.ApprovalRule) bool { return slices.Contains(p.operations(), r.GetOperation()) })
	})
}
