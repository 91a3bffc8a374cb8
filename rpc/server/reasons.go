package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// The console sends a reference to a [schema.Reason] as a command's idempotency key or correlation ID. Callers see its
// text instead, and may send that text back, as the name of a grant for example.

// reasonHolders are the messages that can quote a key or correlation ID of the console. The response to a command on an
// order or a charge has none of them.
var reasonHolders = []protoreflect.Name{"Entry", "GrantShare", "WalletGrant", "BudgetChange", "Approval", "Case"}

// holdsReasons reports whether a message can contain a reason. path holds the messages that contain it.
func holdsReasons(m protoreflect.MessageDescriptor, path ...protoreflect.FullName) bool {
	if m == nil || slices.Contains(path, m.FullName()) {
		return false
	}

	for i := range m.Fields().Len() {
		if holdsReasons(m.Fields().Get(i).Message(), append(path, m.FullName())...) {
			return true
		}
	}
	return slices.Contains(reasonHolders, m.Name())
}

// reasonInterceptor translates the reasons in requests, responses and rejections.
func reasonInterceptor(store *privacy.Store) connect.ServerInterceptor {
	translated := map[string]bool{}
	for procedure, row := range procedures.All() {
		if row.Kind == procedures.EventStream {
			continue // the outbox translates events
		}

		method := procedures.Method(procedure)
		translated[procedure] = holdsReasons(method.Output()) || method.Input().Fields().ByName("idempotency_key") != nil
	}

	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			if !translated[spec.Procedure] {
				return next(ctx, spec, stream)
			}

			onlyReads := spec.IdempotencyLevel == connect.IdempotencyNoSideEffects
			err := next(ctx, spec, &observedStream{
				ServerStream: stream,
				received:     func(request any) error { return concealRequest(ctx, store, request) },
				sending: func(response any) error {
					err := revealResponse(ctx, store, response)
					if onlyReads {
						return err
					}
					return nil // the command has taken effect, so its caller gets the references
				},
			})
			return revealRejection(ctx, store, err)
		}
	}
}

func concealRequest(ctx context.Context, store *privacy.Store, request any) error {
	m, ok := request.(proto.Message)
	if !ok {
		return nil
	}

	fields := textFields{selects: func(f protoreflect.FieldDescriptor, text string) bool {
		return (f.Name() == "grant" || f.Name() == "idempotency_key") && strings.Contains(text, ")")
	}}
	fields.collect(m.ProtoReflect())
	if err := store.ConcealReasons(ctx, tenantOf(ctx), fields.texts...); err != nil {
		return err
	}
	fields.store()
	return nil
}

func revealResponse(ctx context.Context, store *privacy.Store, response any) error {
	m, _ := response.(proto.Message)
	encoded, _ := proto.Marshal(m) // much faster than a search by reflection; the codec reports any error
	if !bytes.Contains(encoded, []byte(schema.ReasonPrefix)) {
		return nil
	}

	// The entries of a case's evidence are verified against its blocks.
	_, isEvidence := m.(*cofferv1.ExportCaseResponse)
	fields := textFields{selects: func(f protoreflect.FieldDescriptor, text string) bool {
		verbatim := isEvidence && f.ContainingMessage().Name() == "Entry"
		return !verbatim && strings.Contains(text, schema.ReasonPrefix)
	}}
	fields.collect(m.ProtoReflect())
	if err := store.RevealReasons(ctx, tenantOf(ctx), fields.texts...); err != nil {
		return err
	}
	fields.store()

	// Consumers compute the digest from what they receive.
	for _, owner := range fields.owners {
		if entry, ok := owner.Interface().(*cofferv1.Entry); ok {
			entry.Digest = convert.EntryDigest(tenantOf(ctx), entry)
		}
	}
	return nil
}

func revealRejection(ctx context.Context, store *privacy.Store, err error) error {
	r, ok := errors.AsType[*ledger.Rejection](err)
	if !ok || !strings.Contains(r.Value+r.Message, schema.ReasonPrefix) {
		return err
	}

	own := *r                                                             // rejections may be shared
	_ = store.RevealReasons(ctx, tenantOf(ctx), &own.Value, &own.Message) // the rejection matters more than its wording
	return &own
}

// textFields holds copies of some strings of a message, at any depth outside maps.
type textFields struct {
	selects func(f protoreflect.FieldDescriptor, text string) bool
	// Each text has the message that it is from, and a function that writes it back.
	texts   []*string
	owners  []protoreflect.Message
	setters []func(protoreflect.Value)
}

func (t *textFields) collect(m protoreflect.Message) {
	for f, v := range m.Range {
		switch {
		case f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				t.add(m, f, v.List().Get(i), func(text protoreflect.Value) { v.List().Set(i, text) })
			}
		default:
			t.add(m, f, v, func(text protoreflect.Value) { m.Set(f, text) })
		}
	}
}

func (t *textFields) add(m protoreflect.Message, f protoreflect.FieldDescriptor, v protoreflect.Value, set func(protoreflect.Value)) {
	switch {
	case f.Message() != nil:
		t.collect(v.Message())
	case f.Kind() == protoreflect.StringKind && t.selects(f, v.String()):
		t.texts = append(t.texts, new(v.String()))
		t.owners = append(t.owners, m)
		t.setters = append(t.setters, set)
	}
}

// store writes the texts back.
func (t *textFields) store() {
	for i, set := range t.setters {
		set(protoreflect.ValueOfString(*t.texts[i]))
	}
}
