package storecmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Ledger is the command "coffer ledger".
type Ledger struct {
	cli.ServerFlags `embed:""`

	Entries ledgerEntries `cmd:"" help:"List the entries of a budget."`
	Replay  ledgerReplay  `cmd:"" help:"Recompute balances from the entries and compare them with the stored balances."`
	Verify  ledgerVerify  `cmd:"" help:"Recompute the hash chain of a budget."`
}

type ledgerEntries struct {
	Budget        string  `arg:"" help:"Name of the budget: KEY or FUNDER/KEY."`
	Bucket        *uint32 `help:"Only this bucket, from 0 (see: coffer campaign buckets)." placeholder:"N" range:"0 to 256"`
	cli.PageFlags `embed:""`
}

func (ledgerEntries) Help() string {
	return `Each entry is named BUCKET/NUMBER and shows how it changed its bucket's balances. Entries
are immutable.

Examples:
  coffer ledger entries SPRING --rows 20
  coffer ledger entries SPRING --bucket 8`
}

func (l *ledgerEntries) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ListEntries(ctx, &cofferv1.ListEntriesRequest{Budget: l.Budget, Bucket: l.Bucket, PageSize: l.Rows, PageToken: l.Page})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			cur := s.CurrencyOf(ctx, l.Budget)
			t := c.Table([]string{"entry", "time", "type", "order", "benefit", "available", "reserved", "committed", "reversed", "refers to", "cause", "actor"},
				"entry", "available", "reserved", "committed", "reversed", "refers to")
			for _, e := range res.Entries {
				reference := ""
				if e.RefersTo > 0 {
					reference = display.EntryName(e.Bucket, e.RefersTo)
				}
				d := e.GetDelta()
				t.Row(display.EntryName(e.Bucket, e.Seq), terminal.Timestamp(e.Time), terminal.Enum(e.Type, "ENTRY_TYPE_"), e.OrderId, e.BenefitKey,
					delta(d.GetAvailableMinor(), cur), delta(d.GetReservedMinor(), cur), delta(d.GetCommittedMinor(), cur), delta(d.GetReversedMinor(), cur),
					reference, e.Cause, e.GetActor())
			}
			t.Print()
			c.PrintNextPage(res.NextPageToken)
		})
	})
}

// delta formats a signed amount, or returns "" for zero.
func delta(v int64, currency string) string {
	switch {
	case v == 0:
		return ""
	case v > 0:
		return "+" + terminal.Major(v, currency)
	}
	return terminal.Major(v, currency)
}

type ledgerReplay struct {
	Budget string    `arg:"" help:"Name of the budget: KEY or FUNDER/KEY."`
	Cutoff time.Time `help:"Only entries up to this time (RFC 3339)." placeholder:"2026-05-01T00:00:00Z"`
}

func (ledgerReplay) Help() string {
	return `The exit code is 1 if the sums differ from the balances stored at that time, or if the hash
chain or the sequence is broken. The hash covers all entries up to the last one; record it
to verify them later. The result for a cutoff is final and never changes. Without --cutoff,
the result is a current snapshot.

Examples:
  coffer ledger replay SPRING
  coffer ledger replay SPRING --cutoff 2026-05-01T00:00:00Z`
}

func (l *ledgerReplay) Run(c *cli.Context) error {
	s, err := c.Dial(client.WithAttemptTimeout(c.Timeout))
	if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel := c.CallContext()
	defer cancel()
	res, err := s.Replay(ctx, &cofferv1.ReplayRequest{Budget: l.Budget, CutoffTime: cli.OptionalTime(l.Cutoff)})
	if err != nil {
		return s.ExplainError(err)
	}
	return c.ShowCheck(res, res.Ok, func() { replayTable(c, res) })
}

// replayTable prints the replayed balances per bucket and the verdict.
func replayTable(c *cli.Context, res *cofferv1.ReplayResponse) {
	cur := res.Currency
	t := c.Table([]string{"bucket", "entries", "last", "funded", "available", "reserved", "committed", "reversed", "hash", "problem"},
		"bucket", "entries", "last", "funded", "available", "reserved", "committed", "reversed")
	addRow := func(name string, entries, lastSeq any, m *cofferv1.Balances, hash, problem string) {
		t.Row(name, entries, lastSeq, terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur),
			terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur), hash, problem)
	}
	var entries uint64
	for _, b := range res.Buckets {
		entries += b.Entries
		addRow(display.BucketName(b.Bucket, b.Unallocated), b.Entries, b.Seq, b.Replayed, fmt.Sprintf("%.16x", b.HeadHash), b.Problem)
	}
	addRow("total", entries, "", res.Total, "", "")
	t.Print()
	at := "up to " + terminal.Timestamp(res.CutoffTime) + ", final"
	if res.Snapshot {
		at = "at " + terminal.Timestamp(res.CutoffTime) + ", a snapshot"
	}
	c.Printf("\nbudget %s in %s %s\n", res.Budget, cur, at)
	c.Verdict("replay", res.Ok)
}

type ledgerVerify struct {
	Budget string `arg:"" help:"Name of the budget: KEY or FUNDER/KEY."`
}

func (ledgerVerify) Help() string {
	return `Verifies the budget's ledger from the first entry to the last, including archived entries.
The exit code is 1 if a chain is broken or an archive file is missing.

Example:
  coffer ledger verify SPRING`
}

func (l *ledgerVerify) Run(c *cli.Context) error {
	s, err := c.Dial(client.WithAttemptTimeout(c.Timeout))
	if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel := c.CallContext()
	defer cancel()
	res, err := s.VerifyChain(ctx, l.Budget)
	if err != nil {
		return s.ExplainError(err)
	}
	missingFile := ""
	for _, b := range res.Buckets {
		missingFile = cmp.Or(missingFile, b.Missing)
	}
	return c.ShowCheck(res, res.Ok, func() {
		t := c.Table([]string{"bucket", "blocks", "entries", "head", "problem"}, "bucket", "blocks", "entries")
		for _, b := range res.Buckets {
			t.Row(display.BucketName(b.Bucket, b.Unallocated), b.Blocks, b.Entries, fmt.Sprintf("%.16x", b.HeadHash), b.Problem)
		}
		t.Print()
		c.Printf("\n")
		if missingFile != "" {
			c.Printf("missing: %s; older entries were not verified\n", missingFile)
		}
		c.Verdict("chain", res.Ok)
	})
}
