package table

import (
	"slices"
	"strings"

	"golang.org/x/text/currency"
)

// sides pairs the folded words for a credit with those for a debit.
var sides = []struct{ credit, debit string }{
	{"credit", "debit"},
	{"crédit", "débit"},
	{"crédito", "débito"},
	{"credito", "debito"},
	{"crdt", "dbit"},
	{"cr", "dr"},
	{"cr", "db"},
	{"c", "d"},
	{"haben", "soll"},
	{"h", "s"},
	{"bij", "af"},
	{"in", "out"},
	{"incoming", "outgoing"},
	{"收入", "支出"},
	{"+", "-"},
}

// Side reports whether a cell says credit or debit, as H and S do, and which of the two.
func Side(cell string) (isDebit, ok bool) {
	word := sideWord(cell)
	for _, side := range sides {
		if word == side.credit || word == side.debit {
			return word == side.debit, true
		}
	}
	return false, false
}

// sideWord is like Fold, but keeps a minus sign.
func sideWord(cell string) string {
	if cell == "-" || cell == "−" {
		return "-"
	}
	return Fold(cell)
}

// MeansDebit reports whether a cell of an unknown column says debit. values lists the column's different cells, because S
// is a debit beside H or on its own, but a size beside M.
func MeansDebit(heading, cell string, values []string) bool {
	if isDebit, _ := Side(cell); !isDebit {
		return false
	}

	word := sideWord(cell)
	isOpposite := func(other string) bool {
		return slices.Contains(sides, struct{ credit, debit string }{sideWord(other), word})
	}
	isOther := func(other string) bool { return !IsNull(other) && sideWord(other) != word }

	switch {
	case slices.ContainsFunc(values, isOpposite):
		return true
	case word == "-": // it also stands for an empty cell
		return Among(heading, []string{"sign", "+/-", "vorzeichen", "signe", "signo", "segno", "sinal", "teken"})
	}
	return !slices.ContainsFunc(values, isOther)
}

// CurrencyIn returns the currency that a cell of an unknown column names, or "".
func CurrencyIn(heading, cell string) string {
	code := strings.ToUpper(cell)
	isWord := code == "ALL" && !strings.Contains(Fold(heading), "currenc")
	if _, err := currency.ParseISO(code); err != nil || isWord {
		return ""
	}
	return code
}
