package activity

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of a subject: the bytes of one value, the items of a list that is spelled out, and the bytes of all values.
const (
	maxValueBytes   = 512
	MaxListedItems  = 32
	maxSubjectBytes = 12 << 10
)

// The activity log records the numbers, flags, enums and times of a request, but only these of its strings. Others may
// hold secrets or personal data.
var (
	// subjectFields identify what a call is about.
	subjectFields = []protoreflect.Name{
		"approval_id", "batch_id", "budget", "case_id", "channel", "erasure_id", "event_id", "job_id", "key", "limit", "name",
		"order_id", "payment_id", "queue", "reason", "refund_id", "saga_id", "sink", "source", "statement_id", "step", "wallet",
	}
	// settingFields are recorded at any depth.
	settingFields = []protoreflect.Name{
		"brokers", "budget", "budgets", "by", "channel", "currency", "funder", "funders", "period_end", "period_start", "queue",
		"roles", "time_zone", "topic", "types",
	}
	// erasableFields are never recorded, because the erasure of a customer would not find them here.
	erasableFields = []protoreflect.FullName{"coffer.v1.RefundOrderRequest.reason", "coffer.v1.ReversePaymentRequest.reason"}
	// urlFields are recorded without their user, path and query.
	urlFields = []protoreflect.Name{"servers", "url"}
)

// Subject holds what an administrative call is about and the values that it sets, by paths such as policy.rules.0.people.
type Subject map[string]string

type subjectKey struct{}

// WithSubject returns a context in which [Add] adds to s.
func WithSubject(ctx context.Context, s Subject) context.Context {
	return context.WithValue(ctx, subjectKey{}, s)
}

// Add adds a value to the record of the call, if it has one.
func Add(ctx context.Context, name, value string) {
	if fields, ok := ctx.Value(subjectKey{}).(Subject); ok {
		fields[name] = value
	}
}

// AddRequest adds those fields of a request that hold neither secrets nor personal data.
func (s Subject) AddRequest(m proto.Message) {
	s.addMessage("", m.ProtoReflect(), new(maxSubjectBytes))
}

// addMessage adds the fields of m under a prefix. room is the number of bytes left for nested values.
func (s Subject) addMessage(prefix string, m protoreflect.Message, room *int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch path, v := prefix+string(f.Name()), m.Get(f); {
		case !m.Has(f), f.IsMap(), slices.Contains(erasableFields, f.FullName()):
		case !f.IsList():
			s.addValue(path, f, v, room)
		case v.List().Len() > MaxListedItems, f.Name() == "rows", f.Name() == "records":
			s[path+".count"] = strconv.Itoa(v.List().Len())
		default:
			for j := range v.List().Len() {
				s.addValue(fmt.Sprint(path, ".", j), f, v.List().Get(j), room)
			}
		}
	}
}

func (s Subject) addValue(path string, f protoreflect.FieldDescriptor, v protoreflect.Value, room *int) {
	identifies := slices.Contains(subjectFields, protoreflect.Name(path))
	var text string
	switch value := v.Interface().(type) {
	case []byte:
	case string:
		if identifies || slices.Contains(settingFields, f.Name()) {
			text = ledger.Truncate(value, maxValueBytes)
		} else if u, err := url.Parse(value); err == nil && u.Host != "" && slices.Contains(urlFields, f.Name()) {
			text = ledger.Truncate(u.Scheme+"://"+u.Host, maxValueBytes)
		}
	case protoreflect.Message:
		switch m := value.Interface().(type) {
		case *timestamppb.Timestamp:
			text = m.AsTime().Format(time.RFC3339Nano)
		case *durationpb.Duration:
			text = m.AsDuration().String()
		default:
			prefix := path + "."
			if identifies { // such as a limit, whose own fields say which one
				prefix = ""
			}
			s.addMessage(prefix, value, room)
		}
	case protoreflect.EnumNumber:
		text = fmt.Sprint(value)
		if name := f.Enum().Values().ByNumber(value); name != nil {
			text = string(name.Name())
		}
	default:
		text = fmt.Sprint(value)
	}
	switch {
	case text == "":
	case identifies || *room > 0:
		s[path] = text
		*room -= len(path) + len(text)
	default:
		s["truncated"] = "true"
	}
}

// String returns the subject as a JSON object, or "" if it is empty.
func (s Subject) String() string {
	if len(s) == 0 {
		return ""
	}
	text, _ := json.Marshal(s) // cannot fail for strings
	return string(text)
}
