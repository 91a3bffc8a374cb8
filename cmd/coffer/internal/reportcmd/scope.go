package reportcmd

import (
	"cmp"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// scopeFlags selects the period and the budgets of a report or export.
type scopeFlags struct {
	Month    string `help:"One calendar month; short for --from MONTH --to MONTH." placeholder:"2026-04"`
	From     string `help:"First month (2026-04), day (2026-04-15) or RFC 3339 time of the period." placeholder:"DATE"`
	To       string `help:"Last month, day or time of the period, inclusive (default: now)." placeholder:"DATE"`
	TimeZone string `help:"IANA time zone of months, days and times (default: UTC)." placeholder:"ZONE"`
	Budget   string `help:"Only this budget or wallet: KEY or FUNDER/KEY." placeholder:"NAME" aliases:"wallet"`
	Funder   string `help:"Only the budgets of this funder." placeholder:"NAME"`
	Kind     string `help:"Only budgets of this kind: ${enum} (default: all)." enum:"all,promotion,wallet" default:"all" placeholder:"KIND"`
}

func (f *scopeFlags) scope() (*cofferv1.ReportScope, error) {
	if f.Month != "" && (f.From != "" || f.To != "") {
		return nil, cli.Usagef("--month cannot be combined with --from or --to")
	}
	if _, err := time.Parse("2006-01", f.Month); f.Month != "" && err != nil {
		return nil, cli.Usagef("--month is %.40q (allowed: a month such as 2026-04)", f.Month)
	}
	return &cofferv1.ReportScope{
		PeriodStart: cmp.Or(f.Month, f.From), PeriodEnd: cmp.Or(f.Month, f.To), TimeZone: f.TimeZone, Budget: f.Budget, Funder: f.Funder,
		Kind: cofferv1.BudgetKind(cofferv1.BudgetKind_value["BUDGET_KIND_"+cli.EnumName(f.Kind)]),
	}, nil
}
