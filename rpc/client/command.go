package client

import (
	"context"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// packed are the commands of a call as they go in a message with those of others. Their
// caller has encoded them, once, and may change its own messages from then on.
type packed struct {
	wire     []byte            // an ExecuteRequest of these commands alone
	commands int               // how many they are
	benefits []ledger.OrderKey // that they work on
}

// pack encodes commands that can share a message with others. It gives nil where one
// is empty, or cannot be encoded since it has a string that is not UTF-8, say: that would
// keep the whole message from being sent.
func pack(msgs ...*cofferv1.Command) *packed {
	p := &packed{}
	for _, m := range msgs {
		if req := requestIn(m); req == nil || !p.add(req) {
			return nil
		}
	}
	return p
}

// add appends the request of a command, and reports whether it could be encoded. It writes the
// two messages around the request by itself, which takes half the time of encoding all three.
func (p *packed) add(req proto.Message) bool {
	kind, size := kindOf[req.ProtoReflect().Descriptor()], proto.Size(req)
	command := protowire.SizeTag(kind) + protowire.SizeBytes(size)
	wire := slices.Grow(p.wire, protowire.SizeTag(commandsField)+protowire.SizeBytes(command))
	wire = appendHead(appendHead(wire, commandsField, command), kind, size)
	wire, err := proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(wire, req)
	p.wire, p.commands, p.benefits = wire, p.commands+1, append(p.benefits, benefitIn(req))
	return err == nil
}

// appendHead begins a field that is a message of so many bytes.
func appendHead(wire []byte, field protowire.Number, size int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(wire, field, protowire.BytesType), uint64(size)) //nolint:gosec // a size
}

// together makes one request of what several callers have packed. Messages that are
// written one behind the other are read as one that has the items of all.
func together(calls []*sharedCall) *cofferv1.ExecuteRequest {
	size := 0
	for _, c := range calls {
		size += len(c.wire)
	}
	wire := make([]byte, 0, size)
	for _, c := range calls {
		wire = append(wire, c.wire...)
	}
	req := &cofferv1.ExecuteRequest{}
	req.ProtoReflect().SetUnknown(wire) // which is written as it is
	return req
}

// commandKind is the oneof of all commands.
var commandKind = (*cofferv1.Command)(nil).ProtoReflect().Descriptor().Oneofs().ByName("command")

// commandsField is the field of an ExecuteRequest that has its commands.
var commandsField = (*cofferv1.ExecuteRequest)(nil).ProtoReflect().Descriptor().Fields().ByName("commands").Number()

// kindOf is the field of a command that carries each type of request.
var kindOf = func() map[protoreflect.MessageDescriptor]protowire.Number {
	kinds := map[protoreflect.MessageDescriptor]protowire.Number{}
	for i := range commandKind.Fields().Len() {
		field := commandKind.Fields().Get(i)
		kinds[field.Message()] = field.Number()
	}
	return kinds
}()

// requestIn is the request that a command carries, nil for none.
func requestIn(m *cofferv1.Command) proto.Message {
	kind := m.ProtoReflect().WhichOneof(commandKind)
	if kind == nil {
		return nil
	}
	return m.ProtoReflect().Get(kind).Message().Interface()
}

// benefitOf names what a command works on, a benefit of an order or a job,
// without its tenant. It is zero for a message without a command.
func benefitOf(m *cofferv1.Command) ledger.OrderKey { return benefitIn(requestIn(m)) }

// benefitIn is benefitOf for the request of a command.
func benefitIn(req proto.Message) ledger.OrderKey {
	switch c := req.(type) {
	case interface {
		GetOrderId() string
		GetBenefitKey() string
	}:
		return ledger.OrderKey{Order: c.GetOrderId(), Benefit: c.GetBenefitKey()}
	case interface{ GetJobId() string }:
		return ledger.JobKey("", c.GetJobId())
	}
	return ledger.OrderKey{}
}

// refusalError turns the refusal of a command in a batch into the error that the
// command would have got by itself.
func refusalError(refused *cofferv1.CommandError) error {
	d := refused.GetDetail()
	d.Field = alone(d.GetField())
	r := &ledger.Rejection{
		Code: ledger.Code(d.GetReason()), Field: d.GetField(), Value: d.GetValue(), Limit: d.GetLimit(), Message: d.GetMessage(),
		Instead: d.GetNext(),
	}
	code := connect.CodeUnknown
	_ = code.UnmarshalText([]byte(refused.GetCode())) // a code that this client does not know stays CodeUnknown
	e := connect.NewError(code, r.Error())
	detail, err := connectproto.NewErrorDetail(d)
	if err != nil {
		return e.WithCause(err)
	}
	return e.WithDetail(detail)
}

// alone cuts the place in the batch off a field: "commands[3].ttl" is "ttl".
func alone(field string) string {
	if !strings.HasPrefix(field, placePrefix) {
		return field
	}
	_, rest, _ := strings.Cut(field, "]")
	return strings.TrimPrefix(rest, ".")
}

// shares says whether the commands of a call may go in a batch with others'. A
// caller that opened its call's headers may have put a tenant or credentials there.
func (c *Client) shares(ctx context.Context) bool {
	if _, own := connect.CallInfoForClientContext(ctx); own {
		return false
	}
	return c.batcher != nil
}

// command runs one command on an order: in a batch with others, or by a request of
// its own where batching is off or the command cannot share a message.
func command[Req proto.Message, Res interface{ GetOutcome() *cofferv1.Outcome }](
	ctx context.Context, c *Client, alone func(context.Context, Req) (Res, error), req Req,
) (*cofferv1.Outcome, error) {
	if p := new(packed); c.shares(ctx) && p.add(req) {
		res, _, err := callTold(ctx, c, kindCommand, c.batcher.one, p, new(int))
		return outcome(res, err)
	}
	send := func(ctx context.Context, req Req) (*Res, error) {
		res, err := alone(ctx, req)
		return &res, err
	}
	res, err := call(ctx, c, kindCommand, send, req)
	if err != nil {
		return nil, err
	}
	return (*res).GetOutcome(), nil
}
