package tabular

import (
	"encoding/csv"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/rpc/files/internal/spreadsheet"
)

const (
	byteOrderMark = "\uFEFF"
	// amountSuffix ends the name of each amount column, and decimalsColumn that of a column with the scale of those after it.
	amountSuffix   = "_minor"
	decimalsColumn = "decimals"
	// escapedStarts are the first characters that make a cell need escaping: those that start a formula, their
	// full-width forms, and the escape character itself.
	escapedStarts = "=+-@＝＋－＠'"
)

// afterSemicolon matches the start of a formula after a semicolon. In some locales, spreadsheets split cells at
// semicolons and would run that formula.
var afterSemicolon = regexp.MustCompile(`;([\s"]*[=+\-@＝＋－＠])`)

// column describes how one struct field becomes a cell.
type column struct {
	field         []int // index of the field in the row struct
	decimals      []int // index of the field with an amount's scale
	optional      bool  // write a zero value as an empty cell
	majorUnits    bool  // convert an amount from minor to major units
	escapeNumbers bool  // escape text that a spreadsheet would change into a number, date or truth value
	timestamp     bool  // format Unix milliseconds as a time
	// lastTime and lastText cache a time column's previous cell, since neighboring rows often share it.
	lastTime int64
	lastText string
}

type csvWriter[T any] struct {
	to      *csv.Writer
	columns []column
	zone    *time.Location
	layout  string   // time format
	cells   []string // reused for each row
}

func newCSVWriter[T any](to io.Writer, spreadsheet bool, zone *time.Location) *csvWriter[T] {
	w := &csvWriter[T]{to: csv.NewWriter(to), zone: zone, layout: "2006-01-02T15:04:05.000Z07:00"}
	fields := slices.DeleteFunc(reflect.VisibleFields(reflect.TypeFor[T]()), func(f reflect.StructField) bool { return f.Anonymous })
	decimals := max(0, slices.IndexFunc(fields, func(f reflect.StructField) bool { return f.Tag.Get("parquet") == decimalsColumn }))
	for i, f := range fields {
		tag := strings.Split(f.Tag.Get("parquet"), ",")
		name := tag[0]
		c := column{field: f.Index, decimals: fields[decimals].Index, optional: slices.Contains(tag, "optional"), timestamp: slices.Contains(tag, "timestamp(millisecond)")}
		if spreadsheet {
			if strings.HasSuffix(name, decimalsColumn) {
				decimals = i
				continue
			}
			name, c.majorUnits = strings.CutSuffix(name, amountSuffix)
			c.escapeNumbers = f.Tag.Get("tabular") != "plain"
		}
		w.columns, w.cells = append(w.columns, c), append(w.cells, name)
	}
	if spreadsheet {
		w.layout, w.cells[0] = time.DateTime, byteOrderMark+w.cells[0]
	}
	_ = w.to.Write(w.cells) // the header is only buffered; a later Write or Close reports any error
	return w
}

// Write implements Writer.
func (w *csvWriter[T]) Write(row *T) error {
	fields := reflect.ValueOf(row).Elem()
	for i := range w.columns {
		c := &w.columns[i]
		switch v := reflect.Indirect(fields.FieldByIndex(c.field)); {
		case !v.IsValid(): // a nil pointer: the figure is unknown, which differs from 0
			w.cells[i] = ""
		case v.Kind() == reflect.String:
			if w.cells[i] = escape(v.String(), c.escapeNumbers); c.escapeNumbers && strings.Contains(w.cells[i], ";") {
				w.cells[i] = afterSemicolon.ReplaceAllString(w.cells[i], ";'$1")
			}
		case c.optional && v.Int() == 0:
			w.cells[i] = ""
		case c.timestamp:
			if c.lastText == "" || c.lastTime != v.Int() {
				c.lastTime, c.lastText = v.Int(), time.UnixMilli(v.Int()).In(w.zone).Format(w.layout)
			}
			w.cells[i] = c.lastText
		case c.majorUnits:
			w.cells[i] = decimal(v.Int(), int(fields.FieldByIndex(c.decimals).Int()))
		default:
			w.cells[i] = strconv.FormatInt(v.Int(), 10)
		}
	}
	return w.to.Write(w.cells)
}

// Close implements Writer.
func (w *csvWriter[T]) Close() error {
	w.to.Flush()
	return w.to.Error()
}

// escape prefixes an apostrophe to text that a spreadsheet would run as a formula or, if escapeNumbers is set, change
// into another value. Removing one leading apostrophe always restores the text.
func escape(text string, escapeNumbers bool) string {
	trimmed := strings.TrimLeftFunc(text, unicode.IsSpace)
	if trimmed == "" {
		return text
	}
	first, _ := utf8.DecodeRuneInString(trimmed)
	if strings.ContainsRune(escapedStarts, first) || escapeNumbers && spreadsheet.Changes(text) {
		return "'" + text
	}
	return text
}

// decimal formats minor units as major units, without grouping.
func decimal(minor int64, decimals int) string {
	text := strconv.FormatInt(minor, 10)
	if decimals == 0 {
		return text
	}
	digits := strings.TrimPrefix(text, "-")
	sign := text[:len(text)-len(digits)]
	digits = strings.Repeat("0", max(0, decimals+1-len(digits))) + digits
	return sign + digits[:len(digits)-decimals] + "." + digits[len(digits)-decimals:]
}
