package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/compiler/protogen"
)

// internalService is the node-to-node service, which is not part of the client API.
const internalService = "ClusterService"

// service lists a service's calls in schema order.
type service struct {
	Name, Text string
	Calls      []string // URL paths of the unary calls
	Streams    []string // streaming calls, which plain HTTP cannot make
}

// publicServices returns the services of the client API, in schema order.
func publicServices(p *protogen.Plugin) []*protogen.Service {
	var services []*protogen.Service
	for _, f := range p.Files {
		for _, s := range f.Services {
			if f.Generate && s.Desc.Name() != internalService {
				services = append(services, s)
			}
		}
	}
	return services
}

// newDocument returns a document without calls. errorName names the schema of its errors.
func newDocument(errorName string) *openapi3.T {
	return &openapi3.T{
		OpenAPI: "3.0.3",
		Info: &openapi3.Info{
			Title: "Coffer", Version: "1",
			Description: "A ledger for promotion budgets, user credits and other money-like benefits. Each call is a POST of a JSON object. " +
				"Amounts are in minor units, and 64-bit integers are strings. A retry with the same key and values takes effect once.",
			License: &openapi3.License{Name: "Apache-2.0", URL: "https://www.apache.org/licenses/LICENSE-2.0"},
		},
		Servers: openapi3.Servers{{URL: "/", Description: "the server that serves this document"}},
		Paths:   openapi3.NewPaths(),
		Components: &openapi3.Components{
			Schemas:         openapi3.Schemas{errorName: openapi3.NewSchemaRef("", errorSchema())},
			SecuritySchemes: openapi3.SecuritySchemes{"token": {Value: openapi3.NewSecurityScheme().WithType("http").WithScheme("bearer").WithDescription("Required if the server has authentication enabled.")}},
			Parameters: openapi3.ParametersMap{"tenant": {Value: openapi3.NewHeaderParameter("Coffer-Tenant").WithSchema(openapi3.NewStringSchema()).
				WithDescription("The tenant. Defaults to the token's tenant or the server's default tenant.")}},
			Responses: openapi3.ResponseBodies{"Error": {Value: openapi3.NewResponse().WithDescription("An error. Handle it by its reason.").
				WithJSONSchemaRef(openapi3.NewSchemaRef("#/components/schemas/"+errorName, nil))}},
		},
		Security: openapi3.SecurityRequirements{{}, {"token": {}}},
	}
}

// documentOf describes every unary call. Streams are omitted because they need their own framing.
func documentOf(p *protogen.Plugin) (*openapi3.T, *page) {
	doc := newDocument("Error")
	schemas := newSchemas(doc)
	var services []service
	for _, s := range publicServices(p) {
		name := string(s.Desc.Name())
		svc := service{Name: name, Text: commentText(s.Comments)}
		doc.Tags = append(doc.Tags, &openapi3.Tag{Name: name, Description: svc.Text})
		for _, m := range s.Methods {
			if m.Desc.IsStreamingClient() || m.Desc.IsStreamingServer() {
				svc.Streams = append(svc.Streams, string(m.Desc.Name()))
				continue
			}
			path := pathOf(m)
			doc.Paths.Set(path, &openapi3.PathItem{Post: schemas.operation(name, m)})
			svc.Calls = append(svc.Calls, path)
		}
		services = append(services, svc)
	}
	return doc, &page{Services: services, schemas: schemas}
}

// pathOf returns the URL path of a call.
func pathOf(m *protogen.Method) string {
	return "/" + string(m.Parent.Desc.FullName()) + "/" + string(m.Desc.Name())
}

func (s schemas) operation(service string, m *protogen.Method) *openapi3.Operation {
	responses := openapi3.NewResponses(openapi3.WithStatus(200, &openapi3.ResponseRef{
		Value: openapi3.NewResponse().WithDescription("The response.").WithJSONSchemaRef(s.message(m.Output)),
	}))
	responses.Set("default", &openapi3.ResponseRef{Ref: "#/components/responses/Error"})
	return &openapi3.Operation{
		Tags: []string{service}, OperationID: strings.TrimSuffix(service, "Service") + string(m.Desc.Name()),
		Summary: string(m.Desc.Name()), Description: commentText(m.Comments),
		Parameters:  openapi3.Parameters{{Ref: "#/components/parameters/tenant"}},
		RequestBody: &openapi3.RequestBodyRef{Value: openapi3.NewRequestBody().WithRequired(true).WithJSONSchemaRef(s.message(m.Input))},
		Responses:   responses,
	}
}

// commentText unwraps a comment's lines, keeping paragraph breaks.
func commentText(c protogen.CommentSet) string {
	var paragraphs []string
	for p := range strings.SplitSeq(strings.TrimSpace(string(c.Leading)), "\n\n") {
		paragraphs = append(paragraphs, strings.Join(strings.Fields(p), " "))
	}
	return strings.Join(paragraphs, "\n\n")
}

// yamlOf encodes the document as YAML, converting it to JSON first.
func yamlOf(doc *openapi3.T) ([]byte, error) {
	raw, err := json.Marshal(doc)
	if err != nil {
		return nil, fmt.Errorf("write the OpenAPI document: %w", err)
	}
	var tree any
	if err := yaml.Unmarshal(raw, &tree); err != nil {
		return nil, fmt.Errorf("write the OpenAPI document: %w", err)
	}
	var out bytes.Buffer
	out.WriteString("# Generated from the schema by proto/generate; do not edit.\n")
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(tree); err != nil {
		return nil, fmt.Errorf("write the OpenAPI document: %w", err)
	}
	return out.Bytes(), nil
}
