package table

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/internal/workbook"
)

// Options configures a Reader.
type Options struct {
	Columns []Column
	// IsData reports whether a row has the cells that every data row has. A row that starts with a word such as
	// "Total" counts as a summary only if IsData returns false.
	IsData func(*Row) bool
	// OnSummary, if set, sees each complete row that is skipped as a summary.
	OnSummary func(*Row)
	// BareQuotes accepts a quote inside an unquoted field, as in 12" pizza.
	BareQuotes bool
	// NoHeader reads a file without a header. Its headings are 1, 2 and so on.
	NoHeader bool
	// SkipRows lists the first cells of rows that hold no data, such as the footers of a report's sections.
	SkipRows []string
}

// Reader reads the data rows of a table.
type Reader struct {
	// Header holds the column headings.
	Header []string
	// Skipped counts the non-blank, non-data rows read so far, by kind.
	Skipped map[string]int
	// Hidden counts the data rows read so far that a workbook hides.
	Hidden int

	rounding             rounding
	opt                  Options
	lines                *lineReader
	syntax               syntax
	index                map[string]int // position of each column, by Column.Key
	width                int            // number of header cells, including trailing empty ones
	filled               int            // number of columns that have a heading or, in the first rows, a value
	padded               bool           // rows may have extra empty cells beyond width
	afterSummaryHeadings bool           // the previous row held the column headings of a summary section
}

// Row is one data row.
type Row struct {
	// Line is the 1-based line on which the row starts.
	Line int
	// Cells has one cell per heading, trimmed and without spreadsheet guards. It is nil if Err is set.
	Cells []string
	// Err is set if the row cannot be split into the table's columns. Text then holds the row's first line.
	Err  error
	Text string

	reader       *Reader
	starts       []int // byte offset of each cell
	unterminated bool  // the row's first line ends the file without a line break

	typed      []workbook.Cell // nil outside a workbook
	wasRounded bool
}

// NewReader reads decoded text up to and including the header. If it finds no header, it returns ErrEmpty or a
// *MissingError.
func NewReader(text io.Reader, opt Options) (*Reader, error) {
	r := &Reader{Skipped: map[string]int{}, opt: opt, lines: newLineReader(text), index: map[string]int{}}
	if err := r.readHeader(); err != nil {
		return nil, err
	}
	return r, nil
}

// Open calls Unpack, Decode and NewReader.
func (f Format) Open(r io.Reader, opt Options) (*Reader, error) {
	content, err := f.Unpack(r)
	if err != nil {
		return nil, err
	}
	text, err := f.Decode(content)
	if err != nil {
		return nil, err
	}
	return NewReader(text, opt)
}

// Has reports whether the table has the column.
func (r *Reader) Has(key string) bool {
	_, ok := r.index[key]
	return ok
}

// Index returns the position of a column, which must exist.
func (r *Reader) Index(key string) int { return r.index[key] }

// Next returns the next data row, or io.EOF. After any other error the file cannot be read further.
func (r *Reader) Next() (*Row, error) {
	for {
		rec, err := r.syntax.read(r.lines)
		if err != nil {
			return nil, err
		}
		first := slices.IndexFunc(rec.cells, func(s string) bool { return s != "" })
		if rec.err == nil && first < 0 {
			continue
		}
		row := &Row{Line: rec.n, Err: rec.err, Text: rec.text, reader: r, starts: rec.starts, unterminated: rec.unterminated, typed: rec.typed}
		if row.Err != nil {
			return row, nil //nolint:nilerr // the error is returned in row.Err
		}
		if r.fits(rec.cells) {
			row.Cells = rec.cells[:len(r.Header)]
		} else {
			row.Err = fmt.Errorf("row has %d fields (allowed: %d, as in the header)", len(rec.cells), len(r.Header))
		}
		if kind := r.nonDataKind(row, rec.cells[first:]); kind != "" {
			r.Skipped[kind]++
			if kind == summaryRow && row.Err == nil && r.opt.OnSummary != nil {
				r.opt.OnSummary(row)
			}
			continue
		}
		if rec.hidden {
			r.Hidden++
		}
		if row.Err == nil && row.typed != nil {
			row.Err = row.checkCells()
		}
		if row.Err != nil {
			row.Cells = nil
			r.lines.unread(rec.continuation)
		}
		return row, nil
	}
}

