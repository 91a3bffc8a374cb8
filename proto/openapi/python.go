package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

const (
	pythonHeader = "# Generated from the schema by proto/generate; do not edit.\n"
	pythonWidth  = 116 // maximum line length of wrapped text
)

// pythonKeywords are the reserved words in lower case.
var pythonKeywords = strings.Fields(`and as assert async await break class continue def del elif else except finally for from
	global if import in is lambda nonlocal not or pass raise return try while with yield`)

// pythonModules generates the Python client's typed layer: a TypedDict for each message and a blocking and an
// asyncio class for each service.
type pythonModules struct {
	messages, services strings.Builder
	asyncServices      strings.Builder
	inputs             map[*protogen.Message]bool // messages that occur in requests
	declared           map[protoreflect.FullName]bool
}

// pythonFiles returns the files of the package coffer.v1, by name.
func pythonFiles(p *protogen.Plugin) map[string][]byte {
	py := &pythonModules{inputs: map[*protogen.Message]bool{}, declared: map[protoreflect.FullName]bool{}}
	services := publicServices(p)
	for _, s := range services {
		for _, m := range s.Methods {
			py.markInput(m.Input)
		}
	}
	orders := &pythonOrders{modules: py, declared: map[string]bool{}}
	var readOnly, durations strings.Builder
	for _, s := range services {
		doc := docstring("    ", commentText(s.Comments))
		fmt.Fprintf(&py.services, "\n\nclass %s(Service):\n%s", s.Desc.Name(), doc)
		fmt.Fprintf(&py.asyncServices, "\n\nclass %s(AsyncService):\n%s", s.Desc.Name(), doc)

		for _, m := range s.Methods {
			if !m.Desc.IsStreamingClient() {
				py.method(m)
			}
			if slices.Contains(checkoutCalls, m.GoName) {
				orders.method(m)
			}
			if paths := durationPaths(m.Input, nil); len(paths) > 0 {
				list := wrap("        ", `"`+strings.Join(paths, `", "`)+`",`)
				fmt.Fprintf(&durations, "    \"%s/%s\": [\n%s    ],\n", s.Desc.Name(), m.Desc.Name(), list)
			}
			if o, _ := m.Desc.Options().(*descriptorpb.MethodOptions); o.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
				fmt.Fprintf(&readOnly, "    \"%s/%s\",\n", s.Desc.Name(), m.Desc.Name())
			}
		}
	}
	return map[string][]byte{
		"__init__.py": []byte(pythonHeader + `"""Typed messages and services of the API."""` + "\n"),
		"orders.py":   orders.file(),
		"messages.py": []byte(pythonHeader + `"""The messages and enums of the API. At run time, messages are dicts and enums are strings."""

from __future__ import annotations

from typing import Dict, List, Literal, TypedDict

from .._codec import Duration, NotRequired, Timestamp

Bytes = bytes  # an alias, because some messages have a field named "bytes"
` + py.messages.String()),
		"services.py": []byte(pythonHeader + `"""The services of the API. Each is an attribute of coffer.Client."""

from __future__ import annotations

from typing import Dict, Iterator, List

from .._codec import Duration, Service, Timestamp
from . import messages

#: The methods without side effects.
READ_ONLY: frozenset[str] = frozenset({
` + readOnly.String() + `})

#: The paths of the durations in each method's request.
DURATIONS: Dict[str, List[str]] = {
` + durations.String() + "}\n" + py.services.String()),
		"async_services.py": []byte(pythonHeader + `"""The services of the API for asyncio. Each is an attribute of coffer.AsyncClient."""

from __future__ import annotations

from typing import AsyncGenerator, Dict, List

from .._codec import AsyncService, Duration, Timestamp
from . import messages
` + py.asyncServices.String()),
	}
}

// durationPaths returns the dotted paths of the durations in m, which is nested in the given messages.
func durationPaths(m *protogen.Message, parents []*protogen.Message) (paths []string) {
	for _, f := range m.Fields {
		name := string(f.Desc.Name())
		switch {
		case f.Message == nil || slices.Contains(parents, f.Message):
		case f.Message.Desc.FullName() == "google.protobuf.Duration":
			paths = append(paths, name)
		default:
			for _, path := range durationPaths(f.Message, append(parents, m)) {
				paths = append(paths, name+"."+path)
			}
		}
	}
	return paths
}

func (py *pythonModules) markInput(m *protogen.Message) {
	if m == nil || py.inputs[m] {
		return
	}
	py.inputs[m] = true
	for _, f := range m.Fields {
		py.markInput(f.Message)
	}
}

// method writes a method of both clients.
func (py *pythonModules) method(m *protogen.Method) {
	call := py.call(m, py.fieldType, required)

	if m.Desc.IsStreamingServer() {
		py.services.WriteString(call.text("def", "Iterator["+call.response+"]", "return self._stream"))
		py.asyncServices.WriteString(call.text("def", "AsyncGenerator["+call.response+", None]", "return self._stream"))
		return
	}
	py.services.WriteString(call.text("def", call.response, "return self._unary"))
	py.asyncServices.WriteString(call.text("async def", call.response, "return await self._unary"))
}

// pythonCall has the parts of a method's source. Its keyword arguments are the request's fields.
type pythonCall struct {
	method                        *protogen.Method
	params, fields, doc, response string
}

