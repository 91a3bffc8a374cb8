package convert

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var periods = enumMap[cofferv1.LimitPeriod, ledger.Period]{
	{cofferv1.LimitPeriod_LIMIT_PERIOD_UNSPECIFIED, ledger.PerLifetime},
	{cofferv1.LimitPeriod_LIMIT_PERIOD_HOUR, ledger.PerHour},
	{cofferv1.LimitPeriod_LIMIT_PERIOD_DAY, ledger.PerDay},
	{cofferv1.LimitPeriod_LIMIT_PERIOD_WEEK, ledger.PerWeek},
	{cofferv1.LimitPeriod_LIMIT_PERIOD_MONTH, ledger.PerMonth},
	{cofferv1.LimitPeriod_LIMIT_PERIOD_YEAR, ledger.PerYear},
}

// AttributesOf converts attributes and sorts them by name, as the ledger requires.
func AttributesOf(m map[string]string) []ledger.Attribute {
	if len(m) == 0 {
		return nil
	}
	out := make([]ledger.Attribute, 0, len(m))
	for name, value := range m {
		out = append(out, ledger.Attribute{Name: name, Value: value})
	}
	slices.SortFunc(out, func(a, b ledger.Attribute) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

func attributesMessage(attributes []ledger.Attribute) map[string]string {
	if len(attributes) == 0 {
		return nil
	}
	m := make(map[string]string, len(attributes))
	for _, a := range attributes {
		m[a.Name] = a.Value
	}
	return m
}

// sortedNames returns a sorted copy of names.
func sortedNames(names []string) []string { return slices.Sorted(slices.Values(names)) }

// LimitOf converts a message to a new limit.
func LimitOf(tenant string, m *cofferv1.Limit) (*ledger.Limit, *ledger.Rejection) {
	l := &ledger.Limit{
		Tenant: tenant, Name: m.GetLimit(), Currency: m.GetCurrency(), By: sortedNames(m.GetBy()), Max: m.GetMax(),
		Per: periods.From(m.GetPer()), Zone: m.GetTimeZone(), Paused: m.GetPaused(), Fold: m.GetFold(), SkipMissing: m.GetSkipMissing(),
		PerCount: int(m.GetPerCount()), AlertPercents: AlertPercentsOf(m.GetAlertPercents()), AllRegions: m.GetAllRegions(),
		AlertOnSpend: m.GetAlertOnSpend(), AlertOnHold: m != nil && IsFalse(m.AlertOnSpend),
	}
	if l.PerCount == 1 { // the same as none, which is what the store keeps
		l.PerCount = 0
	}
	var r *ledger.Rejection
	if l.Exceptions = ExceptionsOf(m.GetExceptions()); m.GetPer() != periods.To(l.Per) {
		l.Per = ledger.Period(255) // an invalid period, which the ledger rejects
	}
	if l.Starts, r = TimeOf("limit.start_time", m.GetStartTime()); r == nil {
		l.Ends, r = TimeOf("limit.end_time", m.GetEndTime())
	}
	if r == nil {
		l.Anchor, r = TimeOf("limit.anchor_time", m.GetAnchorTime())
	}
	return l, r
}

// ExceptionsOf converts a limit's exceptions.
func ExceptionsOf(all []*cofferv1.LimitException) []ledger.Exception {
	out := make([]ledger.Exception, len(all))
	for i, m := range all {
		out[i] = ledger.Exception{Subject: AttributesOf(m.GetAttributes()), Max: m.GetMax()}
		if m.GetEndTime() == nil {
			continue
		}

		var r *ledger.Rejection
		if out[i].Ends, r = TimeOf("end_time", m.GetEndTime()); r != nil {
			out[i].Ends = time.Unix(-1, 0) // an invalid end, which the ledger rejects
		}
	}
	return out
}

// AlertPercentsOf converts the alerts of a limit and sorts them, as the ledger requires.
func AlertPercentsOf(percents []uint32) (out []int) {
	for _, percent := range percents {
		out = append(out, int(percent))
	}
	slices.Sort(out)
	return out
}

// LimitMessage converts a limit to a message.
func LimitMessage(l *ledger.Limit) *cofferv1.Limit {
	m := &cofferv1.Limit{
		Limit: l.Name, Currency: l.Currency, By: l.By, Max: new(l.Max), Per: periods.To(l.Per), TimeZone: l.Zone,
		StartTime: Timestamp(l.Starts), EndTime: Timestamp(l.Ends), Paused: l.Paused, CreateTime: Timestamp(l.Created), Version: l.Version,
		Fold: l.Fold, SkipMissing: l.SkipMissing, AnchorTime: Timestamp(l.Anchor), PerCount: uint32(l.PerCount),
		Exceptions: ExceptionMessages(l.Exceptions), ExceptionsTruncated: l.MoreExceptions, AllRegions: l.AllRegions, Copied: l.Copied,
		FoldAddresses: l.FoldAddresses,
	}
	if l.AlertOnSpend || l.AlertOnHold {
		m.AlertOnSpend = new(l.AlertOnSpend)
	}
	for _, percent := range l.AlertPercents {
		m.AlertPercents = append(m.AlertPercents, uint32(percent))
	}
	return m
}

// ExceptionMessages converts exceptions to messages.
func ExceptionMessages(all []ledger.Exception) (m []*cofferv1.LimitException) {
	for _, e := range all {
		m = append(m, &cofferv1.LimitException{Attributes: attributesMessage(e.Subject), Max: new(e.Max), EndTime: Timestamp(e.Ends)})
	}
	return m
}

// UsageOf converts a subject's usage of a limit to a message.
func UsageOf(u *limits.Usage, attributes []ledger.Attribute) *cofferv1.LimitUsage {
	r := ledger.LimitReached{Limit: u.Limit.Name, Left: u.Max - u.Taken, Max: u.Max, Currency: u.Limit.Currency, Renews: u.End}
	for _, a := range attributes {
		if slices.Contains(u.Limit.By, a.Name) {
			r.Subject = append(r.Subject, a)
		}
	}
	return limitUsages([]ledger.LimitReached{r})[0]
}

func limitUsages(reached []ledger.LimitReached) []*cofferv1.LimitUsage {
	var out []*cofferv1.LimitUsage
	for _, r := range reached {
		out = append(out, &cofferv1.LimitUsage{
			Limit: r.Limit, Attributes: attributesMessage(r.Subject), Left: r.Left, Max: r.Max, Currency: r.Currency, RenewTime: Timestamp(r.Renews),
		})
	}
	return out
}

func readLimitUsages(all []*cofferv1.LimitUsage) []ledger.LimitReached {
	var out []ledger.LimitReached
	for _, m := range all {
		r := ledger.LimitReached{
			Limit: m.GetLimit(), Subject: AttributesOf(m.GetAttributes()), Left: m.GetLeft(), Max: m.GetMax(), Currency: m.GetCurrency(),
		}
		r.Renews, _ = TimeOf("renew_time", m.GetRenewTime())
		out = append(out, r)
	}
	return out
}
