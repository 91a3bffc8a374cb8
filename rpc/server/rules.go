package server

import (
	"fmt"
	"math"
	"sync"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/rpc/server/internal/structs"
)

// rules holds the schema's buf.validate rules by message name. The schema uses only simple bounds, so rules_check.go checks
// them directly; the protovalidate library and its expression evaluator would make a clean build about 10% slower.
type rules map[protoreflect.FullName]*messageRules

type messageRules struct {
	// fields has only those that some value can violate.
	fields []*fieldRule
	// requiredOneofs are the oneofs that must have a field set.
	requiredOneofs []oneofRule
}

// oneofRule requires one of its members.
type oneofRule struct {
	oneof   protoreflect.OneofDescriptor
	members []structs.Field
}

// fieldRule bounds a field, or each item of a list.
type fieldRule struct {
	field       protoreflect.FieldDescriptor
	place       structs.Field
	required    bool // the field must be set
	ignored     bool // the items or nested message are not validated
	definedOnly bool // an enum value must be defined in the schema
	// lower and upper bound a number, a duration in nanoseconds or an item count. For strings, lower counts characters and
	// upper counts bytes.
	lower, upper int64
	enumValues   []int32       // allowed enum values; empty means no such restriction
	item         *fieldRule    // rule for list items, or nil if they need no check
	nested       *messageRules // rules for a message value, or for the values of a map; or nil
}

// requestRules loads the rules once, for all servers of the process.
var requestRules = sync.OnceValues(newRules)

// newRules loads the rules of all request messages. An unsupported rule is an error, so that it fails startup instead
// of being ignored.
func newRules() (rules, error) {
	byName := rules{}
	return byName, eachRequest(func(md protoreflect.MessageDescriptor) error {
		_, err := byName.load(md)
		return err
	})
}

// requestShapes loads the shapes of all request messages once, for all servers of the process.
var requestShapes = sync.OnceValues(func() (codec.Shapes, error) {
	shapes := codec.Shapes{}
	return shapes, eachRequest(shapes.Load)
})

// eachRequest visits the request message of each call.
func eachRequest(visit func(protoreflect.MessageDescriptor) error) error {
	for _, name := range services {
		d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name))
		if err != nil {
			return err
		}
		service, _ := d.(protoreflect.ServiceDescriptor)
		for i := range service.Methods().Len() {
			if err := visit(service.Methods().Get(i).Input()); err != nil {
				return err
			}
		}
	}
	return nil
}

// load reads the rules of a message and its nested messages from the schema, and caches them.
func (all rules) load(md protoreflect.MessageDescriptor) (*messageRules, error) {
	if m := all[md.FullName()]; m != nil {
		return m, nil
	}
	if proto.HasExtension(md.Options(), validate.E_Message) {
		return nil, fmt.Errorf("%s has message-level rules, which are not supported", md.FullName())
	}
	m := &messageRules{}
	all[md.FullName()] = m // register first, because fields may refer to this message
	for i := range md.Oneofs().Len() {
		o := md.Oneofs().Get(i)
		if r, _ := proto.GetExtension(o.Options(), validate.E_Oneof).(*validate.OneofRules); r.GetRequired() {
			rule, err := newOneofRule(o)
			if err != nil {
				return nil, err
			}
			m.requiredOneofs = append(m.requiredOneofs, rule)
		}
	}
	for i := range md.Fields().Len() {
		f, err := all.loadField(md.Fields().Get(i))
		if err != nil {
			return nil, err
		}
		if !f.allowsAll() {
			m.fields = append(m.fields, f)
		}
	}
	return m, nil
}

func newOneofRule(o protoreflect.OneofDescriptor) (oneofRule, error) {
	rule := oneofRule{oneof: o}
	for i := range o.Fields().Len() {
		place, err := structs.Find(o.Fields().Get(i))
		if err != nil {
			return rule, err
		}
		rule.members = append(rule.members, place)
	}
	return rule, nil
}

// loadField is load for one field.
func (all rules) loadField(fd protoreflect.FieldDescriptor) (f *fieldRule, err error) {
	f = &fieldRule{field: fd, lower: math.MinInt64, upper: math.MaxInt64}
	valueRule := f
	if fd.IsList() {
		f.item = new(*f)
		valueRule = f.item
	}

	schemaRules, _ := proto.GetExtension(fd.Options(), validate.E_Field).(*validate.FieldRules)
	if err := f.read(schemaRules.ProtoReflect()); err != nil {
		return nil, err
	}

	inner := fd.Message()
	if fd.IsMap() {
		inner = fd.MapValue().Message()
	}
	if inner != nil && inner.ParentFile().Package() == fd.ParentFile().Package() && !valueRule.ignored {
		if valueRule.nested, err = all.load(inner); err != nil {
			return nil, err
		}
	}

	if f.item != nil && (f.item.ignored || f.item.allowsAll()) {
		f.item = nil
	}
	f.place, err = structs.Find(fd)
	return f, err
}

// allowsAll reports whether no value can violate the rule.
func (f *fieldRule) allowsAll() bool {
	isBounded := f.lower != math.MinInt64 || f.upper != math.MaxInt64 || f.definedOnly || len(f.enumValues) > 0
	return !isBounded && !f.required && f.nested == nil && f.item == nil
}

// read copies a field's schema rules into f.
func (f *fieldRule) read(schemaRules protoreflect.Message) (err error) {
	schemaRules.Range(func(rule protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch rule.Name() {
		case "string", "int32", "int64", "uint32", "enum", "duration", "repeated", "map":
			err = f.read(v.Message())
		case "items":
			err = f.item.read(v.Message())
		case "required":
			f.required = v.Bool()
		case "ignore":
			f.ignored = v.Enum() == validate.Ignore_IGNORE_ALWAYS.Number()
		case "gt":
			f.lower = boundOf(v) + 1
		case "gte", "min_len", "min_items":
			f.lower = boundOf(v)
		case "lte", "max_bytes", "max_items", "max_pairs":
			f.upper = boundOf(v)
		case "defined_only":
			f.definedOnly = v.Bool()
		case "in":
			for i := range v.List().Len() {
				f.enumValues = append(f.enumValues, int32(boundOf(v.List().Get(i))))
			}
		default:
			err = fmt.Errorf("%s has the unsupported rule %s", f.field.FullName(), rule.FullName())
		}
		return err == nil
	})
	return err
}

// boundOf returns the value of a rule as an integer, with durations in nanoseconds.
func boundOf(v protoreflect.Value) int64 {
	switch n := v.Interface().(type) {
	case int64:
		return n
	case int32:
		return int64(n)
	case uint32:
		return int64(n)
	case uint64:
		return int64(n)
	case protoreflect.EnumNumber:
		return int64(n)
	case protoreflect.Message:
		if d, ok := n.Interface().(*durationpb.Duration); ok {
			return int64(d.AsDuration())
		}
	}
	return 0
}
