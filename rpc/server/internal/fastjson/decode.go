package fastjson

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strconv"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
)

// decoder reads one JSON text. Its methods report whether they succeeded.
type decoder struct {
	jsontext.Decoder
	text bytes.Buffer
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// skipNameCheck turns off the tokenizer's search for duplicate names. The decoder detects duplicates itself, because
// the same field could appear once under its JSON name and once under its Protobuf name.
var skipNameCheck = jsontext.AllowDuplicateNames(true)

// Unmarshal decodes b into m, which must be empty. If it returns false, m may be partly set. The decoded message shares
// no memory with b.
func (c *Codec) Unmarshal(b []byte, m proto.Message) bool {
	msg := m.ProtoReflect()
	p := c.plans[msg.Descriptor()]
	if p == nil {
		return false
	}
	d, _ := decoders.Get().(*decoder)
	defer decoders.Put(d)
	d.text = *bytes.NewBuffer(b)
	d.Reset(&d.text, skipNameCheck)
	if !d.message(p, msg) {
		return false
	}
	_, err := d.ReadToken()
	return errors.Is(err, io.EOF)
}

// expect reads a token of the given kind.
func (d *decoder) expect(k jsontext.Kind) bool {
	t, err := d.ReadToken()
	return err == nil && t.Kind() == k
}

func (d *decoder) message(p *plan, msg protoreflect.Message) bool {
	if !d.expect('{') {
		return false
	}
	var seen uint64 // the bits of the fields read so far
	for d.PeekKind() == '"' {
		name, _ := d.ReadValue() // after an error, name is nil and matches no field
		f := p.byName[string(name)]
		if f == nil || f.kind == kindUnsupported || seen&f.bit != 0 || !d.field(f, msg) {
			return false
		}
		seen |= f.bit
	}
	return d.expect('}')
}

func (d *decoder) field(f *field, msg protoreflect.Message) bool {
	switch oneof := f.desc.ContainingOneof(); {
	case d.PeekKind() == 'n': // null leaves the field unset
		return d.expect('n')
	case oneof != nil && msg.WhichOneof(oneof) != nil:
		return false
	case f.isList:
		return d.list(f, msg.Mutable(f.desc).List())
	case f.isMap:
		return d.entries(f, msg.Mutable(f.desc).Map())
	}
	v, ok := d.value(f, func() protoreflect.Value { return msg.NewField(f.desc) })
	if ok {
		msg.Set(f.desc, v)
	}
	return ok
}

func (d *decoder) list(f *field, list protoreflect.List) bool {
	if !d.expect('[') {
		return false
	}
	for d.PeekKind() != ']' {
		v, ok := d.value(f, list.NewElement)
		if !ok {
			return false
		}
		list.Append(v)
	}
	return d.expect(']')
}

func (d *decoder) entries(f *field, m protoreflect.Map) bool {
	if !d.expect('{') {
		return false
	}
	for d.PeekKind() == '"' {
		name, err := d.ReadToken()
		if err != nil {
			return false
		}
		key := protoreflect.ValueOfString(name.String()).MapKey()
		v, ok := d.value(f, m.NewValue)
		if !ok || m.Has(key) {
			return false
		}
		m.Set(key, v)
	}
	return d.expect('}')
}

// value reads one value of f. newMessage returns an empty message of the field's type.
func (d *decoder) value(f *field, newMessage func() protoreflect.Value) (protoreflect.Value, bool) {
	switch f.kind {
	case kindMessage:
		v := newMessage()
		return v, d.message(f.message, v.Message())
	case kindString:
		if t, err := d.ReadToken(); err == nil && t.Kind() == '"' {
			return protoreflect.ValueOfString(t.String()), true
		}
	default:
		if raw, err := d.ReadValue(); err == nil {
			return f.scalar(raw)
		}
	}
	return protoreflect.Value{}, false
}

// scalar converts a JSON value. It returns false for negative numbers, fractions, exponents, escapes, enum numbers and
// timestamps.
func (f *field) scalar(raw []byte) (protoreflect.Value, bool) {
	text, quoted := raw, raw[0] == '"'
	if quoted {
		text = raw[1 : len(raw)-1]
	}
	switch f.kind {
	case kindBool:
		return protoreflect.ValueOfBool(string(raw) == "true"), string(raw) == "true" || string(raw) == "false"
	case kindInt32:
		n, ok := parseNonNegative(text)
		return protoreflect.ValueOfInt32(int32(n)), ok && n <= math.MaxInt32
	case kindUint32:
		n, ok := parseNonNegative(text)
		return protoreflect.ValueOfUint32(uint32(n)), ok && n <= math.MaxUint32
	case kindInt64:
		n, ok := parseNonNegative(text)
		return protoreflect.ValueOfInt64(n), ok
	case kindUint64:
		n, ok := parseNonNegative(text)
		return protoreflect.ValueOfUint64(uint64(n)), ok
	case kindEnum:
		if value := f.enum.ByName(protoreflect.Name(text)); value != nil && quoted {
			return protoreflect.ValueOfEnum(value.Number()), true
		}
	case kindDuration:
		seconds, hasUnit := bytes.CutSuffix(text, []byte("s"))
		n, ok := parseNonNegative(seconds)
		d := &durationpb.Duration{Seconds: n}
		return protoreflect.ValueOfMessage(d.ProtoReflect()), ok && hasUnit && d.IsValid()
	default:
	}
	return protoreflect.Value{}, false
}

// parseNonNegative parses a decimal number without sign or leading zeros.
func parseNonNegative(text []byte) (int64, bool) {
	n, err := strconv.ParseInt(string(text), 10, 64)
	return n, err == nil && (len(text) == 1 || text[0] >= '1')
}
