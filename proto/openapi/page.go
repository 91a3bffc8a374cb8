package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

//go:embed page.html
var pageText string

//go:embed page.js
var pageScript string

// page is the data of the HTML reference. Unlike the OpenAPI document, it keeps the schema's order.
type page struct {
	Doc      *openapi3.T
	Groups   []group
	Services []service
	Shared   []string // messages that are not a call's request or response

	schemas schemas
}

// write renders the self-contained HTML page.
func (p *page) write(doc *openapi3.T, groups []group) ([]byte, error) {
	p.Doc, p.Groups = doc, groups
	seen := map[string]bool{}
	anchor := func(message string) string { // calls may share a message; anchor only its first use
		if seen[message] {
			return ""
		}
		seen[message] = true
		return message
	}
	t, err := template.New("page").Funcs(template.FuncMap{
		"anchor":     anchor,
		"call":       func(path string) *openapi3.Operation { return doc.Paths.Value(path).Post },
		"base":       path.Base,
		"request":    requestOf,
		"response":   responseOf,
		"fields":     p.fields,
		"text":       func(name string) string { return doc.Components.Schemas[name].Value.Description },
		"paragraphs": paragraphs,
		"lead":       func(s string) string { return paragraphs(s)[0] },
		"corners":    p.corners,
		"group":      func(path string) *group { return groupOf(groups, path) },
		"bare":       func(path string) call { return call{Path: path} },
		"meaning":    func(value string) string { return p.schemas.meanings[value] },
		"summary":    firstSentence,
		"script":     func() template.JS { return template.JS(pageScript) },
		"join":       func(s []string) string { return strings.Join(s, ", ") },
	}).Parse(pageText)
	if err != nil {
		return nil, fmt.Errorf("read the page's template: %w", err)
	}
	topLevel := map[string]bool{}
	for _, item := range doc.Paths.Map() {
		topLevel[requestOf(item.Post)], topLevel[responseOf(item.Post)] = true, true
	}
	for _, name := range slices.Sorted(maps.Keys(doc.Components.Schemas)) {
		if !topLevel[name] {
			p.Shared = append(p.Shared, name)
		}
	}
	var out bytes.Buffer
	err = t.Execute(&out, p)
	return out.Bytes(), err
}

func paragraphs(text string) []string { return strings.Split(text, "\n\n") }

// corners returns the paragraphs that follow the tables of fields: all but the first of text and of each field of the
// messages. Those of text have no name.
func (p *page) corners(text string, messages ...string) []field {
	comments := []field{{Text: text}}
	for _, message := range messages {
		comments = append(comments, p.fields(message)...)
	}

	var corners []field
	for _, comment := range comments {
		if _, rest, ok := strings.Cut(comment.Text, "\n\n"); ok {
			corners = append(corners, field{Name: comment.Name, Text: rest})
		}
	}
	return corners
}

// firstSentence returns the first sentence of a doc comment, without the leading name of the
// declaration.
func firstSentence(name, text string) string {
	text, _, _ = strings.Cut(text, "\n")
	text, _, _ = strings.Cut(text, ". ")
	return strings.TrimSuffix(strings.TrimPrefix(text, name+" "), ".")
}

func requestOf(o *openapi3.Operation) string {
	return refName(o.RequestBody.Value.Content.Get("application/json").Schema)
}

func responseOf(o *openapi3.Operation) string {
	return refName(o.Responses.Status(200).Value.Content.Get("application/json").Schema)
}

// field is a row of a message's table.
type field struct {
	// Link is the name of the message that the type refers to, if any. Text is the field's description.
	Name, Type, Link, Text string
	Required               bool
	Values                 []any // of an enum
}

// fields returns a message's fields, required ones first.
func (p *page) fields(message string) []field {
	s := p.Doc.Components.Schemas[message].Value
	names := p.schemas.order[message]
	if names == nil { // not defined in the protobuf schema
		names = slices.Sorted(maps.Keys(s.Properties))
	}
	var rows []field
	for _, name := range names {
		f := field{Name: name, Required: slices.Contains(s.Required, name)}
		ref := s.Properties[name]
		if v := ref.Value; ref.Ref == "" {
			f.Text = v.Description
			if len(v.AllOf) > 0 {
				ref = v.AllOf[0]
			}
			if v.Type.Is("array") {
				f.Type, ref = "list of ", v.Items
			}
			if values := v.AdditionalProperties.Schema; values != nil {
				f.Type, ref = "map of ", values
			}
		}
		if f.Link = refName(ref); f.Link != "" {
			f.Type += f.Link
		} else {
			f.Type += typeName(ref.Value)
			f.Values = ref.Value.Enum
		}
		rows = append(rows, f)
	}
	slices.SortStableFunc(rows, func(a, b field) int {
		switch {
		case a.Required == b.Required:
			return 0
		case a.Required:
			return -1
		}
		return 1
	})
	return rows
}

// typeName describes a type for the reference page.
func typeName(s *openapi3.Schema) string {
	switch {
	case s.Example != nil:
		return fmt.Sprintf("string, such as %q", s.Example)
	case s.Type.Is("string"):
		return "string"
	case s.Type.Is("boolean"):
		return "true or false"
	case s.Type.Is("object"):
		return "object"
	}
	return "number"
}

// refName returns the name of the referenced message, or "".
func refName(r *openapi3.SchemaRef) string {
	if r.Ref == "" {
		return ""
	}
	return path.Base(r.Ref)
}
