package eventcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/paste"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type eventsSinks struct {
	Create sinkCreate `cmd:"" help:"Add a sink."`
	Update sinkUpdate `cmd:"" help:"Change a sink's URL, secret or configuration."`
	List   sinkList   `cmd:"" help:"List the sinks."`
	Get    sinkGet    `cmd:"" help:"Show a sink and its delivery progress."`
	Pause  sinkPause  `cmd:"" help:"Pause delivery. Undelivered events are retained."`
	Resume sinkResume `cmd:"" help:"Resume delivery."`
	Rewind sinkRewind `cmd:"" help:"Redeliver from an earlier position, or skip ahead."`
	Ping   sinkPing   `cmd:"" help:"Check that the receiver can be reached."`
	Delete sinkDelete `cmd:"" help:"Delete a sink with its cursors and parked events."`
}

// sinkArg is the argument that identifies a sink.
type sinkArg struct {
	Sink string `arg:"" help:"Name of the sink."`
}

// sinkSettings holds the two alternative flags that configure a sink.
type sinkSettings struct {
	Webhook string `help:"Deliver to this URL by webhook, signed with a new secret that is printed once." xor:"settings" placeholder:"URL"`
	Config  string `help:"JSON configuration file, or - for standard input." xor:"settings" placeholder:"FILE"`
}

// Check requires --webhook or --config.
func (*sinkSettings) Check(given map[string]bool) error {
	if !given["webhook"] && !given["config"] {
		return errors.New("a configuration is required; pass --webhook URL or --config FILE")
	}
	return nil
}

// config returns the sink's configuration. With --webhook it also returns the generated secret, for display.
func (s *sinkSettings) config() (config *cofferv1.SinkConfig, secret string, err error) {
	if s.Webhook != "" {
		config, secret = changeWebhook(nil, s.Webhook, true)
		return config, secret, nil
	}
	config, err = readSinkConfig(s.Config)
	return config, "", err
}

// readSinkConfig returns the configuration in a file, or nil if no file is named.
func readSinkConfig(file string) (*cofferv1.SinkConfig, error) {
	if file == "" {
		return nil, nil
	}

	b, err := cli.ReadText(file, outbox.MaxSinkConfig)
	if err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	config := new(cofferv1.SinkConfig)
	if err := protojson.Unmarshal(b, config); err != nil {
		return nil, fmt.Errorf("the configuration in %s cannot be read: %w", file, paste.Explain(err, b))
	}
	return config, nil
}

type sinkCreate struct {
	sinkArg          `embed:""`
	sinkSettings     `embed:""`
	eventFilterFlags `embed:""`
	eventStartFlags  `embed:""`
}

func (sinkCreate) Help() string {
	return `A configuration describes one kind of receiver, for example:

  {"webhook":{"url":"https://example.com/hook","keys":[{"id":"2026-11","secret":"whsec_…"}]}}
  {"nats":{"servers":["nats://127.0.0.1:4222"],"subject":"coffer.{tenant}.{type}"}}
  {"kafka":{"brokers":["127.0.0.1:9092"],"topic":"coffer","plaintext":true}}

Delivery starts with new events unless a flag selects another position.

Durations in the configuration do not accept days.

A NATS sink needs an existing stream; the subject coffer.TENANT.> covers its events and
pings. Deduplicate by ce-id, because Nats-Msg-Id differs between sinks and rewinds.

Examples:
  coffer events sinks create shop --webhook https://example.com/hook
  coffer events sinks create bus --config kafka.json --beginning --type 'coffer.reservation.*'`
}

func (k *sinkCreate) Run(c *cli.Context) error {
	config, secret, err := k.config()
	if err != nil {
		return err
	}
	start, err := k.start(c)
	if err != nil {
		return err
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CreateSinkResponse, error) {
		return s.CreateSink(ctx, &cofferv1.CreateSinkRequest{Name: k.Sink, Config: config, Filter: k.filter(), Start: start})
	})
	if err != nil {
		return k.explainConflict(k.Sink, err)
	}
	if res.GetReplayed() {
		secret = "" // the sink keeps its original secret
		if !c.JSON {
			c.Printf("already created; showing the current sink\n\n")
		}
	}
	return showSink(c, res, res.GetSink(), secret)
}

