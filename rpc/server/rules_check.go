package server

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/structs"
)

// This file checks a request against the rules that rules.go has loaded. Its values are those of package structs.

var durationType = new(durationpb.Duration).ProtoReflect().Descriptor()

// check returns a rejection for the first rule that m violates, or nil.
func (all rules) check(m proto.Message) *ledger.Rejection {
	if r := all[m.ProtoReflect().Descriptor().FullName()]; r != nil {
		return r.check(reflect.ValueOf(m))
	}
	return nil
}

// check validates a pointer to a message.
func (m *messageRules) check(message reflect.Value) *ledger.Rejection {
	msg := structs.Of(message)
	for i := range m.requiredOneofs {
		if r := m.requiredOneofs[i].check(msg); r != nil {
			return r
		}
	}

	for _, f := range m.fields {
		v, isPresent := f.place.Get(msg)
		if f.required && (!isPresent || !f.field.HasPresence() && isEmpty(v)) {
			return f.missing()
		}
		if !isPresent {
			continue
		}
		if r := f.check(v); r != nil {
			return r
		}
	}
	return nil
}

func (o *oneofRule) check(msg reflect.Value) *ledger.Rejection {
	for i := range o.members {
		if _, isPresent := o.members[i].Get(msg); isPresent {
			return nil
		}
	}

	var names []string
	for i := range o.oneof.Fields().Len() {
		names = append(names, string(o.oneof.Fields().Get(i).Name()))
	}
	return invalidArgument(string(o.oneof.Name()), "unset", "is required", strings.Join(names, ", "))
}

func isCollection(v reflect.Value) bool { return v.Kind() == reflect.Slice || v.Kind() == reflect.Map }

func isEmpty(v reflect.Value) bool { return v.IsZero() || isCollection(v) && v.Len() == 0 }

func (f *fieldRule) name() string { return string(f.field.Name()) }

func (f *fieldRule) missing() *ledger.Rejection {
	if f.field.Message() == durationType {
		return invalidArgument(f.name(), "unset", "is required", `more than 0s; in JSON as seconds, such as "900s"`)
	}
	return invalidArgument(f.name(), "unset", "is required", "must be set")
}

func invalidArgument(field, value, message, limit string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.InvalidArgument, Field: field, Value: value, Message: message, Limit: limit}
}

// check validates v recursively.
func (f *fieldRule) check(v reflect.Value) *ledger.Rejection {
	if message, limit := f.violation(v); message != "" {
		return invalidArgument(f.name(), f.valueText(v), message, limit)
	}

	switch {
	case f.item != nil:
		return f.checkItems(v)
	case f.nested == nil:
		return nil
	case v.Kind() == reflect.Map:
		return f.checkValues(v)
	}

	r := f.nested.check(v)
	if r != nil {
		r.Field = f.name() + "." + r.Field
	}
	return r
}

func (f *fieldRule) checkItems(list reflect.Value) *ledger.Rejection {
	for i := range list.Len() {
		if r := f.item.check(list.Index(i)); r != nil {
			r.Field = fmt.Sprintf("%s[%d]%s", f.name(), i, strings.TrimPrefix(r.Field, f.name()))
			return r
		}
	}
	return nil
}

// checkValues validates the messages in a map. If there are several violations, it returns the one whose field name
// sorts first.
func (f *fieldRule) checkValues(m reflect.Value) (first *ledger.Rejection) {
	for entry := m.MapRange(); entry.Next(); {
		if r := f.nested.check(entry.Value()); r != nil {
			r.Field = fmt.Sprintf("%s[%s].%s", f.name(), ledger.Excerpt(fmt.Sprint(entry.Key())), r.Field)
			if first == nil || r.Field < first.Field {
				first = r
			}
		}
	}
	return first
}

// violation describes how v violates the rule and what is allowed. It returns empty strings if v is valid.
func (f *fieldRule) violation(v reflect.Value) (message, limit string) {
	switch {
	case v.Kind() == reflect.String:
		return f.stringViolation(v.String())
	case isCollection(v):
		return f.countViolation(v.Len())
	case f.definedOnly || len(f.enumValues) > 0:
		return f.enumViolation(protoreflect.EnumNumber(v.Int()))
	default:
		return f.rangeViolation(numberOf(v))
	}
}

// numberOf returns v as an integer, with durations in nanoseconds. It returns 0 for other types.
func numberOf(v reflect.Value) int64 {
	switch {
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		return int64(v.Uint())
	}

	if d, isDuration := reflect.TypeAssert[*durationpb.Duration](v); isDuration {
		return int64(d.AsDuration())
	}
	return 0
}

func (f *fieldRule) enumViolation(n protoreflect.EnumNumber) (message, limit string) {
	isUndefined := f.definedOnly && f.field.Enum().Values().ByNumber(n) == nil
	isUnlisted := len(f.enumValues) > 0 && !slices.Contains(f.enumValues, int32(n))
	if isUndefined || isUnlisted {
		return "is unknown", codec.EnumNames(f.field.Enum(), f.enumValues)
	}
	return "", ""
}

func (f *fieldRule) rangeViolation(n int64) (message, limit string) {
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
	case f.lower <= 0, f.lower == 1 && s != "", int64(utf8.RuneCountInString(s)) >= f.lower:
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

// valueText formats a field's value for a rejection, with bounded length.
func (f *fieldRule) valueText(v reflect.Value) string {
	switch {
	case isCollection(v):
		return fmt.Sprint(v.Len())
	case v.Kind() == reflect.String:
		return f.stringText(v.String())
	case f.field.Kind() == protoreflect.EnumKind:
		if d := f.field.Enum().Values().ByNumber(protoreflect.EnumNumber(v.Int())); d != nil {
			return string(d.Name())
		}
		return fmt.Sprint(v.Int())
	}

	if d, isDuration := reflect.TypeAssert[*durationpb.Duration](v); isDuration {
		return convert.DurationText(d)
	}
	return fmt.Sprint(v)
}

func (f *fieldRule) stringText(s string) string {
	isSecret := f.holdsCouponCode() || f.name() == "code_id"

	switch {
	case isSecret && s != "":
		return fmt.Sprintf("of %d bytes", len(s))
	case len(s) > ledger.MaxIDBytes:
		return fmt.Sprintf("%.32q… (%d bytes)", s, len(s))
	default:
		return fmt.Sprintf("%q", s)
	}
}
