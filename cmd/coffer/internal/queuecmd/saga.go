package queuecmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Saga is the command "coffer saga".
type Saga struct {
	Start      sagaStart      `cmd:"" help:"Start a saga. Its steps run automatically."`
	List       sagaList       `cmd:"" help:"List sagas."`
	Get        sagaGet        `cmd:"" help:"Show a saga and its history."`
	Retry      sagaRetry      `cmd:"" help:"Retry stuck or waiting steps now."`
	Compensate sagaCompensate `cmd:"" help:"Roll back a saga that has not finished."`
	Stop       sagaStop       `cmd:"" help:"Suspend a saga until it is resumed."`
	Resume     sagaResume     `cmd:"" help:"Resume a stopped saga."`
	Settle     sagaSettle     `cmd:"" help:"Mark a stuck step as completed manually."`
	Verify     sagaVerify     `cmd:"" help:"Check that a service follows the participant protocol."`
	Schema     sagaSchema     `cmd:"" help:"Print the JSON schema of definitions, for editors."`
}

// sagaArgs holds the server flags and the ID of a saga.
type sagaArgs struct {
	cli.ServerFlags `embed:""`
	Saga            string `arg:"" help:"Saga ID."`
}

// signingKeyFlags holds the flags for the key that signs messages to participants.
type signingKeyFlags struct {
	KeyID      string `help:"Key ID that participants use to look up the signing key." name:"key-id" default:"1"`
	SecretFile string `help:"File that contains the signing secret: whsec_ followed by 24 to 64 bytes in base64." name:"secret-file" placeholder:"FILE"`
}

// readKey returns the key, or nil if --secret-file is not set.
func (k *signingKeyFlags) readKey() (*cofferv1.WebhookKey, error) {
	if k.SecretFile == "" {
		return nil, nil // no key is not an error here; the server rejects a saga that needs one
	}
	b, err := cli.ReadText(k.SecretFile, cli.MaxTokenFile)
	if err != nil {
		return nil, fmt.Errorf("read the secret: %w", err)
	}
	return &cofferv1.WebhookKey{Id: k.KeyID, Secret: strings.TrimSpace(string(b))}, nil
}

type sagaStart struct {
	cli.ServerFlags `embed:""`
	File            string            `arg:"" help:"Definition file in YAML or JSON, or - for standard input."`
	ID              string            `help:"Saga ID, such as the order ID. Repeating the same start has no effect." required:"" placeholder:"ID"`
	Input           map[string]string `help:"A value that the definition refers to as $${input.NAME}; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
	signingKeyFlags `embed:""`
}

func (sagaStart) Help() string {
	return `A definition lists steps, each run by the ledger, a service or a queue worker:

  name: checkout
  steps:
    - {name: benefit, command: reserve, confirm: true, with: {benefit_key: "coupon:SPRING",
       budget: SPRING, amount_minor: 1250, currency: BRL, ttl: 15m}}
    - {name: payment, url: "https://pay.example/saga", with: {amount: "${input.amount}"}}
    - {name: shipment, queue: shipments, final: true}

Example:
  coffer saga start checkout.yaml --id o-17 --input amount=8750 --secret-file saga.secret`
}

func (s *sagaStart) Run(c *cli.Context) error {
	definition, err := readDefinition(s.File)
	if err != nil {
		return err
	}
	key, err := s.readKey()
	if err != nil {
		return err
	}
	res, err := cli.OnServer(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.StartSagaResponse, error) {
		return srv.StartSaga(ctx, &cofferv1.StartSagaRequest{SagaId: s.ID, Definition: definition, Input: s.Input, SigningKey: key})
	})
	if err != nil {
		return err
	}
	if res.GetReplayed() && !c.JSON {
		c.Printf("already started; showing the current saga\n\n")
	}
	return showSaga(c, res, res.GetSaga())
}

// showSaga prints a saga, its steps and its history.
func showSaga(c *cli.Context, resp proto.Message, s *cofferv1.Saga) error {
	return c.Show(resp, func() {
		printSagaTable(c, []*cofferv1.Saga{s})
		c.Printf("\n")
		t := c.Table([]string{"step", "state", "attempts", "error", "result"}, "attempts")
		for _, step := range s.GetSteps() {
			t.Row(step.GetStep(), terminal.Enum(step.GetState(), "SAGA_STEP_STATE_"), step.GetTries(), cli.TruncateLine(step.GetError()), cli.TruncateLine(step.GetResult()))
		}
		t.Print()
		c.Printf("\n")
		for _, e := range s.GetStory() {
			c.Printf("%s  %s\n", terminal.Timestamp(e.GetTime()), e.GetText())
		}
	})
}

func printSagaTable(c *cli.Context, sagas []*cofferv1.Saga) {
	t := c.Table([]string{"saga", "name", "state", "started", "ended", "next check", "rollback reason"})
	for _, s := range sagas {
		t.Row(s.GetSagaId(), s.GetName(), terminal.Enum(s.GetState(), "SAGA_STATE_"), terminal.Timestamp(s.GetCreateTime()), terminal.Timestamp(s.GetEndTime()),
			terminal.Timestamp(s.GetDueTime()), cli.TruncateLine(s.GetReason()))
	}
	t.Print()
}

type sagaList struct {
	cli.ServerFlags `embed:""`
	State           string `help:"Only sagas in this state: ${enum} (default: all)." enum:"running,compensating,stuck,stopped,completed,compensated,all" default:"all" placeholder:"STATE"`
	cli.PageFlags   `embed:""`
}

func (sagaList) Help() string {
	return "Stuck sagas require manual review.\n\nExamples:\n  coffer saga list\n  coffer saga list --state stuck"
}

// AfterApply calls the AfterApply hooks of the embedded ServerFlags and WatchFlag. Go does not promote a method that
// two embedded structs define.
func (s *sagaList) AfterApply(c *cli.Context) error {
	return errors.Join(s.ServerFlags.AfterApply(c), s.WatchFlag.AfterApply(c))
}

func (s *sagaList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.ListSagasResponse, error) {
		return srv.ListSagas(ctx, &cofferv1.ListSagasRequest{
			State: cofferv1.SagaState(cofferv1.SagaState_value["SAGA_STATE_"+cli.EnumName(s.State)]), PageSize: s.Rows, PageToken: s.Page,
		})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetSagas()) == 0 {
			c.Printf("no sagas\n")
			return
		}
		printSagaTable(c, res.GetSagas())
		c.PrintNextPage(res.GetNextPageToken())
	})
}

type sagaGet struct {
	cli.WatchFlag `embed:""`
	sagaArgs      `embed:""`
}

func (sagaGet) Help() string {
	return "Examples:\n  coffer saga get o-17\n  coffer saga get o-17 --watch"
}

// AfterApply calls the AfterApply hooks of the embedded ServerFlags and WatchFlag. Go does not promote a method that
// two embedded structs define.
func (s *sagaGet) AfterApply(c *cli.Context) error {
	return errors.Join(s.ServerFlags.AfterApply(c), s.WatchFlag.AfterApply(c))
}

func (s *sagaGet) Run(c *cli.Context) error {
	return callAndPrintSaga(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.Saga, error) { return srv.GetSaga(ctx, s.Saga) })
}

// callAndPrintSaga makes a call that returns a saga and prints the saga.
func callAndPrintSaga(c *cli.Context, call func(context.Context, *cli.Server) (*cofferv1.Saga, error)) error {
	s, err := cli.OnServer(c, call)
	if err != nil {
		return err
	}
	return showSaga(c, s, s)
}
