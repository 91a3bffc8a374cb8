package ingest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// importColumns lists the columns of an import file, which may appear in any order. Only one of the two amount
// columns is required. Other columns are ignored.
var importColumns = []string{"order_id", "benefit_key", "amount_minor", "currency", "amount"}

// attributePrefix is the prefix of an attribute column's key and default heading, as in "attribute.customer".
const attributePrefix = "attribute."

// row is a parsed record that the server has not yet validated.
type row struct {
	line           int
	order, benefit string
	amount         int64
	currency       string
	attributes     map[string]string
	record         []string // all cells
	raw            string   // the row's first line
}

// Reject describes a rejected row and the reason.
type Reject struct {
	Line   int    `json:"line"`
	Field  string `json:"field,omitempty"`
	Code   string `json:"code"`
	Reason string `json:"reason"`
	Order  string `json:"order_id,omitempty"`
	Key    string `json:"benefit_key,omitempty"` // the benefit key

	record []string // all cells; nil if the row could not be split
	raw    string   // the row's first line
}

// codeBrokenRow is the code for a row that is not valid CSV or does not match the header.
const codeBrokenRow = "BROKEN_ROW"

// FileLayout describes an import file. The zero value expects the default headings.
type FileLayout struct {
	// Columns maps column keys to headings. The keys are order_id, benefit_key, amount_minor, amount, currency and
	// attribute.NAME.
	Columns map[string]string
	// Currency is the default for rows without a currency.
	Currency string
	// DecimalComma declares that amounts use a decimal comma, as in 1.355,90.
	DecimalComma bool
	Dialect
}

// File reads an import file row by row.
type File struct {
	Head []string // column headings

	layout     FileLayout
	table      *table.Reader
	numbers    table.Numbers
	attributes map[string]int // column index by attribute name
}

// Open reads the header. It returns an error if the file is empty, has an unsupported format, or has a missing or
// duplicate column.
func (l FileLayout) Open(r io.Reader) (*File, error) {
	opt, err := l.options()
	if err != nil {
		return nil, err
	}

	t, err := l.format().Open(r, opt)
	if err != nil {
		return nil, explainHeader(err)
	}

	numbers := table.NewNumbers(l.DecimalComma, l.DecimalPoint)
	return &File{Head: t.Header, layout: l, table: t, numbers: numbers, attributes: l.attributeColumns(t)}, nil
}

// explainHeader adds advice to the error of opening a table.
func explainHeader(err error) error {
	if errors.Is(err, table.ErrEmpty) {
		return fmt.Errorf("file is empty; its first line must be a header with the columns %s", strings.Join(importColumns[:4], ","))
	}

	missing, lacksColumns := errors.AsType[*table.MissingError](err)
	if !lacksColumns {
		return fmt.Errorf("%w; nothing was sent", err)
	}

	var names []string
	for _, c := range missing.Missing {
		names = append(names, c.Names[0])
	}
	return fmt.Errorf("line %d: column %s is missing (found: %.200q); nothing was sent; %s",
		missing.Line, strings.Join(names, ", "), strings.Join(missing.Found, ","), missing.Advice())
}

// attributeColumns returns the position of each attribute. A column that the layout names takes precedence.
func (l FileLayout) attributeColumns(t *table.Reader) map[string]int {
	columns := map[string]int{}
	for i, heading := range t.Header {
		prefix, name, hasDot := strings.Cut(strings.ToLower(heading), ".")
		isAttribute := prefix == "attribute" || prefix == "attributes"
		if hasDot && isAttribute {
			columns[name] = i
		}
	}

	for key := range l.Columns {
		if name, ok := strings.CutPrefix(key, attributePrefix); ok {
			columns[name] = t.Index(key)
		}
	}
	return columns
}

// Mapping returns how the file's columns are read. It leaves out those that a rejects file has added.
func (f *File) Mapping() table.Mapping {
	m := f.table.Mapping()
	for name, i := range f.attributes {
		m[i].Key = attributePrefix + name
	}
	return slices.Delete(m, inputColumns(f.Head), len(f.Head))
}

// Warnings describes the hidden rows and the rounded amounts that have been read so far.
func (f *File) Warnings() []string { return f.table.Warnings() }

func (f *File) amountKey() string {
	if f.table.Has("amount_minor") {
		return "amount_minor"
	}
	return "amount"
}

