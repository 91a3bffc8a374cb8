package ingest

import (
	"bufio"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// privateMode is the mode of the rejects file, whose rows can have codes and personal data.
const privateMode = 0o600

// rejectColumns are appended to the original columns in the rejects file.
var rejectColumns = []string{"line", "code", "reason"}

// Rejected rows are held in memory until they are sorted and written.
const (
	maxRejectBytes = 512 << 20
	rejectOverhead = 256 // estimated bytes per row in addition to its text
)

// Reason counts the rows that were rejected with the same code and field.
type Reason struct {
	Rows    int    `json:"rows"`
	Code    string `json:"code"`
	Field   string `json:"field,omitempty"`
	Example Reject `json:"example"` // the earliest such row in the file
}

// Rejects collects rejected rows and counts them by reason. It keeps every row if it writes a rejects file,
// and otherwise only the rows that are displayed. Rows may be added in any order; the output is sorted by
// line.
type Rejects struct {
	count        int                   // number of rejected rows, including those not kept
	bytes        int                   // approximate memory used by the rejected rows
	byReason     map[[2]string]*Reason // keyed by code and field
	rows         []Reject              // the rejected rows that are kept
	inputColumns int                   // number of input columns copied to the rejects file
	header       []string
	file         *os.File
}

// NewRejects creates the rejects file immediately, so that an unwritable path stops the import before anything is
// sent. If the input is itself a rejects file, its trailing rejectColumns are replaced.
func NewRejects(path string, header []string) (*Rejects, error) {
	l := &Rejects{header: header, inputColumns: inputColumns(header), byReason: map[[2]string]*Reason{}}
	if path == "" {
		return l, nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, privateMode)
	if err != nil {
		return nil, fmt.Errorf("--rejects: %w", err)
	}
	l.file = f
	return l, nil
}

// Restrict takes other users' access away from a rejects file that existed before. After an error, the file still works.
func (l *Rejects) Restrict() error {
	if l.file == nil {
		return nil
	}

	info, err := l.file.Stat()
	if err != nil || !info.Mode().IsRegular() { // such as a terminal
		return err
	}
	return l.file.Chmod(privateMode)
}

// inputColumns returns the number of headings before any trailing rejectColumns.
func inputColumns(header []string) int {
	if n := len(header) - len(rejectColumns); n > 0 && slices.Equal(header[n:], rejectColumns) {
		return n
	}
	return len(header)
}

func (l *Rejects) add(r Reject) {
	l.count++
	cellBytes := 0
	for _, cell := range r.record {
		cellBytes += len(cell)
	}
	// r.raw is only the row's first line, so the cells of a multi-line row can be larger.
	l.bytes += max(len(r.raw), cellBytes) + len(r.Reason) + rejectOverhead
	key := [2]string{r.Code, r.Field}
	reason := l.byReason[key]
	if reason == nil {
		reason = &Reason{Code: r.Code, Field: r.Field, Example: r}
		l.byReason[key] = reason
	}
	reason.Rows++
	if r.Line < reason.Example.Line {
		reason.Example = r
	}
	l.rows = append(l.rows, r)
	if l.file == nil && len(l.rows) >= 2*MaxShown { // only the first rows are displayed
		l.rows = l.shown()
	}
}

// shown returns the rejected rows to display.
func (l *Rejects) shown() []Reject {
	l.sort()
	return l.rows[:min(len(l.rows), MaxShown)]
}

// reasons returns the rejection reasons, most frequent first.
func (l *Rejects) reasons() []Reason {
	var out []Reason
	for _, reason := range l.byReason {
		out = append(out, *reason)
	}
	slices.SortFunc(out, func(a, b Reason) int {
		return cmp.Or(b.Rows-a.Rows, strings.Compare(a.Code, b.Code), strings.Compare(a.Field, b.Field))
	})
	return out
}

func (l *Rejects) sort() {
	slices.SortStableFunc(l.rows, func(a, b Reject) int { return a.Line - b.Line })
}

// Close writes the rejects file. Cells are escaped so that spreadsheets do not run them as formulas.
func (l *Rejects) Close() error {
	if l.file == nil {
		return nil
	}
	l.sort()
	out := bufio.NewWriter(l.file)
	if l.needsBOM() {
		_, _ = out.WriteString("\ufeff") // Flush reports any write error
	}
	w := csv.NewWriter(out)
	write := func(cells []string) {
		for i := range cells {
			cells[i] = table.Escape(cells[i])
		}
		_ = w.Write(cells)
	}
	write(slices.Concat(l.header[:l.inputColumns], rejectColumns))
	for _, r := range l.rows {
		write(l.fields(r))
	}
	w.Flush()
	if err := errors.Join(w.Error(), out.Flush(), l.file.Close()); err != nil {
		return fmt.Errorf("--rejects: %w", err)
	}
	return nil
}

// needsBOM reports whether the cells are valid UTF-8 with non-ASCII characters. A byte order mark then identifies the
// encoding to spreadsheets and overrides --encoding when the file is imported again.
func (l *Rejects) needsBOM() bool {
	nonASCII, valid := false, true
	scan := func(cells []string) {
		for _, c := range cells {
			nonASCII, valid = nonASCII || utf8.RuneCountInString(c) < len(c), valid && utf8.ValidString(c)
		}
	}
	scan(l.header)
	for _, r := range l.rows {
		scan(r.record)
	}
	return nonASCII && valid
}

// checkMemory returns an error once the rows kept for the rejects file exceed maxRejectBytes.
func (l *Rejects) checkMemory() error {
	if l.file != nil && l.bytes > maxRejectBytes {
		return fmt.Errorf("the rejected rows take more than %d MiB; correct them, or split the file", maxRejectBytes>>20)
	}
	return nil
}

// fields returns a rejected row's cells followed by its line, code and reason. If the row could not be split, its
// cells are empty and its raw text is appended to the reason.
func (l *Rejects) fields(r Reject) []string {
	out := make([]string, l.inputColumns, l.inputColumns+len(rejectColumns))
	copy(out, r.record)
	reason := r.Reason
	if r.record == nil {
		reason += ": " + strings.ToValidUTF8(r.raw, "\uFFFD")
	}
	return append(out, strconv.Itoa(r.Line), r.Code, reason)
}
