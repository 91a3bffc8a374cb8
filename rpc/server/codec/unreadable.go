package codec

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
)

// allowedByKind describes the valid values for each field kind that protojson names in its errors.
var allowedByKind = map[string]string{
	"int32": "a whole number", "int64": "a whole number up to 9223372036854775807; amounts are in minor units", "uint32": "a non-negative whole number",
	"uint64": "a non-negative whole number", "string": "a string in quotes", "bool": "true or false", "enum": "an enum value name", "bytes": "base64 in quotes",
	"Duration": `seconds, such as "900s"`, "Timestamp": `RFC 3339, such as "2026-05-31T12:00:00Z"`,
}

// Unreadable returns the rejection for a message that failed to decode with the given reason.
func Unreadable(md protoreflect.MessageDescriptor, reason string) *ledger.Rejection {
	name := string(md.FullName())
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "message", Value: name, Limit: "a valid " + name,
		Message: "cannot be read: " + truncate(cleanReason(reason), 200),
	}
}

// cleanReason removes noise from a decoder's error message.
func cleanReason(reason string) string {
	reason = strings.ReplaceAll(reason, "\u00a0", " ") // protobuf randomly uses non-breaking spaces in errors
	return strings.TrimPrefix(strings.TrimPrefix(reason, "unmarshal message: "), "proto: ")
}

// unreadableJSON is like Unreadable for JSON. It parses protojson's error so that the rejection can give the expected
// format, such as "900s" instead of "15m". The wording of protojson's errors is not stable, so the rejection simply
// quotes an error that cannot be parsed.
func unreadableJSON(md protoreflect.MessageDescriptor, b []byte, err error) *ledger.Rejection {
	r := Unreadable(md, err.Error())
	r.Cause = err
	_, located, _ := strings.Cut(cleanReason(err.Error()), "(line ")
	position, msg, _ := strings.Cut(located, "): ")
	var line, column int
	if _, err := fmt.Sscanf(position, "%d:%d", &line, &column); err != nil {
		line, column = 1, 1
	}
	levels := openLevels(prefixBefore(b, line, column))
	enclosing, fd := enclosingField(md, levels)
	kind, value, found := strings.Cut(strings.TrimPrefix(msg, "invalid value for "), " field ")
	if found {
		_, value, _ = strings.Cut(value, ": ")
	} else {
		kind, value, found = strings.Cut(strings.TrimPrefix(msg, "invalid google.protobuf."), " value ")
	}
	if found && fd != nil && allowedByKind[kind] != "" {
		r.Field, r.Value, r.Limit, r.Message = string(fd.Name()), truncate(value, 40), allowedByKind[kind], "cannot be read, at line "+position
		if fd.Enum() != nil {
			r.Limit = EnumNames(fd.Enum(), nil)
		}
	} else if v, ok := strings.CutPrefix(msg, "unknown field "); ok {
		v = strings.Trim(v, `"`)
		name := string(enclosing.FullName())
		r.Field, r.Value, r.Message = truncate(v, 40), "", "is not a field of "+name+", at line "+position
		r.Limit = cmp.Or(suggestFields(enclosing, v), "a field of "+name)
	} else if v, ok := strings.CutPrefix(msg, "unexpected token "); ok && strings.IndexAny(v, "-0123456789") == 0 {
		r.Limit += `, in which durations are strings, such as "900s"`
	}

	switch item := enclosingItem(md, levels); {
	case item == "":
	case r.Field == "message":
		r.Field = item
	default:
		return within(item, r)
	}
	return r
}

// truncate shortens v to limit bytes for use in a rejection.
func truncate(v string, limit int) string {
	if len(v) <= limit {
		return v
	}
	return ledger.Truncate(v, limit) + "…"
}
