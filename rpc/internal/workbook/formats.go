package workbook

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

const (
	isoDate = "yyyy-mm-dd"
	isoTime = "yyyy-mm-dd hh:mm:ss"
)

// builtIn lists the numbered formats that depend on the locale, by the format that replaces them.
var builtIn = map[string][]int{
	"0":     {3, 5, 6, 37, 38, 41, 42},
	"0.00":  {4, 7, 8, 39, 40, 43, 44},
	isoDate: {14, 15, 16, 17, 27, 28, 29, 30, 31, 36, 50, 51, 54, 57, 58},
	isoTime: {22},
}

var (
	// literal matches the parts of a format that stand for no part of the value.
	literal = regexp.MustCompile(`"[^"]*"|\[[^]]*]|[\\_*].`)
	// decoration matches padding, colours and thousands separators.
	decoration = regexp.MustCompile(`[_*].|\[\pL{3,}\d*]|#+,#+`)
)

// neutralizeFormats replaces the number formats that a reader of the CSV could misread.
func neutralizeFormats(book *excelize.File) error {
	styles := book.Styles
	if styles == nil || styles.CellXfs == nil {
		return nil
	}

	custom := map[int]bool{}
	if styles.NumFmts != nil {
		for _, f := range styles.NumFmts.NumFmt {
			f.FormatCode, f.FormatCode16 = neutral(f.FormatCode), ""
			custom[f.NumFmtID] = true
		}
	}

	existing := len(styles.CellXfs.Xf)
	for code, ids := range builtIn {
		replacement, err := book.NewStyle(&excelize.Style{CustomNumFmt: &code})
		if err != nil {
			return err
		}

		all := styles.CellXfs.Xf
		for i := range existing {
			if id := all[i].NumFmtID; id != nil && !custom[*id] && slices.Contains(ids, *id) {
				all[i].NumFmtID = all[replacement].NumFmtID
			}
		}
	}
	return nil
}

func neutral(code string) string {
	fields := strings.ToLower(literal.ReplaceAllString(code, ""))
	isDate := strings.ContainsAny(fields, "dy") && !strings.Contains(fields, "#")

	switch {
	case isDate && strings.Contains(fields, "h"):
		return isoTime
	case isDate:
		return isoDate
	case !strings.ContainsAny(fields, "0#"): // such as "yes";;"no"
		return code
	}

	// The later sections may show a negative number only by its colour, and zero as a dash.
	positive, _, _ := strings.Cut(code, ";")
	return cmp.Or(decoration.ReplaceAllString(positive, ""), "0")
}
