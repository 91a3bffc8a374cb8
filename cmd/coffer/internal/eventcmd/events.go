package eventcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/event"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Events is the command "coffer events".
type Events struct {
	cli.ServerFlags `embed:""`

	Tail   eventsTail   `cmd:"" help:"Print events as they are committed."`
	Sinks  eventsSinks  `cmd:"" help:"Manage event destinations: webhooks, NATS JetStream, Kafka."`
	Parked eventsParked `cmd:"" help:"Manage events that a receiver rejected, and the events queued behind them."`

	Restore eventsRestore `cmd:"" help:"Regenerate the missing events of an EVENT_GAP case."`
}

type eventsRestore struct {
	Case string `arg:"" help:"ID of a case of kind EVENT_GAP."`
}

func (eventsRestore) Help() string {
	return `The events are restored at their original position, and sinks that are already past it
receive them now. Direct subscribers must reread from an earlier position.

Example:
  coffer events restore EVENT_GAP/SPRING#0/17`
}

func (e *eventsRestore) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.RestoreEventsResponse, error) {
		return s.RestoreEvents(ctx, e.Case)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		c.Printf("%s restored\n", terminal.Count(int64(res.GetEvents()), "event"))
		display.ShowCase(c, res.GetCase())
	})
}

// eventFilterFlags holds the flags that select events.
type eventFilterFlags struct {
	Budget     []string `help:"Only events of this budget; repeatable." placeholder:"BUDGET"`
	Type       []string `help:"Only events of this type or type prefix, such as 'coffer.reservation.*'; repeatable." placeholder:"TYPE"`
	Internal   bool     `help:"Include control-plane events, such as moves between buckets."`
	Attributes bool     `help:"Include the attributes of each order or charge, which may be personal data."`
}

func (f *eventFilterFlags) filter() *cofferv1.EventFilter {
	return &cofferv1.EventFilter{Budgets: f.Budget, Types: f.Type, Internal: f.Internal, Attributes: f.Attributes}
}

// eventStartFlags holds the flags that select the start position.
type eventStartFlags struct {
	Beginning bool          `help:"Start at the oldest retained event." xor:"start"`
	Since     time.Duration `help:"Start at the events written this long ago." xor:"start" placeholder:"1h" range:"more than 0s"`
	After     []string      `help:"Start after this event ID or cursor; one per partition." placeholder:"ID"`
}

func (s *eventStartFlags) start(c *cli.Context) (*cofferv1.EventStart, error) {
	out := &cofferv1.EventStart{Cursors: s.After}
	switch {
	case s.Beginning:
		out.At = &cofferv1.EventStart_Beginning{Beginning: true}
	case s.Since > 0:
		out.At = &cofferv1.EventStart_Time{Time: timestamppb.New(c.LedgerNow().Add(-s.Since))}
	}
	return out, nil
}

type eventsTail struct {
	eventFilterFlags `embed:""`
	eventStartFlags  `embed:""`
	Rows             uint64 `help:"Stop after this many events; 0 means no limit." default:"0" range:"0 or more"`
}

func (eventsTail) Help() string {
	return `Starts with new events unless a flag selects another position. If a node restarts, the
command resumes after the last printed event. With --json, each event is one line, and its
id can be passed to --after. --timeout does not apply.

With only --after, the partitions that it does not name start at the commit of its oldest
event. Partitions are read independently, so an earlier event of another partition may not
have been printed yet. Only the cursors of a heartbeat, which Subscribe sends, rule out gaps.

Examples:
  coffer events tail
  coffer events tail --beginning --type 'coffer.reservation.*' --budget SPRING
  coffer events tail --since 1h --json`
}

// errRowLimit stops the stream once --rows events have been printed.
var errRowLimit = errors.New("enough")

// Run prints events until it is interrupted. --timeout does not apply.
func (e *eventsTail) Run(c *cli.Context) error {
	start, err := e.start(c)
	if err != nil {
		return err
	}
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	t := Tail{cmd: e, c: c, s: s, req: &cofferv1.SubscribeRequest{Filter: e.filter(), Start: start}, Cursors: map[uint64]string{}}
	for {
		err := t.stream()
		switch {
		case errors.Is(err, errRowLimit), c.Ctx.Err() != nil:
			return nil
		case !t.ShouldReconnect(err):
			return s.ExplainError(err)
		}
		c.Notef("stream interrupted (%v); reconnecting\n", err)
		if !pause.For(c.Ctx, time.Second) {
			return nil
		}
	}
}

// Tail holds the state of "events tail" across reconnects.
type Tail struct {
	cmd     *eventsTail
	c       *cli.Context
	s       *cli.Server
	req     *cofferv1.SubscribeRequest
	Cursors map[uint64]string // position to resume from, by partition
	printed uint64            // number of events printed
}

