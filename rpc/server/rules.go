package server

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
)

// rules holds the schema's buf.validate rules by message name. The schema uses only simple bounds, so this file checks
// them directly; the protovalidate library and its expression evaluator would make a clean build about 10% slower.
type rules map[protoreflect.FullName]*messageRules

type messageRules struct {
	fields []*fieldRule
	// requiredOneofs are the oneofs that must have a field set.
	requiredOneofs []protoreflect.OneofDescriptor
}

// fieldRule bounds a field, or each item of a list.
type fieldRule struct {
	field       protoreflect.FieldDescriptor
	required    bool // the field must be set
	ignored     bool // the items or nested message are not validated
	definedOnly bool // an enum value must be defined in the schema
	// lower and upper bound a number, a duration in nanoseconds or an item count. For strings, lower counts characters and
	// upper counts bytes.
	lower, upper int64
	enumValues   []int32       // allowed enum values; empty means no such restriction
	item         *fieldRule    // rule for list items, or nil
	nested       *messageRules // rules for a message value, or for the values of a map; or nil
}

var durationType = new(durationpb.Duration).ProtoReflect().Descriptor()

// requestRules loads the rules once, for all servers of the process.
var requestRules = sync.OnceValues(newRules)

// newRules loads the rules of all request messages. An unsupported rule is an error, so that it fails startup instead
// of being ignored.
func newRules() (rules, error) {
	byName := rules{}
	for _, name := range services {
		d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name))
		if err != nil {
			return nil, err
		}
		service, _ := d.(protoreflect.ServiceDescriptor)
		for i := range service.Methods().Len() {
			if _, err := byName.load(service.Methods().Get(i).Input()); err != nil {
				return nil, err
			}
		}
	}
	return byName, nil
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
			m.requiredOneofs = append(m.requiredOneofs, o)
		}
	}
	for i := range md.Fields().Len() {
		fd := md.Fields().Get(i)
		f := &fieldRule{field: fd, lower: math.MinInt64, upper: math.MaxInt64}
		valueRule := f
		if fd.IsList() {
			f.item = &fieldRule{field: fd, lower: math.MinInt64, upper: math.MaxInt64}
			valueRule = f.item
		}
		schemaRules, _ := proto.GetExtension(fd.Options(), validate.E_Field).(*validate.FieldRules)
		err := f.read(schemaRules.ProtoReflect())
		inner := fd.Message()
		if fd.IsMap() {
			inner = fd.MapValue().Message()
		}
		if err == nil && inner != nil && inner.ParentFile().Package() == md.ParentFile().Package() && !valueRule.ignored {
			valueRule.nested, err = all.load(inner)
		}
		if err != nil {
			return nil, err
		}
		m.fields = append(m.fields, f)
	}
	return m, nil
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
			f.lower = numberOf(v) + 1
		case "gte", "min_len", "min_items":
			f.lower = numberOf(v)
		case "lte", "max_bytes", "max_items", "max_pairs":
			f.upper = numberOf(v)
		case "defined_only":
			f.definedOnly = v.Bool()
		case "in":
			for i := range v.List().Len() {
				f.enumValues = append(f.enumValues, int32(numberOf(v.List().Get(i))))
			}
		default:
			err = fmt.Errorf("%s has the unsupported rule %s", f.field.FullName(), rule.FullName())
		}
		return err == nil
	})
	return err
}

// numberOf returns v as an integer, with durations in nanoseconds. It returns 0 for other types.
func numberOf(v protoreflect.Value) int64 {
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

// check returns a rejection for the first rule that m violates, or nil.
func (all rules) check(m proto.Message) *ledger.Rejection {
	if r := all[m.ProtoReflect().Descriptor().FullName()]; r != nil {
		return r.check(m.ProtoReflect())
	}
	return nil
}

func (m *messageRules) check(msg protoreflect.Message) *ledger.Rejection {
	for _, o := range m.requiredOneofs {
		if msg.WhichOneof(o) == nil {
			var names []string
			for i := range o.Fields().Len() {
				names = append(names, string(o.Fields().Get(i).Name()))
			}
			return invalidArgument(string(o.Name()), "unset", "is required", strings.Join(names, ", "))
		}
	}
	for _, f := range m.fields {
		switch {
		case msg.Has(f.field) || !f.required && !f.field.HasPresence():
			if r := f.check(msg.Get(f.field)); r != nil {
				return r
			}
		case f.required && f.field.Message() == durationType:
			return invalidArgument(string(f.field.Name()), "unset", "is required", `more than 0s; in JSON as seconds, such as "900s"`)
		case f.required:
			return invalidArgument(string(f.field.Name()), "unset", "is required", "must be set")
		}
	}
	return nil
}

func invalidArgument(field, value, message, limit string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.InvalidArgument, Field: field, Value: value, Message: message, Limit: limit}
}

