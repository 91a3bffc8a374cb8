package node

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/ledger/store/db"
)

const apiExamplesFile = "../proto/openapi/examples.yaml"

type apiGroup struct {
	Tag, Title, Text string
	Calls            []apiCall
}

type apiCall struct {
	Path     string
	Given    []struct{ Path, Request string } `yaml:",omitempty"`
	Examples []apiExample
}

type apiExample struct {
	Text, Request string
	Status        int
	Response      string
}

// The examples of the API reference are what a node answers, and they match the description of the everyday calls.
func TestAPIExamples(t *testing.T) {
	t.Parallel()
	r := newAPIRecorder(t)

	file, err := os.ReadFile(apiExamplesFile)
	r.check(err)
	var groups []apiGroup
	r.check(yaml.Unmarshal(file, &groups))

	// The checkout opens the page, but spends the codes that a later group creates.
	calls := 0
	for _, g := range slices.Backward(groups) {
		for _, c := range g.Calls {
			r.record(c)
			calls++
		}
	}
	if described := r.doc.Paths.Len(); described != calls {
		t.Errorf("everyday.yaml has %d calls, want %d", described, calls)
	}

	if r.rewrite && !t.Failed() {
		header, _, _ := strings.Cut(string(file), "---\n")
		out := bytes.NewBufferString(header + "---\n")
		encoder := yaml.NewEncoder(out)
		encoder.SetIndent(2)
		r.check(encoder.Encode(groups))
		r.check(os.WriteFile(apiExamplesFile, out.Bytes(), 0o600))
	}
}

// apiRecorder sends examples to an empty node whose clock stands still.
type apiRecorder struct {
	t       *testing.T
	url     string
	doc     *openapi3.T
	rewrite bool
}

func newAPIRecorder(t *testing.T) *apiRecorder {
	r := &apiRecorder{t: t, rewrite: os.Getenv("COFFER_TEST_REFERENCE") == "write"}

	noon := func() (time.Time, time.Duration) { return time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC), 0 }
	deps := testDeps(t, nil)
	deps.Clock = db.NewClockWithSuspend(noon, func() time.Duration { return 0 })
	n, err := New(testConfig(), deps)
	r.check(err)
	r.url = start(t, n, nil).url

	_, description := get(t, r.url+"/everyday.yaml")
	r.doc, err = openapi3.NewLoader().LoadFromData([]byte(description))
	r.check(err)
	return r
}

func (r *apiRecorder) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// randomCodeID matches the part of a code's ID that differs between stores.
var randomCodeID = regexp.MustCompile(`cd_[0-9a-f]{24}`)

// record compares a call's examples with the node's answers, and updates them.
func (r *apiRecorder) record(c apiCall) {
	if len(c.Examples) < 2 {
		r.t.Errorf("%s has %d examples, want a success and an error", c.Path, len(c.Examples))
	}
	for _, given := range c.Given {
		if status, body := r.post(given.Path, given.Request); status != http.StatusOK {
			r.t.Fatalf("%s, before %s: %s", given.Path, c.Path, body)
		}
	}

	for i, want := range c.Examples {
		status, body := r.post(c.Path, want.Request)
		failed, last := status != http.StatusOK, i == len(c.Examples)-1
		if failed != last {
			r.t.Errorf("%s: example %d has status %d, but exactly the last must fail: %s", c.Path, i+1, status, body)
		}

		body = randomCodeID.ReplaceAllString(body, "cd_3b768a67f69f4c2d6890c9c4")
		got := apiExample{want.Text, r.layOut(want.Request, ""), status, r.layOut(body, "")}
		if got != want && !r.rewrite {
			r.t.Errorf("%s is stale; see the top of %s\n got: %+v\nwant: %+v", c.Path, apiExamplesFile, got, want)
		}
		c.Examples[i] = got
	}
}

// post makes a call, and checks both bodies against their schemas.
func (r *apiRecorder) post(path, request string) (int, string) {
	item := r.doc.Paths.Value(path)
	if item == nil {
		r.t.Fatalf("everyday.yaml lacks %s; run proto/generate", path)
	}
	r.checkSchema(item.Post.RequestBody.Value.Content, request)

	req, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url+path, strings.NewReader(request))
	r.check(err)
	req.Header.Set("Content-Type", "application/json")
	for _, header := range item.Post.Parameters { // the only one marks a resent call
		req.Header.Set(header.Value.Name, "true")
	}

	res, err := http.DefaultClient.Do(req)
	r.check(err)
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	r.check(err)

	described := item.Post.Responses.Status(res.StatusCode)
	if described == nil {
		described = item.Post.Responses.Default()
	}
	r.checkSchema(described.Value.Content, string(body))
	return res.StatusCode, string(body)
}

func (r *apiRecorder) checkSchema(content openapi3.Content, body string) {
	var value any
	r.check(json.Unmarshal([]byte(body), &value))
	r.check(content.Get("application/json").Schema.Value.VisitJSON(value))
}

// layOut indents JSON in the order of its fields, and keeps short objects and lists on one line. As the page says, it
// leaves out empty values and the details of an error.
func (r *apiRecorder) layOut(value, indent string) string {
	const width = 50

	opening, closing := value[:1], value[len(value)-1:]
	if opening != "{" && opening != "[" {
		return value
	}
	decoder := json.NewDecoder(strings.NewReader(value))
	_, err := decoder.Token()
	r.check(err)

	inner := indent + "  "
	var members []string
	for decoder.More() {
		label := ""
		if opening == "{" {
			key, err := decoder.Token()
			r.check(err)
			label = fmt.Sprintf("%q: ", key)
		}
		var raw json.RawMessage
		r.check(decoder.Decode(&raw))

		empty := slices.Contains([]string{`""`, "[]", "{}", "false"}, string(raw))
		if !empty && label != `"details": ` {
			members = append(members, label+r.layOut(string(raw), inner))
		}
	}

	if line := opening + strings.Join(members, ", ") + closing; len(indent+line) <= width {
		return line
	}
	return opening + "\n" + inner + strings.Join(members, ",\n"+inner) + "\n" + indent + closing
}
