package fundscmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type budgetReshard struct {
	Budget         string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	Buckets        uint32 `arg:"" help:"New number of buckets, 1 to 256." range:"1 to 256"`
	cli.KeyFlag    `embed:""`
	cli.DryRunFlag `embed:""`
}

func (budgetReshard) Help() string {
	return `The campaign stays available. Existing reservations keep their bucket, and the available
balance is atomically spread evenly across the new buckets. More buckets handle more
concurrent load; with fewer, each can spend more before it has to borrow from the others. If
the campaign already has that many buckets, nothing changes.

A call that spans buckets waits for the slowest. The number of buckets never shrinks
automatically.

Example:
  coffer campaign reshard SPRING 16 --key sale-2026-05`
}

func (b *budgetReshard) Run(c *cli.Context) error {
	req := &cofferv1.ReshardBudgetRequest{Budget: b.Budget, Buckets: b.Buckets, IdempotencyKey: b.IdempotencyKey()}
	if b.DryRun {
		return c.WithServer(func(ctx context.Context, s *cli.Server) error { return display.Preview(ctx, c, s, req) })
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ReshardBudgetResponse, error) {
		return s.ReshardBudget(ctx, req)
	})
	if b.isNoOp(err) {
		return b.printUnchanged(c)
	}
	if err != nil {
		return b.WithKeyHint(err)
	}
	return c.Show(res, func() {
		printBudgetResult(c, "resharded into "+terminal.Count(int64(res.Budget.GetBuckets()), "bucket"), res.Budget, res.Replayed)
	})
}

// isNoOp reports whether err means that the budget already has the requested number of buckets.
func (b *budgetReshard) isNoOp(err error) bool {
	var e *client.Error
	return errors.As(err, &e) && e.Reason() == ledger.BudgetIllegalState && e.Detail.GetField() == "buckets"
}

// printUnchanged prints the current budget after a reshard that changed nothing. Such a reshard does not consume its
// idempotency key.
func (b *budgetReshard) printUnchanged(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetBudgetResponse, error) {
		return s.GetBudget(ctx, b.Budget)
	})
	if err != nil {
		return err
	}
	return c.Show(&cofferv1.ReshardBudgetResponse{Budget: res.GetBudget()}, func() {
		printBudgetResult(c, "has "+terminal.Count(int64(b.Buckets), "bucket")+" already; nothing changed", res.GetBudget(), false)
	})
}

type budgetBuckets struct {
	Budget        string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.WatchFlag `embed:""`
}

func (budgetBuckets) Help() string {
	return `The rate, waiting, batches and conflicts columns cover only the node that responds.

Example:
  coffer campaign buckets SPRING`
}

func (b *budgetBuckets) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetBucketsResponse, error) {
		return s.GetBuckets(ctx, b.Budget)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		cur := res.Budget.GetCurrency()
		c.Printf("routing epoch %d, %s in use, skew %.2f of an equal share\n\n",
			res.Budget.GetRoutingEpoch(), terminal.Count(int64(res.Budget.GetBuckets()), "bucket"), res.Skew)
		t := c.Table([]string{"bucket", "state", "available", "share", "reserved", "committed", "reversed", "rate/s", "waiting", "batches", "conflicts"},
			"bucket", "available", "share", "reserved", "committed", "reversed", "rate/s", "waiting", "batches", "conflicts")
		for _, k := range res.Buckets {
			m := k.GetBalances().GetBalances()
			t.Row(display.BucketName(k.GetBalances().GetBucket(), k.GetBalances().GetUnallocated()), bucketState(k.GetBalances()),
				terminal.Major(m.GetAvailableMinor(), cur), fmt.Sprintf("%.1f %%", 100*k.GetShare()), terminal.Major(m.GetReservedMinor(), cur),
				terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur),
				fmt.Sprintf("%.1f", k.GetRatePerSecond()), k.GetQueued(), k.GetBatches(), k.GetConflicts())
		}
		t.Print()
	})
}

// bucketState returns the label for the STATE column.
func bucketState(b *cofferv1.BucketBalances) string {
	switch {
	case b.GetUnallocated():
		return "refunds"
	case b.GetRetired():
		return "retired"
	}
	return "active"
}
