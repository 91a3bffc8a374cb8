package scripts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"github.com/alecthomas/kong"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// exchange is one call of the API.
type exchange struct {
	spec    connect.Spec
	at      time.Time
	request proto.Message
	// response is nil if the call failed. rejection is also set if the response reports one.
	response  proto.Message
	rejection *cofferv1.ErrorDetail
}

// order returns the ID of the order that the request names, or "".
func (x exchange) order() string {
	switch r := x.request.(type) {
	case interface{ GetOrderId() string }:
		return r.GetOrderId()
	case *cofferv1.SubmitFactsRequest:
		return r.GetFacts()[0].GetOrderId()
	default:
		return ""
	}
}

// isLookup reports whether the command line makes such a call to learn a currency or the time, on which all nodes agree.
func (x exchange) isLookup() bool {
	switch x.request.(type) {
	case *cofferv1.GetBudgetRequest, *cofferv1.GetWalletRequest, *cofferv1.GetOrderRequest, *cofferv1.GetReservationRequest,
		*cofferv1.GetJobRequest, *cofferv1.GetPaymentRequest, *cofferv1.PreviewRequest, *cofferv1.GetClockRequest:
		return true
	default:
		return false
	}
}

// callsKey is the context key of the *[]exchange to which the server adds its calls.
type callsKey struct{}

// send runs a command line, and returns its main call. That takes longer than the call itself, so the other nodes get
// only the request, unless it depends on what else the command has read.
func (n *node) send(args []string) (exchange, error) {
	var calls []exchange
	ctx := context.WithValue(n.ctx, callsKey{}, &calls)

	// The position tells apart equal lines, which may have generated different keys.
	key := fmt.Sprint(len(n.history), args)
	sent, isKnown := n.script.sent[key]

	var err error
	if isKnown {
		err = n.resend(ctx, sent)
	} else {
		err = n.runCommandLine(ctx, args)
	}
	if len(calls) == 0 {
		return exchange{}, cmp.Or(err, errors.New("the command calls no server"))
	}

	i := mainCall(calls)
	x := calls[i]
	if err != nil && x.rejection == nil && !errors.Is(err, cli.ErrFailed) {
		return x, err
	}

	others := slices.Delete(calls, i, i+1)
	standsAlone := !slices.ContainsFunc(others, func(o exchange) bool { return !o.isLookup() })
	canResend := standsAlone && n.person == "" && !isResent(args) && x.spec.StreamType == connect.StreamTypeUnary
	if n == n.script.nodes[0] && canResend {
		n.script.sent[key] = x
	}
	return x, nil
}

func isResent(args []string) bool { return slices.Contains(args, "--resent") }

// mainCall returns the index of the last call that can change anything, or else of the last that is no lookup.
func mainCall(calls []exchange) int {
	for i, x := range slices.Backward(calls) {
		if x.spec.IdempotencyLevel != connect.IdempotencyNoSideEffects {
			return i
		}
	}
	for i, x := range slices.Backward(calls) {
		if !x.isLookup() {
			return i
		}
	}
	return len(calls) - 1
}

func (s *services) resend(ctx context.Context, x exchange) error {
	method := x.spec.Schema.(protoreflect.MethodDescriptor)
	output, err := protoregistry.GlobalTypes.FindMessageByName(method.Output().FullName())
	if err != nil {
		return err
	}
	return s.client.CallUnary(ctx, x.spec, x.request, output.New().Interface())
}

// resendCart sends the HoldOrder that the last HoldCart has returned. Another order than its own stands for a lost one.
func resendCart(n *node, args []string) error {
	var hold *cofferv1.HoldOrderRequest
	for _, x := range n.history {
		if cart, isCart := x.response.(*cofferv1.HoldCartResponse); isCart {
			hold = proto.CloneOf(cart.GetHold())
		}
	}
	if hold == nil || len(args) != 1 {
		return errors.New("usage: resend ORDER, after a cart")
	}
	hold.OrderId = args[0]

	var calls []exchange
	ctx, info := connect.NewClientContext(context.WithValue(n.ctx, callsKey{}, &calls))
	info.RequestHeader().Set(client.ResentHeader, "true")

	_, err := cofferv1connect.NewReservationServiceClient(n.client).HoldOrder(ctx, hold)
	if len(calls) == 0 || err != nil && calls[0].rejection == nil {
		return err
	}

	n.history = append(n.history, calls[0])
	return n.printResponse(calls[0], nil)
}

