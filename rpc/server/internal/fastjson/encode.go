package fastjson

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/rpc/server/internal/structs"
)

// Append appends the JSON form of m to b, without white space. If ok is false, the result must be discarded.
func (c *Codec) Append(b []byte, m proto.Message) (_ []byte, ok bool) {
	if p := c.plans[reflect.TypeOf(m)]; p != nil {
		return p.append(b, structs.Of(reflect.ValueOf(m)))
	}
	return b, false
}

func (p *plan) append(b []byte, msg reflect.Value) (_ []byte, ok bool) {
	b = append(b, '{')
	for i := range p.fields {
		f := &p.fields[i]
		v, isPresent := f.Get(msg)
		if !isPresent {
			continue
		}

		b = append(b, f.label...)
		switch {
		case f.isList:
			b, ok = f.appendList(b, v)
		case f.isMap:
			b, ok = f.appendMap(b, v)
		default:
			b, ok = f.appendValue(b, v)
		}
		if !ok {
			return b, false
		}
		b = append(b, ',')
	}
	return closeWith(b, '}'), true
}

// closeWith ends an object or array, replacing the comma after its last element.
func closeWith(b []byte, delimiter byte) []byte {
	if b[len(b)-1] == ',' {
		b = b[:len(b)-1]
	}
	return append(b, delimiter)
}

func (f *field) appendList(b []byte, list reflect.Value) (_ []byte, ok bool) {
	b = append(b, '[')
	for i := range list.Len() {
		if b, ok = f.appendValue(b, list.Index(i)); !ok {
			return b, false
		}
		b = append(b, ',')
	}
	return closeWith(b, ']'), true
}

func (f *field) appendMap(b []byte, m reflect.Value) (_ []byte, ok bool) {
	if m.Len() > 0 && f.kind == kindUnsupported { // its keys may be no strings
		return b, false
	}

	keys := m.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })

	b = append(b, '{')
	for _, key := range keys {
		if b, ok = appendString(b, key.String()); !ok {
			return b, false
		}
		if b, ok = f.appendValue(append(b, ':'), m.MapIndex(key)); !ok {
			return b, false
		}
		b = append(b, ',')
	}
	return closeWith(b, '}'), true
}

func (f *field) appendValue(b []byte, v reflect.Value) (_ []byte, ok bool) {
	switch f.kind {
	case kindString:
		return appendString(b, v.String())
	case kindBool:
		return strconv.AppendBool(b, v.Bool()), true
	case kindInt32:
		return strconv.AppendInt(b, v.Int(), 10), true
	case kindUint32:
		return strconv.AppendUint(b, v.Uint(), 10), true
	case kindInt64:
		return append(strconv.AppendInt(append(b, '"'), v.Int(), 10), '"'), true
	case kindUint64:
		return append(strconv.AppendUint(append(b, '"'), v.Uint(), 10), '"'), true
	case kindDouble:
		if x := v.Float(); needsNoExponent(x) {
			return strconv.AppendFloat(b, x, 'f', -1, 64), true
		}
	case kindEnum:
		if value := f.enum.ByNumber(protoreflect.EnumNumber(v.Int())); value != nil {
			return appendString(b, string(value.Name()))
		}
	case kindDuration:
		if d, _ := v.Interface().(*durationpb.Duration); d.IsValid() && d.GetSeconds() >= 0 && d.GetNanos() >= 0 {
			b = strconv.AppendInt(append(b, '"'), d.GetSeconds(), 10)
			return append(appendFraction(b, d.GetNanos()), `s"`...), true
		}
	case kindTimestamp:
		if t, _ := v.Interface().(*timestamppb.Timestamp); t.IsValid() {
			b = t.AsTime().AppendFormat(append(b, '"'), time.RFC3339)
			return append(appendFraction(b[:len(b)-len("Z")], t.GetNanos()), `Z"`...), true
		}
	case kindMessage:
		return f.message.append(b, structs.Of(v))
	case kindUnsupported:
	}
	return b, false
}

// needsNoExponent reports whether protojson writes x as a plain decimal.
func needsNoExponent(x float64) bool { return x == 0 || 1e-6 <= math.Abs(x) && math.Abs(x) < 1e21 }

func appendString(b []byte, s string) (_ []byte, ok bool) {
	b, err := jsontext.AppendQuote(b, s)
	return b, err == nil
}

// appendFraction appends nanoseconds as a decimal fraction of 0, 3, 6 or 9 digits.
func appendFraction(b []byte, nanos int32) []byte {
	if nanos == 0 {
		return b
	}
	padded := int64(time.Second) + int64(nanos) // the leading 1 becomes the decimal point
	for padded%1000 == 0 {
		padded /= 1000
	}
	point := len(b)
	b = strconv.AppendInt(b, padded, 10)
	b[point] = '.'
	return b
}