// fits reports whether a row has as many cells as the header, apart from permitted padding at the end.
func (r *Reader) fits(cells []string) bool {
	if len(cells) < len(r.Header) {
		return false
	}
	return len(cells) <= r.width || r.padded && len(nonEmpty(cells[r.width:])) == 0
}

const summaryRow = "summary row"

var (
	summaryLabel = regexp.MustCompile(`(?i)^(((grand |sub-?)?totals?|sum|summary|(opening|closing) balance|(gesamt)?summe|gesamt|(anfangs|end)?saldo|` +
		`kontostand|totaal|totale|total général|soma|suma)\b[^\pL]*|(合计|总计|合計|總計|小计|总交易单数|итого).*)$`)
	// commentLine matches a line that starts with # but is not an order number such as #1001. It also matches a line
	// without letters or digits, such as "-----", and the row count that SQL clients print.
	commentLine = regexp.MustCompile(`^(#($|\D)|[^\pL\pN]+$|\(\d+ rows?( affected)?\)$)`)
)

// IsLabel reports whether a cell that should hold an ID is a comment or the label of a total. TOTAL-10 and #SALE are IDs.
func IsLabel(s string) bool {
	if !strings.ContainsAny(s, " :") && (hasDigit(s) || len(s) > 1 && s[0] == '#') {
		return false
	}
	return commentLine.MatchString(s) || summaryLabel.MatchString(s)
}

// nonDataKind returns the kind of a non-data row, or "" for a data row. cells starts at the first non-empty cell.
func (r *Reader) nonDataKind(row *Row, cells []string) string {
	afterHeadings := r.afterSummaryHeadings
	r.afterSummaryHeadings = false
	if slices.Contains(r.opt.SkipRows, cells[0]) {
		return "section header or footer"
	}
	if row.Err == nil && !r.opt.NoHeader && slices.EqualFunc(row.Cells, r.Header, strings.EqualFold) {
		return "repeated header"
	}
	if row.Err == nil && row.typed != nil && row.continuesMerge() {
		return "rest of merged cells"
	}
	if row.Err == nil && (r.opt.IsData == nil || r.opt.IsData(row)) {
		return ""
	}
	switch cells = nonEmpty(cells); {
	case len(cells) == 1 && commentLine.MatchString(cells[0]):
		return "comment"
	case summaryLabel.MatchString(cells[0]), row.Err == nil && slices.ContainsFunc(cells, summaryLabel.MatchString):
		r.afterSummaryHeadings = len(cells) > 1 && !slices.ContainsFunc(cells, hasDigit)
		return summaryRow
	case afterHeadings && (row.Err == nil || strings.Trim(strings.Join(cells, ""), "0123456789.,- ") == ""):
		return summaryRow
	}
	return ""
}

// Get returns the cell of a column, or "" if the table lacks the column.
func (r *Row) Get(key string) string {
	if i, ok := r.reader.index[key]; ok {
		return r.Cells[i]
	}
	return ""
}

// EndsFile reports whether the cell for key is the last text in a file that has no final line break. Such a cell may
// have been truncated.
func (r *Row) EndsFile(key string) bool {
	i, ok := r.reader.index[key]
	return ok && r.unterminated && i == len(r.starts)-1 && !strings.HasSuffix(r.Text, `"`)
}

// Annotate prefixes err with the line and column of the cell for key.
func (r *Row) Annotate(key string, err error) error {
	if i, ok := r.reader.index[key]; ok && r.Err == nil && r.typed == nil && r.starts[i] <= len(r.Text) {
		return fmt.Errorf("line %d, column %d: %w", r.Line, r.starts[i]+1, err)
	}
	return fmt.Errorf("line %d: %w", r.Line, err)
}