func (l FileLayout) options() (table.Options, error) {
	opt := table.Options{IsData: func(r *table.Row) bool { return r.Get("order_id") != "" && r.Get("benefit_key") != "" }}
	heading := func(key string) []string { return []string{cmp.Or(l.Columns[key], key)} }

	amount := table.Column{Key: "amount_minor", Names: heading("amount_minor")}
	switch {
	case l.Columns["amount"] != "" && l.Columns["amount_minor"] != "":
		return opt, errors.New("--column maps both amount and amount_minor; keep one")
	case l.Columns["amount"] != "":
		amount = table.Column{Key: "amount", Names: heading("amount")}
	case l.Columns["amount_minor"] == "": // either column is accepted; amount_minor takes precedence
		opt.Columns = []table.Column{{Key: "amount_minor", Names: amount.Names, Optional: true}}
		amount = table.Column{Key: "amount", Names: []string{"amount_minor", "amount"}}
	}

	hasDefaultCurrency := l.Currency != "" && l.Columns["currency"] == ""
	opt.Columns = append(opt.Columns,
		table.Column{Key: "order_id", Names: heading("order_id")},
		table.Column{Key: "benefit_key", Names: heading("benefit_key")},
		amount,
		table.Column{Key: "currency", Names: heading("currency"), Optional: hasDefaultCurrency},
	)

	for _, key := range slices.Sorted(maps.Keys(l.Columns)) {
		if strings.HasPrefix(key, attributePrefix) {
			opt.Columns = append(opt.Columns, table.Column{Key: key, Names: heading(key)})
		} else if !slices.Contains(importColumns, key) {
			return opt, fmt.Errorf("unknown column key %.40q (allowed: %s, %sNAME)", key, strings.Join(importColumns, ", "), attributePrefix)
		}
	}
	return opt, nil
}

// next returns the next row, a Reject if the row is invalid, or io.EOF. After any other error the file cannot be read
// further.
func (f *File) next() (row, *Reject, error) {
	in, err := f.table.Next()
	if err != nil {
		return row{}, nil, err
	}
	if in.Err != nil {
		return row{}, &Reject{Line: in.Line, Code: codeBrokenRow, Reason: in.Err.Error(), raw: in.Text}, nil //nolint:nilerr // the error rejects only this row
	}

	out := row{line: in.Line, order: in.Get("order_id"), benefit: in.Get("benefit_key"), currency: currencyOf(in, f.layout.Currency), raw: in.Text}
	out.record = in.Exact(f.amountKey())
	field, err := f.parseFields(&out, in)
	if err == nil {
		return out, nil, nil
	}

	rej := &Reject{Line: in.Line, Field: field, Code: "INVALID_ARGUMENT", Reason: err.Error(), record: out.record, raw: in.Text}
	if utf8.ValidString(out.order + out.benefit) {
		rej.Order, rej.Key = out.order, out.benefit
	}
	return row{}, rej, nil
}

// parseFields validates a row's ids and parses its attributes and amount. On error, it also returns the offending field.
func (f *File) parseFields(out *row, in *table.Row) (field string, err error) {
	for _, field := range [...]string{"order_id", "benefit_key", "currency"} {
		if err := in.Cell(field).CheckID(field, f.layout.KeepIDs); err != nil {
			return field, err
		}
	}

	for name, i := range f.attributes {
		if err := cmp.Or(in.At(i).Check(), table.CheckID(attributePrefix+name, in.Cells[i], f.layout.KeepIDs)); err != nil {
			return attributePrefix + name, err
		}
		if in.Cells[i] != "" {
			if out.attributes == nil {
				out.attributes = map[string]string{}
			}
			out.attributes[name] = in.Cells[i]
		}
	}

	if !f.table.Has("amount_minor") {
		// A negative amount keeps its sign, so that the server rejects the row.
		out.amount, err = f.numbers.Read("amount", in.Cell("amount"), out.currency, table.InMajorUnits)
		return "amount", err
	}

	out.amount, err = f.numbers.Read("amount_minor", in.Cell("amount_minor"), out.currency, table.InMinorUnits)
	if err != nil {
		err = fmt.Errorf("%w (allowed: 1 to 9223372036854775807)", err)
	}
	return "amount_minor", err
}
