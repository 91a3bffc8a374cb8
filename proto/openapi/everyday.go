package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/compiler/protogen"
)

//go:embed examples.yaml
var examplesText []byte

// group is the everyday calls for one purpose, such as a checkout. Generators name a class after its tag.
type group struct {
	Tag, Title, Text string
	Calls            []call
}

// call is an entry of the reference. Only everyday calls have examples.
type call struct {
	Path     string
	Examples []struct {
		Text, Request, Response string
		Status                  int
	}
}

func readGroups() ([]group, error) {
	var groups []group
	if err := yaml.Unmarshal(examplesText, &groups); err != nil {
		return nil, fmt.Errorf("read examples.yaml: %w", err)
	}
	return groups, nil
}

// groupOf returns the group of an everyday call, and nil for any other call.
func groupOf(groups []group, path string) *group {
	for _, g := range groups {
		if slices.ContainsFunc(g.Calls, func(c call) bool { return c.Path == path }) {
			return &g
		}
	}
	return nil
}

// everydayDocument describes only the everyday calls, in the form that gives the plainest generated clients.
func everydayDocument(p *protogen.Plugin, groups []group) *openapi3.T {
	doc := newDocument("ErrorResponse") // Java and PHP have a class Error of their own
	doc.Servers = openapi3.Servers{{URL: "http://127.0.0.1:7420", Description: "coffer dev"}}
	doc.Security = openapi3.SecurityRequirements{{"token": {}}}
	doc.Components.Parameters = nil
	doc.Components.Schemas["ErrorResponse"].Value.WithAnyAdditionalProperties()
	for _, g := range groups {
		doc.Tags = append(doc.Tags, &openapi3.Tag{Name: g.Tag, Description: g.Title})
	}

	schemas := newSchemas(doc)
	schemas.named = true

	for _, s := range publicServices(p) {
		for _, m := range s.Methods {
			g := groupOf(groups, pathOf(m))
			if g == nil {
				continue
			}

			o := schemas.operation(g.Tag, m)
			o.OperationID = strings.ToLower(m.GoName[:1]) + m.GoName[1:]
			o.Parameters = nil // an API key implies its tenant, whose header would be an argument of every method
			if m.GoName == "HoldOrder" {
				o.Parameters = openapi3.Parameters{{Value: resentHeader()}}
			}

			schemas.allowNewFields(m.Output)
			doc.Paths.Set(pathOf(m), &openapi3.PathItem{Post: o})
		}
	}
	return doc
}

// resentHeader describes the mark of a resent call. Only HoldOrder declares it, because it becomes an argument of the
// generated method, and would change the signatures of the others.
func resentHeader() *openapi3.Parameter {
	const text = "Set it to true when you resend the hold of a HoldCart response after a restore. The other resent calls " +
		"need this header too, so make it a default header of the client that resends them."
	return openapi3.NewHeaderParameter("Coffer-Resent").WithSchema(openapi3.NewBoolSchema()).WithDescription(text)
}

// allowNewFields states that a response, and each message in it, may gain fields in a later release. OpenAPI allows that
// by default, but some generated clients reject an unknown field unless the schema says so. The full document
// does not say so, because other generators then turn the message into a plain map.
func (s schemas) allowNewFields(m *protogen.Message) {
	if m.Desc.IsMapEntry() {
		m = m.Fields[1].Message
	}
	if m == nil || m.Desc.ParentFile().Package() == "google.protobuf" {
		return
	}

	schema := s.byName[string(m.Desc.Name())].Value
	if schema.AdditionalProperties.Has != nil { // a message may contain itself
		return
	}

	schema.WithAnyAdditionalProperties()
	for _, f := range m.Fields {
		if f.Message != nil {
			s.allowNewFields(f.Message)
		}
	}
}
