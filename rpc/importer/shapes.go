package importer

import (
	"cmp"
	"regexp"
	"strings"
	"unicode"

	"github.com/coffer-ledger/coffer/rpc/table"
)

// shape is what an ID looks like.
type shape int

const (
	serial     shape = iota // GC-4711, or an e-mail address
	upperCase               // WELCOME
	lowerCase               // alice
	word                    // Razem, or a word of a script without case
	phrase                  // Still to redeem
	shapeCount              // the number of shapes
)

var (
	// spelledWord matches a word that is not a group of a code.
	spelledWord = regexp.MustCompile(`(^|[\s(])(\pL\p{Ll}{2,}|\p{Lo}{2,}|\pL{5,})\.?($|[\s:),])`)
	totalWord   = regexp.MustCompile(`(?i)(^|\PL)((sub|grand)?tota(l|ls|le|li|al|ux|lt|les|is)|sum|summary|outstanding|liabilit(y|ies)|` +
		`balances?|average|count|overall|(zwischen|gesamt|end)?summe|(ins)?gesamt\pL*|ergebnis|somme|somma|soma|suma|summa|saldo|razem|ogółem|` +
		`celkem|spolu|összesen|yhteensä|toplam|i alt|ukupno|σύνολο|итого|всего|разом|jumlah)($|\PL)|合计|总计|合計|總計|小计|小計|総計|汇总|합계|총계|Σ|∑`)
	// periodLabel matches the date, quarter or year of a total. Its digits make it look like a serial number.
	periodLabel = regexp.MustCompile(`(?i)^(\d\d?[./]\d\d?[./]20\d\d|20\d\d-\d\d-\d\d|` +
		`(q[1-4]|fy|ytd|total|sum|summe)[ _/-]?20\d\d|20\d\d[ _/-]?(q[1-4]|total|sum|summe))$`)
)

func namesTotal(id string) bool {
	mayHaveWord := strings.ContainsFunc(id, unicode.IsLetter) || strings.Contains(id, "∑")
	return mayHaveWord && !strings.Contains(id, "@") && (shapeOf(id) != serial || startsWithTotal(id)) && totalWord.MatchString(id)
}

// startsWithTotal spares most serial numbers the search for a word.
func startsWithTotal(id string) bool {
	start := strings.ToLower(id[:min(len(id), 3)])
	return start == "tot" || start == "sum" || start == "sub" || start == "ges"
}

func shapeOf(id string) shape {
	hasDigit := strings.ContainsFunc(id, unicode.IsDigit)
	isSpaced := strings.ContainsFunc(id, unicode.IsSpace) || strings.HasSuffix(id, ":")

	switch {
	case strings.Contains(id, "@"):
		return serial
	case isSpaced && (!hasDigit || spelledWord.MatchString(id)):
		return phrase
	case hasDigit:
		return serial
	case id == strings.ToUpper(id) && id != strings.ToLower(id):
		return upperCase
	case id == strings.ToLower(id) && id != strings.ToUpper(id):
		return lowerCase
	}
	return word
}

// subjectOf returns the ID of what a row describes.
func subjectOf(r *table.Row) string { return cmp.Or(r.Get("code"), r.Get("wallet"), r.Get("customer")) }

// shapes describes the rows of a file.
type shapes struct {
	rows  int
	count [shapeCount]int
	// filled counts the filled cells of each column, by the shape of the row's ID.
	filled [shapeCount][]int
	// longest is the length of the longest serial ID, and currency the first that a row names.
	longest  int
	currency string
}

func (s *shapes) add(r *table.Row) {
	id := subjectOf(r)
	own := shapeOf(id)
	s.rows++
	s.count[own]++
	s.currency = cmp.Or(s.currency, strings.ToUpper(r.Get("currency")))

	if own == serial {
		s.longest = max(s.longest, len(id))
	}
	if s.filled[own] == nil {
		s.filled[own] = make([]int, len(r.Cells))
	}
	for i, cell := range r.Cells {
		if cell != "" {
			s.filled[own][i]++
		}
	}
}

// isOdd reports whether an ID is unlike the file's usual ones.
func (s *shapes) isOdd(id string, own shape) bool {
	// A random code may happen to have no digit.
	const shortestRandom = 8
	isRandom := own != phrase && len(id) == s.longest && len(id) >= shortestRandom && !namesTotal(id)

	switch {
	case own == serial, isRandom:
		return false
	case own == phrase && s.count[serial] >= s.count[phrase]/2 && s.count[serial] > 0:
		return true
	}
	return 2*s.count[own] <= s.rows
}

// isSparse reports whether a row leaves a column empty that all other rows of the most common shape fill.
func (s *shapes) isSparse(r *table.Row, own shape) bool {
	usual := serial
	for other := range shapeCount {
		if s.count[other] > s.count[usual] {
			usual = other
		}
	}

	others := s.count[usual]
	if own == usual {
		others--
	}
	for i, filled := range s.filled[usual] {
		if r.Cells[i] == "" && others > 0 && filled == others {
			return true
		}
	}
	return false
}
