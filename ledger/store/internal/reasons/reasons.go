// Package reasons translates between the references that the ledger stores and the text of a [schema.Reason].
//
// Commands, the audit and the archive see only references. Texts are translated where they leave or enter a node, and
// nothing is read unless one of them has a reason.
package reasons

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const rowsPerTx = 1024

// These capture the ID in the two forms of a reason.
var (
	referenceID = regexp.MustCompile(schema.ReasonPrefix + `([A-Z2-7]{13})`)
	textID      = regexp.MustCompile(`, ([A-Z2-7]{13})\)`)
)

// Reveal replaces the references in the texts with their reasons.
func Reveal(ctx context.Context, d *db.DB, tenant string, texts []*string) error {
	found, err := read(ctx, d, tenant, texts, referenceID)

	var pairs []string
	for _, r := range found {
		pairs = append(pairs, r.Reference(), r.String())
	}
	replace(texts, pairs)
	return err
}

// Conceal is the inverse of Reveal.
func Conceal(ctx context.Context, d *db.DB, tenant string, texts []*string) error {
	found, err := read(ctx, d, tenant, texts, textID)

	var pairs []string
	for _, r := range found {
		pairs = append(pairs, r.String(), r.Reference())
	}
	replace(texts, pairs)
	return err
}

func replace(texts []*string, pairs []string) {
	if len(pairs) == 0 {
		return
	}

	replacer := strings.NewReplacer(pairs...)
	for _, text := range texts {
		*text = replacer.Replace(*text)
	}
}

// read returns the reasons whose IDs are in the texts. It skips an ID without a row, which is part of a caller's own key.
func read(ctx context.Context, d *db.DB, tenant string, texts []*string, id *regexp.Regexp) ([]*schema.Reason, error) {
	var ids []string
	for _, text := range texts {
		for _, match := range id.FindAllStringSubmatch(*text, -1) {
			ids = append(ids, match[1])
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}

	slices.Sort(ids)
	found, err := db.ReadEach(ctx, d, slices.Compact(ids), rowsPerTx, func(r kv.Reader, id string) (*schema.Reason, error) {
		reason, err := schema.Reasons.Get(&d.Keys, r, schema.Reasons.Prefix(&d.Keys, tenant, id))
		if schema.IsCorrupt(err) { // which must not stop statements and events
			return nil, nil
		}
		return reason, err
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, func(r *schema.Reason) bool { return r == nil }), nil
}