// stream subscribes once, prints the events and records their cursors.
func (t *Tail) stream() error {
	if len(t.Cursors) > 0 {
		t.req.Start = &cofferv1.EventStart{}
		for _, cursor := range t.Cursors {
			t.req.Start.Cursors = append(t.req.Start.Cursors, cursor)
		}
		slices.Sort(t.req.Start.Cursors)
	}
	return t.s.Subscribe(t.c.Ctx, t.req, func(e *cofferv1.Event) error {
		if err := printEvent(t.c, e); err != nil {
			return err
		}
		t.saveCursor(e.GetId())
		if t.printed++; t.printed == t.cmd.Rows {
			return errRowLimit
		}
		return nil
	}, func(h *cofferv1.Heartbeat) {
		for _, cursor := range h.GetCursors() {
			t.saveCursor(cursor)
		}
	})
}

func (t *Tail) saveCursor(cursor string) {
	if p, err := event.ParsePosition(cursor); err == nil {
		t.Cursors[p.Partition] = cursor
	}
}

// ShouldReconnect reports whether err is a lost connection and there is a cursor to resume from.
func (t *Tail) ShouldReconnect(err error) bool {
	var e *client.Error
	disconnected := errors.Is(err, io.ErrUnexpectedEOF) || // connection closed mid-message
		errors.As(err, &e) && (e.Code == connect.CodeUnavailable || e.Code == connect.CodeUnknown || e.Code == connect.CodeCanceled)
	return disconnected && len(t.Cursors) > 0
}

// printEvent prints e on one line.
func printEvent(c *cli.Context, e *cofferv1.Event) error {
	return c.Show(e, func() {
		if e.GetMilestone() != nil {
			printMilestone(c, e)
			return
		}
		en := e.GetEntry()
		words := []string{eventSubject(e)}
		d := en.GetDelta()
		for _, part := range []struct {
			name string
			v    int64
		}{
			{"funded", d.GetFundedMinor()},
			{"available", d.GetAvailableMinor()},
			{"reserved", d.GetReservedMinor()},
			{"committed", d.GetCommittedMinor()},
			{"reversed", d.GetReversedMinor()},
		} {
			if part.v != 0 {
				sign := ""
				if part.v > 0 {
					sign = "+"
				}
				words = append(words, part.name+" "+sign+terminal.Major(part.v, e.GetCurrency()))
			}
		}
		printEventLine(c, e, terminal.Timestamp(en.GetTime()), append(words, e.GetCurrency()))
	})
}

func printMilestone(c *cli.Context, e *cofferv1.Event) {
	m := e.GetMilestone()
	if a := m.GetLimitAlert(); a != nil {
		used, most := display.LimitAmount(a.GetUsed(), a.GetCurrency()), display.LimitAmount(a.GetMax(), a.GetCurrency())
		words := []string{a.GetLimit(), fmt.Sprint(a.GetPercent(), "%"), used + " of " + most, m.GetOrderId()}
		printEventLine(c, e, terminal.Timestamp(m.GetTime()), words)
		return
	}

	words := []string{fmt.Sprint(m.GetOrderId(), " revision ", m.GetRevision())}
	if id := cmp.Or(m.GetRefundId(), m.GetPaymentId()); id != "" {
		words = append(words, id)
	}
	if e.GetCurrency() != "" {
		words = append(words, terminal.Money(m.GetAmountMinor(), e.GetCurrency()))
	}
	for _, b := range m.GetBenefits() {
		words = append(words, b.GetBenefitKey()+" "+terminal.Money(b.GetAmountMinor(), b.GetCurrency()))
	}
	if verdict := m.GetVerdict(); verdict != cofferv1.OrderVerdict_ORDER_VERDICT_UNSPECIFIED {
		words = append(words, strings.TrimPrefix(verdict.String(), "ORDER_VERDICT_"))
	}
	printEventLine(c, e, terminal.Timestamp(m.GetTime()), words)
}

// printEventLine prints an event's time, type, details, ID and attributes.
func printEventLine(c *cli.Context, e *cofferv1.Event, when string, details []string) {
	kind := strings.TrimSuffix(strings.TrimPrefix(e.GetType(), "coffer."), ".v1")
	words := slices.Concat([]string{when, kind}, details, []string{e.GetId()})
	if e.GetResent() {
		words = append(words, "resent")
	}
	for _, name := range slices.Sorted(maps.Keys(e.GetAttributes())) {
		words = append(words, name+"="+e.GetAttributes()[name])
	}
	c.Printf("%s\n", strings.Join(words, "  "))
}

// eventSubject returns the event's order, benefit and sequence number, or its bucket if it has no order.
func eventSubject(e *cofferv1.Event) string {
	en := e.GetEntry()
	if en.GetOrderId() == "" {
		return fmt.Sprintf("%s#%d", en.GetBudget(), en.GetBucket())
	}
	return fmt.Sprintf("%s %s (%d)", en.GetOrderId(), en.GetBenefitKey(), e.GetSequence())
}

// callAndPrintSink makes a call that returns a sink and prints the sink.
func callAndPrintSink(c *cli.Context, call func(context.Context, *cli.Server) (*cofferv1.Sink, error)) error {
	k, err := cli.OnServer(c, call)
	if err != nil {
		return err
	}
	return c.Show(k, func() { sinkTable(c, []*cofferv1.Sink{k}) })
}
