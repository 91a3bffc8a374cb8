package server

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/rs/zerolog"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/activity"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// outcomeTimeout bounds the write of an activity's outcome, which continues even if the caller disconnects.
const outcomeTimeout = 5 * time.Second

// holdsCodes reports whether a message can contain a code. path holds the messages that contain it.
func holdsCodes(m protoreflect.MessageDescriptor, path ...protoreflect.FullName) bool {
	if m == nil || slices.Contains(path, m.FullName()) {
		return false
	}
	for i := range m.Fields().Len() {
		if holdsCodes(m.Fields().Get(i).Message(), append(path, m.FullName())...) {
			return true
		}
	}
	return m.Name() == "Coupon"
}

// activityRecorder adds calls to the activity log.
type activityRecorder struct {
	*activity.Log
	log zerolog.Logger
}

// interceptor returns the interceptor that records administrative calls, and responses with whole codes.
func (l activityRecorder) interceptor() connect.ServerInterceptor {
	showsCodes := map[string]bool{}
	for procedure := range procedures.All() {
		showsCodes[procedure] = holdsCodes(procedures.Method(procedure).Output())
	}
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			if procedures.Of(spec.Procedure).Logged {
				return l.serveRecorded(ctx, spec, stream, next)
			}
			if procedure := spec.Procedure; showsCodes[procedure] {
				stream = &observedStream{ServerStream: stream, sending: func(response any) error {
					return l.recordCodes(ctx, procedure, response)
				}}
			}
			return next(ctx, spec, stream)
		}
	}
}

// serveRecorded records who makes a call. The record is written before the call runs, so no change goes unrecorded, and
// is completed with the outcome afterwards.
func (l activityRecorder) serveRecorded(
	ctx context.Context, spec connect.Spec, stream connect.ServerStream, next connect.ServerFunc,
) error {
	var row *report.Activity
	by, fields := callerFrom(ctx), activity.Subject{}
	stream = &observedStream{ServerStream: stream, received: func(request any) error {
		if m, ok := request.(proto.Message); ok {
			fields.AddRequest(m)
		}
		row = l.NewRow(by.activity(spec.Procedure, report.Unfinished), fields)
		return l.Save(ctx, row)
	}}
	err := next(activity.WithSubject(ctx, fields), spec, stream)
	if row == nil {
		return err
	}
	by.recorded = true
	row.Subject, row.Outcome = fields.String(), report.Succeeded
	if err != nil {
		row.Outcome = string(convert.RejectionOf(err).Code)
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), outcomeTimeout)
	defer cancel()
	if err := l.Save(last, row); err != nil {
		l.log.Warn().Err(err).Str("procedure", spec.Procedure).Msg("cannot record the outcome of an administrative call")
	}
	return err
}

func (by *caller) activity(action, outcome string) report.Activity {
	return report.Activity{Tenant: by.tenant, Actor: by.Person, Action: action, Outcome: outcome}
}

// recordCodes records the secret codes that a response shows, before it is sent. Calls that hand customers their own
// codes are only counted, so that they take no further round trip.
func (l activityRecorder) recordCodes(ctx context.Context, procedure string, response any) error {
	by := callerFrom(ctx)
	a := by.activity(procedure, report.Succeeded)
	if procedures.Of(procedure).Roles&auditorRole == 0 { // a command, such as a claim
		l.Count(a, nil)
		return nil
	}
	var ids []string
	for f, v := range setFields(response) {
		if f.Message() == nil {
			continue
		}
		c, _ := v.Message().Interface().(*cofferv1.Coupon)
		if c.GetCode() != "" && !c.GetMasked() && c.GetKind() != cofferv1.CodeKind_CODE_KIND_SHARED {
			ids = append(ids, c.GetCodeId())
		}
	}
	switch {
	case len(ids) == 0:
		return nil
	case by.roles&(access.Operator|codeReaders) == 0:
		l.Count(a, nil)
		return nil
	}
	n := len(ids)
	if n > activity.MaxListedItems { // a page of a list is identified by its ends
		ids = []string{ids[0], "…", ids[n-1]}
	}
	return l.RecordFirst(ctx, a, activity.Subject{"whole_codes": strconv.Itoa(n), "code_id": strings.Join(ids, " ")})
}

// addCodeToActivity records the ID of the code that a call concerns. The request may have only the code's text, which
// is secret.
func addCodeToActivity(ctx context.Context, id string) {
	activity.Add(ctx, "code_id", ledger.Truncate(id, ledger.MaxIDBytes))
}
