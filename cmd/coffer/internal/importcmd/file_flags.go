package importcmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// formatFlags holds the flags that describe the format of a tabular input file.
type formatFlags struct {
	Currency     string `help:"Currency of all amounts, if the file has no currency column." placeholder:"BRL"`
	Encoding     string `help:"Character set of a file that is neither UTF-8 nor UTF-16, such as windows-1252, gbk or shift_jis." placeholder:"NAME"`
	Sheet        string `help:"Sheet of a workbook (default: the only visible one with data)." placeholder:"NAME"`
	DecimalComma bool   `help:"Amounts use a decimal comma: 1.355,90 (default: detected from the file)." xor:"decimal"`
	DecimalPoint bool   `help:"Amounts have a decimal point: 1,355.90." xor:"decimal"`
	KeepIDs      bool   `help:"Accept IDs that look damaged by a spreadsheet, such as 1.23457E+17." name:"keep-ids"`
}

// override replaces a layout's dialect, currency and decimal-comma settings with the values of the flags.
func (f *formatFlags) override(d *ingest.Dialect, currency *string, decimalComma *bool) {
	d.Encoding, d.KeepIDs, d.Sheet = f.Encoding, f.KeepIDs, f.Sheet
	if f.Currency != "" {
		*currency = f.Currency
	}
	if f.DecimalComma || f.DecimalPoint {
		*decimalComma, d.DecimalPoint = f.DecimalComma, f.DecimalPoint
	}
}

// reimportFlags returns the flags required to reimport a rejects file. It omits --encoding because that file is UTF-8.
func (f *formatFlags) reimportFlags() (flags []string) {
	for flag, set := range map[string]bool{"--currency=" + f.Currency: f.Currency != "", "--decimal-comma": f.DecimalComma, "--decimal-point": f.DecimalPoint, "--keep-ids": f.KeepIDs} {
		if set {
			flags = append(flags, flag)
		}
	}
	slices.Sort(flags)
	return flags
}

// withColumns merges a layout's column mappings with the mappings from --column, which take precedence.
func withColumns(layout, flags map[string]string) map[string]string {
	merged := map[string]string{}
	maps.Copy(merged, layout)
	maps.Copy(merged, flags)
	return merged
}

// without returns the values that are not in exclude. Strings are compared after table.Fold.
func without(values, exclude []string) []string {
	return slices.DeleteFunc(values, func(v string) bool { return table.Among(v, exclude) })
}

// noteRowErrors lists the bad rows of a file, if err has several.
func noteRowErrors(c *cli.Context, err error) {
	var all ingest.RowErrors
	if errors.As(err, &all) {
		for _, problem := range all {
			c.Notef("%s\n", problem.Error())
		}
	}
}

// printCounts prints row counts by kind on one line. It prints nothing if rows is empty.
func printCounts(c *cli.Context, what string, rows map[string]int) {
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(rows)) {
		kinds = append(kinds, fmt.Sprintf("%s %d", kind, rows[kind]))
	}
	if len(kinds) > 0 {
		c.Printf("\n%s: %s\n", what, strings.Join(kinds, ", "))
	}
}
