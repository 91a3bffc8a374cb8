package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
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

// level is an array or object that is still open where a truncated JSON message ends.
type level struct {
	list  bool   // the level is a JSON array, not an object
	name  string // the object key whose value comes next
	index int    // the number of complete values
}

// openLevels parses a truncated JSON message, and returns its open levels, outermost first.
func openLevels(prefix []byte) (levels []level) {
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
		if top >= 0 { // the value is complete
			levels[top].name = ""
			levels[top].index++
		}
	}
	return levels
}

// enclosingField returns the type of the innermost open message in one of type md, and the field whose value comes next, or
// nil if no value is expected. All fields of the levels must exist in the schema.
func enclosingField(md protoreflect.MessageDescriptor, levels []level) (innermost protoreflect.MessageDescriptor, next protoreflect.FieldDescriptor) {
	for _, l := range levels {
		if !l.list && next != nil && next.Message() != nil {
			md, next = next.Message(), nil
		}
		if l.name != "" {
			next = fieldNamed(md, l.name)
		}
	}
	return md, next
}

// enclosingItem returns the open item of a list of calls, such as "commands[3]", or "".
func enclosingItem(md protoreflect.MessageDescriptor, levels []level) string {
	if len(levels) < 2 || !levels[1].list {
		return ""
	}

	list := fieldNamed(md, levels[0].name)
	if list == nil || !itemized[list.FullName()] {
		return ""
	}
	return fmt.Sprintf("%s[%d]", list.Name(), levels[1].index)
}

func fieldNamed(md protoreflect.MessageDescriptor, name string) protoreflect.FieldDescriptor {
	if fd := md.Fields().ByJSONName(name); fd != nil {
		return fd
	}
	return md.Fields().ByName(protoreflect.Name(name))
}
