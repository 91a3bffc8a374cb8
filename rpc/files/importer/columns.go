package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

const (
	attributePrefix = "attribute."
	// anySubject is the key of a column that only serves to find the header of a usage file.
	anySubject = "code or customer"
)

// required names the column that each kind of file must have.
var required = map[Kind]string{Codes: "code", Wallets: "balance", Customers: "customer", Usage: anySubject}

var (
	// valueWords matches a heading, in separate lower-case words, whose column may change what a row is worth.
	valueWords = regexp.MustCompile(`\b(state|(in|de)?activ|enabled|disabled|(in)?valid|(un)?use[ds]?\b|usage|once|single|` +
		`redeem|redemption|spent|consumed|max|quantity|qty|remaining|left\b|value|worth|credit|exp\b|end(s|ed)?\b|until|` +
		`start|deadline|revoked|deleted|cancel|void|blocked|locked|archived|holder|owner|result)|` +
		`status|limit|balance|amount|expir|codes?\b|` +
		`guthaben|betrag|wert\b|gültig|ablauf|eingelöst|verwendet|aktiv|saldo|solde|montant|valor|usado|余额|状态|有效期`)
	harmlessWords = regexp.MustCompile(`\b(zip|post(al)?|country|currency|area|province|language|store|qr|bar) ?code`)
	wordBreak     = regexp.MustCompile(`(\p{Ll})(\p{Lu})|[_.-]`)
)

// suspect is a column that is not read, and that stops the import if it says anything.
type suspect struct {
	index int
	// rival is the field that the heading fits although another column has it, or empty.
	rival string
	// matters is set once a row has a value in the column, other than the one that is read for its rival.
	matters bool
	// label is set if the column gets only a warning.
	label bool
}

// chooseColumns combines the default layout, a product's layout and the options.
func (f *File) chooseColumns() (err error) {
	if f.layout, err = builtInLayout("default", f.opt.Kind); err != nil {
		return err
	}
	product, err := f.productLayout()
	if err != nil {
		return err
	}
	main := required[f.opt.Kind]
	chosen := &layout{Columns: map[string][]string{}, Ignored: f.opt.Ignore, Payload: f.opt.Payload}
	if f.opt.NoHeader && (f.opt.Kind == Codes || f.opt.Kind == Customers) {
		chosen.Columns[main] = []string{"1"}
	}
	for key, name := range f.opt.Columns {
		chosen.Columns[key] = []string{name}
	}
	if err := cmp.Or(f.layout.extend(product, false), f.layout.extend(chosen, true)); err != nil {
		return err
	}
	names := f.layout.Columns
	if len(names["price"]) == 0 {
		delete(names, "price_currency")
	}
	if chosen.Columns["ends"] != nil && chosen.Columns["ends_utc"] == nil {
		f.layout.Ignored = append(f.layout.Ignored, names["ends_utc"]...)
		delete(names, "ends_utc")
	}
	f.table = table.Options{NoHeader: f.opt.NoHeader, IsData: f.isData}
	for _, key := range slices.Sorted(maps.Keys(names)) {
		c := table.Column{Key: key, Names: names[key], Optional: key != main && chosen.Columns[key] == nil}
		if !c.Optional && len(c.Names) == 0 {
			return fmt.Errorf("no column is left for the %s; specify it with --column %[1]s=NAME", key)
		}
		f.table.Columns = append(f.table.Columns, c)
	}
	if main == anySubject {
		all := slices.Concat([]string{"code"}, names["code"], names["limit"], names["customer"], names["order"], names["time"])
		f.table.Columns = append(f.table.Columns, table.Column{Key: main, Names: all})
	}
	err = f.withTable(f.table, f.mapColumns)
	if missing := new(table.MissingError); errors.As(err, &missing) && !f.opt.NoHeader {
		return fmt.Errorf("%w, or pass --no-header if the file has no header", err)
	}
	return err
}

// mapColumns finds a use for the columns that no field has, or notes them as suspects.
func (f *File) mapColumns(t *table.Reader) error {
	l := f.layout
	f.Mapping, f.fields = t.Mapping(), map[string]int{}
	for _, c := range f.table.Columns {
		if t.Has(c.Key) {
			f.fields[c.Key] = t.Index(c.Key)
		}
	}
	if f.opt.Kind == Wallets && f.has("customer") && (f.has("code") || f.has("wallet")) {
		f.Mapping[f.fields["customer"]].Key = "" // the buyer of a gift card need not be the one who redeems it
		l.Ignored = append(l.Ignored, l.Columns["customer"]...)
		delete(f.fields, "customer")
	}
	for i := range f.Mapping {
		h := &f.Mapping[i]
		folded, lower := table.Fold(h.Name), strings.ToLower(h.Name)
		f.minor = append(f.minor, table.Among(h.Name, slices.Concat(l.Minor, l.Hundredths)) || table.NamesMinorUnits(h.Name))
		filters := l.Only[folded] != nil || l.Require[folded] != nil
		if filters {
			f.filters = append(f.filters, i)
		}
		switch {
		case h.Key != "" && h.Key != anySubject:
		case table.Among(h.Name, l.Payload) && !f.has("payload"):
			h.Key, f.payload = "payload", append(f.payload, i)
		case filters:
			h.Key = "filter"
		case table.Among(h.Name, l.Ignored):
			h.Key = ""
		case f.opt.Kind == Usage && strings.HasPrefix(lower, attributePrefix):
			h.Key, f.fields[lower] = lower, i
		default:
			f.suspect(i)
		}
	}
	return f.checkFields()
}

