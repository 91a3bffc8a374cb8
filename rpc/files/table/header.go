package table

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxHeaderSearchLines is the number of lines that are searched for the header. The search also stops after
// MaxLineBytes.
const maxHeaderSearchLines = 100

const separators = ",;\t|"

// ErrEmpty is returned for a file without any text.
var ErrEmpty = errors.New("it is empty")

// Column describes a column that the caller wants to read.
type Column struct {
	// Key is the caller's name for the column.
	Key string
	// Names lists the accepted headings, the preferred one first.
	Names    []string
	Optional bool
}

// MissingError is returned if no line of the file names all required columns.
type MissingError struct {
	// Line is the number of the best header candidate, and Found holds its cells.
	Line    int
	Found   []string
	Missing []Column
}

func (e *MissingError) Error() string {
	c := e.Missing[0]
	return fmt.Sprintf("line %d: there is no column %q for the %s (found: %.300q); %s", e.Line, c.Names[0], c.Key, strings.Join(e.Found, ", "), e.Advice())
}

// Advice returns a hint on how to fix the error.
func (e *MissingError) Advice() string {
	if !utf8.ValidString(strings.Join(e.Found, "")) {
		return "the file is not UTF-8: " + EncodingAdvice
	}
	return fmt.Sprintf("specify it with --column %s=NAME", e.Missing[0].Key)
}

// otherFormats recognizes text files that are not tables.
var otherFormats = []struct {
	pattern *regexp.Regexp
	name    string
}{
	{regexp.MustCompile(`(?m)^:20:.*\n(?s:.*)^:(25|60[FM]):`), "a SWIFT MT940 statement, which is not supported; ask the bank for camt.053 or CSV"},
	{regexp.MustCompile(`^\s*OFXHEADER`), "an OFX statement, which is not supported; ask the bank for camt.053 or CSV"},
	{regexp.MustCompile(`^\s*!Type:`), "a QIF statement, which is not supported; ask the bank for camt.053 or CSV"},
	{regexp.MustCompile(`^\s*<`), "XML or HTML, not a table; export it as CSV"},
	{regexp.MustCompile(`^\s*(\[\s*)?\{\s*"`), "JSON, not a table; export it as CSV"},
}

// Identify checks whether head, the beginning of a file, is in a known format that is not a table. If so, it returns an
// error that names the format.
func Identify(head string) error {
	for _, f := range otherFormats {
		if f.pattern.MatchString(head) {
			return errors.New("it is " + f.name)
		}
	}
	return nil
}

// candidate is a line that may be the header.
type candidate struct {
	record
	syntax
	titles  int      // number of non-blank lines above the candidate
	rest    []line   // lines below the candidate
	missing []Column // required columns that the candidate does not name
}

// readHeader finds the separator and the header: the first line that names all required columns.
func (r *Reader) readHeader() error {
	var lines []line
	var text strings.Builder
	for len(lines) < maxHeaderSearchLines && text.Len() < MaxLineBytes {
		l, err := r.lines.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		lines = append(lines, l)
		text.WriteString(l.text + "\n")
	}
	if r.opt.NoHeader {
		lines = slices.Insert(lines, 0, numberedHeader(lines))
	}
	var best *candidate
	for _, separator := range []byte(separators) {
		if c := r.bestCandidate(lines, syntax{separator, true}); c != nil && (best == nil || c.betterThan(best)) {
			best = c
		}
	}
	if best == nil || strings.Trim(text.String(), ",;\t| \n") == "" {
		return ErrEmpty
	}
	if len(best.missing) == 0 {
		return r.useHeader(best)
	}
	if err := Identify(text.String()); err != nil {
		return err
	}
	if first, _ := (syntax{',', false}).read(&lineReader{lookahead: lines}); errors.Is(first.err, errOpenQuote) {
		return fmt.Errorf("line %d: header cannot be read: %w", first.n, first.err)
	}
	return &MissingError{Line: best.n, Found: best.cells, Missing: best.missing}
}

