package queuecmd

import (
	"context"
	"encoding/json"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger/saga"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/participant"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

type sagaRetry struct {
	sagaArgs `embed:""`
}

func (sagaRetry) Help() string {
	return `Once the participant has recovered, a stuck saga continues from the step that failed.

Example:
  coffer saga retry o-17`
}

func (s *sagaRetry) Run(c *cli.Context) error {
	return callAndPrintSaga(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.Saga, error) { return srv.RetrySaga(ctx, s.Saga) })
}

// reasonFlag holds the operator's reason for intervening in a saga.
type reasonFlag struct {
	Reason string `help:"Reason, stored in the saga's history." required:"" placeholder:"TEXT"`
}

type sagaCompensate struct {
	sagaArgs   `embed:""`
	reasonFlag `embed:""`
}

func (sagaCompensate) Help() string {
	return `The saga waits for in-flight steps and then compensates them too.

Example:
  coffer saga compensate o-17 --reason 'the customer has cancelled'`
}

func (s *sagaCompensate) Run(c *cli.Context) error {
	return callAndPrintSaga(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.Saga, error) {
		return srv.CompensateSaga(ctx, s.Saga, s.Reason)
	})
}

type sagaStop struct {
	sagaArgs   `embed:""`
	reasonFlag `embed:""`
}

func (sagaStop) Help() string {
	return "Example:\n  coffer saga stop o-17 --reason 'the warehouse is moving'"
}

func (s *sagaStop) Run(c *cli.Context) error {
	return callAndPrintSaga(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.Saga, error) {
		return srv.StopSaga(ctx, s.Saga, s.Reason)
	})
}

type sagaResume struct {
	sagaArgs `embed:""`
}

func (sagaResume) Help() string { return "Example:\n  coffer saga resume o-17" }

func (s *sagaResume) Run(c *cli.Context) error {
	return callAndPrintSaga(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.Saga, error) { return srv.ResumeSaga(ctx, s.Saga) })
}

type sagaSettle struct {
	sagaArgs `embed:""`
	Step     string `arg:"" help:"Name of the stuck step."`
	Reason   string `help:"What you did; stored in the saga's history." required:"" placeholder:"TEXT"`
}

func (sagaSettle) Help() string {
	return `Some steps can never succeed, such as a refund to an expired card. Perform the step
manually, then record it with this command. The step counts as compensated or confirmed, and
the saga continues.

Example:
  coffer saga settle o-17 payment --reason 'paid back by bank transfer 4711'`
}

func (s *sagaSettle) Run(c *cli.Context) error {
	return callAndPrintSaga(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.Saga, error) {
		return srv.SettleSagaStep(ctx, s.Saga, s.Step, s.Reason)
	})
}

type sagaSchema struct{}

func (sagaSchema) Help() string {
	return `An editor with YAML support completes and validates a definition that starts with:

  # yaml-language-server: $schema=saga.schema.json

Example:
  coffer saga schema >saga.schema.json`
}

func (sagaSchema) Run(c *cli.Context) error {
	_, err := c.Out.Write(saga.Schema)
	return err
}

type sagaVerify struct {
	URL             string `arg:"" help:"URL of the service, as it appears in a step." name:"url"`
	With            string `help:"JSON input for the test requests; the service must be able to perform and undo it." default:"{}"`
	Confirm         bool   `help:"Also test confirmations. One test request is confirmed and is not undone."`
	signingKeyFlags `embed:""`
}

func (sagaVerify) Help() string {
	return `Tests each protocol requirement against the running service, with fresh idempotency keys.
Use a test system: the requests take effect until they are cancelled.

Example:
  coffer saga verify https://stock.example/saga --with '{"sku":"test","count":1}' \
    --secret-file saga.secret`
}

func (s *sagaVerify) Run(c *cli.Context) error {
	k, err := s.readKey()
	switch {
	case err != nil:
		return err
	case k == nil:
		return cli.Usagef("--secret-file is required to sign messages with the service's key")
	case !json.Valid([]byte(s.With)):
		return cli.Usagef("--with is %.80q (allowed: JSON)", s.With)
	}
	key, err := receiver.ParseKey(k.GetId(), k.GetSecret())
	if err != nil {
		return cli.Usage(err)
	}
	checks, err := participant.Verify(c.Ctx, participant.Service{URL: s.URL, Key: key, With: json.RawMessage(s.With), Confirms: s.Confirm})
	if err != nil {
		return err
	}
	type result struct {
		Promise string `json:"promise"`
		Holds   bool   `json:"holds"`
		Problem string `json:"problem,omitempty"`
	}
	results, failures := make([]result, len(checks)), 0
	for i, f := range checks {
		results[i] = result{Promise: f.Promise, Holds: f.Err == nil}
		if f.Err != nil {
			results[i].Problem = f.Err.Error()
			failures++
		}
	}
	return c.ShowCheck(map[string]any{"promises": results}, failures == 0, func() {
		for _, r := range results {
			verdict := "ok  "
			if !r.Holds {
				verdict = "FAIL"
			}
			c.Printf("%s  %s\n", verdict, r.Promise)
			if r.Problem != "" {
				c.Printf("      %s\n", r.Problem)
			}
		}
	})
}
