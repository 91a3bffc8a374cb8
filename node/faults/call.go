package faults

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// exemptServices are the inspection and operations services, which must stay reliable while a developer debugs a
// client.
var exemptServices = []string{cofferv1connect.LedgerServiceName, cofferv1connect.OperatorServiceName, cofferv1connect.SinkServiceName}

// errConnectionLost aborts a call whose connection is being dropped.
var errConnectionLost = connect.NewError(connect.CodeUnavailable, "the connection was lost")

// Intercept injects faults into calls. It must be the outermost interceptor, or the others would treat a dropped
// connection as a server bug.
func (f *Faults) Intercept(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		service, _, _ := strings.Cut(strings.TrimPrefix(spec.Procedure, "/"), "/")
		info, ok := connect.CallInfoForServerContext(ctx)
		if !ok || slices.Contains(exemptServices, service) {
			return next(ctx, spec, stream)
		}
		c := &call{ServerStream: stream, ctx: ctx, faults: f, tenant: info.RequestHeader().Get(client.TenantHeader)}
		err := next(ctx, spec, c)
		c.delay() // also delay error responses
		switch {
		case !c.fault.Kind.dropsConnection():
			return err
		case info.Protocol == connect.ProtocolNameGRPC:
			// Other calls share the HTTP/2 connection, so it cannot be dropped. Return the code that a client library
			// reports for a lost connection.
			return errConnectionLost
		default:
			panic(http.ErrAbortHandler)
		}
	}
}

// call wraps the stream of one call to inject faults.
type call struct {
	connect.ServerStream
	ctx         context.Context
	faults      *Faults
	tenant      string
	fault       Fault   // fault of the call as a whole
	batchFaults []Fault // fault per command of a batch
}

// Receive reads a request and chooses its fault.
func (c *call) Receive(msg any) error {
	if err := c.ServerStream.Receive(msg); err != nil {
		return err
	}
	m, _ := msg.(proto.Message)
	if batch, ok := msg.(*cofferv1.ExecuteRequest); ok {
		if len(batch.GetCommands()) != 1 {
			c.receiveBatch(batch)
			return nil
		}
		m = unwrapCommand(batch.GetCommands()[0])
	}
	switch c.fault = c.faults.choose(c.tenant, nameOf(m), m, callKinds); c.fault.Kind {
	case RequestLost:
		return errConnectionLost
	case Refused:
		return c.fault.rejection()
	default:
		return nil
	}
}

// receiveBatch chooses a fault for each command as if it were sent alone, so that faults do not depend on how a
// client batches. A command that must not run is replaced with an empty one.
func (c *call) receiveBatch(batch *cofferv1.ExecuteRequest) {
	c.batchFaults = make([]Fault, len(batch.GetCommands()))
	for i, cmd := range batch.GetCommands() {
		m := unwrapCommand(cmd)
		fault := c.faults.choose(c.tenant, nameOf(m), m, callKinds)
		switch fault.Kind {
		case RequestLost, Refused:
			batch.Commands[i] = &cofferv1.Command{}
		case AnswerLate:
			if fault.DelayMS > c.fault.DelayMS { // the batch has one response, which gets the longest delay
				c.fault = fault
			}
		}
		c.batchFaults[i] = fault
	}
}

// Send sends a response or stream message, unless the fault drops it.
func (c *call) Send(msg any) error {
	if c.fault.Kind.dropsConnection() {
		return errConnectionLost
	}
	c.delay()
	switch m := msg.(type) {
	case *cofferv1.ExecuteResponse:
		for i, fault := range c.batchFaults {
			if r := fault.rejection(); r != nil {
				m.Results[i] = &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: convert.CommandError(r)}}
			}
		}
	case *cofferv1.SubscribeResponse:
		if e := m.GetEvent(); e != nil {
			return c.sendEvent(e, m)
		}
	}
	return c.ServerStream.Send(msg)
}

// sendEvent sends an event once or twice, and may then drop the stream.
func (c *call) sendEvent(e *cofferv1.Event, m *cofferv1.SubscribeResponse) error {
	fault := c.faults.choose(c.tenant, "Subscribe", eventIdentity(e.GetType(), e.GetKey(), e.GetSequence()), streamKinds)
	err := c.ServerStream.Send(m)
	switch {
	case err != nil:
	case fault.Kind == EventTwice:
		return c.ServerStream.Send(m)
	case fault.Kind == StreamCut:
		c.fault = fault
		return errConnectionLost
	}
	return err
}

// delay sleeps if the call has an AnswerLate fault. It then clears the fault, so that a call is delayed only once.
func (c *call) delay() {
	if c.fault.Kind == AnswerLate {
		pause.For(c.ctx, time.Duration(c.fault.DelayMS)*time.Millisecond)
		c.fault = Fault{}
	}
}

// dropsConnection reports whether a fault ends the connection.
func (k Kind) dropsConnection() bool { return k == RequestLost || k == AnswerLost || k == StreamCut }

// rejection returns the API error that represents the fault. It returns nil if the fault does not affect the response.
// A lost request or answer becomes OUTCOME_UNKNOWN. That error is used for a command in a batch, where dropping the
// connection would also affect the other commands.
func (f *Fault) rejection() *ledger.Rejection {
	switch f.Kind {
	case Refused:
		return &ledger.Rejection{
			Code: ledger.Overloaded, Message: "this server rejects some calls on purpose (coffer dev --faults)",
			RetryAfter: time.Duration(f.DelayMS) * time.Millisecond,
		}
	case RequestLost, AnswerLost:
		return &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "this server drops some responses on purpose (coffer dev --faults)"}
	default:
		return nil
	}
}

// unwrapCommand returns the standalone request that a batch command wraps.
func unwrapCommand(c *cofferv1.Command) proto.Message {
	m := c.ProtoReflect()
	if kind := m.WhichOneof(m.Descriptor().Oneofs().ByName("command")); kind != nil {
		return m.Get(kind).Message().Interface()
	}
	return c // an empty command, which the API rejects
}

// nameOf returns the method name for a request, such as Reserve.
func nameOf(m proto.Message) string {
	return strings.TrimSuffix(string(m.ProtoReflect().Descriptor().Name()), "Request")
}
