package fastjson

import (
	"bytes"
	"reflect"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/rpc/server/internal/structs"
)

const (
	// maxDepth bounds the recursion for a message that can contain itself.
	maxDepth = 16
	// usualItems is the room with which a list begins.
	usualItems = 4
)

// decoder reads one JSON text. Its methods report whether they succeeded.
type decoder struct {
	scanner
	depth int
}

// Unmarshal decodes b into m, which must be empty. If it returns false, m may be partly set. The decoded message shares
// no memory with b.
func (c *Codec) Unmarshal(b []byte, m proto.Message) bool {
	p := c.plans[reflect.TypeOf(m)]
	if p == nil {
		return false
	}

	d := decoder{scanner: scanner{text: b}}
	return d.message(p, reflect.ValueOf(m).Elem()) && d.isAtEnd()
}

// sequence reads an object or an array, and calls readItem for each of its members or elements.
func (d *decoder) sequence(opening, closing byte, readItem func() bool) bool {
	if !d.skip(opening) {
		return false
	}
	if d.skip(closing) {
		return true
	}

	for readItem() {
		if !d.skip(',') {
			return d.skip(closing)
		}
	}
	return false
}

// name reads the name of a member, and its colon.
func (d *decoder) name() (name []byte, ok bool) {
	name, ok = d.quoted()
	return name, ok && d.skip(':')
}

func (d *decoder) message(p *plan, msg reflect.Value) bool {
	if d.depth == maxDepth {
		return false
	}

	// seen has a bit for each field, because a field may be repeated under its other name.
	seen, i := uint64(0), -1

	d.depth++
	ok := d.sequence('{', '}', func() bool {
		name, ok := d.name()
		if i = p.find(name, i); !ok || i < 0 || seen&(1<<i) != 0 {
			return false
		}

		seen |= 1 << i
		return d.field(&p.fields[i], msg)
	})
	d.depth--
	return ok
}

func (d *decoder) field(f *field, msg reflect.Value) bool {
	if f.kind == kindUnsupported {
		return false
	}
	if d.skipWord("null") { // it leaves the field unset
		return true
	}

	switch v, ok := f.Add(msg); {
	case !ok:
		return false
	case f.isList && f.kind == kindString:
		return d.strings(v)
	case f.isList:
		return d.list(f, v)
	case f.isMap:
		return d.entries(f, v)
	default:
		return d.value(f, v)
	}
}

// strings is list for the tags and the codes of a cart. It allocates the list once, and with its final size.
func (d *decoder) strings(list reflect.Value) bool {
	read := make([]string, 0, 4*usualItems)
	ok := d.sequence('[', ']', func() bool {
		content, ok := d.quoted()
		read = append(read, string(content))
		return ok
	})

	if target, _ := list.Addr().Interface().(*[]string); len(read) > 0 {
		*target = make([]string, len(read))
		copy(*target, read)
	}
	return ok
}

func (d *decoder) list(f *field, list reflect.Value) bool {
	return d.sequence('[', ']', func() bool {
		n := list.Len()
		if n == list.Cap() {
			list.Grow(usualItems)
		}

		list.SetLen(n + 1)
		return d.value(f, list.Index(n))
	})
}

func (d *decoder) entries(f *field, m reflect.Value) bool {
	m.Set(reflect.MakeMap(m.Type()))
	key, value := reflect.New(m.Type().Key()).Elem(), reflect.New(m.Type().Elem()).Elem()

	return d.sequence('{', '}', func() bool {
		name, ok := d.name()
		if !ok || !d.value(f, value) {
			return false
		}

		before := m.Len()
		key.SetString(string(name))
		m.SetMapIndex(key, value)

		isNewKey := m.Len() > before
		return isNewKey
	})
}

// value reads one value of f into v. It declines exponents and the numbers of enums.
func (d *decoder) value(f *field, v reflect.Value) bool {
	switch f.kind {
	case kindString:
		content, ok := d.quoted()
		v.SetString(string(content))
		return ok
	case kindBool:
		v.SetBool(d.skipWord("true"))
		return v.Bool() || d.skipWord("false")
	case kindInt32, kindInt64:
		n, ok := parseInteger(d.number())
		v.SetInt(n)
		return ok && !v.OverflowInt(n)
	case kindUint32, kindUint64:
		n, ok := parseNatural(d.number())
		v.SetUint(n)
		return ok && !v.OverflowUint(n)
	case kindDouble:
		x, ok := parseDouble(d.number())
		v.SetFloat(x)
		return ok
	case kindEnum:
		return d.enum(f, v)
	case kindDuration, kindTimestamp:
		return d.time(v)
	case kindMessage:
		return d.message(f.message, structs.Allocate(v))
	default:
		return false
	}
}

func (d *decoder) enum(f *field, v reflect.Value) bool {
	name, ok := d.quoted()
	value := f.enum.ByName(protoreflect.Name(name))
	if !ok || value == nil {
		return false
	}

	v.SetInt(int64(value.Number()))
	return true
}

// time reads a duration or a timestamp. Except for whole seconds, it passes the one string to protojson.
func (d *decoder) time(v reflect.Value) bool {
	start := d.at
	content, ok := d.quoted()
	if !ok {
		return false
	}

	m, _ := structs.Allocate(v).Addr().Interface().(proto.Message)
	if duration, isDuration := m.(*durationpb.Duration); isDuration {
		seconds, hasUnit := bytes.CutSuffix(content, []byte("s"))
		if n, isWhole := parseNatural(seconds); isWhole && hasUnit {
			duration.Seconds = int64(n)
			return duration.IsValid() && duration.GetSeconds() >= 0
		}
	}
	return protojson.Unmarshal(d.text[start:d.at], m) == nil
}
