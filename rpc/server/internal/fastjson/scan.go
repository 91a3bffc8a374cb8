package fastjson

import (
	"bytes"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"
)

// scanner reads the tokens of a JSON text. The schema tells its caller which token comes next, so it needs none of the state
// of a general tokenizer.
type scanner struct {
	text []byte
	at   int
}

// peek skips white space, and returns the next byte, or 0 at the end.
func (s *scanner) peek() byte {
	for ; s.at < len(s.text); s.at++ {
		if c := s.text[s.at]; c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

func (s *scanner) isAtEnd() bool {
	s.peek()
	return s.at == len(s.text)
}

// skip reads a delimiter if it is next.
func (s *scanner) skip(delimiter byte) bool {
	if s.peek() != delimiter {
		return false
	}
	s.at++
	return true
}

// skipWord reads true, false or null if it is next.
func (s *scanner) skipWord(word string) bool {
	if s.peek() != word[0] || !bytes.HasPrefix(s.text[s.at:], []byte(word)) {
		return false
	}
	s.at += len(word)
	return true
}

// isPlain says which bytes stand for themselves in a JSON string, and are valid UTF-8 by themselves.
var isPlain = func() (plain [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		plain[c] = c != '"' && c != '\\'
	}
	return plain
}()

// quoted reads a string, and returns its content, which may be a part of the text.
func (s *scanner) quoted() (content []byte, ok bool) {
	if !s.skip('"') {
		return nil, false
	}

	rest := s.text[s.at:]
	for i, c := range rest {
		if isPlain[c] {
			continue
		}
		if c != '"' {
			return s.escaped()
		}
		s.at += i + 1
		return rest[:i], true
	}
	return nil, false
}

// escaped is quoted for a string that is not plain, after its opening quote.
func (s *scanner) escaped() (content []byte, ok bool) {
	for start := s.at - 1; s.at < len(s.text); s.at++ {
		switch s.text[s.at] {
		case '\\':
			s.at++
		case '"':
			s.at++
			content, err := jsontext.AppendUnquote(make([]byte, 0, s.at-start), s.text[start:s.at])
			return content, err == nil
		}
	}
	return nil, false
}

// number reads the text of a number, with or without quotes. It ends before an exponent, which is then an unexpected token.
func (s *scanner) number() (text []byte) {
	isQuoted := s.skip('"')

	start := s.at
	for s.at < len(s.text) && (isDigit(s.text[s.at]) || s.text[s.at] == '-' || s.text[s.at] == '.') {
		s.at++
	}
	text = s.text[start:s.at]

	if !isQuoted {
		return text
	}
	if s.at == len(s.text) || s.text[s.at] != '"' {
		return nil
	}
	s.at++
	return text
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// parseNatural parses up to 19 digits without leading zeros.
func parseNatural(digits []byte) (n uint64, ok bool) {
	const maxDigits = 19 // more can overflow
	if len(digits) == 0 || len(digits) > maxDigits || len(digits) > 1 && digits[0] == '0' {
		return 0, false
	}

	for _, c := range digits {
		if !isDigit(c) {
			return 0, false
		}
		n = 10*n + uint64(c-'0')
	}
	return n, true
}

// parseInteger parses a whole number. A language that computes prices in floating point writes 1999 as 1999.0.
func parseInteger(text []byte) (n int64, ok bool) {
	digits, isNegative := bytes.CutPrefix(bytes.TrimSuffix(text, []byte(".0")), []byte("-"))

	magnitude, ok := parseNatural(digits)
	if n = int64(magnitude); isNegative {
		n = -n
	}
	return n, ok && magnitude <= math.MaxInt64
}

// parseDouble parses a number without an exponent.
func parseDouble(text []byte) (x float64, ok bool) {
	// ParseFloat also takes "01", ".5" and "5.", which are not JSON.
	whole, fraction, hasPoint := bytes.Cut(bytes.TrimPrefix(text, []byte("-")), []byte("."))
	if _, ok := parseNatural(whole); !ok || hasPoint && len(fraction) == 0 {
		return 0, false
	}

	x, err := strconv.ParseFloat(string(text), 64)
	return x, err == nil
}
