package fundscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Limit is the command "coffer limit".
type Limit struct {
	cli.ServerFlags `embed:""`

	Create limitCreate `cmd:"" help:"Create a limit that budgets and wallets can use."`
	Update limitUpdate `cmd:"" help:"Change a limit's maximum, schedule, alerts or per-subject exceptions."`
	Pause  limitPause  `cmd:"" help:"Suspend a limit until it is resumed."`
	Resume limitResume `cmd:"" help:"Resume a paused limit."`
	Delete limitDelete `cmd:"" help:"Delete a limit that no budget or wallet uses."`
	List   limitList   `cmd:"" help:"List all limits."`
	Get    limitGet    `cmd:"" help:"Show a limit or, with --attribute, a subject's remaining allowance."`

	Exceptions limitExceptions `cmd:"" help:"List the subjects that have a maximum of their own."`
}

// limitMax holds a limit's maximum, as a number of uses or an amount.
type limitMax struct {
	Uses   *int64 `help:"Maximum uses per subject and period." placeholder:"N" range:"0 or more" xor:"max"`
	Amount string `help:"Maximum amount per subject and period, in major units." type:"decimal" placeholder:"100.00" range:"0 or more" xor:"max"`
}

// value returns the maximum in uses or minor units, or nil if neither flag is set.
func (m limitMax) value(currency string) (*int64, error) {
	if m.Amount == "" {
		return m.Uses, nil
	}
	if currency == "" {
		return nil, cli.Usagef("--amount %s is an amount, but the limit counts uses; pass --uses", m.Amount)
	}
	v, err := terminal.ParseMajor("--amount", m.Amount, currency)
	if err != nil {
		return nil, cli.Usage(err)
	}
	return &v, nil
}

type limitCreate struct {
	Limit        string `arg:"" help:"Name of the limit."`
	limitMax     `embed:""`
	Currency     string   `help:"Currency of --amount." placeholder:"BRL"`
	By           []string `help:"Attribute that identifies a subject, such as customer; repeatable. Without it, the limit is global." placeholder:"NAME"`
	Per          string   `help:"Period after which usage resets: ${enum}." enum:"ever,hour,day,week,month,year" default:"ever"`
	Every        uint32   `help:"Number of hours, days, weeks or months in one period; requires --anchor (default: 1)." placeholder:"N" range:"1 to 8784"`
	TimeZone     string   `help:"Time zone in which periods begin (default: UTC)." placeholder:"America/Sao_Paulo"`
	Anchor       string   `help:"Start of one period: a date or local time in --time-zone, or an RFC 3339 time (default: calendar periods)." placeholder:"2026-01-03"`
	Fold         bool     `help:"Ignore case, surrounding white space and Unicode form when comparing attribute values."`
	SkipMissing  bool     `help:"Exempt orders that lack an attribute of --by, such as those of guests, instead of rejecting them."`
	AlertAt      []uint32 `help:"Publish an event when a subject reaches these percentages of its maximum, once per period." placeholder:"PERCENT" range:"1 to 100" percent:""`
	AlertOnSpend *bool    `help:"Alert when a call settles or an order is paid (default: true). With --alert-on-spend=false, a hold alerts too." placeholder:"false"`
	AllRegions   bool     `help:"Copy the limit to the other regions of each shared budget that lists it."`
}

func (limitCreate) Help() string {
	return `A reserve, charge or hold counts immediately. Released, expired and refunded amounts are
credited back to their original period. Creating a limit again with the same values has no
effect.

After an update, creating it again is a conflict. --fold, --skip-missing and the period
cannot be changed later. --fold ignores case, surrounding white space, invisible characters and
Unicode form; order lists and the attribute "home" always compare exactly. E-mail addresses are
compared so without --fold, except in the attribute "customer".

All campaigns and wallets with a limit share its counters. A limit by member alone is therefore
for one wallet; for several teams, count --by team,member.

Periods follow the calendar, or repeat from --anchor: 31 January is followed by 28 February
and 31 March.

Examples:
  coffer limit create once --by customer --uses 1
  coffer limit create monthly --by customer --amount 100.00 --currency BRL --per month --time-zone America/Sao_Paulo
  coffer limit create welcome --by email --uses 1 --skip-missing
  coffer limit create plan --by customer --uses 100 --per month --anchor 2026-01-03 --time-zone Asia/Seoul
  coffer limit create burst --by team,member --uses 200 --per hour --every 5 --anchor 2026-01-01 --alert-at 80,100
  coffer limit create first-10000 --uses 10000`
}

