package console

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// limitRow is a limit formatted for display.
type limitRow struct {
	// Text describes the limit. Left is "paused", or the remainder such as "3 uses left", or empty.
	Name, Text, Left string
	// usage is nil if the limit is paused or counts separately by attribute.
	usage *cofferv1.LimitUsage
}

// limitRows reads the named limits. A budget or wallet has at most 8 limits.
func (v *visit) limitRows(names []string) ([]limitRow, error) {
	out := make([]limitRow, len(names))
	for i, name := range names {
		if !v.CanSee("limit") {
			out[i].Name = name
			continue
		}
		res, err := v.limits.GetLimit(v.ctx, &cofferv1.GetLimitRequest{Limit: name})
		if err != nil {
			return nil, err
		}
		l := res.GetLimit()
		if out[i] = (limitRow{Name: name, Text: limitText(l)}); l.GetPaused() {
			out[i].Left = "paused"
		} else if len(l.GetBy()) == 0 { // only a limit without attributes has an overall usage to show
			u, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{Limit: name})
			if err != nil {
				return nil, err
			}
			out[i].usage, out[i].Left = u.GetUsage(), limitAmount(max(0, u.GetUsage().GetLeft()), l.GetCurrency())+" left"
		}
	}
	return out, nil
}

// limitText describes a limit, such as "3 uses per day for each customer".
func limitText(l *cofferv1.Limit) string {
	text := limitAmount(l.GetMax(), l.GetCurrency())
	switch unit := strings.ToLower(strings.TrimPrefix(l.GetPer().String(), "LIMIT_PERIOD_")); {
	case l.GetPerCount() > 1:
		text += fmt.Sprintf(" per %d %ss", l.GetPerCount(), unit)
	case l.GetPer() != cofferv1.LimitPeriod_LIMIT_PERIOD_UNSPECIFIED:
		text += " per " + unit
	}
	if anchor := l.GetAnchorTime(); anchor != nil {
		text += " (counted from " + anchor.AsTime().Format("2006-01-02 15:04 UTC") + ")"
	}
	if len(l.GetBy()) == 0 {
		return text + " in total"
	}
	text += " for each " + strings.Join(l.GetBy(), " and ")
	if l.GetFold() {
		text += ", ignoring case and surrounding spaces"
	}
	if l.GetSkipMissing() {
		text += "; orders without one are exempt"
	}
	return text
}

// limitAmount formats n as money, or as a number of uses if currency is empty.
func limitAmount(n int64, currency string) string {
	if currency == "" {
		return count(n, "use", "uses")
	}
	return money.Text(n, currency)
}

func (v *visit) limitList() (*page, error) {
	res, err := v.limits.ListLimits(v.ctx, &cofferv1.ListLimitsRequest{PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	return &page{Title: "Limits", Area: "Limits", Name: "limits", Data: newListPage(v, res.GetLimits(), res.GetNextPageToken()), CLI: "coffer limit list"}, nil
}

// limitData is the template data of the limit page.
type limitData struct {
	*cofferv1.Limit
	Text string
	// By holds the attribute values that the user entered to select a subject, such as one customer. Usage is how much
	// of the limit that subject has used.
	By         []labeledText
	Usage      *cofferv1.LimitUsage
	Used, Left string
	// Alerts lists the percentages that cause an event, such as "80%, 100%".
	Alerts string
	// ExceptionPage lists subjects with an individual maximum. Partial is set if it omits some and has no next page.
	ExceptionPage listPage[exceptionRow]
	Partial       bool
}

// exceptionRow is an exception formatted for display.
type exceptionRow struct {
	*cofferv1.LimitException
	Subject, Maximum string
	Ended            bool
	// Fields identify the subject in the forms that change the exception. They are nil if the user may not see it.
	Fields []field
}

// addExceptions adds one page of the limit's exceptions. A user who may not list them sees those of the limit itself.
func (v *visit) addExceptions(d *limitData) error {
	all, next := d.GetExceptions(), ""
	mayList := v.May(cofferv1connect.LimitServiceListLimitExceptionsProcedure)
	if mayList && len(all) > 0 {
		res, err := v.limits.ListLimitExceptions(v.ctx, &cofferv1.ListLimitExceptionsRequest{
			Limit: d.GetLimit(), PageSize: pageSize, PageToken: v.arg("page"),
		})
		if err != nil {
			return err
		}
		all, next = res.GetExceptions(), res.GetNextPageToken()
	}

	rows := make([]exceptionRow, len(all))
	for i, e := range all {
		rows[i] = exceptionRow{
			LimitException: e, Subject: subjectText(d.Limit, e.GetAttributes()), Maximum: limitAmount(e.GetMax(), d.GetCurrency()),
			Ended: e.GetEndTime() != nil && !v.now.Before(e.GetEndTime().AsTime()),
		}
		if mayList {
			rows[i].Fields = subjectFields(d.Limit, e.GetAttributes())
		}
	}

	d.ExceptionPage, d.Partial = newListPage(v, rows, next), !mayList && d.GetExceptionsTruncated()
	return nil
}

// subjectText describes a subject, such as "member ann, team acme".
func subjectText(l *cofferv1.Limit, attributes map[string]string) string {
	var parts []string
	for _, name := range l.GetBy() {
		parts = append(parts, name+" "+attributes[name])
	}
	return strings.Join(parts, ", ")
}

func (v *visit) limit() (*page, error) {
	id := v.arg("id")
	res, err := v.limits.GetLimit(v.ctx, &cofferv1.GetLimitRequest{Limit: id})
	if err != nil {
		return nil, err
	}
	d := &limitData{Limit: res.GetLimit(), Text: limitText(res.GetLimit()), Alerts: percentsText(res.GetLimit().GetAlertPercents())}
	if alertsOnHolds := d.Limit.AlertOnSpend != nil && !d.Limit.GetAlertOnSpend(); d.Alerts != "" && alertsOnHolds {
		d.Alerts += ", also by a hold"
	}

	cli, attrs := "coffer limit get "+shellQuote(id), map[string]string{}
	for _, name := range d.GetBy() {
		value := v.arg("by." + name)
		if d.By = append(d.By, labeledText{name, value}); value != "" {
			attrs[name] = value
			cli += " --attribute " + shellQuote(name+"="+value)
		}
	}
	if len(attrs) == len(d.By) { // the user has entered a value for every attribute
		u, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{Limit: id, Attributes: attrs})
		if err != nil {
			return nil, err
		}
		d.Usage = u.GetUsage()
		d.Used, d.Left = limitAmount(d.Usage.GetMax()-d.Usage.GetLeft(), d.GetCurrency()), limitAmount(max(0, d.Usage.GetLeft()), d.GetCurrency())
	}
	if err := v.addExceptions(d); err != nil {
		return nil, err
	}
	return &page{Title: id, Area: "Limits", Name: "limit", Data: d, CLI: cli}, nil
}
