package main

import (
	"slices"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"github.com/getkin/kin-openapi/openapi3"
	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// schemas collects the message schemas by name.
type schemas struct {
	byName openapi3.Schemas
	// order holds each message's field order, which the OpenAPI document does not preserve.
	order map[string][]string
	// meanings holds the comment of each enum value. The schema's package makes their names unique.
	meanings map[string]string
	// named makes each enum a schema of its own, and leaves references bare. Generators of clients would otherwise
	// invent a type for each such field.
	named bool
}

func newSchemas(doc *openapi3.T) schemas {
	return schemas{byName: doc.Components.Schemas, order: map[string][]string{}, meanings: map[string]string{}}
}

// message returns a reference to a message, adding its schema on first use.
func (s schemas) message(m *protogen.Message) *openapi3.SchemaRef {
	switch m.Desc.FullName() {
	case "google.protobuf.Duration":
		return withExample(openapi3.NewStringSchema().WithPattern(`^-?[0-9]+(\.[0-9]+)?s$`), "900s")
	case "google.protobuf.Timestamp":
		return withExample(openapi3.NewDateTimeSchema(), "2026-05-31T12:00:00Z")
	}
	name := string(m.Desc.Name())
	ref := openapi3.NewSchemaRef("#/components/schemas/"+name, nil)
	if s.byName[name] != nil {
		return ref
	}
	schema := openapi3.NewObjectSchema()
	schema.Description = commentText(m.Comments)
	s.byName[name] = openapi3.NewSchemaRef("", schema) // register first, because fields may refer to this message
	for _, f := range m.Fields {
		field := string(f.Desc.Name())
		schema.WithPropertyRef(field, s.field(f))
		s.order[name] = append(s.order[name], field)
		if required(f) {
			schema.Required = append(schema.Required, field)
		}
	}
	return ref
}

func withExample(s *openapi3.Schema, example any) *openapi3.SchemaRef {
	s.Example = example
	return openapi3.NewSchemaRef("", s)
}

// field returns a field's schema. A message field with a description uses allOf, because OpenAPI allows no other keys
// beside $ref.
func (s schemas) field(f *protogen.Field) *openapi3.SchemaRef {
	var item *openapi3.SchemaRef
	switch {
	case f.Desc.IsMap():
		values := openapi3.AdditionalProperties{Schema: s.value(f.Message.Fields[1])}
		item = openapi3.NewSchemaRef("", &openapi3.Schema{Type: &openapi3.Types{"object"}, AdditionalProperties: values})
	case f.Desc.IsList():
		item = openapi3.NewSchemaRef("", &openapi3.Schema{Type: &openapi3.Types{"array"}, Items: s.value(f)})
	default:
		item = s.value(f)
	}
	description := commentText(f.Comments)
	switch {
	case description == "", s.named && item.Ref != "":
	case item.Ref != "":
		item = openapi3.NewSchemaRef("", &openapi3.Schema{AllOf: openapi3.SchemaRefs{item}, Description: description})
	default:
		item.Value.Description = description
	}
	return item
}

// value returns the schema of one field value in the server's JSON encoding.
func (s schemas) value(f *protogen.Field) *openapi3.SchemaRef {
	rules := rulesOf(f)
	switch f.Desc.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return s.message(f.Message)
	case protoreflect.EnumKind:
		return s.enum(f.Enum, rules.GetEnum().GetIn())
	case protoreflect.BoolKind:
		return openapi3.NewSchemaRef("", openapi3.NewBoolSchema())
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return withExample(openapi3.NewStringSchema().WithPattern(`^-?[0-9]+$`), "1250")
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return withExample(openapi3.NewStringSchema().WithPattern(`^[0-9]+$`), "42")
	case protoreflect.DoubleKind, protoreflect.FloatKind:
		return openapi3.NewSchemaRef("", openapi3.NewFloat64Schema())
	case protoreflect.BytesKind:
		return openapi3.NewSchemaRef("", openapi3.NewBytesSchema())
	case protoreflect.StringKind:
		v := openapi3.NewStringSchema()
		if maxBytes := rules.GetString().GetMaxBytes(); maxBytes > 0 {
			v.WithMaxLength(int64(maxBytes))
		}
		return openapi3.NewSchemaRef("", v)
	default:
		return openapi3.NewSchemaRef("", openapi3.NewIntegerSchema())
	}
}