// Check requires a maximum, and --currency with --amount.
func (l *limitCreate) Check(given map[string]bool) error {
	switch {
	case !given["uses"] && !given["amount"]:
		return errors.New("the limit has no maximum: pass --uses or --amount")
	case given["amount"] && !given["currency"]:
		return errors.New("--amount requires --currency; to limit the number of uses, pass --uses")
	case given["anchor"] && l.Per == "ever":
		return errors.New("--anchor requires a period; pass --per month, for example")
	case l.Every > 1 && !given["anchor"]:
		return errors.New("--every requires the start of one period; pass --per hour --anchor 2026-01-01, for example")
	case l.AlertOnSpend != nil && len(l.AlertAt) == 0:
		return errors.New("--alert-on-spend requires a percentage; pass --alert-at 80, for example")
	case (l.Fold || l.SkipMissing) && len(l.By) == 0:
		return errors.New("--fold and --skip-missing require an attribute; pass --by customer, for example")
	}
	return nil
}

func (l *limitCreate) Run(c *cli.Context) error {
	maxValue, err := l.value(l.Currency)
	if err != nil {
		return err
	}
	anchor, err := cli.LocalTime("--anchor", l.Anchor, l.TimeZone)
	if err != nil {
		return err
	}
	per := cofferv1.LimitPeriod(cofferv1.LimitPeriod_value["LIMIT_PERIOD_"+cli.EnumName(l.Per)])
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CreateLimitResponse, error) {
		return s.CreateLimit(ctx, &cofferv1.Limit{
			Limit: l.Limit, Currency: l.Currency, By: l.By, Max: new(*maxValue), Per: per, TimeZone: l.TimeZone,
			AnchorTime: cli.OptionalTime(anchor), Fold: l.Fold, SkipMissing: l.SkipMissing, PerCount: l.Every, AlertPercents: l.AlertAt,
			AlertOnSpend: l.AlertOnSpend, AllRegions: l.AllRegions,
		})
	})
	if err != nil {
		return err
	}
	if l.AllRegions && !res.GetLimit().GetAllRegions() {
		return cli.ErrNotCopied
	}
	return showLimit(c, res, res.GetLimit())
}

// changeLimit fetches a limit, passes it to buildUpdate, sends the resulting request and prints the response.
func changeLimit(c *cli.Context, name string, confirm cli.ConfirmFlag, buildUpdate func(*cofferv1.Limit) (*cofferv1.UpdateLimitRequest, error)) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		current, err := s.GetLimit(ctx, name)
		if err != nil {
			return s.ExplainError(err)
		}
		req, err := buildUpdate(current.GetLimit())
		if err != nil {
			return err
		}
		res, err := s.UpdateLimit(ctx, req)
		if err != nil {
			return s.ExplainError(err)
		}
		err = showLimit(c, res, res.GetLimit())
		printLimitConfirmations(c, res)
		return confirm.CheckConfirmed(c, res.GetRegions(), err)
	})
}

type limitPause struct {
	Limit           string `arg:"" help:"Name of the limit."`
	cli.ConfirmFlag `embed:""`
}

func (limitPause) Help() string { return "Example:\n  coffer limit pause once" }

func (l *limitPause) Run(c *cli.Context) error {
	return setLimitPaused(c, l.Limit, l.ConfirmFlag, true)
}

type limitResume struct {
	Limit           string `arg:"" help:"Name of the limit."`
	cli.ConfirmFlag `embed:""`
}

func (limitResume) Help() string { return "Example:\n  coffer limit resume once" }

func (l *limitResume) Run(c *cli.Context) error {
	return setLimitPaused(c, l.Limit, l.ConfirmFlag, false)
}

func setLimitPaused(c *cli.Context, name string, confirm cli.ConfirmFlag, paused bool) error {
	return changeLimit(c, name, confirm, func(*cofferv1.Limit) (*cofferv1.UpdateLimitRequest, error) {
		return &cofferv1.UpdateLimitRequest{Limit: name, Paused: &paused}, nil
	})
}

type limitDelete struct {
	Limit string `arg:"" help:"Name of the limit."`
}

func (limitDelete) Help() string { return "Example:\n  coffer limit delete once" }

func (l *limitDelete) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if err := s.DeleteLimit(ctx, l.Limit); err != nil {
			return s.ExplainError(err)
		}
		return c.Show(&cofferv1.DeleteLimitResponse{}, func() { c.Printf("limit %s is deleted\n", l.Limit) })
	})
}

type limitList struct {
	cli.PageFlags `embed:""`
}

func (limitList) Help() string { return "Example:\n  coffer limit list" }

