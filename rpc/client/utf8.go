package client

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// findInvalidUTF8 returns a rejection that names the first field of m with invalid UTF-8, or nil. Protobuf cannot
// encode such a string. Call it only after a send has failed; scanning every request would slow down all calls.
func findInvalidUTF8(m proto.Message) (r *ledger.Rejection) {
	// Range fails only if the callback does, and this callback never fails.
	_ = protorange.Options{Stable: true}.Range(m.ProtoReflect(), func(p protopath.Values) error {
		last := p.Index(-1)
		s, ok := last.Value.Interface().(string)
		if last.Step.Kind() == protopath.MapIndexStep && !utf8.ValidString(last.Step.MapIndex().String()) {
			s, ok = last.Step.MapIndex().String(), true
		}
		if !ok || utf8.ValidString(s) {
			return nil
		}
		r = &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: strings.TrimPrefix(p.Path[1:].String(), "."), Value: fmt.Sprintf("%.40q", s),
			Limit: "UTF-8", Message: "is not UTF-8 and was not sent",
		}
		return protorange.Terminate
	}, nil)
	return r
}

// encodingError returns an error if req cannot be encoded, and nil otherwise.
func encodingError(req any) *Error {
	if m, ok := req.(proto.Message); ok {
		if r := findInvalidUTF8(m); r != nil {
			return &Error{Code: connect.CodeInvalidArgument, Detail: localDetail(r), Cause: r}
		}
	}
	return nil
}

// rejectUnencodable sets a rejection result for each command at the given indexes that cannot be encoded, and returns
// the indexes of the other commands.
func rejectUnencodable(commands []*cofferv1.Command, results []*cofferv1.CommandResult, indexes []int) (others []int) {
	for _, at := range indexes {
		r := findInvalidUTF8(commands[at])
		if r == nil {
			others = append(others, at)
			continue
		}
		_, field, _ := strings.Cut(r.Field, ".") // drop the command kind, as the server does
		r.Field = fmt.Sprintf("%s%d].%s", indexPrefix, at, field)
		results[at] = localRejection(connect.CodeInvalidArgument, r)
	}
	return others
}
