package access

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/internal/paste"
	"github.com/coffer-ledger/coffer/ledger"
)

// Limits for a token file.
const (
	// MaxFileBytes bounds the file's size, and maxTokens its number of tokens.
	MaxFileBytes = 4 << 20
	maxTokens    = 10_000
	// maxErrors bounds the errors reported for one file.
	maxErrors = 30
	// maxComment bounds a comment in bytes.
	maxComment = 256
)

// Parse parses a token file. The error joins up to 30 problems, each with its line number. An empty list is valid and
// admits nobody; a missing list is an error.
func Parse(raw []byte) (*Set, error) {
	if len(raw) > MaxFileBytes {
		return nil, fmt.Errorf("the file is larger than %d bytes", MaxFileBytes)
	}
	var doc yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(raw))
	if err := d.Decode(&doc); err != nil && !errors.Is(err, io.EOF) {
		return nil, paste.Explain(errors.New(strings.TrimPrefix(err.Error(), "yaml: ")), raw)
	}
	if err := d.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, errors.New("contains multiple YAML documents; only one is allowed")
	}
	r := fileParser{set: &Set{byID: map[string]*Entry{}}}
	if len(doc.Content) == 0 {
		doc.Content = []*yaml.Node{{Kind: yaml.MappingNode, Line: 1}}
	}
	r.file(doc.Content[0])
	if r.omitted > 0 {
		r.errs = append(r.errs, fmt.Errorf("and %d more errors", r.omitted))
	}
	if len(r.errs) > 0 {
		return nil, paste.Explain(errors.Join(r.errs...), raw)
	}
	for i := range r.set.entries {
		r.set.byID[r.set.entries[i].ID] = &r.set.entries[i]
	}
	return r.set, nil
}

// fileParser collects the entries and errors of a token file.
type fileParser struct {
	set     *Set
	errs    []error
	omitted int // errors beyond maxErrors
}

func (r *fileParser) errorf(n *yaml.Node, format string, args ...any) {
	if len(r.errs) == maxErrors {
		r.omitted++
		return
	}
	r.errs = append(r.errs, fmt.Errorf("line %d: "+format, append([]any{n.Line}, args...)...))
}

// mapping passes each value of a YAML mapping to the handler for its key, and reports unknown and duplicate keys. If n
// is not a mapping, it reports the message typeErr and returns nil.
func (r *fileParser) mapping(n *yaml.Node, typeErr string, handlers map[string]func(*yaml.Node)) (seen map[string]bool) {
	if n.Kind != yaml.MappingNode {
		r.errorf(n, "%s", typeErr)
		return nil
	}
	seen = map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		parse := handlers[key.Value]
		switch {
		case parse == nil:
			r.errorf(key, "unknown key %s; remove it or correct its spelling", redacted(key.Value))
		case seen[key.Value]:
			r.errorf(key, "key %q appears twice", key.Value)
		default:
			seen[key.Value] = true
			parse(value)
		}
	}
	return seen
}

func (r *fileParser) file(n *yaml.Node) {
	seen := r.mapping(n, `the file is not a mapping (allowed: the key "tokens" with a list)`, map[string]func(*yaml.Node){"tokens": r.list})
	if seen != nil && !seen["tokens"] {
		r.errorf(n, "the file has no tokens; coffer token new --file adds one")
	}
}

func (r *fileParser) list(n *yaml.Node) {
	switch {
	case n.Kind != yaml.SequenceNode:
		r.errorf(n, "tokens is not a list")
		return
	case len(n.Content) > maxTokens:
		r.errorf(n, "the file has %d tokens (allowed: up to %d)", len(n.Content), maxTokens)
		return
	}
	lineByID := map[string]int{}
	for _, item := range n.Content {
		e, ok := r.entry(item)
		if !ok {
			continue
		}
		if firstLine := lineByID[e.ID]; firstLine != 0 {
			r.errorf(item, "id %q is already used on line %d (allowed: unique ids)", e.ID, firstLine)
			continue
		}
		lineByID[e.ID] = item.Line
		r.set.entries = append(r.set.entries, e)
	}
}