func (py *pythonModules) call(m *protogen.Method, typeOf func(*protogen.Field, string) string, isRequired func(*protogen.Field) bool) *pythonCall {
	var params, fields strings.Builder
	doc := commentText(m.Comments)
	for _, f := range m.Input.Fields {
		name := string(f.Desc.Name())
		param := name
		if slices.Contains(pythonKeywords, name) {
			param += "_"
		}
		optional := " | None = None"
		if isRequired(f) {
			optional = ""
		}
		fmt.Fprintf(&params, "        %s: %s%s,\n", param, typeOf(f, "messages."), optional)
		fmt.Fprintf(&fields, "            %q: %s,\n", name, param)
		if text := commentText(f.Comments); text != "" {
			doc += "\n\n" + param + ": " + text
		}
	}

	return &pythonCall{method: m, params: params.String(), fields: fields.String(), doc: doc, response: "messages." + py.message(m.Output)}
}

// text returns the method's source. send begins the statement that sends the request.
func (c *pythonCall) text(def, result, send string) string {
	var w strings.Builder
	name := string(c.method.Desc.Name())

	fmt.Fprintf(&w, "\n    %s %s(\n        self,\n", def, snakeCase(name))
	if c.params != "" {
		fmt.Fprintf(&w, "        *,\n%s", c.params)
	}
	fmt.Fprintf(&w, "    ) -> %s:\n%s", result, docstring("        ", c.doc))
	fmt.Fprintf(&w, "        %s(\"%s/%s\", %s, {\n%s        })\n", send, c.method.Parent.Desc.Name(), name, c.response, c.fields)
	return w.String()
}

// message declares a message on first use and returns its name. If the message occurs in requests, all its keys are
// optional. Otherwise, only the keys that the server omits when unset are optional.
func (py *pythonModules) message(m *protogen.Message) string {
	name := m.GoIdent.GoName
	if py.declared[m.Desc.FullName()] {
		return name
	}
	py.declared[m.Desc.FullName()] = true
	var classFields, dictFields strings.Builder
	hasKeyword := false
	for _, f := range m.Fields {
		typ := py.fieldType(f, "")
		if f.Desc.HasPresence() && !py.inputs[m] {
			typ = "NotRequired[" + typ + "]"
		}
		comment := wrap("    #: ", commentText(f.Comments))
		fmt.Fprintf(&classFields, "%s    %s: %s\n", comment, f.Desc.Name(), typ)
		fmt.Fprintf(&dictFields, "%s    %q: %q,\n", comment, f.Desc.Name(), typ)
		hasKeyword = hasKeyword || slices.Contains(pythonKeywords, string(f.Desc.Name()))
	}
	totalArg, doc := "", commentText(m.Comments)
	if py.inputs[m] {
		totalArg = ", total=False"
	}
	if hasKeyword { // Python's class syntax cannot declare a key that is a keyword, so use the functional syntax
		fmt.Fprintf(&py.messages, "\n\n%s%s = TypedDict(%[2]q, {\n%s}%s)\n", wrap("#: ", doc), name, dictFields.String(), totalArg)
		return name
	}
	body := docstring("    ", doc) + classFields.String()
	if body == "" {
		body = "    pass\n"
	}
	fmt.Fprintf(&py.messages, "\n\nclass %s(TypedDict%s):\n%s", name, totalArg, body)
	return name
}

// enum declares an enum on first use and returns its name.
func (py *pythonModules) enum(e *protogen.Enum) string {
	if !py.declared[e.Desc.FullName()] {
		py.declared[e.Desc.FullName()] = true
		fmt.Fprintf(&py.messages, "\n\n%s%s = Literal[\n", wrap("#: ", commentText(e.Comments)), e.GoIdent.GoName)
		for _, v := range e.Values {
			fmt.Fprintf(&py.messages, "%s    %q,\n", wrap("    # ", commentText(v.Comments)), v.Desc.Name())
		}
		py.messages.WriteString("]\n")
	}
	return e.GoIdent.GoName
}

// fieldType returns a field's Python type annotation. prefix is prepended to message and enum names.
func (py *pythonModules) fieldType(f *protogen.Field, prefix string) string {
	switch {
	case f.Desc.IsMap():
		return "Dict[str, " + py.valueType(f.Message.Fields[1], prefix) + "]"
	case f.Desc.IsList():
		return "List[" + py.valueType(f, prefix) + "]"
	}
	return py.valueType(f, prefix)
}

func (py *pythonModules) valueType(f *protogen.Field, prefix string) string {
	switch f.Desc.Kind() {
	case protoreflect.MessageKind:
		if name := f.Message.Desc.FullName(); name == "google.protobuf.Duration" || name == "google.protobuf.Timestamp" {
			if py.inputs[f.Parent] {
				return string(name.Name())
			}
			return "str"
		}
		return prefix + py.message(f.Message)
	case protoreflect.EnumKind:
		return prefix + py.enum(f.Enum)
	case protoreflect.StringKind:
		return "str"
	case protoreflect.BytesKind:
		return prefix + "Bytes"
	case protoreflect.BoolKind:
		return "bool"
	case protoreflect.DoubleKind, protoreflect.FloatKind:
		return "float"
	default:
		return "int"
	}
}

var wordBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])`)

func snakeCase(s string) string {
	return strings.ToLower(wordBoundary.ReplaceAllString(s, "${1}_${2}"))
}

// docstring returns text as an indented docstring, or "" if the text is empty.
func docstring(indent, text string) string {
	text = strings.TrimSpace(text)
	if text == "" {
		return ""
	}
	return wrap(indent, `"""`+strings.ReplaceAll(text, `\`, `\\`)) + indent + `"""` + "\n"
}

// wrap breaks text into lines of up to pythonWidth characters. Each line starts with prefix.
func wrap(prefix, text string) string {
	var out strings.Builder
	for paragraph := range strings.Lines(text) {
		line := prefix
		for word := range strings.FieldsSeq(paragraph) {
			if len(line)+len(word) > pythonWidth && line != prefix {
				out.WriteString(strings.TrimRight(line, " ") + "\n")
				line = prefix
			}
			line += word + " "
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return out.String()
}
