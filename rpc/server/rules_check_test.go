package server

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

// This file compares the rules with a plain reading of the schema, which uses only protoreflect.

func schemaRulesOf(fd protoreflect.FieldDescriptor) *validate.FieldRules {
	r, _ := proto.GetExtension(fd.Options(), validate.E_Field).(*validate.FieldRules)
	return r
}

func obeysSchema(m protoreflect.Message) bool {
	md := m.Descriptor()
	for i := range md.Oneofs().Len() {
		r, _ := proto.GetExtension(md.Oneofs().Get(i).Options(), validate.E_Oneof).(*validate.OneofRules)
		if r.GetRequired() && m.WhichOneof(md.Oneofs().Get(i)) == nil {
			return false
		}
	}
	for i := range md.Fields().Len() {
		if !fieldObeysSchema(m, md.Fields().Get(i)) {
			return false
		}
	}
	return true
}

func fieldObeysSchema(m protoreflect.Message, fd protoreflect.FieldDescriptor) bool {
	r, v := schemaRulesOf(fd), m.Get(fd)

	switch {
	case !m.Has(fd) && (r.GetRequired() || fd.HasPresence()):
		return !r.GetRequired()
	case fd.IsList():
		obeys := isWithin(int64(v.List().Len()), r.GetRepeated(), "min_items", "max_items")
		for i := range v.List().Len() {
			obeys = obeys && valueObeysSchema(fd, r.GetRepeated().GetItems(), v.List().Get(i))
		}
		return obeys
	case fd.IsMap():
		obeys := isWithin(int64(v.Map().Len()), r.GetMap(), "max_pairs")
		for _, value := range v.Map().Range {
			obeys = obeys && valueObeysSchema(fd.MapValue(), nil, value)
		}
		return obeys
	}
	return valueObeysSchema(fd, r, v)
}

func valueObeysSchema(fd protoreflect.FieldDescriptor, r *validate.FieldRules, v protoreflect.Value) bool {
	if r.GetIgnore() == validate.Ignore_IGNORE_ALWAYS {
		return true
	}

	switch v := v.Interface().(type) {
	case string:
		return isWithin(int64(len(v)), r.GetString(), "max_bytes") && isWithin(int64(utf8.RuneCountInString(v)), r.GetString(), "min_len")
	case int32:
		return isWithin(int64(v), r.GetInt32(), "gt", "gte", "lte")
	case uint32:
		return isWithin(int64(v), r.GetUint32(), "gt", "gte", "lte")
	case int64:
		return isWithin(v, r.GetInt64(), "gt", "gte", "lte")
	case protoreflect.EnumNumber:
		isDefined, listed := fd.Enum().Values().ByNumber(v) != nil, r.GetEnum().GetIn()
		return (isDefined || !r.GetEnum().GetDefinedOnly()) && (len(listed) == 0 || slices.Contains(listed, int32(v)))
	case protoreflect.Message:
		if d, isDuration := v.Interface().(*durationpb.Duration); isDuration {
			return isWithin(int64(d.AsDuration()), r.GetDuration(), "gt", "gte", "lte")
		}
		return obeysSchema(v)
	}
	return true
}

// isWithin reports whether n obeys those of the named bounds that the rules have.
func isWithin(n int64, rules proto.Message, bounds ...protoreflect.Name) bool {
	for fd, v := range rules.ProtoReflect().Range {
		if !slices.Contains(bounds, fd.Name()) {
			continue
		}

		isUpper := fd.Name() == "lte" || strings.HasPrefix(string(fd.Name()), "max_")
		if bound := boundOf(v); isUpper && n > bound || !isUpper && n < bound || fd.Name() == "gt" && n == bound {
			return false
		}
	}
	return true
}

// nearBounds has the usual bounds of the schema, and their neighbors.
var nearBounds = []int64{0, 0, 1, 1, 2, 3, 5, 6, 8, 9, 12, 13, 16, 17, 128, 129, 256, 257, 258, 1000, 1001, -1, -2, math.MaxInt32, math.MaxInt64}

