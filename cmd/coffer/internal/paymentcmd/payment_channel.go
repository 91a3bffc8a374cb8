package paymentcmd

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

type paymentChannel struct {
	Set    channelSet    `cmd:"" help:"Configure a channel's capabilities and how it is queried."`
	Get    channelGet    `cmd:"" help:"Show a channel and the accuracy of its outcome predictions."`
	List   channelList   `cmd:"" help:"List the channels."`
	Delete channelDelete `cmd:"" help:"Delete a channel's configuration, restoring the defaults."`
}

// channelArg is the argument that identifies a payment channel.
type channelArg struct {
	Channel string `arg:"" help:"Name of the channel."`
}

type channelSet struct {
	channelArg     `embed:""`
	Idempotent     bool            `help:"The channel charges only once if a payment is resent with the same ID."`
	Statements     bool            `help:"The channel provides statements. An unknown payment fails if it is missing from all statements that cover its booking window."`
	Ladder         []time.Duration `help:"Schedule for querying a payment with no result; daily after the last step (default: 30s,1m,5m,30m,4h)." placeholder:"30s,5m" range:"1s to 9600h"`
	NotFoundWindow time.Duration   `help:"How long after a payment starts a not-found result is inconclusive (default: always)." placeholder:"24h" range:"0s to 9600h"`
	NotPaidAfter   time.Duration   `help:"How long until an unknown payment is shown to the customer as not paid (default: never)." placeholder:"10m" range:"0s to 9600h"`
	Within         time.Duration   `help:"Maximum time from the start of a payment until it appears in the channel's statements (default: 168h)." placeholder:"168h" range:"1m to 9600h"`
	TakeLate       bool            `help:"Accept a success reported after a failure, instead of opening a case."`
	Paused         bool            `help:"Suspend queries, for example during channel maintenance."`
	URL            string          `help:"Endpoint that receives payment queries." name:"url" xor:"target" placeholder:"URL"`
	NewSecret      bool            `help:"Sign queries with a new secret."`
	Queue          string          `help:"Queue that receives payment queries as tasks." xor:"target" placeholder:"QUEUE"`
	NoQueries      bool            `help:"Remove the URL or the queue." xor:"target"`
	Rate           uint32          `help:"Maximum queries per second (default: 10)." placeholder:"10" range:"1 to 1000"`

	// given has the names of the flags that were given.
	given map[string]bool
}

// Check records the flags that were given.
func (p *channelSet) Check(given map[string]bool) error {
	p.given = given
	return nil
}

func (channelSet) Help() string {
	return `A channel keeps what you do not name, and the defaults are those of a new channel. Turn a
setting off with a value such as --paused=false or --not-paid-after 0s.

Queries go either to your URL, as JSON signed like a webhook, or to a queue whose workers
respond with "coffer payment report". A channel error never changes a payment. A new URL
gets a new secret, which is shown once and kept until the URL changes.

Examples:
  coffer payment channel set acme --idempotent --queue ask-acme --not-paid-after 10m
  coffer payment channel set acme --url https://shop.example/acme --not-found-window 24h
  coffer payment channel set acme --paused`
}

// applyTo sets what the flags name, except for the secret.
func (p *channelSet) applyTo(m *cofferv1.Channel) {
	cli.SetIf(p.given["idempotent"], &m.Idempotent, p.Idempotent)
	cli.SetIf(p.given["statements"], &m.Statements, p.Statements)
	cli.SetIf(p.given["take-late"], &m.TakeLateSuccess, p.TakeLate)
	cli.SetIf(p.given["paused"], &m.Paused, p.Paused)
	cli.SetIf(p.given["rate"], &m.QuestionsPerSecond, p.Rate)
	cli.SetIf(p.given["not-found-window"], &m.NotFoundWindow, durationpb.New(p.NotFoundWindow))
	cli.SetIf(p.given["not-paid-after"], &m.NotPaidAfter, durationpb.New(p.NotPaidAfter))
	cli.SetIf(p.given["within"], &m.InStatementsWithin, durationpb.New(p.Within))

	var ladder []*durationpb.Duration
	for _, d := range p.Ladder {
		ladder = append(ladder, durationpb.New(d))
	}
	cli.SetIf(p.given["ladder"], &m.Ladder, ladder)

	// A URL and a queue replace each other.
	switch {
	case p.URL != "":
		m.Url, m.Insecure, m.Queue = p.URL, strings.HasPrefix(p.URL, "http:"), ""
		m.KeyId = cmp.Or(m.GetKeyId(), cli.WebhookKeyID)
	case p.Queue != "" || p.NoQueries:
		m.Url, m.Insecure, m.KeyId, m.Queue = "", false, "", p.Queue
	}
}