type sinkList struct {
	cli.WatchFlag `embed:""`
}

func (sinkList) Help() string { return "Example:\n  coffer events sinks list" }

func (k *sinkList) Run(c *cli.Context) error {
	sinks, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) ([]*cofferv1.Sink, error) { return s.ListSinks(ctx) })
	if err != nil {
		return err
	}
	return c.Show(&cofferv1.ListSinksResponse{Sinks: sinks}, func() {
		if len(sinks) == 0 {
			c.Printf("no sinks\n")
			return
		}
		sinkTable(c, sinks)
	})
}

func sinkTable(c *cli.Context, sinks []*cofferv1.Sink) {
	yes := map[bool]string{true: "yes"}
	t := c.Table([]string{"sink", "kind", "state", "reason", "budgets", "types", "internal", "attributes", "version", "created"}, "version")
	for _, k := range sinks {
		t.Row(k.GetName(), receiverOf(k.GetConfig()), terminal.Enum(k.GetState(), "SINK_STATE_"), cli.TruncateLine(k.GetReason()),
			strings.Join(k.GetFilter().GetBudgets(), " "), strings.Join(k.GetFilter().GetTypes(), " "), yes[k.GetFilter().GetInternal()], yes[k.GetFilter().GetAttributes()],
			k.GetVersion(), terminal.Timestamp(k.GetCreateTime()))
	}
	t.Print()
}

// receiverOf returns the kind of receiver that c configures, such as "webhook".
func receiverOf(c *cofferv1.SinkConfig) string {
	m := c.ProtoReflect()
	if f := m.WhichOneof(m.Descriptor().Oneofs().ByName("receiver")); f != nil {
		return string(f.Name())
	}
	return ""
}

type sinkGet struct {
	cli.WatchFlag `embed:""`
	sinkArg       `embed:""`
}

func (sinkGet) Help() string {
	return `BEHIND counts undelivered ledger blocks, up to 1000 per partition, and may include blocks of
other tenants. Errors that block delivery, or have parked events, are listed below the table.

Example:
  coffer events sinks get shop`
}

func (k *sinkGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetSinkResponse, error) {
		return s.GetSink(ctx, k.Sink)
	})
	if err != nil {
		return err
	}

	// While few events wait, a receiver that is down looks like one that rejects those events, so they are parked.
	parked, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListParkedResponse, error) {
		return s.ListParked(ctx, &cofferv1.ListParkedRequest{Sink: k.Sink, PageSize: 1})
	})
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		sinkTable(c, []*cofferv1.Sink{res.GetSink()})
		c.Printf("\n")
		t := c.Table([]string{"partition", "delivered", "parked", "behind", "oldest", "cursor"}, "partition", "delivered", "parked", "behind")
		for _, cur := range res.GetCursors() {
			t.Row(cur.GetPartition(), cur.GetDelivered(), cur.GetParked(), cur.GetBehindBlocks(), terminal.Timestamp(cur.GetOldestTime()), cur.GetCursor())
		}
		t.Print()
		for _, line := range DeliveryErrors(res.GetCursors()) {
			c.Printf("%s\n", line)
		}
		for _, key := range parked.GetKeys() {
			c.Printf("\nevents are parked, the first of them because of:\n  %s\n", strings.ReplaceAll(key.GetReason(), "\n", "\n  "))
		}
	})
}

// DeliveryErrors formats each distinct error that blocks a sink, with the affected partitions and the time when the
// error first occurred.
func DeliveryErrors(cursors []*cofferv1.SinkCursor) []string {
	var messages []string
	partitions, since := map[string][]string{}, map[string]time.Time{}
	for _, cur := range cursors {
		msg := cur.GetTrouble()
		if msg == "" {
			continue
		}
		at := cur.GetTroubleTime().AsTime()
		if partitions[msg] == nil {
			messages = append(messages, msg)
			since[msg] = at
		}
		partitions[msg] = append(partitions[msg], strconv.FormatUint(uint64(cur.GetPartition()), 10))
		if at.Before(since[msg]) {
			since[msg] = at
		}
	}
	lines := make([]string, 0, len(messages))
	for _, msg := range messages {
		lines = append(lines, fmt.Sprintf("\nerror in partitions %s since %s:\n  %s", strings.Join(partitions[msg], ", "),
			terminal.Timestamp(timestamppb.New(since[msg])), strings.ReplaceAll(msg, "\n", "\n  ")))
	}
	return lines
}