// fillNearBounds sets the fields of m at random. It tries again for most that break a rule, so that those after them are reached.
func fillNearBounds(r *rand.Rand, m protoreflect.Message, depth int) {
	for i := range m.Descriptor().Fields().Len() {
		fd := m.Descriptor().Fields().Get(i)
		for range 10 {
			if m.Clear(fd); depth > 0 && r.IntN(2) == 0 {
				setNearBounds(r, m, fd, depth)
			}
			if r.IntN(8) == 0 || fieldObeysSchema(m, fd) {
				break
			}
		}
	}
}

func setNearBounds(r *rand.Rand, m protoreflect.Message, fd protoreflect.FieldDescriptor, depth int) {
	items := nearBounds[r.IntN(slices.Index(nearBounds, 128))]
	if fd.Message() != nil && !fd.IsMap() {
		items %= 3
	}

	switch {
	case fd.IsList():
		for range items {
			list := m.Mutable(fd).List()
			list.Append(valueNearBounds(r, list.NewElement(), depth))
		}
	case fd.IsMap():
		for n := range items {
			entries := m.Mutable(fd).Map()
			entries.Set(protoreflect.ValueOfString(strings.Repeat("k", int(n))).MapKey(), valueNearBounds(r, entries.NewValue(), depth))
		}
	default:
		m.Set(fd, valueNearBounds(r, m.NewField(fd), depth))
	}
}

func valueNearBounds(r *rand.Rand, zero protoreflect.Value, depth int) protoreflect.Value {
	n := nearBounds[r.IntN(len(nearBounds))]

	switch v := zero.Interface().(type) {
	case string:
		return protoreflect.ValueOf(strings.Repeat([]string{"a", "é"}[r.IntN(2)], int(min(max(n, 0), 2049))))
	case int32:
		return protoreflect.ValueOf(int32(n))
	case uint32:
		return protoreflect.ValueOf(uint32(n))
	case int64:
		return protoreflect.ValueOf(n)
	case uint64:
		return protoreflect.ValueOf(uint64(n))
	case protoreflect.EnumNumber:
		return protoreflect.ValueOf(protoreflect.EnumNumber(n))
	case protoreflect.Message:
		fillNearBounds(r, v, depth-1)
	}
	return zero
}

func TestRulesAgreeWithTheSchema(t *testing.T) {
	t.Parallel()
	all, err := requestRules()
	if err != nil {
		t.Fatal(err)
	}

	r, verdicts := rand.New(rand.NewPCG(seeded.Seed(t), 0)), map[bool]int{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		mt, _ := protoregistry.GlobalTypes.FindMessageByName(name)
		for range 20 {
			m := mt.New()
			fillNearBounds(r, m, 2)

			rejection, obeys := all.check(m.Interface()), obeysSchema(m)
			if obeys != (rejection == nil) {
				t.Fatalf("%s{%v} obeys the schema: %t, but its rejection is %v", name, m.Interface(), obeys, rejection)
			}
			verdicts[obeys]++
		}
	}

	if verdicts[true] < len(all) || verdicts[false] < len(all) {
		t.Errorf("only %d messages were valid and %d invalid", verdicts[true], verdicts[false])
	}
}

func TestValidCartIsCheckedWithoutAllocations(t *testing.T) {
	all, err := requestRules()
	if err != nil {
		t.Fatal(err)
	}

	cart := taxedCart()
	cart.Ttl, cart.Codes, cart.Attributes = durationpb.New(time.Minute), []string{"TENTH"}, map[string]string{"channel": "web"}
	got := testing.AllocsPerRun(10, func() {
		if r := all.check(cart); r != nil {
			t.Fatal(r)
		}
	})
	if got > 0 {
		t.Errorf("the rules allocate %v times", got)
	}
}
