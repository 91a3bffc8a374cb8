// Package spreadsheet knows which text a spreadsheet converts. Exports guard such text, and imports remove the guard.
package spreadsheet

import (
	"regexp"
	"strings"
	"unicode"
)

var (
	// constants are the truth values of spreadsheets in common languages.
	constants = wordSet("true false wahr falsch vrai faux verdadero verdadeiro falso vero waar onwaar")
	// valueWords are the words that occur in numbers, dates and times: exponents, units, and the months in English,
	// German, French, Spanish, Portuguese, Italian and Dutch.
	valueWords = wordSet(`e am pm de 年 月 日 時 分 秒 년 월 일
		jan january januar janv janvier ene enero janeiro gen gennaio januari
		feb february februar févr février febrero fev fevereiro febbraio februari
		mar march mär mrz märz mars marzo março mrt maart apr april avr avril abr abril aprile
		may mai mayo maio mag maggio mei jun june juni juin junio junho giu giugno
		jul july juli juil juillet julio julho lug luglio aug august août ago agosto augustus
		sep sept september septembre septiembre set setembro settembre
		oct october okt oktober octobre octubre out outubro ott ottobre
		nov november novembre noviembre novembro dec december dez dezember déc décembre dic diciembre dezembro dicembre`)
	// otherValues matches error values, ISO times, times such as "5 p", and amounts such as "R$ 5".
	otherValues = regexp.MustCompile(`(?i)^(#n/a|#[a-z/0]+[!?]|[\d-]+t\d+:[\d:.+z-]+|[\d:]+ [ap]|[a-z]{1,2}\$[\d .,]+)$`)
	// keptNumber matches the numbers that a spreadsheet shows as they are written. From 12 digits on, it shows an exponent,
	// and a fraction such as 1.5 is a date in some locales.
	keptNumber = regexp.MustCompile(`^(0|[1-9]\d{0,10})$`)
	// keptID matches IDs that are no number or date: those such as #1003 and 1003_2, and digits with hyphens that have too many
	// parts, a part beyond any year, or one before 1900, as 1003-2 has.
	keptID = regexp.MustCompile(`^(#\d+|\d+(_\d+)+|\d+(-\d+){3,}|(\d+-)+[1-9]\d{4,}(-\d+)*|[1-9]\d{4,}(-\d+)+|([1-9]|1[0-8])\d\d-\d+)$`)
)

func wordSet(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

// Converts reports whether a spreadsheet may convert text to a number, a date, a time or a truth value.
func Converts(text string) bool {
	text = strings.ToLower(strings.TrimSpace(text))
	if constants[text] || strings.ContainsAny(text, "#: $") && otherValues.MatchString(text) {
		return true
	}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		if !valueWords[word] {
			return false
		}
	}
	return strings.ContainsFunc(text, unicode.IsDigit)
}

// Changes is like Converts, but excludes text that a spreadsheet is known to show unchanged, such as 1003. Exports guard
// only what changes. Imports use Converts, because the files of earlier releases guard more.
func Changes(text string) bool {
	return !keptNumber.MatchString(text) && !keptID.MatchString(text) && Converts(text)
}
