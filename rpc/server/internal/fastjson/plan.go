// Package fastjson encodes and decodes the common forms of Protobuf JSON several times faster than protojson, by
// resolving each message's fields once instead of on every call, and by using its struct directly.
//
// The package is only a fast path. It reports no errors: for invalid or unusual input it returns false, and the caller
// falls back to protojson. For all other input, the result is the same as that of protojson with the options
// UseProtoNames and EmitDefaultValues, and without DiscardUnknown.
package fastjson

import (
	"reflect"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/rpc/server/internal/structs"
)

// Codec handles a fixed set of messages. It is safe for concurrent use.
type Codec struct {
	// plans has each plan under the type of a pointer to its message.
	plans map[reflect.Type]*plan
}

// plan describes the JSON form of a message.
type plan struct {
	fields []field // in declaration order
}

// field describes the JSON form of a field.
type field struct {
	structs.Field
	// name is that of the schema, and jsonName its camel-case form.
	name, jsonName string
	// label is the quoted name and a colon.
	label string
	// kind, enum and message describe the value, or each value of a list or map.
	kind    kind
	enum    protoreflect.EnumValueDescriptors
	message *plan

	isList, isMap bool
}

// kind is the JSON form of a value.
type kind uint8

const (
	kindUnsupported kind = iota
	kindString
	kindBool
	kindInt32
	kindUint32
	kindInt64
	kindUint64
	kindDouble
	kindEnum
	kindDuration
	kindTimestamp
	kindMessage
)

var scalarKinds = map[protoreflect.Kind]kind{
	protoreflect.StringKind: kindString, protoreflect.BoolKind: kindBool, protoreflect.Int32Kind: kindInt32,
	protoreflect.Uint32Kind: kindUint32, protoreflect.Int64Kind: kindInt64, protoreflect.Uint64Kind: kindUint64,
	protoreflect.DoubleKind: kindDouble,
}

var timeKinds = map[protoreflect.FullName]kind{"google.protobuf.Duration": kindDuration, "google.protobuf.Timestamp": kindTimestamp}

// maxFields is the number of fields of which the decoder can note that it has read them.
const maxFields = 64

// New returns a Codec for the requests and responses of proto3 services.
func New(services ...protoreflect.ServiceDescriptor) *Codec {
	c := &Codec{plans: map[reflect.Type]*plan{}}
	for _, s := range services {
		for i := range s.Methods().Len() {
			c.planOf(s.Methods().Get(i).Input())
			c.planOf(s.Methods().Get(i).Output())
		}
	}
	return c
}

// isWellKnown reports whether d is one of Protobuf's own types, most of which have a special JSON form.
func isWellKnown(d protoreflect.Descriptor) bool {
	return d.ParentFile().Package() == "google.protobuf"
}

// planOf builds and caches the plans of a message and its nested messages. It returns nil for an unsupported message.
func (c *Codec) planOf(md protoreflect.MessageDescriptor) *plan {
	messageType, err := protoregistry.GlobalTypes.FindMessageByName(md.FullName())
	if err != nil || isWellKnown(md) || md.Fields().Len() > maxFields {
		return nil
	}

	pointer := reflect.TypeOf(messageType.Zero().Interface())
	if p := c.plans[pointer]; p != nil {
		return p
	}

	p := &plan{fields: make([]field, md.Fields().Len())}
	for i := range p.fields {
		if p.fields[i].Field, err = structs.Find(md.Fields().Get(i)); err != nil {
			return nil
		}
	}

	c.plans[pointer] = p // register first, because fields may refer to this message
	for i := range p.fields {
		fd, f := md.Fields().Get(i), &p.fields[i]
		f.name, f.jsonName, f.isList, f.isMap = string(fd.Name()), fd.JSONName(), fd.IsList(), fd.IsMap()
		f.label = `"` + f.name + `":`
		if !f.isMap {
			c.describeValue(f, fd)
		} else if fd.MapKey().Kind() == protoreflect.StringKind {
			c.describeValue(f, fd.MapValue())
		}
	}
	return p
}

// find returns the position of the field with a name, or -1. Callers tend to keep the schema's order, so it begins after the
// position of their previous field.
func (p *plan) find(name []byte, previous int) int {
	i := previous
	for range p.fields {
		if i++; i == len(p.fields) {
			i = 0
		}
		if f := &p.fields[i]; f.name == string(name) || f.jsonName == string(name) {
			return i
		}
	}
	return -1
}

// describeValue sets the kind of f from the descriptor of its values.
func (c *Codec) describeValue(f *field, value protoreflect.FieldDescriptor) {
	f.kind = scalarKinds[value.Kind()]
	if e := value.Enum(); e != nil && !isWellKnown(e) {
		f.kind, f.enum = kindEnum, e.Values()
	}
	if md := value.Message(); md != nil {
		f.kind = timeKinds[md.FullName()]
		if f.message = c.planOf(md); f.message != nil {
			f.kind = kindMessage
		}
	}
}
