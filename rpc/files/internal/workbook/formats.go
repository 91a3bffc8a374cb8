package workbook

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

const (
	// keptDigits is the precision of a spreadsheet's numbers. A number from longNumber on has lost digits.
	keptDigits = 15
	longNumber = 1e15

	maxFormatBytes = 1024
	// maxUsedFormats limits the different formats of a sheet's cells. A spreadsheet allows about 250.
	maxUsedFormats = 2000
	// lastSerial is the day after the year 9999.
	lastSerial = 2958466
)

// builtIn lists the numbered formats by a code that shows the same digits or parts of a date. The others are General.
var builtIn = map[string][]int{
	"0":               {1, 3, 5, 6, 37, 38, 41, 42},
	"0.00":            {2, 4, 7, 8, 39, 40, 43, 44},
	"0%":              {9},
	"0.00%":           {10},
	"0.00E+00":        {11, 48},
	"# ?/?":           {12, 13},
	"yyyy-mm-dd":      {14, 15, 16, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 57, 58},
	"yyyy-mm":         {17},
	"yyyy-mm-dd h:mm": {22},
	"hh:mm:ss":        {18, 19, 20, 21, 32, 33, 34, 35, 45, 46, 47, 55, 56},
}

var (
	// literal matches the parts of a format that stand for no part of the value.
	literal = regexp.MustCompile(`"[^"]*"|\[[^]]*]|[\\_*].|(?i:general)`)
	// decoration matches padding, colours and thousands separators.
	decoration = regexp.MustCompile(`[_*].|\[\pL{3,}\d*]|#+,#+`)
	// longFraction has more decimals than anybody types. They are the error of binary arithmetic, as in 100.1 - 100.
	longFraction = regexp.MustCompile(`^-?\d+\.\d{8,}$`)
)

// format says how to show a value.
type format struct {
	kind Kind
	// layout is that of package time, for a date. Any other value is shown with code, which is empty for General.
	layout, code string
}

func parseFormat(code string) format {
	fields := strings.ToLower(literal.ReplaceAllString(code, ""))
	has := func(letters string) bool { return strings.ContainsAny(fields, letters) }
	hasDigits := has("#?") || has("0") && !strings.Contains(fields, "s.0")

	switch {
	case hasDigits:
		// The later sections may show a negative number only by its colour, and zero as a dash.
		positive, _, _ := strings.Cut(code, ";")
		return format{kind: Number, code: cmp.Or(decoration.ReplaceAllString(positive, ""), "0")}
	case has("dy") && has("h"):
		return format{kind: Date, layout: time.DateTime}
	case has("d"):
		return format{kind: Date, layout: time.DateOnly}
	case has("y") && has("m"):
		return format{kind: Month, layout: time.DateOnly}
	case has("y"):
		return format{kind: Year, layout: time.DateOnly}
	case has("hms"):
		return format{kind: Date, code: code}
	case code == "@", strings.EqualFold(code, "General"):
		return format{kind: Number}
	}
	return format{kind: Number, code: code} // such as "yes";;"no"
}

// formats holds the number formats of a workbook.
type formats struct {
	from1904 bool
	// ids has the ID of each style's format, and codes the code of each ID.
	ids    []int
	codes  map[int]string
	parsed map[int]format

	// The library applies a format only to a cell, so scratch has one, and a style for each code.
	scratch *excelize.File
	styles  map[string]int
}

func newFormats() *formats {
	f := &formats{codes: map[int]string{}, parsed: map[int]format{}, styles: map[string]int{}}
	for code, ids := range builtIn {
		for _, id := range ids {
			f.codes[id] = code
		}
	}
	return f
}

// read notes an element of the styles.
func (f *formats) read(s *scanner, e element) error {
	switch s.parent() {
	case "numFmts":
		f.codes[e.number("numFmtId")] = e.attr("formatCode")
	case "cellXfs":
		f.ids = append(f.ids, e.number("numFmtId"))
	}
	return checkEntries(max(len(f.codes), len(f.ids)), "styles")
}

