// Package paste recognizes common mistakes in text copied from a web page or a chat.
package paste

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
)

var tabIndent = regexp.MustCompile(`(?m)^ *\t\s*[-\w]`)

var grouped = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}\.\d{3}$`)

// Ungrouped describes the numbers that are allowed in place of one that is [Grouped].
const Ungrouped = "a number without a thousands separator, such as 12000 or 12"

// Grouped reports whether the point in a number such as 12.000 could be a thousands separator.
func Grouped(number string) bool { return grouped.MatchString(number) }

// Explain takes an error from parsing the given YAML or JSON text, and adds a likely cause to it. It returns err
// unchanged if it finds no likely cause.
func Explain(err error, text []byte) error {
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("```")):
		return fmt.Errorf("%w; remove the Markdown fence (```) around it", err)
	case bytes.ContainsRune(text, '\u00a0'):
		return fmt.Errorf("%w; it contains a no-break space, which may need to be a regular space", err)
	case tabIndent.Match(text):
		return fmt.Errorf("%w; YAML is indented with spaces, not tabs", err)
	}
	return err
}

// ShellQuote quotes an ID, if necessary, so that a command with it can be pasted into a shell.
func ShellQuote(id string) string {
	if strings.IndexFunc(id, func(r rune) bool {
		return !strings.ContainsRune("-_./:@%+=,", r) && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}) < 0 && id != "" {
		return id
	}
	return "'" + strings.ReplaceAll(id, "'", `'\''`) + "'"
}
