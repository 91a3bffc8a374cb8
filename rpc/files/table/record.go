package table

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/internal/workbook"
)

// maxRecordLines limits the lines of a record whose quoted fields contain line breaks.
const maxRecordLines = 1000

// Syntax errors in a record, as defined by RFC 4180.
var (
	errOpenQuote  = errors.New("a quoted field is unterminated; add the closing quote")
	errLongQuote  = fmt.Errorf("a quoted field does not end within %d lines or %d bytes; shorten it, or add the closing quote", maxRecordLines, MaxLineBytes)
	errBareQuote  = errors.New("an unquoted field contains a quote; quote the field and double the quote")
	errAfterQuote = errors.New("text follows a closing quote; double quotes inside a quoted field")
)

// record is a CSV record, which may span several lines.
type record struct {
	line                  // first line
	continuation []line   // continuation lines
	cells        []string // trimmed and without spreadsheet guards
	starts       []int    // byte offset of each cell
	err          error

	// typed has the cells of a workbook's row, which may be hidden.
	typed  []workbook.Cell
	hidden bool
}

// syntax describes how lines are split into fields.
type syntax struct {
	separator  byte
	bareQuotes bool // accept a quote inside an unquoted field
}

// read returns the next record. A malformed record has err set and consumes only its first line, so an unclosed quote
// cannot swallow the rest of the file.
func (s syntax) read(lines *lineReader) (record, error) {
	first, err := lines.next()
	if err != nil {
		return record{}, err
	}
	rec, text := record{line: first}, []byte(nil)
	if rec.typed, rec.hidden = workbook.ParseLine(first.text); rec.typed != nil {
		for _, c := range rec.typed {
			rec.cells = append(rec.cells, clean(c.Shown))
		}
		rec.text = strings.Join(rec.cells, ",")
		return rec, nil
	}

	rec.err = s.split(first.text, &rec)
	for errors.Is(rec.err, errOpenQuote) {
		if 1+len(rec.continuation) == maxRecordLines || len(text) >= MaxLineBytes {
			rec.err = errLongQuote
			break
		}

		l, err := lines.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return record{}, err
		}
		if text == nil {
			text = []byte(first.text)
		}
		rec.continuation, text = append(rec.continuation, l), append(append(text, '\n'), l.text...)
		if strings.Contains(l.text, `"`) {
			rec.err = s.split(string(text), &rec)
		}
	}
	if rec.err != nil {
		lines.unread(rec.continuation)
		rec.continuation, rec.cells = nil, nil
	}
	return rec, nil
}

// split parses text into the cells of rec.
func (s syntax) split(text string, rec *record) error {
	n := strings.Count(text, string(s.separator)) + 1
	rec.cells, rec.starts = make([]string, 0, n), make([]int, 0, n)
	padding := " \t"
	if s.separator == '\t' {
		padding = " "
	}
	for rest := text; ; rest = rest[1:] {
		rec.starts = append(rec.starts, len(text)-len(rest))
		var field string
		if quoted, ok := strings.CutPrefix(strings.TrimLeft(rest, padding), `"`); ok {
			if field, rest, ok = unquote(quoted); !ok {
				return errOpenQuote
			}
			if rest = strings.TrimLeft(rest, padding); rest != "" && rest[0] != s.separator {
				return errAfterQuote
			}
			field = clean(field)
		} else {
			end := strings.IndexByte(rest, s.separator)
			if end < 0 {
				end = len(rest)
			}
			if field, rest = clean(rest[:end]), rest[end:]; !s.bareQuotes && strings.Contains(field, `"`) {
				return errBareQuote
			}
		}
		if rec.cells = append(rec.cells, field); rest == "" {
			return nil
		}
	}
}

// unquote reads a quoted field whose opening quote has been consumed.
func unquote(text string) (field, rest string, closed bool) {
	for end := 0; ; end += 2 {
		i := strings.IndexByte(text[end:], '"')
		if i < 0 {
			return "", "", false
		}
		if end += i; !strings.HasPrefix(text[end+1:], `"`) {
			return strings.ReplaceAll(text[:end], `""`, `"`), text[end+1:], true
		}
	}
}

// line is one line of a file, without its terminator.
type line struct {
	n            int // line number, starting at 1
	text         string
	unterminated bool // the file ends without a line break after this line
}

// lineReader reads lines of bounded length that end with LF, CR LF or CR. It supports unreading lines.
type lineReader struct {
	in        *bufio.Scanner // if nil, only the lines in lookahead are read
	n         int            // number of lines read from in
	lookahead []line         // lines to return before reading from in
}

func newLineReader(in io.Reader) *lineReader {
	s := bufio.NewScanner(in)
	s.Buffer(make([]byte, sniffBytes), MaxLineBytes+len("\r\n"))
	s.Split(scanLine)
	return &lineReader{in: s}
}

// HasMoreLines reports whether decoded text has more lines than limit. It parses no cells, and leaves errors to a [Reader].
func HasMoreLines(text io.Reader, limit int) bool {
	lines := newLineReader(text).in
	for range limit + 1 {
		if !lines.Scan() {
			return false
		}
	}
	return true
}

// scanLine is a bufio.SplitFunc whose tokens include their terminator.
func scanLine(data []byte, atEOF bool) (int, []byte, error) {
	end := bytes.IndexAny(data, "\r\n") + 1
	switch {
	case end == 0 && atEOF && len(data) > 0:
		end = len(data)
	case end == 0, data[end-1] == '\r' && end == len(data) && !atEOF:
		return 0, nil, nil
	case data[end-1] == '\r' && end < len(data) && data[end] == '\n':
		end++
	}
	return end, data[:end], nil
}

func (r *lineReader) unread(lines []line) { r.lookahead = slices.Concat(lines, r.lookahead) }

func (r *lineReader) next() (line, error) {
	if len(r.lookahead) > 0 {
		l := r.lookahead[0]
		r.lookahead = r.lookahead[1:]
		return l, nil
	}
	if r.in == nil {
		return line{}, io.EOF
	}
	more := r.in.Scan()
	// Check the error first: after a failed read, Scan still returns true for the incomplete line.
	switch err := r.in.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return line{}, fmt.Errorf("line %d is longer than %d bytes; expected CSV with one row per line", r.n+1, MaxLineBytes)
	case err != nil:
		return line{}, fmt.Errorf("read line %d: %w", r.n+1, err)
	case !more:
		return line{}, io.EOF
	}
	r.n++
	text := bytes.TrimRight(r.in.Bytes(), "\r\n")
	return line{r.n, strings.TrimPrefix(string(text), "\ufeff"), len(text) == len(r.in.Bytes())}, nil
}