// entry parses one token. ok reports whether it has a valid ID.
func (r *fileParser) entry(n *yaml.Node) (e Entry, ok bool) {
	seen := r.mapping(n, "the token is not a mapping (allowed: id, person, tenant, roles, sha256, not_after, comment)", map[string]func(*yaml.Node){
		"id": func(v *yaml.Node) {
			if e.ID = r.scalar(v, "id"); !validID(e.ID) {
				r.errorf(v, "id is %s (allowed: %s)", redacted(e.ID), idRule)
				e.ID = ""
			}
		},
		"person": func(v *yaml.Node) {
			if e.Person = r.scalar(v, "person"); !validPerson(e.Person) {
				r.errorf(v, "person is %s (allowed: %s)", redacted(e.Person), personRule)
			}
		},
		"tenant": func(v *yaml.Node) {
			e.Tenant = r.scalar(v, "tenant")
			if bad := ledger.CheckID("tenant", e.Tenant); bad != nil { // CheckID also accepts "*" (EveryTenant)
				r.errorf(v, "tenant is %s (allowed: %s, or \"*\" for every tenant)", redacted(e.Tenant), bad.Limit)
			}
		},
		"roles": func(v *yaml.Node) { e.Roles = r.roles(v) },
		"sha256": func(v *yaml.Node) {
			sum, err := hex.DecodeString(r.scalar(v, "sha256"))
			if err != nil || len(sum) != len(e.Sum) {
				r.errorf(v, "sha256 has %d characters (allowed: 64 hexadecimal digits, as coffer token new prints them)", len(v.Value))
			}
			copy(e.Sum[:], sum)
		},
		"not_after": func(v *yaml.Node) {
			at, err := time.Parse(time.RFC3339, r.scalar(v, "not_after"))
			if err != nil || at.IsZero() { // the zero time would mean no expiry
				r.errorf(v, "not_after is %s (allowed: a time such as 2030-01-31T00:00:00Z)", redacted(v.Value))
			}
			e.NotAfter = at.UTC()
		},
		"comment": func(v *yaml.Node) {
			if e.Comment = r.scalar(v, "comment"); len(e.Comment) > maxComment {
				r.errorf(v, "comment has %d bytes (allowed: up to %d)", len(e.Comment), maxComment)
			}
		},
	})
	if seen == nil {
		return e, false
	}
	for _, key := range []string{"id", "tenant", "roles", "sha256"} {
		if !seen[key] {
			r.errorf(n, "the token has no %s", key)
		}
	}
	return e, e.ID != ""
}

func (r *fileParser) roles(n *yaml.Node) (roles Roles) {
	if n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		r.errorf(n, "roles is not a list of roles (allowed: one or more of %s)", strings.Join(roleNames, ", "))
		return 0
	}
	for _, item := range n.Content {
		role, err := ParseRole(r.scalar(item, "role"))
		switch {
		case err != nil:
			r.errorf(item, "%w", err)
		case roles&role != 0:
			r.errorf(item, "role %s appears twice", role)
		}
		roles |= role
	}
	return roles
}

// scalar returns the value of a scalar node, and reports an error for any other node.
func (r *fileParser) scalar(n *yaml.Node, field string) string {
	if n.Kind != yaml.ScalarNode {
		r.errorf(n, "%s is not a string", field)
		return ""
	}
	return n.Value
}

// YAML returns the entry in file format, with each line indented by indent spaces.
func (e *Entry) YAML(indent int) string {
	var b strings.Builder
	line := func(format string, args ...any) {
		lead := "  "
		if b.Len() == 0 {
			lead = "- "
		}
		b.WriteString(strings.Repeat(" ", indent) + lead + fmt.Sprintf(format, args...) + "\n")
	}
	line("id: %s", quoted(e.ID))
	if e.Person != "" {
		line("person: %s", quoted(e.Person))
	}
	line("tenant: %s", quoted(e.Tenant))
	line("roles: [%s]", e.Roles)
	line("sha256: %s", quoted(hex.EncodeToString(e.Sum[:])))
	if !e.NotAfter.IsZero() {
		line("not_after: %s", e.NotAfter.UTC().Format(time.RFC3339))
	}
	if e.Comment != "" {
		line("comment: %s", quoted(e.Comment))
	}
	return b.String()
}

// quoted returns s as a quoted YAML string, so that "123" is not read as a number.
func quoted(s string) string {
	n := yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s, Style: yaml.DoubleQuotedStyle}
	raw, err := yaml.Marshal(&n)
	if err != nil || bytes.Count(raw, []byte("\n")) != 1 {
		return fmt.Sprintf("%q", s)
	}
	return strings.TrimSpace(string(raw))
}

// Append returns the file raw with e added at the end. Existing content, including comments, is preserved. If raw is
// empty, Append creates a new file.
func Append(raw []byte, e Entry) ([]byte, error) {
	indent, before := 2, &Set{}
	if len(bytes.TrimSpace(raw)) == 0 {
		raw = []byte("# Tokens of coffer serve (setting tokens). The node reads this file again when it changes.\ntokens:\n")
	} else {
		var err error
		if before, err = Parse(raw); err != nil {
			return nil, err
		}
		if indent, err = indentOf(raw); err != nil {
			return nil, err
		}
	}
	out := bytes.Clone(raw)
	if !bytes.HasSuffix(out, []byte("\n")) {
		out = append(out, '\n')
	}
	out = append(out, e.YAML(indent)...)
	after, err := Parse(out)
	if err != nil {
		return nil, err
	}
	if len(after.entries) != len(before.entries)+1 || after.entries[len(before.entries)] != e {
		return nil, errors.New("the token cannot be appended to the file; add it to the list manually")
	}
	return out, nil
}

// indentOf returns the indentation of the token list's items.
func indentOf(raw []byte) (int, error) {
	var doc struct{ Tokens yaml.Node }
	if err := yaml.Unmarshal(raw, &doc); err != nil {
		return 0, err
	}
	if n := doc.Tokens; n.Style&yaml.FlowStyle == 0 {
		return n.Column - 1, nil
	}
	return 0, errors.New("the list uses YAML flow style ([…]); add the token manually")
}
