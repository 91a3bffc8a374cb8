package importer

import (
	"cmp"
	"regexp"
	"strings"
	"unicode"

	"github.com/coffer-ledger/coffer/rpc/files/table"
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
	// qualifier matches a word that says what a total is of.
	qualifier = regexp.MustCompile(`(?i)^(all|amount|cards?|credits?|customers|due|gift|grand|of|open|owed|remaining|store|wallets)$`)
	// givenName matches the words for a total that are also names of people.
	givenName = regexp.MustCompile(`(?i)^s[ou]mm?a$`)
	// fullName matches several capitalized words.
	fullName = regexp.MustCompile(`^\p{Lu}\p{Ll}\S*(\s+\p{Lu}\S*)+$`)
)

// namesTotal reports whether an ID has a word for a total.
func namesTotal(id string) bool {
	mayHaveWord := strings.ContainsFunc(id, unicode.IsLetter) || strings.Contains(id, "∑")
	isAddress := strings.Contains(id, "@")
	if !mayHaveWord || isAddress {
		return false
	}

	isPlainSerial := shapeOf(id) == serial && !startsWithTotal(id)
	return !isPlainSerial && totalWord.MatchString(id)
}

// mayBeName reports whether an ID could be that of a person or a company, such as Suma Rao or Total Wine. A code is rarely
// a name, so it must also be written like one.
func mayBeName(id string, isCode bool) bool {
	if isCode && !fullName.MatchString(id) {
		return false
	}

	for part := range strings.FieldsFuncSeq(id, func(r rune) bool { return !unicode.IsLetter(r) }) {
		describesTotal := totalWord.MatchString(part) || qualifier.MatchString(part)
		if !describesTotal || givenName.MatchString(part) {
			return true
		}
	}
	return false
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

func (s *shapes) hasLabels() bool { return s.count[phrase]+s.count[word] > 0 }

// isOdd reports whether an ID is unlike the file's usual ones.
func (s *shapes) isOdd(id string, own shape) bool {
	// A random code may happen to have no digit.
	const shortestRandom = 8
	isRandom := own != phrase && len(id) == s.longest && len(id) >= shortestRandom && !namesTotal(id)

	// With a subtotal for each section, a small file can have more labels than cards.
	hasManySerials := s.count[serial] > 0 && s.count[serial] >= s.count[phrase]/2

	switch {
	case own == serial, isRandom:
		return false
	case own == phrase && hasManySerials:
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
		othersFillIt := others > 0 && filled == others
		if othersFillIt && r.Cells[i] == "" {
			return true
		}
	}
	return false
}
