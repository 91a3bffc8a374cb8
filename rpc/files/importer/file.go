package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// maxRows bounds a file, unless it is a plain list. Finding repeated rows takes eight bytes for each.
const maxRows = 5_000_000

// Kind is what the rows of a file describe.
type Kind string

// Kinds of files. A row of Customers yields a CodeRecord with only a customer.
const (
	Codes     Kind = "codes"
	Wallets   Kind = "wallets"
	Usage     Kind = "usage"
	Customers Kind = "customers"
)

// Options describes a file and what to do with it.
type Options struct {
	Kind    Kind
	Content *io.SectionReader
	// Layout names a built-in layout, unless LayoutText holds the YAML of another. By default it is recognized.
	Layout     string
	LayoutText []byte
	// Columns maps fields to headings, and Ignore lists headings to leave out. With NoHeader, the headings are 1, 2, ….
	Columns  map[string]string
	Ignore   []string
	NoHeader bool
	// Payload lists further headings whose cells make up a code's payload.
	Payload []string
	// Translate turns the plain discounts of Shopify and WooCommerce into payloads that HoldCart can price.
	Translate bool
	// NoCombining accepts translated codes that have combined with others in the old system. AllShipping accepts translated
	// free shipping, whose conditions the exports omit.
	NoCombining, AllShipping bool
	// GetBudget reads a campaign, for its currency and its discount. Translate requires it.
	GetBudget func(name string) (*cofferv1.Budget, error)

	Encoding, Currency, DateOrder string
	Numbers                       table.Numbers
	MinorUnits                    bool
	// Zone applies to dates and times without their own. It defaults to UTC.
	Zone *time.Location
	// KeepIDs takes IDs as they are written. LowerEmails converts customers' e-mail addresses to lower case.
	KeepIDs, LowerEmails bool

	// Budget pays for all codes, and Batch collects them. Terms holds the defaults for empty cells.
	Budget, Batch string
	Terms         *cofferv1.CodeTerms
	// Claimable puts the unused codes without a customer into the stock.
	Claimable bool
	// Limits lists the limits in which every row of usage counts.
	Limits []string
	// Update lets rows replace those imported before.
	Update bool
	// Missing says what it means that an update lacks a balance or a code that is still in effect.
	Missing Missing
}

// File is an opened file. It is not safe for concurrent use.
type File struct {
	Mapping table.Mapping
	// Rows is the number of data rows.
	Rows int

	opt    Options
	layout *layout
	table  table.Options
	dates  table.Dates
	// fields, payload and filters hold the positions of columns.
	fields           map[string]int
	payload, filters []int
	suspects         []suspect
	unread           []unreadColumn
	// restrictions holds the positions of the columns that are not read, and that may narrow a discount.
	restrictions []int
	// sent is what the last Check has learned from the server. Compare finds the comparison, and warns of its doubts.
	sent       sentRecords
	doubts     []string
	comparison Comparison
	// minor says for each column whether it is in minor units.
	minor []bool
	// repeats counts, by hash, the identities that occur more than once.
	repeats map[uint64]int
	seed    maphash.Seed
	// firstBudget is the first value in the budget column.
	firstBudget string
	// listsStock is set if the state of some code says that nobody has it.
	listsStock bool
	// onlyNew is set if a code that exists is a problem.
	onlyNew bool
	// spent has the records that empty the missing wallets.
	spent []*cofferv1.ImportRecord
	// unpriced is the warning about the first coupon that HoldCart would refuse, or empty.
	unpriced string
	// untranslated has the rows that Translate leaves as they are, and firstObstacle the reason for the first.
	untranslated  Lines
	firstObstacle error
	// campaigns has the results of GetBudget.
	campaigns map[string]campaignRead

	// totals has the rows that look like totals, by line.
	totals map[int]*candidate
	shapes shapes
	// cancelled has the lines of the uses that another row takes back, and unmatched those of rollbacks without a use.
	cancelled map[int]bool
	unmatched Lines
}