func (f *formats) of(style int) (format, error) {
	if style < 0 || style >= len(f.ids) {
		return format{kind: Number}, nil
	}

	id := f.ids[style]
	if parsed, ok := f.parsed[id]; ok {
		return parsed, nil
	}
	if len(f.codes[id]) > maxFormatBytes || len(f.parsed) == maxUsedFormats {
		return format{}, errors.New("its number formats are too many or too long")
	}

	f.parsed[id] = parseFormat(f.codes[id])
	return f.parsed[id], nil
}

func (f *formats) apply(code string, value any) (shown string, err error) {
	const sheet, cell = "Sheet1", "A1"
	defer func() {
		if recover() != nil { // the code comes from the file
			err = fmt.Errorf("the number format %.40q is invalid", code)
		}
	}()

	if f.scratch == nil {
		f.scratch = excelize.NewFile()
	}
	if _, ok := f.styles[code]; !ok {
		if f.styles[code], err = f.scratch.NewStyle(&excelize.Style{CustomNumFmt: &code}); err != nil {
			return "", err
		}
	}

	err = errors.Join(f.scratch.SetCellValue(sheet, cell, value), f.scratch.SetCellStyle(sheet, cell, cell, f.styles[code]))
	if err != nil {
		return "", err
	}
	return f.scratch.GetCellValue(sheet, cell)
}

// textCell returns a text, to which a format such as "GC-"@ may add.
func textCell(text string, style format) Cell {
	sections := strings.Split(style.code, ";")
	before, after, showsText := strings.Cut(sections[len(sections)-1], "@")
	if !showsText || text == "" {
		return Cell{Shown: text}
	}

	unquote := func(s string) string {
		return strings.NewReplacer(`"`, "", `\`, "").Replace(hint.ReplaceAllString(s, ""))
	}
	return Cell{Shown: unquote(before) + text + unquote(after)}
}

// hint matches padding, colours and locales.
var hint = regexp.MustCompile(`[_*].|\[[^]]*]`)

func (f *formats) number(value float64, style format) (c Cell, err error) {
	value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'g', keptDigits, 64), 64)
	c = Cell{Kind: style.kind, Stored: strconv.FormatFloat(value, 'f', -1, 64)}

	switch {
	case math.Abs(value) >= longNumber: // by the exponent, readers know a damaged ID
		c.Shown = strconv.FormatFloat(value, 'E', -1, 64)
	case style.layout != "" && value >= 0 && value < lastSerial:
		return dateCell(f.timeOf(value), style), nil
	case style.code != "":
		c.Shown, err = f.apply(style.code, value)
	case longFraction.MatchString(c.Stored):
		const millionths = 1e6
		c.Shown = strconv.FormatFloat(math.Round(value*millionths)/millionths, 'f', -1, 64)
	default:
		c.Shown = c.Stored
	}

	// A format such as ;;; hides the value. An end that passed for an empty cell would make its card valid for ever.
	if value != 0 && strings.TrimSpace(c.Shown) == "" {
		c.Shown = c.Stored
	}
	return c, err
}

// timeOf converts a number of days.
func (f *formats) timeOf(serial float64) time.Time {
	const secondsPerDay = 24 * 60 * 60

	epoch := time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)
	if f.from1904 {
		epoch = time.Date(1904, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	return time.Unix(epoch.Unix()+int64(math.Round(serial*secondsPerDay)), 0).UTC()
}

// isoCell returns a date that is stored as text.
func isoCell(text string, style format) Cell {
	layouts := []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly}
	for _, layout := range layouts {
		if t, err := time.Parse(layout, text); err == nil && style.layout != "" {
			return dateCell(t, style)
		}
	}
	return Cell{Kind: Date, Shown: text}
}

func dateCell(t time.Time, style format) Cell {
	c := Cell{Kind: style.kind, Shown: t.Format(style.layout)}

	// A spreadsheet fills in the first day. Any other was entered.
	if t.Day() != 1 || c.Kind == Year && t.Month() != time.January {
		c.Kind = Date
	}
	return c
}