func (p *channelSet) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		current, err := s.GetChannel(ctx, p.Channel)
		if err != nil && client.ReasonOf(err) != ledger.ChannelNotFound {
			return s.ExplainError(err)
		}

		m := cmp.Or(current.GetConfig(), &cofferv1.Channel{Channel: p.Channel})
		hasNewURL := p.URL != "" && m.GetUrl() != redact.Endpoint(p.URL)
		p.applyTo(m)

		switch {
		case p.NewSecret && m.GetUrl() == "":
			return cli.UnusedFlagError("new-secret", "with --url")
		case p.NewSecret || hasNewURL:
			m.Secret = receiver.NewSecret()
		}

		got, err := s.SetChannel(ctx, m)
		if m.GetSecret() == "" && needsSecret(err) { // only the server can tell that the hidden path has changed
			m.Secret = receiver.NewSecret()
			got, err = s.SetChannel(ctx, m)
		}
		if m.GetSecret() != "" && client.ReasonOf(err) == ledger.ApprovalRequired {
			c.Notef("once the request is approved, queries are signed with the secret %s, which is not shown again\n", m.GetSecret())
		}
		if err != nil {
			return s.ExplainError(err)
		}
		got.Secret = m.GetSecret() // the response omits the secret, so copy it from the request to show it
		if err := printChannels(c, got, []*cofferv1.Channel{got}, nil); err != nil || c.JSON || got.GetSecret() == "" {
			return err
		}
		c.Printf("\nkey id %s, secret %s: the endpoint requires both, and they are not shown again\n", got.GetKeyId(), got.GetSecret())
		return nil
	})
}

// needsSecret reports whether the server has refused a channel for lack of a signing secret.
func needsSecret(err error) bool {
	refused, ok := errors.AsType[*client.Error](err)
	return ok && refused.Detail.GetField() == "secret"
}

// printChannels prints channels, or returns err if it is not nil. resp is the response to print with --json.
func printChannels(c *cli.Context, resp proto.Message, channels []*cofferv1.Channel, err error) error {
	if err != nil {
		return err
	}
	return c.Show(resp, func() {
		t := c.Table([]string{"channel", "queried via", "schedule", "not found is final after", "not paid after", "late success", "features", "state"})
		for _, ch := range channels {
			var schedule, features []string
			for _, d := range ch.GetLadder() {
				schedule = append(schedule, terminal.Duration(d.AsDuration()))
			}
			if ch.GetIdempotent() {
				features = append(features, "idempotent")
			}
			if ch.GetStatements() {
				features = append(features, "statements")
			}
			target, lateSuccess, state := "none", "opens a case", "active"
			switch {
			case ch.GetUrl() != "":
				target = ch.GetUrl()
			case ch.GetQueue() != "":
				target = "queue " + ch.GetQueue()
			}
			if ch.GetTakeLateSuccess() {
				lateSuccess = "accepted"
			}
			if ch.GetPaused() {
				state = "paused"
			}
			t.Row(ch.GetChannel(), target, strings.Join(schedule, ", "), durationCell(ch.GetNotFoundWindow()), durationCell(ch.GetNotPaidAfter()), lateSuccess, strings.Join(features, ", "), state)
		}
		t.Print()
	})
}

// durationCell formats a duration for a table cell, which is left blank for zero.
func durationCell(d *durationpb.Duration) string {
	if d.AsDuration() == 0 {
		return ""
	}
	return terminal.Duration(d.AsDuration())
}

type channelGet struct {
	channelArg    `embed:""`
	cli.WatchFlag `embed:""`
}

func (channelGet) Help() string {
	return `Also backtests the predictions for unknown payments in this channel. Each payment is
predicted from the earlier ones, and the mean squared error (Brier score; lower is better)
is compared with that of the channel's base rate.

Example:
  coffer payment channel get acme`
}

func (p *channelGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetChannelResponse, error) {
		return s.GetChannel(ctx, p.Channel)
	})
	if err := printChannels(c, res, []*cofferv1.Channel{res.GetConfig()}, err); err != nil || c.JSON {
		return err
	}
	if res.GetForetold() == 0 {
		c.Printf("\nadvice: too few of its unknown payments have been resolved to make predictions\n")
		return nil
	}
	c.Printf("\nadvice: %d payments predicted, Brier score %.3f; with the base rate %.3f\n", res.GetForetold(), res.GetBrier(), res.GetPlainBrier())
	return nil
}

type channelList struct {
	cli.PageFlags `embed:""`
}

func (channelList) Help() string { return "Example:\n  coffer payment channel list" }

func (p *channelList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListChannelsResponse, error) {
		return s.ListChannels(ctx, &cofferv1.ListChannelsRequest{PageSize: int32(p.Rows), PageToken: p.Page})
	})
	if err == nil && !c.JSON && len(res.GetChannels()) == 0 {
		c.Printf("no channels are configured\n")
		return nil
	}
	if err := printChannels(c, res, res.GetChannels(), err); err != nil || c.JSON {
		return err
	}
	c.PrintNextPage(res.GetNextPageToken())
	return nil
}

type channelDelete struct {
	channelArg `embed:""`
}

func (channelDelete) Help() string { return "Example:\n  coffer payment channel delete acme" }

func (p *channelDelete) Run(c *cli.Context) error {
	_, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (struct{}, error) {
		return struct{}{}, s.DeleteChannel(ctx, p.Channel)
	})
	if err != nil {
		return err
	}
	return c.Show(&cofferv1.DeleteChannelResponse{}, func() {
		c.Printf("channel %s is deleted\n", p.Channel)
	})
}
