package queuecmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/internal/paste"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// readDefinition reads a YAML or JSON saga definition and returns it as JSON.
func readDefinition(file string) (string, error) {
	const maxBytes = 4 * saga.MaxDefinition // allows for comments and white space
	raw, err := cli.ReadText(file, maxBytes)
	if errors.Is(err, cli.ErrTooLarge) {
		return "", fmt.Errorf("the definition in %s is too long (allowed: %d bytes)", file, maxBytes)
	}
	if err != nil {
		return "", fmt.Errorf("read the definition: %w", err)
	}
	out, err := yamlToJSON(raw)
	if err != nil {
		return "", fmt.Errorf("the definition in %s cannot be read: %w", file, err)
	}
	return string(out), nil
}

// yamlToJSON converts a single YAML document to JSON, preserving the spelling of scalars.
func yamlToJSON(raw []byte) ([]byte, error) {
	var doc, secondDoc yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(raw))
	if err := d.Decode(&doc); errors.Is(err, io.EOF) {
		return nil, errors.New("it is empty")
	} else if err != nil {
		return nil, paste.Explain(err, raw)
	}
	if err := d.Decode(&secondDoc); !errors.Is(err, io.EOF) && (err != nil || secondDoc.Content[0].Tag != "!!null") {
		return nil, errors.New("it contains multiple YAML documents; only one is allowed")
	}
	// Decode the document once and discard the result, to reject cyclic aliases and unbounded alias expansion.
	if err := doc.Decode(new(any)); err != nil {
		return nil, err
	}
	var v literal
	if err := doc.Decode(&v); err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// literal is a YAML value whose scalars keep their spelling. A scalar is a number only if it is also a valid JSON
// number, so 01310, 0x1F and 2026-03-04 are strings, and long IDs keep all their digits.
type literal struct{ value any }

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *literal) UnmarshalYAML(n *yaml.Node) (err error) {
	switch tag := n.ShortTag(); {
	case n.Kind == yaml.MappingNode:
		var members map[string]*literal
		err = n.Decode(&members)
		l.value = members
	case n.Kind == yaml.SequenceNode:
		var items []*literal
		err = n.Decode(&items)
		l.value = items
	case tag == "!!bool":
		err = n.Decode(&l.value)
	case (tag == "!!int" || tag == "!!float") && json.Valid([]byte(n.Value)):
		l.value = json.RawMessage(n.Value)
	default:
		l.value = n.Value
	}
	return err
}

// MarshalJSON implements json.Marshaler.
func (l literal) MarshalJSON() ([]byte, error) { return json.Marshal(l.value) }