// enum returns the schema of an enum, with only the allowed values if there are any.
func (s schemas) enum(e *protogen.Enum, allowed []int32) *openapi3.SchemaRef {
	schema := openapi3.NewStringSchema()
	for _, v := range e.Values {
		if len(allowed) == 0 || slices.Contains(allowed, int32(v.Desc.Number())) {
			schema.Enum = append(schema.Enum, string(v.Desc.Name()))
			s.meanings[string(v.Desc.Name())] = commentText(v.Comments)
		}
	}
	if !s.named || len(allowed) > 0 {
		return openapi3.NewSchemaRef("", schema)
	}

	name := string(e.Desc.Name())
	schema.Description = commentText(e.Comments)
	s.byName[name] = openapi3.NewSchemaRef("", schema)
	return openapi3.NewSchemaRef("#/components/schemas/"+name, nil)
}

// required reports whether a request without the field is rejected.
func required(f *protogen.Field) bool {
	r := rulesOf(f)
	if f.Desc.HasOptionalKeyword() { // its bounds apply only if it is set
		return r.GetRequired()
	}
	return r.GetRequired() || r.GetString().GetMinLen() > 0 || r.GetRepeated().GetMinItems() > 0 || r.GetInt64().HasGt() ||
		r.GetUint32().GetGte() > 0 || len(r.GetEnum().GetIn()) > 0 && !slices.Contains(r.GetEnum().GetIn(), 0)
}

func rulesOf(f *protogen.Field) *validate.FieldRules {
	rules, _ := proto.GetExtension(f.Desc.Options(), validate.E_Field).(*validate.FieldRules)
	return rules
}

// errorSchema returns the schema of every error body. A server test checks that responses match it.
func errorSchema() *openapi3.Schema {
	s := openapi3.NewObjectSchema()
	s.Description = "An error. Handle it by its reason, not by its code or HTTP status, which several reasons share."
	addString := func(name, description string) {
		p := openapi3.NewStringSchema()
		p.Description = description
		s.WithProperty(name, p)
		s.Required = append(s.Required, name)
	}
	addString("code", `The Connect status code, such as "failed_precondition".`)
	addString("message", "A human-readable description of the error.")
	addString("reason", `The machine-readable error code, such as "INSUFFICIENT_BUDGET".`)
	addString("next", "What to do next.")
	addString("field", "The invalid field, or empty.")
	addString("value", "The invalid value.")
	addString("limit", "The allowed values.")
	addString("state", "The state of the reservation or budget, if it caused the error.")
	addString("approval_id", "The approval request that is pending (APPROVAL_REQUIRED) or was rejected.")
	addString("address", "The base URL of the region where the order belongs (WRONG_REGION).")
	addString("region", "The other region that has the order, wallet or code. With WRONG_REGION, send the call there.")
	addString("currency", "The currency of the amounts in this error, if known.")
	limits := openapi3.NewArraySchema().WithItems(openapi3.NewObjectSchema())
	limits.Description = "The limits that the command would exceed (LIMIT_REACHED), each a LimitUsage."
	s.WithProperty("limits", limits)
	after := openapi3.NewInt64Schema()
	after.Description = "The suggested delay before a retry, in milliseconds, or 0 for none."
	s.WithProperty("retry_after_ms", after)
	flood := openapi3.NewBoolSchema()
	flood.Description = "Present and true if more new work keeps arriving than the node can serve (OVERLOADED)."
	s.WithProperty("flood", flood)
	differing := openapi3.NewArraySchema().WithItems(openapi3.NewStringSchema())
	differing.Description = "The fields in which the command differs from the first command with the same key."
	s.WithProperty("differing_fields", differing)
	details := openapi3.NewArraySchema().WithItems(openapi3.NewObjectSchema())
	details.Description = "The full error details. The debug field of each is its readable form."
	s.WithProperty("details", details)
	s.Required = append(s.Required, "retry_after_ms", "differing_fields", "limits")
	return s
}
