package codec

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"unicode/utf8"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectgzip"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/internal/fastjson"
)

// binaryCodec and jsonCodec extend the standard codecs to name the field that has invalid UTF-8, at no cost for valid
// messages. jsonCodec also rejects unknown fields.

type binaryCodec struct{ *connectproto.BinaryCodec }

type jsonCodec struct {
	*connectproto.JSONCodec
	// fast handles the common messages of orders, charges and codes. Messages that it cannot handle go to JSONCodec.
	fast *fastjson.Codec
}

// Options returns the transport options that install this package's codecs and compressor.
func Options() []connecthttp.Option {
	return []connecthttp.Option{connecthttp.WithCodecs(codecs()...), connecthttp.WithCompressors(throttledGzip{connectgzip.New()})}
}

func codecs() []connect.Codec {
	strict := connectproto.NewJSONCodec()
	strict.UnmarshalOptions.DiscardUnknown = false
	strict.MarshalOptions = client.JSON()
	fast := fastjson.New(
		cofferv1.File_coffer_v1_reservation_proto.Services().ByName("ReservationService"),
		cofferv1.File_coffer_v1_credit_proto.Services().ByName("CreditService"),
		cofferv1.File_coffer_v1_coupon_proto.Services().ByName("CouponService"),
	)
	return []connect.Codec{binaryCodec{connectproto.NewBinaryCodec()}, jsonCodec{strict, fast}}
}

// read passes the contents of src to decode, throttling large messages. The data is not copied if src is a
// *bytes.Buffer, as it normally is.
func read(src io.Reader, decode func([]byte) error) error {
	buf, ok := src.(*bytes.Buffer)
	if !ok {
		buf = new(bytes.Buffer)
		if _, err := buf.ReadFrom(src); err != nil {
			return err
		}
	}
	return throttle(buf.Len(), func() error { return decode(buf.Bytes()) })
}

// UnmarshalRead decodes a binary message.
func (c binaryCodec) UnmarshalRead(ctx context.Context, src io.Reader, msg any) error {
	m, ok := msg.(proto.Message)
	if !ok {
		return fmt.Errorf("%w: got %T", connectproto.ErrNotProtoMessage, msg)
	}
	return read(src, func(b []byte) error {
		if r := checkMemory(ctx, b, func() int { return countMessages(m.ProtoReflect().Descriptor(), b, maxDepth) }); r != nil {
			return r
		}
		err := c.UnmarshalOptions.Unmarshal(b, m)
		if err == nil {
			return nil
		}
		if field, value, found := invalidString(m.ProtoReflect().Descriptor(), b, "", maxDepth); found {
			return notUTF8(field, value)
		}
		return err
	})
}

// UnmarshalRead decodes a JSON message.
func (c jsonCodec) UnmarshalRead(ctx context.Context, src io.Reader, msg any) error {
	return read(src, func(b []byte) error {
		if r := checkMemory(ctx, b, func() int { return bytes.Count(b, []byte{'{'}) }); r != nil {
			return r
		}
		m, ok := msg.(proto.Message)
		if ok && c.fast.Unmarshal(b, m) {
			return nil
		}
		err := c.JSONCodec.UnmarshalRead(ctx, bytes.NewReader(b), msg) // resets msg first
		switch {
		case err == nil || !ok:
			return err
		case !utf8.Valid(b):
			return notUTF8(invalidJSON(b))
		default:
			return unreadableJSON(m.ProtoReflect().Descriptor(), b, err)
		}
	})
}

// MarshalWrite encodes a JSON message.
func (c jsonCodec) MarshalWrite(ctx context.Context, dst io.Writer, msg any) error {
	buf, isBuffer := dst.(*bytes.Buffer)
	if m, ok := msg.(proto.Message); ok && isBuffer {
		if b, ok := c.fast.Append(buf.AvailableBuffer(), m); ok {
			_, err := buf.Write(b)
			return err
		}
	}
	return c.JSONCodec.MarshalWrite(ctx, dst, msg)
}

// maxMessages bounds the nested messages in a request, since two bytes can decode to a message that takes a hundred
// times as much memory. The limit leaves room for the largest valid request: 1,000 facts with 128 lines each.
const maxMessages = 1 << 17

