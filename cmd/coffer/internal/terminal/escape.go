package terminal

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// clearLine returns the cursor to the start of the line and erases the line.
const clearLine = "\r\x1b[K"

// isControl reports whether r can make a terminal move the cursor, erase text or change the text direction.
func isControl(r rune) bool {
	return unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// escape replaces invalid UTF-8 and control characters in s with Go escape sequences. Characters that are listed in the
// string keep are not replaced.
func escape(s, keep string) string {
	var b strings.Builder
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		if r == utf8.RuneError && n == 1 || isControl(r) && !strings.ContainsRune(keep, r) {
			b.WriteString(strings.Trim(strconv.QuoteToASCII(s[:n]), `"`))
		} else {
			b.WriteString(s[:n])
		}
		s = s[n:]
	}
	return b.String()
}

// coloured matches text between the escape sequences that set and reset a colour, and captures the text.
var coloured = regexp.MustCompile("\x1b\\[\\d\\dm([^\x1b]*)\x1b\\[0m")

// sanitize is like escape but preserves the colour sequences produced by Colourize.
func (s *Screen) sanitize(text, keep string) string {
	var b strings.Builder
	copied := 0
	for _, m := range coloured.FindAllStringSubmatchIndex(text, -1) {
		if match := text[m[0]:m[1]]; s.Colourize(escape(text[m[2]:m[3]], "")) == match {
			b.WriteString(escape(text[copied:m[0]], keep) + match)
			copied = m[1]
		}
	}
	return b.String() + escape(text[copied:], keep)
}

// escapeJSON escapes the control characters that a JSON encoder leaves in strings, such as bidirectional overrides. The
// result decodes to the same value.
func escapeJSON(text string) string {
	var b strings.Builder
	for _, r := range text {
		if r != '\n' && isControl(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