// numberedHeader returns a header that numbers the cells of the first line that is not blank.
func numberedHeader(lines []line) line {
	lines = lines[max(0, slices.IndexFunc(lines, func(l line) bool { return trim(l.text) != "" })):]
	header, names := line{n: 1}, []string(nil)
	for _, separator := range []byte(separators) {
		first, _ := syntax{separator, true}.read(&lineReader{lookahead: lines})
		if len(first.cells) <= len(names) {
			continue
		}
		for len(names) < len(first.cells) {
			names = append(names, strconv.Itoa(len(names)+1))
		}
		header.text = strings.Join(names, string(separator))
	}
	return header
}

func (c *candidate) betterThan(other *candidate) bool {
	if len(c.missing) != len(other.missing) {
		return len(c.missing) < len(other.missing)
	}
	return len(c.missing) > 0 && len(c.cells) > len(other.cells)
}

// bestCandidate splits the lines using the syntax s and returns the line that lacks the fewest required columns. It
// returns nil if all lines are blank.
func (r *Reader) bestCandidate(lines []line, s syntax) (best *candidate) {
	in := &lineReader{lookahead: lines}
	for titles := 0; best == nil || len(best.missing) > 0; {
		rec, err := s.read(in)
		if err != nil {
			break
		}
		if rec.err == nil && len(nonEmpty(rec.cells)) == 0 {
			continue
		}
		c := &candidate{record: rec, syntax: s, titles: titles, rest: in.lookahead}
		for _, col := range r.opt.Columns {
			if !col.Optional && len(col.find(rec.cells)) == 0 {
				c.missing = append(c.missing, col)
			}
		}
		if titles++; best == nil || c.betterThan(best) {
			best = c
		}
	}
	return best
}

// find returns the positions of the headings that name the column. It compares headings case-insensitively first, and
// with the looser Fold only if that finds none.
func (c Column) find(header []string) (positions []int) {
	for _, name := range c.Names {
		for _, normalize := range []func(string) string{strings.ToLower, Fold} {
			want := normalize(name)
			for i, h := range header {
				if h != "" && normalize(h) == want {
					positions = append(positions, i)
				}
			}
			if len(positions) > 0 {
				return positions
			}
		}
	}
	return nil
}

func (r *Reader) useHeader(c *candidate) error {
	r.Header, r.syntax = c.cells, syntax{c.separator, r.opt.BareQuotes}
	for r.width = len(r.Header); len(r.Header) > 1 && r.Header[len(r.Header)-1] == ""; {
		r.Header = r.Header[:len(r.Header)-1]
	}
	if c.titles > 0 {
		r.Skipped["title row"] = c.titles
	}
	r.lines.unread(c.rest)
	// Accept extra separators at the end of a row only if all rows that were read during the header search have them.
	// If only some rows have an extra separator, it may be an unquoted comma that has shifted the columns.
	r.padded, r.filled = true, len(r.Header)
	for in := (&lineReader{lookahead: c.rest}); len(in.lookahead) > 0; {
		rec, _ := r.syntax.read(in)
		r.padded = r.padded && len(rec.cells) != r.width
		for i := r.filled; i < min(len(rec.cells), r.width); i++ {
			if rec.cells[i] != "" {
				r.filled = i + 1
			}
		}
	}
	for _, col := range r.opt.Columns {
		switch positions := col.find(r.Header); len(positions) {
		case 0:
		case 1:
			r.index[col.Key] = positions[0]
		default:
			return fmt.Errorf("line %d: column %s appears twice; keep one", c.n, r.Header[positions[0]])
		}
	}
	return nil
}

// nonEmpty returns the cells that are not empty.
func nonEmpty(cells []string) []string {
	return slices.DeleteFunc(slices.Clone(cells), func(s string) bool { return s == "" })
}
