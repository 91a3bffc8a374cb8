package table

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Heading is a column of a file, and the key under which it is read.
type Heading struct {
	Name string `json:"heading"`
	// Key is empty if the column is ignored.
	Key string `json:"field,omitempty"`
}

// Mapping has one Heading for each column of a file, in order.
type Mapping []Heading

// Mapping returns how the table's columns are read.
func (r *Reader) Mapping() Mapping {
	m := make(Mapping, r.filled)
	for i, name := range slices.Concat(r.Header, make([]string, r.filled-len(r.Header))) {
		m[i].Name = cmp.Or(name, fmt.Sprintf("(column %d)", i+1))
	}
	for _, c := range slices.Backward(r.opt.Columns) {
		if i, ok := r.index[c.Key]; ok {
			m[i].Key = c.Key
		}
	}
	return m
}

// Ignored returns the headings of the columns that are not read.
func (m Mapping) Ignored() (names []string) {
	for _, h := range m {
		if h.Key == "" {
			names = append(names, h.Name)
		}
	}
	return names
}

// String lists the columns that are read, in the form KEY=HEADING.
func (m Mapping) String() string {
	var pairs []string
	for _, h := range m {
		if h.Key != "" {
			pairs = append(pairs, h.Key+"="+h.Name)
		}
	}
	return strings.Join(pairs, ", ")
}

// Among reports whether s is one of the names, compared with [Fold].
func Among(s string, names []string) bool {
	s = Fold(s)
	return slices.ContainsFunc(names, func(name string) bool { return Fold(name) == s })
}

var codeHeading = regexp.MustCompile(`^((coupon|voucher|giftcard|gutschein)(code)?|(discount|promo|promotion|gift)?code)s?(used)?$`)

// NamesCodes reports whether a heading is that of a column of coupon codes.
func NamesCodes(heading string) bool { return codeHeading.MatchString(Fold(heading)) }

var minorHeading = regexp.MustCompile(`(?i)(^|[^a-z])(cents|pence|minor)($|[^a-z])|(?-i:[a-z](Cents|Minor))`)

// NamesMinorUnits reports whether a heading says that its amounts are in minor units, as amount_cents does.
func NamesMinorUnits(heading string) bool { return minorHeading.MatchString(heading) }
