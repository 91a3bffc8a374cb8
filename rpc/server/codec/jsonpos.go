package codec

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// prefixBefore returns the part of b before a 1-based line and character column.
func prefixBefore(b []byte, line, column int) []byte {
	at := 0
	for ; line > 1; line-- {
		at += bytes.IndexByte(b[at:], '\n') + 1
	}
	for ; column > 1; column-- {
		_, n := utf8.DecodeRune(b[at:])
		at += n
	}
	return b[:at]
}

// enclosingField parses prefix, a truncated JSON message of type md. It returns the type of the innermost message that
// is still open where prefix ends, and the field whose value comes next, or nil if no value is expected.
// All fields in prefix must exist in the schema.
func enclosingField(md protoreflect.MessageDescriptor, prefix []byte) (innermost protoreflect.MessageDescriptor, next protoreflect.FieldDescriptor) {
	type level struct {
		list bool   // the level is a JSON array, not an object
		name string // the object key whose value comes next
	}
	var levels []level
	d := json.NewDecoder(bytes.NewReader(prefix))
	for token, err := d.Token(); err == nil; token, err = d.Token() {
		top := len(levels) - 1
		switch {
		case token == json.Delim('{') || token == json.Delim('['):
			levels = append(levels, level{list: token == json.Delim('[')})
			continue
		case token == json.Delim('}') || token == json.Delim(']'):
			levels = levels[:top]
			top--
		case top >= 0 && !levels[top].list && levels[top].name == "":
			levels[top].name, _ = token.(string)
			continue
		}
		if top >= 0 {
			levels[top].name = "" // the value is complete
		}
	}
	for _, l := range levels {
		if !l.list && next != nil && next.Message() != nil {
			md, next = next.Message(), nil
		}
		if l.name != "" {
			if next = md.Fields().ByJSONName(l.name); next == nil {
				next = md.Fields().ByName(protoreflect.Name(l.name))
			}
		}
	}
	return md, next
}
