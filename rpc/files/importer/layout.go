package importer

import (
	"bytes"
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

//go:embed layouts
var builtIn embed.FS

// products lists the built-in layouts in the order in which they are tried.
var products = []string{"shopify", "woocommerce", "voucherify", "magento", "coffer"}

// layout describes one kind of file. A layout file maps each Kind to one.
type layout struct {
	// Recognize lists sets of headings. A file that has all headings of one set has this layout.
	Recognize [][]string
	// Columns lists the headings of each field, the preferred one first.
	Columns map[string][]string
	// Payload lists the headings whose cells make up a code's payload, and Minor those with amounts in minor units.
	Payload, Minor, Ignored []string
	// Only skips the rows that have none of the given values under a heading. Require rejects such rows.
	Only, Require map[string][]string
	// Unlimited lists the values of max_uses that mean no maximum.
	Unlimited []string
	// Hundredths lists the headings whose amounts are multiplied by 100 in every currency.
	Hundredths []string
	// Paused lists the product's own states in which a code cannot be redeemed.
	Paused []string
	// Titles is set if the column of codes also has the titles of automatic discounts.
	Titles bool
	// EndsAtDayStart is set if an end without a time is the first day on which a row is no longer valid.
	EndsAtDayStart bool `yaml:"ends_at_day_start"`
}

func parseLayout(text []byte, kind Kind) (*layout, error) {
	var kinds map[Kind]*layout
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&kinds); err != nil {
		return nil, fmt.Errorf("the layout cannot be read: %w", err)
	}
	if kinds[kind] == nil {
		return nil, fmt.Errorf("the layout has no section %q", kind)
	}
	return kinds[kind], nil
}

func builtInLayout(name string, kind Kind) (*layout, error) {
	text, err := builtIn.ReadFile("layouts/" + strings.ToLower(name) + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("there is no layout %.80q (allowed: default, %s, or a YAML file)", name, strings.Join(products, ", "))
	}
	return parseLayout(text, kind)
}

// productLayout returns the layout that the options select or that the file's headings match.
func (f *File) productLayout() (*layout, error) {
	switch {
	case f.opt.LayoutText != nil:
		return parseLayout(f.opt.LayoutText, f.opt.Kind)
	case f.opt.Layout != "":
		return builtInLayout(f.opt.Layout, f.opt.Kind)
	}
	for _, name := range products {
		if l, _ := builtInLayout(name, f.opt.Kind); l != nil && slices.ContainsFunc(l.Recognize, f.hasHeadings) {
			f.opt.Layout = name
			return l, nil
		}
	}
	return &layout{}, nil
}

func (f *File) hasHeadings(names []string) bool {
	var opt table.Options
	for _, name := range names {
		opt.Columns = append(opt.Columns, table.Column{Key: name, Names: []string{name}})
	}
	return f.withTable(opt, func(*table.Reader) error { return nil }) == nil
}

// extend lays over on top of l. A heading that over uses loses its meaning in l. The headings that l had for a
// remapped field stay ignored only if settled is set, because a person has chosen among them.
func (l *layout) extend(over *layout, settled bool) error {
	taken := slices.Concat(over.Payload, over.Ignored)
	for key, names := range over.Columns {
		_, hasAttributes := l.Columns["attributes"]
		if _, ok := l.Columns[key]; !ok && !(hasAttributes && strings.HasPrefix(key, attributePrefix)) {
			allowed := strings.Join(slices.Sorted(maps.Keys(l.Columns)), ", ")
			return fmt.Errorf("there is no field %.40q (allowed: %s)", key, allowed)
		}
		if settled {
			l.Ignored = append(l.Ignored, l.Columns[key]...)
		}
		taken = append(taken, names...)
	}
	isTaken := func(name string) bool { return table.Among(name, taken) }
	for key, names := range l.Columns {
		l.Columns[key] = slices.DeleteFunc(names, isTaken)
	}
	maps.Copy(l.Columns, over.Columns)
	l.Payload = append(slices.DeleteFunc(l.Payload, isTaken), over.Payload...)
	l.Ignored = append(l.Ignored, over.Ignored...)
	l.Minor = append(l.Minor, over.Minor...)
	l.Unlimited = append(l.Unlimited, over.Unlimited...)
	l.Hundredths = append(l.Hundredths, over.Hundredths...)
	l.Paused = append(l.Paused, over.Paused...)
	l.Titles = l.Titles || over.Titles
	l.EndsAtDayStart = l.EndsAtDayStart || over.EndsAtDayStart
	merge := func(old, added map[string][]string) map[string][]string {
		merged := map[string][]string{}
		maps.Copy(merged, old)
		maps.DeleteFunc(merged, func(name string, _ []string) bool { return isTaken(name) })
		for name, values := range added {
			merged[table.Fold(name)] = values
		}
		return merged
	}
	l.Only, l.Require = merge(l.Only, over.Only), merge(l.Require, over.Require)
	return nil
}