// readers holds idle parsers of the command line, which are slow to build.
var readers = make(chan *commandline.Reader, 64)

func (n *node) runCommandLine(ctx context.Context, args []string) error {
	var reader *commandline.Reader
	select {
	case reader = <-readers:
	default:
		reader = app.Reader()
	}
	defer func() {
		select {
		case readers <- reader:
		default:
		}
	}()

	restore := hideOtherCommands(reader.Parser.Model.Node, args)
	defer restore()

	parsed, err := reader.Read(n.script.withPaths(args))
	if err != nil {
		return err
	}

	return parsed.Run(&cli.Context{
		Ctx: ctx, Args: args, Flags: cli.FlagsOf(parsed), Globals: cli.Globals{JSON: n.output == nil},
		Screen:      terminal.Screen{Out: cmp.Or(n.output, io.Discard), Err: io.Discard, Quiet: true},
		ServerFlags: cli.ServerFlags{Server: "http://localhost", Timeout: time.Hour, Resent: isResent(args)},
		ClientOptions: []client.Option{
			client.WithHTTPClient(&http.Client{Transport: n.services}), client.WithoutBatching(), client.WithMaxAttempts(1),
		},
	})
}

// hideOtherCommands leaves a group only the command that args name. The parser would visit the flags of all the others.
func hideOtherCommands(group *kong.Node, args []string) (restore func()) {
	all := group.Children
	i := slices.IndexFunc(all, func(c *kong.Node) bool {
		return len(args) > 0 && (c.Name == args[0] || slices.Contains(c.Aliases, args[0]))
	})
	if i < 0 {
		return func() {}
	}

	group.Children = all[i : i+1]
	restoreChild := hideOtherCommands(all[i], args[1:])
	return func() {
		restoreChild()
		group.Children = all
	}
}

// intercept records the calls that the server gets from send.
func (s *services) intercept(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		r := &recorder{ServerStream: stream, exchange: exchange{spec: spec, at: s.current.now}}
		if spec.IdempotencyLevel != connect.IdempotencyNoSideEffects {
			r.correlation = s.current.correlation
		}

		err := next(ctx, spec, r)
		r.rejection = rejectionOf(r.response, err)
		if calls, ok := ctx.Value(callsKey{}).(*[]exchange); ok {
			*calls = append(*calls, r.exchange)
		}
		return err
	}
}

type recorder struct {
	connect.ServerStream
	exchange
	correlation string
}

func (r *recorder) Receive(msg any) error {
	if err := r.ServerStream.Receive(msg); err != nil {
		return err
	}

	r.request = msg.(proto.Message)
	if r.correlation != "" {
		correlate(r.request.ProtoReflect(), r.correlation)
	}
	return nil
}

func (r *recorder) Send(msg any) error {
	r.response = msg.(proto.Message)
	return r.ServerStream.Send(msg)
}

// rejectionOf returns the rejection in a call's error or response, or nil.
func rejectionOf(response proto.Message, err error) *cofferv1.ErrorDetail {
	if failure, ok := errors.AsType[*connect.Error](err); ok {
		for _, d := range failure.Details() {
			m, _ := connectproto.UnmarshalErrorDetail(d)
			if detail, ok := m.(*cofferv1.ErrorDetail); ok {
				return detail
			}
		}
	}

	switch r := response.(type) {
	case *cofferv1.CheckCodeResponse:
		return r.GetRejection()
	case *cofferv1.PreviewResponse:
		return r.GetResult().GetError().GetDetail()
	case *cofferv1.SubmitFactsResponse:
		return r.GetResults()[0].GetError()
	case *cofferv1.ExecuteResponse:
		return r.GetResults()[0].GetError().GetDetail()
	default:
		return nil
	}
}