// checkMemory accounts for a message's decoded size before it is decoded. The function count returns the number of
// nested messages in b. It is called only for a large request, because a small request holds its memory too briefly to
// matter.
func checkMemory(ctx context.Context, b []byte, count func() int) *ledger.Rejection {
	n := 0
	if len(b) >= largeBytes {
		n = count()
	}
	if n > maxMessages {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "message", Value: fmt.Sprintf("%d parts", n), Limit: fmt.Sprintf("%d parts; %d commands", maxMessages, client.MaxBatch),
			Message: "exceeds the maximum size; split the request",
		}
	}
	return MemoryOf(ctx).setActualSize(len(b), n)
}

// countMessages counts the nested messages in b. Once depth reaches 0, it stops parsing and assumes the worst case of
// one message for every two bytes.
func countMessages(md protoreflect.MessageDescriptor, b []byte, depth int) (total int) {
	if depth == 0 {
		return len(b) / 2
	}
	for len(b) > 0 {
		num, typ, n := protowire.ConsumeTag(b)
		if n < 0 {
			return total
		}
		b = b[n:]
		if n = protowire.ConsumeFieldValue(num, typ, b); n < 0 {
			return total
		}
		if typ == protowire.BytesType {
			if fd := md.Fields().ByNumber(num); fd != nil && fd.Message() != nil {
				v, _ := protowire.ConsumeBytes(b[:n])
				total += 1 + countMessages(fd.Message(), v, depth-1)
			}
		}
		b = b[n:]
	}
	return total
}

func notUTF8(field string, value []byte) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: field, Value: fmt.Sprintf("%.40q", value),
		Limit: "UTF-8", Message: "is not valid UTF-8",
	}
}

// maxDepth bounds recursion. No message in the schema is nested deeper.
const maxDepth = 8

// invalidString finds the first string field with invalid UTF-8 in an encoded message. The returned field path omits
// the names of oneof members, as the paths in other errors do: "commands[3].order_id", not
// "commands[3].reserve.order_id".
func invalidString(md protoreflect.MessageDescriptor, b []byte, path string, depth int) (field string, value []byte, found bool) {
	listIndex := map[protowire.Number]int{}
	for len(b) > 0 && depth > 0 {
		num, typ, n := protowire.ConsumeTag(b)
		if n < 0 {
			return "", nil, false
		}
		b = b[n:]
		if n = protowire.ConsumeFieldValue(num, typ, b); n < 0 {
			return "", nil, false
		}
		raw := b[:n]
		b = b[n:]
		fd := md.Fields().ByNumber(num)
		if fd == nil || typ != protowire.BytesType {
			continue
		}
		v, _ := protowire.ConsumeBytes(raw)
		name := path + string(fd.Name())
		if fd.IsList() {
			name = fmt.Sprintf("%s[%d]", name, listIndex[num])
			listIndex[num]++
		}
		switch {
		case fd.Kind() == protoreflect.StringKind && !utf8.Valid(v):
			return name, v, true
		case fd.Kind() == protoreflect.MessageKind:
			innerPath := name + "."
			if fd.ContainingOneof() != nil {
				innerPath = path
			}
			if field, value, found = invalidString(fd.Message(), v, innerPath, depth-1); found {
				return field, value, true
			}
		}
	}
	return "", nil, false
}

// invalidJSON makes a best-effort guess at the key and value that contain invalid UTF-8 in b.
func invalidJSON(b []byte) (field string, value []byte) {
	at := 0
	for at < len(b) {
		r, n := utf8.DecodeRune(b[at:])
		if r == utf8.RuneError && n == 1 {
			break
		}
		at += n
	}
	field = "message"
	start := bytes.LastIndexByte(b[:at], '"') + 1
	if colon := bytes.LastIndexByte(b[:start], ':'); colon >= 0 {
		if end := bytes.LastIndexByte(b[:colon], '"'); end >= 0 {
			if open := bytes.LastIndexByte(b[:end], '"'); open >= 0 {
				field = string(b[open+1 : end])
			}
		}
	}
	value = b[start:]
	if end := bytes.IndexByte(value, '"'); end >= 0 {
		value = value[:end]
	}
	return field, value
}
