package fastjson

import (
	"bytes"
	"encoding/json"
	"math"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/internal/seeded"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// schema is a Codec for all of Coffer's services, and messages lists its messages by name.
var schema, messages = func() (*Codec, []protoreflect.MessageType) {
	var services []protoreflect.ServiceDescriptor
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			services = append(services, f.Services().Get(i))
		}
		return true
	})
	c := New(services...)
	var all []protoreflect.MessageType
	for pointer := range c.plans {
		m, _ := reflect.Zero(pointer).Interface().(proto.Message)
		all = append(all, m.ProtoReflect().Type())
	}
	slices.SortFunc(all, func(a, b protoreflect.MessageType) int {
		return strings.Compare(string(a.Descriptor().FullName()), string(b.Descriptor().FullName()))
	})
	return c, all
}()

var (
	texts   = []string{"", "o-1", "cupão 券 🎁", `"\/`, "\x00\b\f\n\r\t\x1f\x7f", "<&>\u2028\ufffd", "null"}
	numbers = []int64{0, 1, 2, 900, 1000, 120_000_000, 123_456_000, 999_999_999}
	// Edge cases are rare, so that most generated messages have none.
	edgeTexts   = []string{"\xff", "a\xc3", "\xed\xa0\x80"}
	edgeNumbers = []int64{-1, 1e9, math.MaxInt32, math.MinInt32, math.MaxUint32, 253402300799, 253402300800, -62135596800, 315576000001, math.MaxInt64, math.MinInt64}
	doubles     = []float64{0, 19, 8.25, 0.0001, 7.0625, 100, 1.0 / 3, -2.5}
	edgeDoubles = []float64{math.Copysign(0, -1), 1e-6, 9e-7, 1e20, 1e21, math.MaxFloat64, math.SmallestNonzeroFloat64, math.Inf(1), math.Inf(-1), math.NaN()}
	// fragments replace the tokens of a valid text.
	fragments = []string{
		``, ` `, `null`, `true`, `"true"`, `false`, `{}`, `[]`, `[null]`, `{"a":null}`, `{"a":"1","\u0061":"2"}`, `{`, `}`, `[`, `]`, `,`, `:`, `""`, `"`, `} {}`, `}x`,
		`0`, `-0`, `01`, `"01"`, `"+1"`, `"-1"`, `" 1"`, `"1 "`, `1.0`, `1.5`, `1e2`, `"1e2"`, `"1_0"`, `"0x1"`, `"\u0031"`, `7`, `"7"`, `2147483648`, `4294967296`,
		`9223372036854775807`, `9223372036854775808`, `"18446744073709551616"`, `"s"`, `"0s"`, `"01s"`, `"+1s"`, `"-1s"`, `"1.5s"`, `"1ss"`, `"15m"`, `"315576000000s"`,
		`"315576000001s"`, `"\ud800"`, `"\ud83c\udf81"`, `"\udf81\ud83c"`, `"\x"`, "\"\xff\"", "\"\n\"", "\ufeff", "\f", `"order_id"`, `"orderId"`, `"\u006frder_id"`, `"ORDER_ID"`, `"[a.b]"`,
		`-`, `-1`, `--1`, `1-`, `-01`, `-0.0`, `"-0"`, `1.`, `.5`, `-.5`, `0.5`, `00.5`, `1.00`, `1.0.0`, `1.-5`, `"1.0"`, `"1.5"`, `"1."`, `1.5e1`, `1E2`, `+1`, `1 1`, `"1`, `1"`,
		`"NaN"`, `"Infinity"`, `NaN`, `-2147483649`, `-9223372036854775808`, `-9223372036854775809`, `9999999999999999999`, `18446744073709551615`, `0.1234567890123456789012`,
		`nul`, `nullx`, `null null`, `truefalse`, `tru`, `True`, `[,]`, `["a",]`, `["a" "b"]`, `["a",null]`, `{,}`, `{"a":"1",}`, `{"a"}`, `{"a":"1","a":"1"}`, `{"":""}`, "\x00", "\t\r\n",
		`"\\"`, `"\"`, `"\""`, `"\/"`, `"\u00e9\n"`, `"\u00"`, `"é"`, "\"\x7f\"", "\"é\t\"", `"0.5s"`, `"1.s"`, `"9223372036854775808s"`, `"\u0031s"`,
		`"2027-01-09T10:00:00Z"`, `"2027-01-09T10:00:00.5+01:00"`, `"2027-13-09T10:00:00Z"`,
	}
	token = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[\w.-]+|\S`)
)

func pick[T any](r *rand.Rand, usual, rare []T) T {
	if len(rare) > 0 && r.IntN(30) == 0 {
		return rare[r.IntN(len(rare))]
	}
	return usual[r.IntN(len(usual))]
}

// fill sets about half of the fields of msg to random values.
func fill(r *rand.Rand, msg protoreflect.Message, depth int) {
	for i := range msg.Descriptor().Fields().Len() {
		switch fd := msg.Descriptor().Fields().Get(i); {
		case depth == 0 || r.IntN(2) == 0:
		case fd.IsList():
			for range r.IntN(3) {
				list := msg.Mutable(fd).List()
				list.Append(randomValue(r, fd, list.NewElement(), depth))
			}
		case fd.IsMap():
			for range r.IntN(4) {
				m := msg.Mutable(fd).Map()
				m.Set(randomValue(r, fd.MapKey(), fd.MapKey().Default(), depth).MapKey(), randomValue(r, fd.MapValue(), m.NewValue(), depth))
			}
		default:
			msg.Set(fd, randomValue(r, fd, msg.NewField(fd), depth))
		}
	}
}

func randomValue(r *rand.Rand, fd protoreflect.FieldDescriptor, zero protoreflect.Value, depth int) protoreflect.Value {
	n := pick(r, numbers, edgeNumbers)
	switch v := zero.Interface().(type) {
	case string:
		return protoreflect.ValueOf(pick(r, texts, edgeTexts))
	case bool:
		return protoreflect.ValueOf(n%2 == 1)
	case int32:
		return protoreflect.ValueOf(int32(n))
	case uint32:
		return protoreflect.ValueOf(uint32(n))
	case int64:
		return protoreflect.ValueOf(n)
	case uint64:
		return protoreflect.ValueOf(uint64(n))
	case float64:
		return protoreflect.ValueOf(pick(r, doubles, edgeDoubles))
	case protoreflect.EnumNumber:
		return protoreflect.ValueOf(pick(r, []protoreflect.EnumNumber{fd.Enum().Values().Get(r.IntN(fd.Enum().Values().Len())).Number()}, []protoreflect.EnumNumber{-1, 999}))
	case protoreflect.Message:
		fill(r, v, depth-1)
	}
	return zero
}

// mutate replaces a token of a JSON text, or repeats a member.
func mutate(r *rand.Rand, text, other []byte) []byte {
	if r.IntN(5) == 0 { // the members of both texts, which repeats names and oneofs
		return slices.Concat(text[:len(text)-1], []byte(","), other[1:])
	}
	at := pick(r, token.FindAllIndex(text, 40), nil)
	return slices.Concat(text[:at[0]], []byte(pick(r, fragments, nil)), text[at[1]:])
}

// checkAppend fails the test if the codec encodes m differently from protojson. It reports whether the codec accepted m.
func checkAppend(t *testing.T, m proto.Message) bool {
	t.Helper()
	got, ok := schema.Append(nil, m)
	if !ok {
		return false
	}
	spaced, err := client.JSON().Marshal(m)
	var want bytes.Buffer // protojson adds spaces in some builds
	if err != nil || json.Compact(&want, spaced) != nil || !bytes.Equal(got, want.Bytes()) {
		t.Fatalf("%T is encoded as\n%s\nbut protojson returns\n%s, %v", m, got, &want, err)
	}
	return true
}

// checkUnmarshal fails the test if the codec decodes text differently from protojson. It reports whether the codec
// accepted text.
func checkUnmarshal(t *testing.T, mt protoreflect.MessageType, text []byte) bool {
	t.Helper()
	got, want, input := mt.New().Interface(), mt.New().Interface(), bytes.Clone(text)
	ok := schema.Unmarshal(input, got)
	if !bytes.Equal(input, text) {
		t.Fatalf("the input %q was changed to %q", text, input)
	}
	if !ok {
		return false
	}
	clear(input)
	if err := protojson.Unmarshal(text, want); err != nil || !proto.Equal(got, want) {
		t.Fatalf("%q is decoded as %T{%v}, but protojson returns {%v}, %v", text, got, got, want, err)
	}
	return true
}

// compareWithProtojson checks a generated message of every type, and mutations of its JSON forms.
func compareWithProtojson(t *testing.T, seed uint64) {
	t.Helper()
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	encoded, decoded := 0, 0
	for _, mt := range messages {
		a, b := mt.New(), mt.New()
		fill(r, a, 3)
		fill(r, b, 2)
		if checkAppend(t, a.Interface()) {
			encoded++
		}
		text, err := protojson.MarshalOptions{UseProtoNames: r.IntN(2) == 0, EmitUnpopulated: r.IntN(4) == 0, Multiline: r.IntN(4) == 0}.Marshal(a.Interface())
		other, otherErr := protojson.Marshal(b.Interface())
		if err != nil || otherErr != nil {
			continue
		}
		if checkUnmarshal(t, mt, text) {
			decoded++
		}
		for range 6 {
			checkUnmarshal(t, mt, mutate(r, text, other))
		}
	}
	if encoded < len(messages)/2 || decoded < len(messages)/3 {
		t.Errorf("of %d messages, only %d were encoded and %d decoded", len(messages), encoded, decoded)
	}
}

// FuzzGenerated runs two seeds as a test, and any number with -fuzz.
func FuzzGenerated(f *testing.F) {
	f.Add(uint64(1))
	f.Add(seeded.Seed(f))
	f.Fuzz(compareWithProtojson)
}

// Every token of the most common requests is replaced by every fragment.
func TestMalformedRequests(t *testing.T) {
	t.Parallel()
	for m, text := range map[proto.Message]string{
		&cofferv1.ReserveRequest{}:     `{"order_id":"o","attempt":1,"amountMinor":"100","ttl":"900s","up_to":true,"attributes":{"a":"1","b":"2"},"quote":null}`,
		&cofferv1.ExecuteRequest{}:     `{"commands":[{"hold_order":{"revision":1},"commit":null},{"commit":{"quote":{"rounding":"ROUNDING_UNSPECIFIED"}}}]}`,
		&cofferv1.HoldCartRequest{}:    `{"lines":[{"price_minor":100,"tax_percent":8.25,"tags":["a","b"]},{}],"codes":[],"automatic":false}`,
		&cofferv1.CommitOrderRequest{}: `{"revision":"1","collect_by_time":"2027-01-09T10:00:00Z","quotes":{"a":{"lines":[]},"b":{}}}`,
	} {
		mt := m.ProtoReflect().Type()
		if !checkUnmarshal(t, mt, []byte(text)) {
			t.Errorf("%s was declined", text)
		}
		for _, at := range token.FindAllStringIndex(text, -1) {
			checkUnmarshal(t, mt, []byte(text[:at[0]]))
			for _, f := range fragments {
				checkUnmarshal(t, mt, []byte(text[:at[0]]+f+text[at[1]:]))
			}
		}
	}
}

// The JSON libraries of shops write a cart in these forms.
func TestOrdinaryCartsAreNotDeclined(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`{"lines":[{"tax_percent":19},{"tax_percent":19.0},{"taxPercent":8.875},{"tax_percent":"7.7"},{"tax_percent":null}]}`,
		`{"lines":[{"price_minor":1999.0,"quantity":"2"}]}`,
		`{"customer":"Zo\u00eb","tags":["promo\/a","cupão","\ud83c\udf81"]}`,
		`{"ttl":"899.500s","attributes":{},"discounts":[{"campaign":"a","amount_minor":1,"line_ids":[]}]}`,
		"{\r\n\t\"codes\" : [ \"A\" , \"B\" ] ,\n  \"use_wallet\": true\n}\n",
	} {
		if !checkUnmarshal(t, new(cofferv1.HoldCartRequest).ProtoReflect().Type(), []byte(text)) {
			t.Errorf("%s was declined", text)
		}
	}

	missesATier := &cofferv1.HoldCartResponse{NearMisses: []*cofferv1.NearMiss{{Tier: &cofferv1.DiscountTier{Percent: 12.5}}}}
	if !checkAppend(t, missesATier) {
		t.Errorf("%v was declined", missesATier)
	}
}

func TestNilIsAnEmptyMessage(t *testing.T) {
	t.Parallel()
	for _, m := range []proto.Message{
		&cofferv1.HoldCartResponse{Lines: []*cofferv1.CartLinePrice{nil}},
		&cofferv1.CommitOrderRequest{Quotes: map[string]*cofferv1.Quote{"a": nil}},
		&cofferv1.Command{Command: &cofferv1.Command_HoldOrder{}},
		&cofferv1.Command{Command: (*cofferv1.Command_HoldOrder)(nil)},
	} {
		if !checkAppend(t, m) {
			t.Errorf("%v was declined", m)
		}
	}
}

func TestDeepNestingIsDeclined(t *testing.T) {
	t.Parallel()
	nested := func(levels int) []byte {
		return []byte(strings.Repeat(`{"benefits":[{"detail":`, levels) + "{}" + strings.Repeat("}]}", levels))
	}

	detail := new(cofferv1.ErrorDetail).ProtoReflect().Type()
	if !checkUnmarshal(t, detail, nested(2)) || checkUnmarshal(t, detail, nested(maxDepth)) {
		t.Error("only the deeper text should be declined")
	}
}
