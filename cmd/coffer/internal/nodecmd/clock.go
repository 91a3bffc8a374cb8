package nodecmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Clock is the command "coffer clock".
type Clock struct {
	cli.ServerFlags `embed:""`

	Get     clockGet     `cmd:"" help:"Show the ledger's time."`
	Advance clockAdvance `cmd:"" help:"Move a development node's time forward."`
}

type clockGet struct {
	cli.WatchFlag `embed:""`
}

func (clockGet) Help() string {
	return `Example:
  coffer clock get`
}

func (clockGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetClockResponse, error) {
		return s.GetClock(ctx)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { printClock(c, res.GetLedgerTime(), res.GetAhead()) })
}

type clockAdvance struct {
	Duration time.Duration `arg:"" help:"How far to move the clock, such as 15m or 31d." range:"1s to 87840h"`
	Key      string        `help:"Idempotency key (default: a random key)." placeholder:"KEY" empty:"specify a key, or omit the flag to generate one"`
}

func (clockAdvance) Help() string {
	return `Returns once holds, grants and codes have expired, plans have renewed and due payments have
been checked. Webhooks and saga steps follow in the background, and their signatures keep the
real time. Retries that would have happened in between are skipped. --timeout has no default
here. If you interrupt the command, the clock still reaches its new time.

Only "coffer dev" with an embedded store has a test clock. All tenants share it. It keeps
running, never goes back and survives a restart, so "coffer serve" refuses the store afterwards.

Examples:
  coffer clock advance 15m
  coffer clock advance 31d`
}

func (a *clockAdvance) Run(c *cli.Context) error {
	key := cmp.Or(a.Key, "cli-"+rand.Text())
	res, err := cli.OnServer(c, func(_ context.Context, s *cli.Server) (*cofferv1.AdvanceClockResponse, error) {
		ctx, cancel := c.LongCallContext()
		defer cancel()

		stop := c.ShowStatus(func(ctx context.Context) string { return describeAdvance(ctx, s) })
		defer stop()
		return s.AdvanceClock(ctx, a.Duration, key)
	})
	if errors.Is(err, client.ErrOutcomeUnknown) {
		return fmt.Errorf("%w; retry with --key %s, because without it the clock advances again", err, key)
	}
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if res.GetReplayed() {
			c.Notef("this key has already advanced the clock\n")
		}
		printClock(c, res.GetLedgerTime(), res.GetAhead())
	})
}

func describeAdvance(ctx context.Context, s *cli.Server) string {
	clock, err := s.GetClock(ctx)
	if err != nil {
		return "advancing"
	}
	return "advancing, now at " + terminal.Timestamp(clock.GetLedgerTime())
}

func printClock(c *cli.Context, now *timestamppb.Timestamp, ahead *durationpb.Duration) {
	c.Printf("time   %s\nahead  %s\n", terminal.Timestamp(now), terminal.Duration(ahead.AsDuration()))
}