// Open maps the columns of a file and reads it once. It fails if the file as a whole cannot be read.
func Open(ctx context.Context, opt Options) (f *File, err error) {
	opt.Zone = cmp.Or(opt.Zone, time.UTC)
	f = &File{opt: opt, seed: maphash.MakeSeed(), campaigns: map[string]campaignRead{}}
	if f.dates, err = table.NewDates(opt.DateOrder); err != nil {
		return nil, err
	}
	if err := f.chooseColumns(); err != nil {
		return nil, err
	}
	if err := f.countRows(ctx); err != nil {
		return nil, err
	}
	ambiguous, err := f.survey(ctx)
	if ambiguous && err == nil { // later rows may have settled the formats
		_, err = f.survey(ctx)
	}
	if err != nil {
		return f, err
	}

	if err := cmp.Or(f.findTotals(ctx), f.findCancellations(ctx)); err != nil {
		return f, err
	}
	if len(f.totals) > 0 { // their cells say nothing about the columns
		_, err = f.survey(ctx)
	}
	return f, err
}

// Plain reports whether the file is only a list of codes or customers.
func (f *File) Plain() bool {
	return f.opt.Kind != Usage && !slices.ContainsFunc(f.Mapping, func(h table.Heading) bool {
		return h.Key != "" && h.Key != "code" && h.Key != "customer"
	})
}

// AssumesSingleUse reports whether neither a file of codes nor the options say how often a new code can be used.
func (f *File) AssumesSingleUse() bool {
	return !f.has("max_uses") && !f.has("kind") && (f.opt.Terms == nil || f.opt.Terms.Uses == nil)
}

// RequireNew makes Check reject the codes that exist, as the upload of a new batch does.
func (f *File) RequireNew() { f.onlyNew = true }

type campaignRead struct {
	budget *cofferv1.Budget
	err    error
}

// campaign reads a budget once.
func (f *File) campaign(name string) (*cofferv1.Budget, error) {
	if f.opt.GetBudget == nil {
		return nil, errors.ErrUnsupported
	}

	read, known := f.campaigns[name]
	if !known {
		read.budget, read.err = f.opt.GetBudget(name)
		f.campaigns[name] = read
	}
	return read.budget, read.err
}

func (f *File) withTable(opt table.Options, read func(*table.Reader) error) error {
	t, err := table.Format{Encoding: f.opt.Encoding}.Open(io.NewSectionReader(f.opt.Content, 0, f.opt.Content.Size()), opt)
	if err != nil {
		return err
	}
	return read(t)
}

// eachRow calls visit for each data row, and adds what the reader has noted to the report, which may be nil.
func (f *File) eachRow(ctx context.Context, report *Report, visit func(*table.Row) error) error {
	return f.withTable(f.table, func(t *table.Reader) error {
		for {
			r, err := t.Next()
			if errors.Is(err, io.EOF) {
				report.addNotes(t)
				return nil
			}
			if err == nil {
				err = cmp.Or(visit(r), ctx.Err())
			}
			if err != nil {
				return err
			}
		}
	})
}

// countRows sets f.Rows and f.shapes. It parses no cells, so that a file that is too long is rejected quickly.
func (f *File) countRows(ctx context.Context) error {
	limit := maxRows
	if f.Plain() {
		limit = coupon.MaxBatchCodes
	}
	err := f.eachRow(ctx, nil, func(in *table.Row) error {
		if in.Err == nil && f.opt.Kind != Usage {
			f.shapes.add(in)
		}

		f.Rows++
		if f.Rows > limit {
			return fmt.Errorf("it has more than %d rows; split it", limit)
		}
		return nil
	})
	if err == nil && f.Rows == 0 {
		return errors.New("it has no rows")
	}
	return err
}

