package codec

import (
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/internal/structs"
)

// Shapes finds the fields that the binary decoder has set aside, because the schema lacks them. The JSON decoder rejects
// those itself. Once loaded, Shapes is safe for concurrent use.
type Shapes map[protoreflect.FullName]*shape

// shape says where the struct of a message has its unknown fields, and its nested messages.
type shape struct {
	unknown int
	nested  []nestedField
}

type nestedField struct {
	field protoreflect.FieldDescriptor
	place structs.Field
	shape *shape
}

// itemized has the lists whose items are calls of their own, which a client may have combined. Their handlers check each
// item, so that one cannot fail the rest.
var itemized = map[protoreflect.FullName]bool{
	"coffer.v1.ExecuteRequest.commands": true, "coffer.v1.ExecuteRequest.price_carts": true, "coffer.v1.ExecuteRequest.hold_carts": true,
	"coffer.v1.CheckCodesRequest.checks": true, "coffer.v1.ClaimCodesRequest.claims": true,
}

// Load adds the shapes of a message and of its nested messages.
func (all Shapes) Load(md protoreflect.MessageDescriptor) error {
	if all[md.FullName()] != nil {
		return nil
	}

	messageType, err := protoregistry.GlobalTypes.FindMessageByName(md.FullName())
	if err != nil {
		return fmt.Errorf("find the struct of %s: %w", md.FullName(), err)
	}
	unknown, found := reflect.TypeOf(messageType.Zero().Interface()).Elem().FieldByName("unknownFields")
	if !found {
		return fmt.Errorf("the struct of %s keeps no unknown fields", md.FullName())
	}

	s := &shape{unknown: unknown.Index[0]}
	all[md.FullName()] = s // register first, because fields may refer to this message
	for i := range md.Fields().Len() {
		if err := all.loadField(s, md.Fields().Get(i)); err != nil {
			return err
		}
	}
	return nil
}

func (all Shapes) loadField(s *shape, fd protoreflect.FieldDescriptor) error {
	inner := fd.Message()
	if fd.IsMap() {
		inner = fd.MapValue().Message()
	}
	if inner == nil {
		return nil
	}

	if err := all.Load(inner); err != nil || itemized[fd.FullName()] {
		return err
	}
	place, err := structs.Find(fd)
	s.nested = append(s.nested, nestedField{fd, place, all[inner.FullName()]})
	return err
}

// Check rejects a message that has an unknown field at any depth. It allocates nothing for a valid one without a map of
// messages.
func (all Shapes) Check(m proto.Message) *ledger.Rejection {
	if s := all[m.ProtoReflect().Descriptor().FullName()]; s != nil {
		return s.check(reflect.ValueOf(m))
	}
	return nil
}

func (s *shape) check(message reflect.Value) *ledger.Rejection {
	msg := structs.Of(message)
	if msg.Field(s.unknown).Len() > 0 {
		m, _ := reflect.TypeAssert[proto.Message](message)
		return unknownField(m.ProtoReflect())
	}

	for i := range s.nested {
		if v, isPresent := s.nested[i].place.Get(msg); isPresent {
			if r := s.nested[i].check(v); r != nil {
				return r
			}
		}
	}
	return nil
}

func (f *nestedField) check(v reflect.Value) *ledger.Rejection {
	switch v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			if r := f.shape.check(v.Index(i)); r != nil {
				return within(fmt.Sprintf("%s[%d]", f.field.Name(), i), r)
			}
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			if r := f.shape.check(entry.Value()); r != nil {
				return within(fmt.Sprintf("%s[%s]", f.field.Name(), ledger.Excerpt(fmt.Sprint(entry.Key()))), r)
			}
		}
	default:
		if r := f.shape.check(v); r != nil {
			return within(string(f.field.Name()), r)
		}
	}
	return nil
}

func within(parent string, r *ledger.Rejection) *ledger.Rejection {
	r.Field = parent + "." + r.Field
	return r
}

// unknownField returns the rejection for the first unknown field of m. Binary Protobuf has only its number.
func unknownField(m protoreflect.Message) *ledger.Rejection {
	md := m.Descriptor()
	number, _, _ := protowire.ConsumeTag(m.GetUnknown())
	r := &ledger.Rejection{Code: ledger.InvalidArgument}

	switch known := md.Fields().ByNumber(number); {
	case known != nil:
		r.Field, r.Message = string(known.Name()), "has the wrong type for "+string(md.FullName())
		r.Instead = "generate the client from this server's schema"
	case md.ReservedRanges().Has(number):
		r.Field, r.Message = retiredNames(md), "is retired, and no longer a field of "+string(md.FullName())
		r.Instead = "leave it out"
	default:
		r.Field, r.Message = fmt.Sprint("#", number), "is not a field of "+string(md.FullName())+" on this server"
		r.Instead = "upgrade the servers before their clients, or leave the newer field out"
	}
	return r
}

// retiredNames returns the names that a message has retired. The schema does not say which had which number.
func retiredNames(md protoreflect.MessageDescriptor) string {
	var names []string
	for i := range md.ReservedNames().Len() {
		names = append(names, string(md.ReservedNames().Get(i)))
	}
	return strings.Join(names, " or ")
}
