package ingest

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/internal/paste"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Dialect holds format options that cannot always be detected from a file. The zero value suits most files.
type Dialect struct {
	// Encoding names the character set, such as windows-1252. UTF-8 and UTF-16 are recognized without it.
	Encoding string
	// DecimalPoint declares that amounts use a decimal point, so 1.250 means 1.25 and 1,250 means 1250.
	DecimalPoint bool
	// KeepIDs accepts ids that look corrupted, such as 1.23457E+17.
	KeepIDs bool
	// Sheet names the sheet of a workbook. By default it is the only visible one with data.
	Sheet string

	defaultEncoding, zipSkip string // come from a layout file; see the fields of table.Format
}

func (d Dialect) format() table.Format {
	return table.Format{Encoding: d.Encoding, DefaultEncoding: d.defaultEncoding, ZipSkip: d.zipSkip, Sheet: d.Sheet}
}

// Layout describes the columns and row types of a CSV statement.
type Layout struct {
	// Columns maps column keys to headings. The keys are payment, refund, reference, modification, amount, credit,
	// debit, currency, date, type and status. The amount is either in one column, negative for refunds, or in
	// separate credit and debit columns. The key side says credit or debit for an unsigned amount, and original_amount
	// and original_currency give the amount before a conversion. A booking with an empty payment cell takes its ID from
	// payment_fallback. The key order names the order of a payment that is not registered.
	Columns map[string]string
	// Paid and Returned list the values of the type column for payments and refunds. Without a type column, the
	// amount's sign determines the direction.
	Paid, Returned []string
	// Reversed lists the types that undo a refund or chargeback, such as a won dispute.
	Reversed []string
	// Ignored and Review list types that are counted but not booked. A Review row that names a payment is reported
	// for manual review. A type that is in none of the lists is an error.
	Ignored, Review []string
	// Booked lists further statuses of rows whose money has moved.
	Booked []string
	// IgnoredColumns lists the headings of columns that say nothing about the rows' money, whatever they look like.
	IgnoredColumns []string
	// DecimalComma declares that amounts use a decimal comma, as in 1.355,90.
	DecimalComma bool
	// Currency is the default for rows without a currency.
	Currency string
	// DateOrder is dmy, mdy or ymd. If empty, it is inferred from the file's dates.
	DateOrder string
	// MinorUnits declares that amounts are in minor units.
	MinorUnits bool
	Dialect

	// hundredths declares that every currency has 100 minor units in the file.
	hundredths bool
	skipRows   []string
	headings   headings
	statuses   statuses
	purchases  purchases
}

// purchases lists the types that a provider also uses for what the shop itself buys. There, a payment is a debit and
// its refund is a credit.
type purchases struct{ Paid, Returned list }

// statuses classifies the values of the status column. A status can exclude a row even if its type would be booked.
type statuses struct{ Booked, Review, Ignored list }

// headings holds the alternative names of each column in a layout file.
type headings struct {
	names    map[string]list
	optional []string // keys of the columns that a file may lack
}

// column returns the table column for key. The column matches the heading given by name. If that heading is the layout
// file's first choice for the key, the column also matches the file's alternative headings.
func (h headings) column(key, name string) table.Column {
	if names := h.names[key]; len(names) > 0 && names[0] == name {
		return table.Column{Key: key, Names: names, Optional: slices.Contains(h.optional, key)}
	}
	return table.Column{Key: key, Names: []string{name}}
}

// list is a YAML sequence of strings, or a single string.
type list []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *list) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*l = list{n.Value}
		return nil
	}
	return n.Decode((*[]string)(l))
}

// layoutFile is the YAML form of a layout, for a statement or for an order file.
type layoutFile struct {
	Kind       string
	Columns    map[string]list
	Optional   list
	Currency   string
	Encoding   string
	Decimal    string
	DateOrder  string `yaml:"date_order"`
	ZipSkip    string `yaml:"zip_skip"`
	MinorUnits bool   `yaml:"minor_units"`
	Hundredths bool
	SkipRows   list `yaml:"skip_rows"`
	Types      struct{ Paid, Returned, Reversed, Review, Ignored list }
	Statuses   statuses
	Purchases  purchases
	States     struct{ Paid, Refunded, Cancelled, Open list }

	IncludesGiftCards *bool `yaml:"includes_gift_cards"`
}

const maxLayoutBytes = 1 << 20

//go:embed layouts
var builtIn embed.FS

// Layouts holds the built-in statement layouts by name.
var Layouts = func() map[string]Layout {
	all := map[string]Layout{}
	for _, name := range LayoutNames() {
		if l, err := LoadLayout(name); err == nil { // layouts for order files fail to load and are left out
			all[name] = l
		}
	}
	return all
}()

// LayoutNames returns the names of the built-in layouts, for statements and for order files.
func LayoutNames() (names []string) {
	files, _ := builtIn.ReadDir("layouts")
	for _, f := range files {
		names = append(names, strings.TrimSuffix(f.Name(), ".yaml"))
	}
	return names
}

// LayoutText returns the YAML of a built-in layout, or of the layout file at that path.
func LayoutText(name string) ([]byte, error) {
	if raw, err := builtIn.ReadFile("layouts/" + strings.ToLower(name) + ".yaml"); err == nil {
		return raw, nil
	}
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no layout %.80q (allowed: %s, or the path of a YAML file)", name, strings.Join(LayoutNames(), ", "))
	}
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	raw, err := io.ReadAll(io.LimitReader(f, maxLayoutBytes+1))
	if err == nil && len(raw) > maxLayoutBytes {
		err = fmt.Errorf("layout %s is larger than %d bytes", name, maxLayoutBytes)
	}
	return raw, err
}

