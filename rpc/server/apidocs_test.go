package server

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// get fetches a URL and checks its content type.
func get(t *testing.T, url, contentType string) []byte {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	res, raw := sendRaw(t, req)
	if res.StatusCode != http.StatusOK || res.Header.Get("Content-Type") != contentType {
		t.Fatalf("%s: %s, %s", url, res.Status, res.Header.Get("Content-Type"))
	}
	return raw
}

// The page's links have targets, and its Content-Security-Policy allows its script and nothing from outside.
func TestAPIPageIsSelfContained(t *testing.T) {
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, newEnv(t).url+"/docs", nil)
	if err != nil {
		t.Fatal(err)
	}
	res, raw := sendRaw(t, req)
	page := string(raw)
	_, script, _ := strings.Cut(page, "<script>")
	script, _, _ = strings.Cut(script, "</script>")
	hash := sha256.Sum256([]byte(script))
	want := "default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "'"
	if got := res.Header.Get("Content-Security-Policy"); got != want {
		t.Errorf("the policy is %q, want %q", got, want)
	}
	ids := map[string]int{}
	for _, m := range regexp.MustCompile(` id="(.*?)"`).FindAllStringSubmatch(page, -1) {
		ids[m[1]]++
	}
	for _, m := range regexp.MustCompile(`href="#(.*?)"`).FindAllStringSubmatch(page, -1) {
		if ids[m[1]] != 1 {
			t.Errorf("the link to #%s has %d targets, want 1", m[1], ids[m[1]])
		}
	}
}

// Responses match the OpenAPI document, which covers every call available over plain HTTP.
func TestOpenAPISaysWhatTheServerDoes(t *testing.T) {
	w := newEnv(t)
	doc, err := openapi3.NewLoader().LoadFromData(get(t, w.url+"/openapi.yaml", "application/yaml"))
	if err != nil {
		t.Fatal(err)
	}
	page := string(get(t, w.url+"/docs", "text/html; charset=utf-8"))
	for _, call := range callersProcedures() {
		d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(call[1:], "/", ".")))
		m, _ := d.(protoreflect.MethodDescriptor)
		if err != nil || m == nil {
			t.Fatalf("%s: %v", call, err)
		}
		unary := !m.IsStreamingClient() && !m.IsStreamingServer()
		if described := doc.Paths.Value(call) != nil; described != unary {
			t.Errorf("%s is described: %v, want %v", call, described, unary)
		}
		if unary && !strings.Contains(page, "POST "+call) {
			t.Errorf("the page for people lacks %s", call)
		}
	}
	reserve := doc.Paths.Value(reservePath).Post
	attributes := reserve.RequestBody.Value.Content.Get("application/json").Schema.Value.Properties["attributes"].Value
	if values := attributes.AdditionalProperties.Schema; values == nil || !values.Value.Type.Is("string") {
		t.Errorf("attributes is not described as a map of strings")
	}
	for name, tc := range map[string]struct {
		body   string
		status int
		schema *openapi3.SchemaRef
	}{
		"taken":   {`{"order_id":"o","benefit_key":"b","budget":"s","amount_minor":"5","currency":"BRL","ttl":"900s"}`, 200, reserve.Responses.Status(200).Value.Content.Get("application/json").Schema},
		"refused": {`{"order_id":"o","benefit_key":"b","budget":"s","currency":"BRL","ttl":"900s"}`, 400, reserve.Responses.Default().Value.Content.Get("application/json").Schema},
	} {
		status, answer := post(t, w.url+reservePath, tc.body, nil)
		if err := tc.schema.Value.VisitJSON(answer); err != nil || status != tc.status {
			t.Errorf("%s: status %d, %v", name, status, err)
		}
		for field := range answer {
			if tc.schema.Value.Properties[field] == nil {
				t.Errorf("%s: the answer has %s, which is not described", name, field)
			}
		}
	}
}