func (l *limitList) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ListLimits(ctx, &cofferv1.ListLimitsRequest{PageSize: l.Rows, PageToken: l.Page})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			if len(res.Limits) == 0 {
				c.Hintf("%s has no limits; create one with: coffer limit create once --by customer --uses 1\n", c.TenantName())
				return
			}
			limitTable(c, res.Limits)
			c.PrintNextPage(res.NextPageToken)
		})
	})
}

type limitGet struct {
	Limit         string            `arg:"" help:"Name of the limit."`
	Attribute     map[string]string `help:"Show the remaining allowance of the subject with these attributes." placeholder:"NAME=VALUE" mapsep:"none"`
	cli.WatchFlag `embed:""`
}

func (limitGet) Help() string {
	return "Examples:\n  coffer limit get once\n  coffer limit get once --attribute customer=c-17"
}

// Run shows a limit or its usage.
func (l *limitGet) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		got, err := s.GetLimit(ctx, l.Limit)
		if err != nil {
			return s.ExplainError(err)
		}
		if len(l.Attribute) == 0 && len(got.GetLimit().GetBy()) > 0 {
			return showLimit(c, got, got.GetLimit())
		}
		res, err := s.GetLimitUsage(ctx, &cofferv1.GetLimitUsageRequest{Limit: l.Limit, Attributes: l.Attribute})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			u := res.GetUsage()
			t := c.Table([]string{"limit", "subject", "used", "left", "maximum", "resets at"}, "used", "left", "maximum")
			t.Row(u.GetLimit(), cmp.Or(display.AttributesText(u.GetAttributes()), "all"), display.LimitAmount(u.GetMax()-u.GetLeft(), u.GetCurrency()),
				display.LimitAmount(u.GetLeft(), u.GetCurrency()), display.LimitAmount(u.GetMax(), u.GetCurrency()), cmp.Or(terminal.Timestamp(u.GetRenewTime()), "never"))
			t.Print()
		})
	})
}

func showLimit(c *cli.Context, resp proto.Message, l *cofferv1.Limit) error {
	return c.Show(resp, func() { limitTable(c, []*cofferv1.Limit{l}) })
}

func limitTable(c *cli.Context, limits []*cofferv1.Limit) {
	t := c.Table([]string{"limit", "by", "maximum", "per", "time zone", "state"}, "maximum")
	for _, l := range limits {
		state := strings.ToLower(display.State(l.GetAvailability(), ""))
		if l.GetAllRegions() {
			state += ", all regions"
		}
		if percents := l.GetAlertPercents(); len(percents) > 0 {
			state += ", alerts at " + percentsText(percents)
		}
		if alertsOnHolds := l.AlertOnSpend != nil && !l.GetAlertOnSpend(); alertsOnHolds && len(l.GetAlertPercents()) > 0 {
			state += " also on holds"
		}
		per := strings.ToLower(terminal.Enum(l.GetPer(), "LIMIT_PERIOD_"))
		if l.GetPer() == cofferv1.LimitPeriod_LIMIT_PERIOD_UNSPECIFIED {
			per = "ever"
		}
		if l.GetPerCount() > 1 {
			per = fmt.Sprintf("%d %ss", l.GetPerCount(), per)
		}
		if l.GetAnchorTime() != nil {
			per += " from " + cli.LocalTimeText(l.GetAnchorTime().AsTime(), l.GetTimeZone())
		}
		by := cmp.Or(strings.Join(l.GetBy(), ", "), "all")
		if l.GetFold() {
			by += " (folded)"
		}
		if l.GetSkipMissing() {
			by += " (if present)"
		}
		t.Row(l.GetLimit(), by, display.LimitAmount(l.GetMax(), l.GetCurrency()), per, cmp.Or(l.GetTimeZone(), "UTC"), state)
		if l.GetExceptionsTruncated() {
			continue
		}
		for _, e := range l.GetExceptions() {
			t.Row("", display.AttributesText(e.GetAttributes()), display.LimitAmount(e.GetMax(), l.GetCurrency()), "", "", untilText(e))
		}
	}
	t.Print()

	for _, l := range limits {
		if l.GetExceptionsTruncated() {
			c.Hintf("%s has more than %d exceptions; list them with: coffer limit exceptions %[1]s\n", l.GetLimit(), len(l.GetExceptions()))
		}
	}
}

// untilText describes the end of an exception, or returns "".
func untilText(e *cofferv1.LimitException) string {
	if e.GetEndTime() == nil {
		return ""
	}
	return "until " + terminal.Timestamp(e.GetEndTime())
}

func percentsText(percents []uint32) string {
	texts := make([]string, len(percents))
	for i, percent := range percents {
		texts[i] = fmt.Sprint(percent, "%")
	}
	return strings.Join(texts, ", ")
}
