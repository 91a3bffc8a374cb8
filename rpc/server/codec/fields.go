package codec

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Limits on the field names that a rejection suggests.
const (
	maxSuggestions  = 4
	maxFieldsListed = 20
)

// suggestFields suggests replacements for an unknown field: fields at any depth whose name is a substring or
// superstring of the unknown name. If no name matches and md has more than one field, it suggests the top-level fields
// of md.
func suggestFields(md protoreflect.MessageDescriptor, unknown string) string {
	normalizedUnknown := strings.ToLower(strings.ReplaceAll(unknown, "_", ""))
	var matches []string
	for _, fd := range allFields(md) {
		name := string(fd.Name())
		normalizedName := strings.ReplaceAll(name, "_", "")
		similar := len(normalizedUnknown) > 2 && (strings.Contains(normalizedName, normalizedUnknown) || strings.Contains(normalizedUnknown, normalizedName))
		if similar && !slices.Contains(matches, name) && len(matches) < maxSuggestions {
			matches = append(matches, name)
		}
	}
	if fields := md.Fields(); len(matches) == 0 && fields.Len() > 1 {
		for i := range min(fields.Len(), maxFieldsListed) {
			matches = append(matches, string(fields.Get(i).Name()))
		}
	}
	return strings.Join(matches, ", ")
}

// allFields returns the fields of a message and its nested messages, breadth first, visiting each message once.
func allFields(md protoreflect.MessageDescriptor) (all []protoreflect.FieldDescriptor) {
	messages := []protoreflect.MessageDescriptor{md}
	for i := 0; i < len(messages); i++ {
		fields := messages[i].Fields()
		for f := range fields.Len() {
			fd := fields.Get(f)
			all = append(all, fd)
			if m := fd.Message(); m != nil && m.ParentFile().Package() == md.ParentFile().Package() && !slices.Contains(messages, m) {
				messages = append(messages, m)
			}
		}
	}
	return all
}

// EnumNames returns the comma-separated names of the given enum values. If none are given, it lists all values of e
// except the first, which is the UNSPECIFIED value.
func EnumNames(e protoreflect.EnumDescriptor, values []int32) string {
	var names []string
	if len(values) == 0 {
		for i := 1; i < e.Values().Len(); i++ {
			names = append(names, string(e.Values().Get(i).Name()))
		}
	}
	for _, n := range values {
		if v := e.Values().ByNumber(protoreflect.EnumNumber(n)); v != nil {
			names = append(names, string(v.Name()))
		}
	}
	return strings.Join(names, ", ")
}