type sinkPause struct {
	sinkArg `embed:""`
	Reason  string `help:"Reason, shown to other operators." required:"" placeholder:"TEXT"`
}

func (sinkPause) Help() string {
	return "Undelivered events are retained until the sink is resumed or deleted.\n\nExample:\n  coffer events sinks pause shop --reason 'maintenance until 10:00'"
}

func (k *sinkPause) Run(c *cli.Context) error {
	return callAndPrintSink(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Sink, error) {
		return s.PauseSink(ctx, k.Sink, k.Reason)
	})
}

type sinkResume struct {
	sinkArg `embed:""`
}

func (sinkResume) Help() string { return "Example:\n  coffer events sinks resume shop" }

func (k *sinkResume) Run(c *cli.Context) error {
	return callAndPrintSink(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Sink, error) { return s.ResumeSink(ctx, k.Sink) })
}

type sinkRewind struct {
	sinkArg         `embed:""`
	eventStartFlags `embed:""`
	Now             bool `help:"Skip ahead to new events."`
}

func (sinkRewind) Help() string {
	return `Redelivered events keep their IDs. With only --after, other partitions keep their position.
Parked events stay parked.

Examples:
  coffer events sinks rewind shop --since 2h
  coffer events sinks rewind shop --after 1-03-000000000000000700000000-2`
}

// Check requires either a start position or --now.
func (k *sinkRewind) Check(given map[string]bool) error {
	if (given["beginning"] || given["since"] || given["after"]) == k.Now {
		return errors.New("specify one of --beginning, --since, --after and --now")
	}
	return nil
}

func (k *sinkRewind) Run(c *cli.Context) error {
	start, err := k.start(c)
	if err != nil {
		return err
	}
	return callAndConfirm(c, fmt.Sprintf("sink %s was repositioned", k.Sink), func(ctx context.Context, s *cli.Server) error { return s.RewindSink(ctx, k.Sink, start) })
}

// callAndConfirm makes a call that has no result and prints a confirmation.
func callAndConfirm(c *cli.Context, msg string, call func(context.Context, *cli.Server) error) error {
	_, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (struct{}, error) { return struct{}{}, call(ctx, s) })
	if err != nil {
		return err
	}
	return c.Show(map[string]any{"ok": true}, func() { c.Printf("%s\n", msg) })
}

type sinkPing struct {
	sinkArg `embed:""`
}

func (sinkPing) Help() string {
	return "The connection is made from the server, not from this machine.\n\nExample:\n  coffer events sinks ping shop"
}

func (k *sinkPing) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.PingSinkResponse, error) {
		return s.PingSink(ctx, k.Sink)
	})
	if err != nil {
		return err
	}
	if c.JSON {
		if err := c.PrintMessage(res); err != nil {
			return err
		}
	}
	switch {
	case !res.GetOk():
		c.PrintError(fmt.Errorf("the receiver of sink %s cannot be reached: %s; check that the receiver is running and reachable from the server, then ping again", k.Sink, res.GetProblem()))
		return cli.ErrFailed
	case !c.JSON:
		c.Printf("the receiver of sink %s is reachable\n", k.Sink)
	}
	return nil
}

type sinkDelete struct {
	sinkArg `embed:""`
}

func (sinkDelete) Help() string { return "Example:\n  coffer events sinks delete shop" }

func (k *sinkDelete) Run(c *cli.Context) error {
	return callAndConfirm(c, fmt.Sprintf("sink %s is deleted", k.Sink), func(ctx context.Context, s *cli.Server) error { return s.DeleteSink(ctx, k.Sink) })
}