// check validates v recursively.
func (f *fieldRule) check(v protoreflect.Value) *ledger.Rejection {
	name := string(f.field.Name())
	if message, limit := f.violation(v); message != "" {
		if (f.holdsCouponCode() || name == "code_id") && v.String() != "" { // never quote a secret
			return invalidArgument(name, fmt.Sprintf("of %d bytes", len(v.String())), message, limit)
		}
		return invalidArgument(name, valueText(f.field, v), message, limit)
	}
	if f.item != nil && !f.item.ignored {
		for i := range v.List().Len() {
			if r := f.item.check(v.List().Get(i)); r != nil {
				r.Field = fmt.Sprintf("%s[%d]%s", name, i, strings.TrimPrefix(r.Field, name))
				return r
			}
		}
	}
	if f.nested != nil && f.field.IsMap() {
		return f.checkValues(v.Map())
	}
	if f.nested != nil {
		if r := f.nested.check(v.Message()); r != nil {
			r.Field = name + "." + r.Field
			return r
		}
	}
	return nil
}

// checkValues validates the messages in a map. If there are several violations, it returns the one whose field name
// sorts first.
func (f *fieldRule) checkValues(m protoreflect.Map) (first *ledger.Rejection) {
	m.Range(func(key protoreflect.MapKey, v protoreflect.Value) bool {
		if r := f.nested.check(v.Message()); r != nil {
			r.Field = fmt.Sprintf("%s[%s].%s", f.field.Name(), ledger.Excerpt(key.String()), r.Field)
			if first == nil || r.Field < first.Field {
				first = r
			}
		}
		return true
	})
	return first
}

// violation describes how v violates the rule and what is allowed. It returns empty strings if v is valid.
func (f *fieldRule) violation(v protoreflect.Value) (message, limit string) {
	switch {
	case f.item != nil:
		return f.countViolation(v.List().Len())
	case f.field.IsMap():
		return f.countViolation(v.Map().Len())
	case f.field.Kind() == protoreflect.StringKind:
		return f.stringViolation(v.String())
	case f.field.Kind() == protoreflect.EnumKind:
		if f.definedOnly && f.field.Enum().Values().ByNumber(v.Enum()) == nil || len(f.enumValues) > 0 && !slices.Contains(f.enumValues, int32(v.Enum())) {
			return "is unknown", codec.EnumNames(f.field.Enum(), f.enumValues)
		}
		return "", ""
	}
	n := numberOf(v)
	switch {
	case f.lower <= n && n <= f.upper:
		return "", ""
	case n < f.lower && f.lower == 1:
		message = "must be positive"
	case n < f.lower && f.lower == 0:
		message = "is negative"
	default:
		message = "is out of range"
	}
	return message, f.rangeText()
}

func (f *fieldRule) countViolation(n int) (message, limit string) {
	switch {
	case int64(n) < f.lower:
		return "must not be empty", fmt.Sprintf("%d to %d", f.lower, f.upper)
	case int64(n) > f.upper:
		return "exceeds the maximum count", fmt.Sprint(f.upper)
	}
	return "", ""
}

func (f *fieldRule) stringViolation(s string) (message, limit string) {
	switch {
	case int64(len(s)) > f.upper && f.holdsCouponCode():
		_, r := coupon.Canonical("", s) // it also states the lower limit, which applies without spaces and dashes
		return r.Message, r.Limit
	case int64(len(s)) > f.upper:
		return "is too long", fmt.Sprintf("%d bytes", f.upper)
	case int64(utf8.RuneCountInString(s)) >= f.lower:
		return "", ""
	case s == "":
		message = "must not be empty"
	default:
		message = "is too short"
	}
	return message, fmt.Sprintf("%d to %d bytes", f.lower, f.upper)
}

// holdsCouponCode reports whether the field is the text of a coupon code. The code of a payment is its channel's status.
func (f *fieldRule) holdsCouponCode() bool {
	return f.field.Name() == "code" && f.upper >= coupon.MaxTextBytes && f.field.Parent().Name() != "ReportPaymentRequest"
}

// rangeText describes the allowed range of a number or duration.
func (f *fieldRule) rangeText() string {
	switch {
	case f.field.FullName() == "coffer.v1.CreateBudgetRequest.buckets":
		return fmt.Sprintf("1 to %d; 0 means 1", f.upper)
	case strings.HasSuffix(string(f.field.Name()), "_minor"):
		return fmt.Sprintf("%d to %d minor units", f.lower, f.upper)
	case f.field.Kind() != protoreflect.MessageKind && f.upper == math.MaxInt64:
		return fmt.Sprintf("%d or more", f.lower)
	case f.field.Kind() != protoreflect.MessageKind:
		return fmt.Sprintf("%d to %d", max(0, f.lower), f.upper)
	case f.upper < math.MaxInt64:
		return fmt.Sprintf("%s to %s", time.Duration(f.lower), time.Duration(f.upper))
	case f.lower == 1:
		return "more than 0s"
	}
	return fmt.Sprintf("%s or more", time.Duration(f.lower))
}