func loadLayoutFile(name, kind string) (*layoutFile, error) {
	raw, err := LayoutText(name)
	if err != nil {
		return nil, err
	}
	f := &layoutFile{}
	d := yaml.NewDecoder(bytes.NewReader(raw))
	d.KnownFields(true)
	switch err = d.Decode(f); {
	case errors.Is(err, io.EOF):
		err = table.ErrEmpty
	case err != nil:
		err = paste.Explain(plainYAMLError(err), raw)
	case f.Kind != kind:
		err = fmt.Errorf("kind is %.40q (allowed here: %s)", f.Kind, kind)
	case !slices.Contains([]string{"", "point", "comma"}, f.Decimal):
		err = fmt.Errorf("decimal is %.40q (allowed: point, comma)", f.Decimal)
	case slices.ContainsFunc(slices.Collect(maps.Values(f.Columns)), func(l list) bool { return len(l) == 0 }):
		err = errors.New("a column has no heading")
	}
	if err != nil {
		return nil, fmt.Errorf("layout %s: %w", name, err)
	}
	return f, nil
}

// plainYAMLError removes the names of Go types from a decoder's error.
func plainYAMLError(err error) error {
	var typed *yaml.TypeError
	if !errors.As(err, &typed) {
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}
	text := typed.Errors[0]
	if field, _, unknown := strings.Cut(text, " not found in type "); unknown {
		text = field + " is unknown"
	} else if value, _, mistyped := strings.Cut(text, " into "); mistyped {
		text = strings.Replace(value, "cannot unmarshal !!", "unexpected ", 1)
	}
	return errors.New(text + "; coffer statement layout prints examples")
}

// firstHeadings maps each column key to the first of its alternative headings.
func (f *layoutFile) firstHeadings() map[string]string {
	first := map[string]string{}
	for key, names := range f.Columns {
		first[key] = names[0]
	}
	return first
}

func (f *layoutFile) dialect() Dialect {
	return Dialect{DecimalPoint: f.Decimal == "point", defaultEncoding: f.Encoding, zipSkip: f.ZipSkip}
}

// LoadLayout returns the built-in statement layout with the given name, or reads the YAML file at that path.
func LoadLayout(name string) (Layout, error) {
	f, err := loadLayoutFile(name, "statement")
	if err != nil {
		return Layout{}, err
	}
	return Layout{
		Columns: f.firstHeadings(), Paid: f.Types.Paid, Returned: f.Types.Returned, Reversed: f.Types.Reversed, Ignored: f.Types.Ignored, Review: f.Types.Review,
		DecimalComma: f.Decimal == "comma", Currency: f.Currency, DateOrder: f.DateOrder, Dialect: f.dialect(),
		headings: headings{f.Columns, f.Optional}, statuses: f.Statuses, purchases: f.Purchases, skipRows: f.SkipRows,
		MinorUnits: f.MinorUnits || f.Hundredths, hundredths: f.Hundredths,
	}, nil
}

// LoadOrdersLayout is like LoadLayout but loads the layout of an order file. The caller sets the result's Path.
func LoadOrdersLayout(name string) (Orders, error) {
	f, err := loadLayoutFile(name, "orders")
	if err != nil {
		return Orders{}, err
	}
	return Orders{
		Columns: f.firstHeadings(), Paid: f.States.Paid, Refunded: f.States.Refunded, Cancelled: f.States.Cancelled, Open: append([]string{}, f.States.Open...),
		DecimalComma: f.Decimal == "comma", Currency: f.Currency, Dialect: f.dialect(), headings: headings{f.Columns, f.Optional},
		IncludesGiftCards: f.IncludesGiftCards != nil && *f.IncludesGiftCards,
		ExcludesGiftCards: f.IncludesGiftCards != nil && !*f.IncludesGiftCards,
	}, nil
}

// checkKeys returns an error if a column key is not one of the allowed keys.
func checkKeys(columns map[string]string, allowed []string) error {
	for _, key := range slices.Sorted(maps.Keys(columns)) {
		if !slices.Contains(allowed, key) {
			return fmt.Errorf("unknown column key %.40q (allowed: %s)", key, strings.Join(allowed, ", "))
		}
	}
	return nil
}

// classify maps each value, normalized with table.Fold, to the 1-based index of the first list that contains it.
func classify[T ~int](lists ...[]string) map[string]T {
	classes := map[string]T{}
	for i, values := range slices.Backward(lists) {
		for _, v := range values {
			classes[table.Fold(v)] = T(i + 1)
		}
	}
	return classes
}

// valueCounts counts rows by value. After MaxShown distinct values, further values share one entry.
type valueCounts map[string]int

func (t valueCounts) add(value string) {
	if _, known := t[value]; !known && len(t) >= MaxShown {
		value = "…"
	}
	t[strings.Clone(value)]++
}

// String lists the values with their counts.
func (t valueCounts) String() string {
	var out []string
	for _, value := range slices.Sorted(maps.Keys(t)) {
		out = append(out, fmt.Sprintf("%.60q (%d)", value, t[value]))
	}
	return strings.Join(out, ", ")
}