// checkFields rejects a file that lacks a column which its kind or the options require.
func (f *File) checkFields() error {
	for _, name := range f.opt.Payload {
		isNamed := func(i int) bool { return table.Fold(f.Mapping[i].Name) == table.Fold(name) }
		if !slices.ContainsFunc(f.payload, isNamed) {
			return fmt.Errorf("--payload-column %.60q needs that column, and no column payload beside it", name)
		}
	}

	switch {
	case f.opt.Translate && f.translator() == nil:
		return errors.New("--translate needs the discount columns of an export from Shopify or WooCommerce, and no column payload beside them")
	case f.opt.Kind == Wallets && !f.has("code") && !f.has("wallet") && !f.has("customer"):
		return errors.New("it has no column of whole codes or of wallets; specify it with --column code=NAME or --column wallet=NAME")
	case f.opt.Kind == Wallets && !f.has("currency") && f.opt.Currency == "":
		return errors.New("it has no currency column; specify it with --column currency=NAME, or pass --currency")
	case f.opt.Kind == Codes && !f.has("budget") && f.opt.Budget == "":
		return errors.New("it has no budget column; name the budget before the file")
	case f.opt.Kind == Usage && f.has("code") && !f.has("customer") && !f.has("customers") && !f.has("attributes"):
		return errors.New("it does not say who has used the codes; specify the column with --column customer=NAME")
	case f.opt.Kind == Usage && !f.has("code") && !f.has("limit") && len(f.opt.Limits) == 0:
		return errors.New("it names no codes or limits; pass --limit or --column code=NAME")
	}
	return f.checkDiscountColumns()
}

func (f *File) has(field string) bool {
	_, ok := f.fields[field]
	return ok
}

func (f *File) suspect(i int) {
	name := f.Mapping[i].Name
	for field, names := range f.layout.Columns {
		if table.Among(name, names) {
			f.suspects = append(f.suspects, suspect{index: i, rival: field})
			return
		}
	}
	words := wordsOfHeading(name)
	if restrictionWords.MatchString(words) {
		f.restrictions = append(f.restrictions, i)
	}

	changesValue := f.opt.NoHeader || valueWords.MatchString(words) && !harmlessWords.MatchString(words)
	if table.NamesCodes(name) || changesValue && f.opt.Kind != Customers {
		f.suspects = append(f.suspects, suspect{index: i, label: f.isLabelColumn(words)})
	} else if f.opt.Kind != Customers {
		f.unread = append(f.unread, unreadColumn{index: i, words: words})
	}
}

// wordsOfHeading returns a heading in separate lower-case words.
func wordsOfHeading(name string) string {
	return strings.ToLower(wordBreak.ReplaceAllString(name, "$1 $2"))
}

// columnProblems describes the suspects that matter.
func (f *File) columnProblems() (problems []string) {
	for _, s := range f.suspects {
		switch name := f.Mapping[s.index].Name; {
		case !s.matters, s.label:
		case s.rival != "":
			problems = append(problems, fmt.Sprintf("columns %q and %q both fit the field %s; choose with --column %[3]s=NAME",
				f.Mapping[f.fields[s.rival]].Name, name, s.rival))
		case f.opt.Kind == Codes && strings.Contains(table.Fold(name), "balance"):
			problems = append(problems, fmt.Sprintf("column %q suggests gift cards, and a coupon has no balance; "+
				"use coffer wallet import", name))
		default:
			problems = append(problems, fmt.Sprintf("column %q may change what a row is worth, and would be dropped; "+
				"map it with %s, or pass --ignore-column %[1]q if it does not", name, f.mappingFlags()))
		}
	}
	return append(problems, f.judgeUnread(decisive)...)
}

func (f *File) mappingFlags() string {
	if f.opt.Kind == Codes {
		return "--column FIELD=NAME, such as percent, amount_off or minimum, or, if it is for your pricing engine, --payload-column NAME"
	}
	return "--column FIELD=NAME"
}

// isData reports whether a row names a code, a wallet or a customer, as opposed to a total.
func (f *File) isData(r *table.Row) bool {
	id := cmp.Or(r.Get("order"), r.Get("code"), r.Get("wallet"), r.Get("limit"), r.Get("customer"))
	return id != "" && (f.opt.KeepIDs || !table.IsLabel(id))
}