// An entry says what its call does, and then has the examples, the fields and the corners.
func TestAPIPageTeachesBeforeCorners(t *testing.T) {
	rest := string(get(t, newEnv(t).url+"/docs", "text/html; charset=utf-8"))
	for _, part := range []string{
		"<h2>How to call", `href="everyday.yaml"`,
		`id="ReservationReleaseOrder"`, "cancels an unpaid order", "<h3>Example", "<h3>Typical error", "ILLEGAL_STATE",
		`id="ReleaseOrderRequest"`, `id="ReleaseOrderResponse"`, "The holds return even if", "holds a higher revision is not released",
		`id="CreditGetWallet"`, `id="ApprovalService"`,
	} {
		_, after, found := strings.Cut(rest, part)
		if !found {
			t.Fatalf("%q is missing or comes too early", part)
		}
		rest = after
	}
}

// Generated clients take their names from the small description, and invent types for whatever has no name.
func TestEverydayDescriptionSuitsGenerators(t *testing.T) {
	text := string(get(t, newEnv(t).url+"/everyday.yaml", "application/yaml"))
	doc, err := openapi3.NewLoader().LoadFromData([]byte(text))
	if err != nil {
		t.Fatal(err)
	}

	hold := doc.Paths.Value("/coffer.v1.ReservationService/HoldCart").Post
	if got := hold.Tags[0] + "." + hold.OperationID; got != "Checkout.holdCart" {
		t.Errorf("HoldCart is named %s, want Checkout.holdCart", got)
	}
	if found := regexp.MustCompile(`(allOf|oneOf|anyOf):`).FindString(text); found != "" {
		t.Errorf("the description uses %s", found)
	}

	// A parameter is an argument of the generated method, so a new one would break the method's callers.
	var parameters []string
	for _, item := range doc.Paths.Map() {
		for _, p := range item.Post.Parameters {
			parameters = append(parameters, item.Post.OperationID+" "+p.Value.In+" "+p.Value.Name)
		}
	}
	if want := []string{"holdOrder header " + client.ResentHeader}; !slices.Equal(parameters, want) {
		t.Errorf("the parameters are %q, want %q", parameters, want)
	}

	stored := hold.Responses.Status(http.StatusOK).Value.Content.Get("application/json").Schema.Value.Properties["hold"]
	resent := doc.Paths.Value("/coffer.v1.ReservationService/HoldOrder").Post.RequestBody.Value.Content.Get("application/json").Schema
	if stored.Ref != resent.Ref {
		t.Errorf("a cart's hold is a %s, but HoldOrder takes a %s", stored.Ref, resent.Ref)
	}

	for name, schema := range doc.Components.Schemas {
		if !strings.Contains(text, "'#/components/schemas/"+name+"'") {
			t.Errorf("nothing refers to %s", name)
		}
		for field, property := range schema.Value.Properties {
			if property.Ref == "" && len(property.Value.Enum) > 0 {
				t.Errorf("the enum of %s.%s has no name", name, field)
			}
		}
	}
}

// A generated client must accept the responses of later releases.
func TestEverydayDescriptionAllowsNewResponseFields(t *testing.T) {
	doc, err := openapi3.NewLoader().LoadFromData(get(t, newEnv(t).url+"/everyday.yaml", "application/yaml"))
	if err != nil {
		t.Fatal(err)
	}

	reached := map[*openapi3.Schema]string{}
	for _, item := range doc.Paths.Map() {
		for _, response := range item.Post.Responses.Map() {
			collectSchemas(response.Value.Content.Get("application/json").Schema, reached)
		}
	}
	if reached[doc.Components.Schemas["QuoteLine"].Value] == "" {
		t.Error("no response leads to QuoteLine")
	}

	for schema, name := range reached {
		isOpen := schema.AdditionalProperties.Has != nil && *schema.AdditionalProperties.Has
		if len(schema.Properties) > 0 && !isOpen {
			t.Errorf("%s does not allow new fields", name)
		}
	}
}

// collectSchemas adds a schema and those within it to found, each with its reference.
func collectSchemas(s *openapi3.SchemaRef, found map[*openapi3.Schema]string) {
	if s == nil {
		return
	}
	if _, known := found[s.Value]; known {
		return
	}

	found[s.Value] = s.Ref
	collectSchemas(s.Value.Items, found)
	collectSchemas(s.Value.AdditionalProperties.Schema, found)
	for _, property := range s.Value.Properties {
		collectSchemas(property, found)
	}
}
