package eventcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type eventsParked struct {
	List    parkedList    `cmd:"" help:"List the parked keys of a sink."`
	Get     parkedGet     `cmd:"" help:"Show a parked key with its events."`
	Retry   parkedRetry   `cmd:"" help:"Redeliver the events of one parked key, or of all."`
	Skip    parkedSkip    `cmd:"" help:"Skip the first event of a parked key."`
	Skipped parkedSkipped `cmd:"" help:"List the events that were skipped."`
}

// parkedKeyArgs holds the arguments that identify a parked key: an event key whose delivery is suspended because the
// receiver rejected an event.
type parkedKeyArgs struct {
	sinkArg `embed:""`
	Key     string `arg:"" help:"Key, as shown by coffer events parked list."`
}

type parkedList struct {
	sinkArg       `embed:""`
	cli.PageFlags `embed:""`
}

func (parkedList) Help() string { return "Example:\n  coffer events parked list shop" }

func (p *parkedList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListParkedResponse, error) {
		return s.ListParked(ctx, &cofferv1.ListParkedRequest{Sink: p.Sink, PageSize: int32(p.Rows), PageToken: p.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetKeys()) == 0 {
			c.Printf("nothing is parked\n")
			return
		}
		parkedTable(c, res.GetKeys())
		c.PrintNextPage(res.GetNextPageToken())
	})
}

func parkedTable(c *cli.Context, keys []*cofferv1.ParkedKey) {
	t := c.Table([]string{"key", "events", "attempts", "since", "reason", "to be retried"}, "events", "attempts")
	for _, k := range keys {
		retrying := ""
		if k.GetRetrying() {
			retrying = "yes"
		}
		t.Row(k.GetKey(), k.GetEvents(), k.GetTries(), terminal.Timestamp(k.GetSinceTime()), cli.TruncateLine(k.GetReason()), retrying)
	}
	t.Print()
}

type parkedGet struct {
	cli.WatchFlag `embed:""`
	parkedKeyArgs `embed:""`
}

func (parkedGet) Help() string {
	return "Example:\n  coffer events parked get shop default/reservations/o-1001/coupon:SPRING"
}

func (p *parkedGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetParkedResponse, error) {
		return s.GetParked(ctx, p.Sink, p.Key)
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessage(res)
	}
	parkedTable(c, res.GetKeys())
	c.Printf("\n")
	for _, e := range res.GetEvents() {
		if err := printEvent(c, e); err != nil {
			return err
		}
	}
	return nil
}

type parkedRetry struct {
	sinkArg `embed:""`
	Key     string `arg:"" optional:"" help:"Key, as shown by coffer events parked list."`
	All     bool   `help:"Retry all currently parked keys."`
}

func (parkedRetry) Help() string {
	return `A key's events are delivered in order. The key is unparked if the receiver accepts them, and
stays parked otherwise.

Examples:
  coffer events parked retry shop default/reservations/o-1001/coupon:SPRING
  coffer events parked retry shop --all`
}

// Check requires either a key or --all.
func (p *parkedRetry) Check(map[string]bool) error {
	if p.All == (p.Key != "") {
		return errors.New("specify one of <key> and --all")
	}
	return nil
}

func (p *parkedRetry) Run(c *cli.Context) error {
	if p.All {
		return p.retryAll(c)
	}
	return callAndConfirm(c, fmt.Sprintf("the events of %s will be redelivered", p.Key), func(ctx context.Context, s *cli.Server) error {
		return s.RetryParked(ctx, p.Sink, p.Key)
	})
}

// retryAll retries every parked key. It skips keys that were unparked or removed concurrently.
func (p *parkedRetry) retryAll(c *cli.Context) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	retried, progress := uint64(0), c.Progress()
	defer progress("", 0) // clears the progress line
	for page := ""; ; {
		ctx, cancel := c.CallContext()
		res, err := s.ListParked(ctx, &cofferv1.ListParkedRequest{Sink: p.Sink, PageToken: page})
		cancel()
		if err != nil {
			return p.withRetriedCount(retried, s.ExplainError(err))
		}
		for _, k := range res.GetKeys() {
			ctx, cancel := c.CallContext()
			err := s.RetryParked(ctx, p.Sink, k.GetKey())
			cancel()
			if client.ReasonOf(err) == ledger.ParkedNotFound {
				continue
			}
			if err != nil {
				return p.withRetriedCount(retried, s.ExplainError(err))
			}
			retried++
			progress("keys", retried)
		}
		if page = res.GetNextPageToken(); page == "" {
			break
		}
	}
	progress("", 0) // clears the progress line
	return c.Show(map[string]any{"keys": retried}, func() {
		c.Printf("the events of %s will be redelivered\n", terminal.Count(int64(retried), "key"))
	})
}

// withRetriedCount adds the number of keys retried so far to err.
func (*parkedRetry) withRetriedCount(retried uint64, err error) error {
	if retried == 0 {
		return err
	}
	return fmt.Errorf("after %s: %w; it is safe to repeat the command", terminal.Count(int64(retried), "key"), err)
}

type parkedSkip struct {
	parkedKeyArgs `embed:""`
	Reason        string `help:"Reason, stored with the skipped event." required:"" placeholder:"TEXT"`
	All           bool   `help:"Skip all of the key's events, up to 256." xor:"which"`
	Event         string `help:"Skip only if the first event has this ID." xor:"which" placeholder:"ID" empty:"specify the event, or omit the flag to skip the first one"`
}

func (parkedSkip) Help() string {
	return `The consumer never receives a skipped event and sees a gap in the sequence. The events
queued behind it are then delivered.

Example:
  coffer events parked skip shop default/reservations/o-1001/coupon:SPRING \
      --event 1-03-000000000000000700000002-4 --reason 'a test order'`
}

func (p *parkedSkip) Run(c *cli.Context) error {
	ids, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) ([]string, error) {
		return s.SkipParked(ctx, &cofferv1.SkipParkedRequest{Sink: p.Sink, Key: p.Key, Reason: p.Reason, All: p.All, EventId: p.Event})
	})
	if err != nil {
		return err
	}
	return c.Show(&cofferv1.SkipParkedResponse{EventIds: ids}, func() {
		c.Printf("skipped %s\n", strings.Join(ids, " "))
	})
}

type parkedSkipped struct {
	sinkArg       `embed:""`
	cli.PageFlags `embed:""`
}

func (parkedSkipped) Help() string { return "Example:\n  coffer events parked skipped shop" }

func (p *parkedSkipped) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListSkippedResponse, error) {
		return s.ListSkipped(ctx, &cofferv1.ListSkippedRequest{Sink: p.Sink, PageSize: int32(p.Rows), PageToken: p.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetEvents()) == 0 {
			c.Printf("nothing was skipped\n")
			return
		}
		t := c.Table([]string{"event", "key", "time", "reason"})
		for _, e := range res.GetEvents() {
			t.Row(e.GetEventId(), e.GetKey(), terminal.Timestamp(e.GetTime()), cli.TruncateLine(e.GetReason()))
		}
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}
