package storecmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"sort"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Audit is the command "coffer audit".
type Audit struct {
	cli.ServerFlags `embed:""`

	Store   string `help:"Audit this store directly instead of through a server. No server may have an embedded store open." placeholder:"STORE" empty:"specify a directory, or omit the flag to use the server"`
	KeyFile string `help:"The key file of an encrypted --store (privacy.key_file)." placeholder:"FILE"`
	Verbose bool   `help:"List every check, with its invariant and how many items it examined."`
}

// Help returns the extended help text.
func (Audit) Help() string {
	return `Checks every invariant across all tenants, and prints the totals and any check that failed. The
last line is "audit: ok", or "audit: FAILED" with exit code 1. --store opens the store
read-only, except to record a restore of PostgreSQL. The run time grows with the ledger, so
--timeout does not apply.

Findings give amounts in minor units. The audit counts up to 10,000 rows per queue and of
facts. It does not check parked events, stale entries in the indexes of cases, or settings
that regions share. After archiving, it does not check limit usage or the remainders of
grants, and only "coffer ledger verify" notices a missing file.

--store also accepts a read replica of PostgreSQL, and checks the ledger as far as it is
replicated.

On FoundationDB and PostgreSQL, the reads of an audit or export yield to commands. Such
scans share half of a node's memory limit, and a scan that does not fit waits for its turn.

Examples:
  coffer audit
  coffer audit --store embedded:/var/lib/coffer/store`
}

// Run audits the ledger. The run time grows with the ledger, so --timeout does not apply.
func (a *Audit) Run(c *cli.Context) error {
	report, err := a.audit(c)
	if err != nil {
		return err
	}
	return c.ShowCheck(auditJSON(report), report.Ok, func() { display.AuditTable(c, report, a.Verbose) })
}

func (a *Audit) audit(c *cli.Context) (*cofferv1.AuditReport, error) {
	if a.Store != "" {
		return auditStore(c, a.Store, a.KeyFile)
	}
	if a.KeyFile != "" {
		return nil, cli.UnusedFlagError("key-file", "with --store")
	}
	s, err := c.Dial()
	if err != nil {
		return nil, err
	}
	defer s.Close()
	progress := c.Progress()
	report, err := s.Audit(c.Ctx, func(p *cofferv1.AuditProgress) { progress(p.GetPhase(), p.GetDone()) })
	progress("", 0) // clears the progress line
	return report, s.ExplainError(err)
}

func auditStore(c *cli.Context, location, keyFile string) (report *cofferv1.AuditReport, err error) {
	loc, err := cli.ParseStore(location)
	if err != nil {
		return nil, err
	}
	defer func() { err = loc.Explain(err) }()
	loc.KeyFile = keyFile
	st, engine, err := loc.OpenLedger(c.Ctx, true)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	if err := checkKeys(c, st); err != nil {
		return nil, err
	}
	progress := c.Progress()
	r, err := st.Auditor().Audit(c.Ctx, progress)
	progress("", 0) // clears the progress line
	if err != nil {
		return nil, fmt.Errorf("audit %s: %w", redact.Store(location), err)
	}
	return offlineReport(r), nil
}

// offlineReport converts a local report to its API form, so that one function prints both.
func offlineReport(r *audit.Report) *cofferv1.AuditReport {
	out := &cofferv1.AuditReport{
		Ok: r.OK(), Budgets: r.Budgets, Buckets: r.Buckets, Blocks: r.Blocks, Entries: r.Entries,
		Reservations: r.Reservations, Events: r.Events, Cases: r.Cases, Known: r.Known, Missing: r.Missing,
	}
	for _, k := range r.Checks {
		out.Checks = append(out.Checks, &cofferv1.AuditCheck{Name: k.Name, Statement: k.Statement, Checked: k.Checked, Problems: k.Problems, Examples: k.Examples})
	}
	for cur, b := range r.Totals {
		out.Totals = append(out.Totals, &cofferv1.CurrencyTotal{Currency: cur, Balances: &cofferv1.Balances{
			FundedMinor: b.Funded, AvailableMinor: b.Available, ReservedMinor: b.Reserved, CommittedMinor: b.Committed, ReversedMinor: b.Reversed,
		}})
	}
	sort.Slice(out.Totals, func(i, j int) bool { return out.Totals[i].Currency < out.Totals[j].Currency })
	return out
}

// auditJSON returns the JSON output: a one-word verdict and the full report.
func auditJSON(r *cofferv1.AuditReport) map[string]any {
	raw, err := client.JSON().Marshal(r)
	if err != nil {
		return map[string]any{"audit": terminal.Verdict(r.Ok), "error": err.Error()}
	}
	return map[string]any{"audit": terminal.Verdict(r.Ok), "report": json.RawMessage(raw)}
}