// survey finds the repeated identities and the suspects that matter. It reports whether a value was ambiguous.
func (f *File) survey(ctx context.Context) (ambiguous bool, err error) {
	hashes := make([]uint64, 0, f.Rows)
	for i := range f.suspects {
		f.suspects[i].matters = false
	}
	for i, c := range f.unread {
		f.unread[i] = unreadColumn{index: c.index, words: c.words}
	}
	f.untranslated = Lines{}

	err = f.eachRow(ctx, nil, func(in *table.Row) error {
		r := f.parse(in)
		ambiguous = ambiguous || errors.Is(errors.Join(r.problems...), table.ErrAmbiguous)
		for _, it := range r.items {
			hashes = append(hashes, maphash.String(f.seed, it.identity))
		}
		for i := 0; in.Err == nil && r.skipped == "" && i < len(f.suspects); i++ {
			s := &f.suspects[i]
			cell := in.Cells[s.index]
			s.matters = s.matters || !table.IsNull(cell) && cell != in.Get(s.rival)
		}
		r.surveyUnread()
		r.noteUntranslated()
		return nil
	})
	slices.Sort(hashes)
	f.repeats = map[uint64]int{}
	for i := 1; i < len(hashes); i++ {
		if h := hashes[i]; h == hashes[i-1] {
			f.repeats[h] = max(f.repeats[h], 1) + 1
		}
	}
	return ambiguous, err
}

// item is a record of a row. Without a record, it only claims a second identity for its row.
type item struct {
	*cofferv1.ImportRecord
	line int
	// identity is the same for records of the same thing, and label names that thing without revealing a code.
	identity, label string
	// adds is set for usage that is added to its repeats instead of clashing with them. merged counts those so far.
	adds   bool
	merged int
	// ended is a balance that the row's state has made void.
	ended int64
	// order is the order of a use, or empty.
	order string
	// withdrawn is set for usage that only takes back an earlier record, if there was one.
	withdrawn bool
	// problemIfNew says why the record can change a code, but cannot create one.
	problemIfNew string
	// translated is set if the record's payload replaces the stored one whole.
	translated bool
}

func (it *item) adviceOnRepeat() string {
	switch {
	case it.GetBalance().GetWallet() != "":
		return "if both are owed, add a column grant that names each balance, with the same names in every export"
	case it.GetBalance() != nil:
		return "give the card one row, with all that is left on it"
	}
	return "keep one"
}

// eachItem calls visit for each valid record, and notes all else in the report.
func (f *File) eachItem(ctx context.Context, report *Report, visit func(*item) error) error {
	first, withdrawals := map[string]*item{}, map[string]int{}
	return f.eachRow(ctx, report, func(in *table.Row) error {
		r := f.parse(in)
		for _, err := range r.problems {
			report.problem(in.Line, err.Error())
		}
		if r.skipped != "" {
			report.Skipped[r.skipped]++
		}
		if r.capitals {
			report.Capitals++
		}
		for _, it := range r.items {
			n := f.repeats[maphash.String(f.seed, it.identity)]
			switch earlier := first[it.identity]; {
			case n == 0:
			case it.adds:
				it.merge(earlier)
				first[it.identity] = it
				if it.merged < n {
					continue
				}
				delete(first, it.identity)
			case it.withdrawn:
				withdrawals[it.identity]++
				if withdrawals[it.identity] < n { // another row speaks for the order
					continue
				}
			case earlier == nil:
				first[it.identity] = &item{line: it.line}
			default:
				report.problem(it.line, fmt.Sprintf("%s on line %d repeats line %d; %s", it.label, it.line, earlier.line, it.adviceOnRepeat()))
				continue
			}
			if len(r.problems) > 0 || it.ImportRecord == nil {
				continue
			}
			if err := visit(it); err != nil {
				return err
			}
		}
		return nil
	})
}

// EachListed calls visit for each row of a plain file. It returns the first problem of the file, if any.
func (f *File) EachListed(ctx context.Context, visit func(coupon.Row) error) error {
	report := f.newReport()
	err := f.eachItem(ctx, report, func(it *item) error {
		return visit(coupon.Row{Text: it.GetCode().GetCode(), Customer: it.GetCode().GetCustomer(), Line: uint32(it.line)})
	})
	return cmp.Or(err, report.Err())
}
