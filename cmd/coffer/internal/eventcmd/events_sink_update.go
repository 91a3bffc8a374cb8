package eventcmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type sinkUpdate struct {
	sinkArg      `embed:""`
	Webhook      string `help:"Deliver to this URL by webhook." xor:"settings" placeholder:"URL"`
	NewSecret    bool   `help:"Replace a webhook's signing keys with a new secret, which is printed once." xor:"secret"`
	Config       string `help:"JSON file that replaces the whole configuration, or - for standard input." xor:"settings,secret" placeholder:"FILE"`
	Version      uint64 `help:"Update only if the sink is still at this version; 0 skips the check." default:"0" range:"0 or more"`
	Attributes   bool   `help:"Add the attributes of each order or charge to the events." xor:"attributes"`
	NoAttributes bool   `help:"Stop adding attributes." xor:"attributes"`
}

// Check requires something to update.
func (k *sinkUpdate) Check(map[string]bool) error {
	if *k == (sinkUpdate{sinkArg: k.sinkArg, Version: k.Version}) {
		return errors.New("nothing to change; pass --webhook URL or --config FILE, for example")
	}
	return nil
}

func (sinkUpdate) Help() string {
	return `The sink keeps what you do not name, so a webhook with a new URL keeps its signing keys.

In a configuration, a secret given as "***" is left unchanged, so you can edit and resubmit the
output of "sinks get --json". Passwords and tokens must be given again when the servers or the
URL change.

Examples:
  coffer events sinks update shop --config shop.json
  coffer events sinks update shop --webhook https://example.com/hook
  coffer events sinks update shop --new-secret`
}

func (k *sinkUpdate) Run(c *cli.Context) error {
	config, err := readSinkConfig(k.Config)
	if err != nil {
		return err
	}

	var secret string
	sink, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Sink, error) {
		got, err := s.GetSink(ctx, k.Sink)
		if err != nil {
			return nil, err
		}
		old := got.GetSink()
		webhook := old.GetConfig().GetWebhook()

		req := &cofferv1.UpdateSinkRequest{Name: k.Sink, Config: config, Version: cmp.Or(k.Version, old.GetVersion())}
		switch {
		case k.NewSecret && k.Webhook == "" && webhook == nil:
			return nil, cli.UnusedFlagError("new-secret", "with a webhook")
		case k.NewSecret || k.Webhook != "":
			req.Config, secret = changeWebhook(webhook, k.Webhook, k.NewSecret)
		}

		if k.Attributes || k.NoAttributes {
			req.Filter = old.GetFilter()
			req.Filter.Attributes = k.Attributes
		}
		return s.UpdateSink(ctx, req)
	})
	if err != nil {
		return err
	}
	return showSink(c, sink, sink, secret)
}
