package fundscmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type limitUpdate struct {
	Limit    string `arg:"" help:"Name of the limit."`
	limitMax `embed:""`
	For      map[string]string `help:"Attributes of the subject that gets this maximum (default: all subjects). One value may be *, for any." placeholder:"NAME=VALUE" mapsep:"none"`
	Remove   bool              `help:"Remove the exception of the subject in --for."`
	Starts   time.Time         `help:"When the limit starts to apply (RFC 3339)." placeholder:"TIME"`
	Ends     time.Time         `help:"When the limit or, with --for, the exception stops applying (RFC 3339)." placeholder:"TIME"`
	AlertAt  []uint32          `help:"Publish an event when a subject reaches these percentages of its maximum, once per period." placeholder:"PERCENT" range:"1 to 100" xor:"alerts" percent:""`
	NoAlerts bool              `help:"Remove the limit's alerts." xor:"alerts"`

	AlertOnSpend *bool `help:"Alert only when a call settles or an order is paid, and not at its hold. Turn it off with --alert-on-spend=false." placeholder:"false"`

	cli.ConfirmFlag `embed:""`
}

func (limitUpdate) Help() string {
	return `The change applies to all subsequent orders on every node. Existing holds remain, even if
they exceed a lowered maximum. If a shared budget uses the limit, the change applies in all
of its regions, and a global maximum is their total. Each region has its own alerts.

A limit can have any number of exceptions. Each also applies in later periods, until its
--ends. A new maximum keeps that end, and --ends 1970-01-01T00:00:00Z removes it. An exception
with * gives each subject that matches the same maximum. A subject's own exception comes first,
and then the lowest with *. Moving part of a limit between regions voids its pending approvals.

Examples:
  coffer limit update once --uses 2
  coffer limit update monthly --amount 500.00 --for customer=c-17
  coffer limit update monthly --amount 900.00 --for customer=c-18 --ends 2027-01-01T00:00:00Z
  coffer limit update monthly --for customer=c-17 --remove
  coffer limit update member-cap --amount 300 --for team=acme --for 'member=*'
  coffer limit update monthly --alert-at 80,100`
}

// Check rejects a flag that would apply to everyone although the command names one subject.
func (l *limitUpdate) Check(given map[string]bool) error {
	hasMax := given["uses"] || given["amount"]
	switch {
	case l.Remove && (!given["for"] || hasMax || given["ends"]):
		return errors.New("--remove takes only the subject of the exception; pass --for customer=c-17, for example")
	case !given["for"]:
		return nil
	case given["starts"]:
		return errors.New("an exception has no start of its own; set it when it should start, " +
			"or leave out --for to schedule the limit for everyone")
	case given["ends"] && !hasMax:
		return errors.New("an exception that ends needs its maximum; pass --uses or --amount")
	case given["alert-at"] || l.NoAlerts || l.AlertOnSpend != nil:
		return errors.New("alerts apply to all subjects; leave out --for")
	}
	return nil
}

// Run updates the limit. If the maximum was lowered, it explains the effect on existing usage.
func (l *limitUpdate) Run(c *cli.Context) error {
	lowered := false
	err := changeLimit(c, l.Limit, l.ConfirmFlag, func(current *cofferv1.Limit) (*cofferv1.UpdateLimitRequest, error) {
		if l.Uses != nil && current.GetCurrency() != "" {
			return nil, cli.Usagef("--uses %d is a number of uses, but the limit counts %s; pass --amount", *l.Uses, current.GetCurrency())
		}
		maxValue, err := l.value(current.GetCurrency())
		if err != nil {
			return nil, err
		}

		lowered = maxValue != nil && *maxValue < maxOf(current, l.For)
		return l.request(maxValue), nil
	})
	if err == nil && lowered && !c.JSON {
		c.Hintf("Existing usage is kept: subjects above the new maximum are rejected until enough is returned or the next period begins.\n")
	}
	return err
}

// request returns the update that the flags describe. maxValue may be nil.
func (l *limitUpdate) request(maxValue *int64) *cofferv1.UpdateLimitRequest {
	req := &cofferv1.UpdateLimitRequest{Limit: l.Limit, AlertOnSpend: l.AlertOnSpend}
	switch {
	case l.For == nil:
		req.Max, req.StartTime, req.EndTime = maxValue, cli.OptionalTime(l.Starts), cli.OptionalTime(l.Ends)
	case l.Remove:
		req.Exceptions = []*cofferv1.LimitException{{Attributes: l.For, Max: new(int64(-1))}}
	case maxValue != nil:
		req.Exceptions = []*cofferv1.LimitException{{Attributes: l.For, Max: maxValue, EndTime: cli.OptionalTime(l.Ends)}}
	}

	if len(l.AlertAt) > 0 || l.NoAlerts {
		req.Alerts = &cofferv1.LimitAlerts{Percents: l.AlertAt}
	}
	return req
}

// maxOf returns the maximum that applies to a subject, according to the exceptions that l lists.
func maxOf(l *cofferv1.Limit, subject map[string]string) int64 {
	limit := ledger.Limit{By: l.GetBy(), Max: l.GetMax(), Exceptions: convert.ExceptionsOf(l.GetExceptions())}
	asked := convert.ExceptionsOf([]*cofferv1.LimitException{{Attributes: subject}})
	return limit.MaxOf(asked[0].EncodedSubject())
}

type limitExceptions struct {
	Limit         string `arg:"" help:"Name of the limit."`
	cli.PageFlags `embed:""`
}

func (limitExceptions) Help() string {
	return "Exceptions are ordered by subject, and include those that have ended.\n\nExample:\n  coffer limit exceptions monthly"
}

func (l *limitExceptions) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		got, err := s.GetLimit(ctx, l.Limit)
		if err != nil {
			return s.ExplainError(err)
		}
		res, err := s.ListLimitExceptions(ctx, &cofferv1.ListLimitExceptionsRequest{Limit: l.Limit, PageSize: l.Rows, PageToken: l.Page})
		if err != nil {
			return s.ExplainError(err)
		}

		return c.Show(res, func() {
			if len(res.GetExceptions()) == 0 {
				c.Hintf("limit %s has no exceptions; set one with --for in coffer limit update\n", l.Limit)
				return
			}

			t := c.Table([]string{"subject", "maximum", "ends"}, "maximum")
			for _, e := range res.GetExceptions() {
				maximum := display.LimitAmount(e.GetMax(), got.GetLimit().GetCurrency())
				t.Row(display.AttributesText(e.GetAttributes()), maximum, cmp.Or(terminal.Timestamp(e.GetEndTime()), "never"))
			}
			t.Print()
			c.PrintNextPage(res.GetNextPageToken())
		})
	})
}
