package client

import (
	"context"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// encodedCommands holds the encoded commands of a call, ready to be concatenated with those of other calls. The caller
// may modify its messages after they are encoded.
type encodedCommands struct {
	wire     []byte            // an encoded request with only these commands
	commands int               // number of commands
	benefits []ledger.OrderKey // the benefit of each command
	lane     lane
	// opensWork is set for the single command of a call that may be throttled.
	opensWork bool
	// deadline is that of a sharer's call, which the server must learn; see deliverByDeadline. It is zero for none.
	deadline time.Time
}

// encodeCommands encodes commands for a shared batch. It returns nil if a command is empty or cannot be encoded (for example,
// invalid UTF-8), because that command would fail the whole batch.
func encodeCommands(msgs ...*cofferv1.Command) *encodedCommands {
	wire, err := proto.Marshal(&cofferv1.ExecuteRequest{Commands: msgs})
	if err != nil {
		return nil
	}
	p := &encodedCommands{wire: wire, commands: len(msgs)}
	for i, m := range msgs {
		if m.GetCommand() == nil {
			return nil
		}
		p.benefits = append(p.benefits, benefitOf(m))

		if i == 0 {
			p.lane = laneOf(m)
		} else if p.lane != laneOf(m) {
			p.lane = laneOthers
		}
	}
	return p
}

// mergeCalls combines encoded calls into one encoded request. Concatenated protobuf messages decode as one message whose
// repeated fields are concatenated too.
func mergeCalls[R result](calls []*sharedCall[R]) []byte {
	size := 0
	for _, c := range calls {
		size += len(c.wire)
	}
	wire := make([]byte, 0, size)
	for _, c := range calls {
		wire = append(wire, c.wire...)
	}
	return wire
}

// commandOneof is the oneof of all commands.
var commandOneof = (*cofferv1.Command)(nil).ProtoReflect().Descriptor().Oneofs().ByName("command")

// commandOf wraps a request in a Command. The Command is empty if req is nil.
func commandOf(req proto.Message) *cofferv1.Command {
	m, request := &cofferv1.Command{}, req.ProtoReflect()
	if !request.IsValid() {
		return m
	}

	// The most frequent commands skip reflection.
	switch r := req.(type) {
	case *cofferv1.ReserveRequest:
		m.Command = &cofferv1.Command_Reserve{Reserve: r}
	case *cofferv1.HoldOrderRequest:
		m.Command = &cofferv1.Command_HoldOrder{HoldOrder: r}
	case *cofferv1.HoldRequest:
		m.Command = &cofferv1.Command_Hold{Hold: r}
	case *cofferv1.SettleRequest:
		m.Command = &cofferv1.Command_Settle{Settle: r}
	default:
		for i := range commandOneof.Fields().Len() {
			if field := commandOneof.Fields().Get(i); field.Message() == request.Descriptor() {
				m.ProtoReflect().Set(field, protoreflect.ValueOfMessage(request))
			}
		}
	}
	return m
}

// requestIn is the reverse of commandOf. It returns nil if m is empty.
func requestIn(m *cofferv1.Command) proto.Message {
	switch c := m.GetCommand().(type) {
	case nil:
		return nil
	case *cofferv1.Command_Reserve:
		return c.Reserve
	case *cofferv1.Command_HoldOrder:
		return c.HoldOrder
	case *cofferv1.Command_Hold:
		return c.Hold
	case *cofferv1.Command_Settle:
		return c.Settle
	}

	kind := m.ProtoReflect().WhichOneof(commandOneof)
	if kind == nil {
		return nil
	}
	return m.ProtoReflect().Get(kind).Message().Interface()
}

// benefitOf returns the key, without tenant, of the benefit, whole order or charge that m affects. It returns the zero
// key if m is empty.
func benefitOf(m *cofferv1.Command) ledger.OrderKey {
	switch c := requestIn(m).(type) {
	case interface {
		GetOrderId() string
		GetBenefitKey() string
	}:
		return ledger.OrderKey{Order: c.GetOrderId(), Benefit: c.GetBenefitKey()}
	case interface{ GetOrderId() string }:
		return ledger.OrderKey{Order: c.GetOrderId()}
	case interface{ GetJobId() string }:
		return ledger.ChargeKey("", c.GetJobId())
	}
	return ledger.OrderKey{}
}

// rejectionError converts the rejection of a batched command into the error that an unbatched request would return.
func rejectionError(rejected *cofferv1.CommandError) error {
	d := rejected.GetDetail()
	d.Field = trimBatchIndex(d.GetField())
	r := &ledger.Rejection{
		Code: ledger.Code(d.GetReason()), Field: d.GetField(), Value: d.GetValue(), Limit: d.GetLimit(), Message: d.GetMessage(),
		Instead: d.GetNext(),
	}
	e := connect.NewError(statusOf(rejected), r.Error())
	detail, err := connectproto.NewErrorDetail(d)
	if err != nil {
		return e.WithCause(err)
	}
	return e.WithDetail(detail)
}

// trimBatchIndex removes the batch index from a field path: "commands[3].ttl" becomes "ttl".
func trimBatchIndex(field string) string {
	if !strings.HasPrefix(field, indexPrefix) {
		return field
	}
	_, rest, _ := strings.Cut(field, "]")
	return strings.TrimPrefix(rest, ".")
}

// canBatch reports whether a call may share a batch. A call with its own headers may not, because they could carry a
// tenant or credentials.
func (c *Client) canBatch(ctx context.Context) bool {
	if _, hasHeaders := connect.CallInfoForClientContext(ctx); hasHeaders {
		return false
	}
	return c.batcher != nil
}

// command runs a command on one benefit or charge.
func command[Req proto.Message, Res interface{ GetOutcome() *cofferv1.Outcome }](
	ctx context.Context, c *Client, unary func(context.Context, Req) (Res, error), req Req,
) (*cofferv1.Outcome, error) {
	return sendCommand(ctx, c, unary, req, (*cofferv1.CommandResult).GetOutcome, Res.GetOutcome)
}

// sendCommand runs one command. It uses a shared batch if possible, and otherwise calls the command's own RPC, unary.
// The function fromBatch or fromUnary then extracts the result from the response.
func sendCommand[Req proto.Message, Res, Out any](
	ctx context.Context, c *Client, unary func(context.Context, Req) (Res, error), req Req, fromBatch func(*cofferv1.CommandResult) *Out, fromUnary func(Res) *Out,
) (*Out, error) {
	sendAlone := func(ctx context.Context, req Req) (*Out, error) {
		res, err := unary(ctx, req)
		if err != nil {
			return nil, err
		}
		return fromUnary(res), nil
	}

	var encoded *encodedCommands
	if c.canBatch(ctx) {
		encoded = encodeCommands(commandOf(req))
	}
	if encoded == nil {
		return call(ctx, c, kindCommand, sendAlone, req)
	}

	encoded.opensWork = opensWork(req)
	res, _, err := callWithAttempts(ctx, c, kindCommand, c.sendInLane, encoded, new(int))
	if there, follows := c.redirect(ctx, fromBatch(res), err); follows {
		return callInRegion(there, c, kindCommand, sendAlone, req)
	}
	if err != nil {
		return nil, err
	}
	return fromBatch(res), nil
}
