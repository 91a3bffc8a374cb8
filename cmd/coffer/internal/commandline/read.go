package commandline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Reader parses and validates command lines.
type Reader struct {
	Parser *kong.Kong
	// Synonyms are used to suggest commands for words that users know from other tools.
	Synonyms []Synonym
	// Flags maps flag names from other tools, written with underscores, to the flags to suggest instead.
	Flags map[string][]string
	// Grammar returns the full command tree, from which suggestions are drawn. Set it if Parser lacks some commands.
	Grammar func() *kong.Application
}

// Synonym maps alternative words to full command paths, such as "cancel" to "order release".
type Synonym struct{ Words, Commands []string }

// Mistakes is an error that lists every problem in a command line.
type Mistakes struct {
	All []string // one message per mistake
	// Next is the suggested command: the corrected command line, or the command that prints help.
	Next string
}

// Error returns one line per mistake.
func (m *Mistakes) Error() string { return strings.Join(m.All, "\n") }

// Checked is implemented by commands whose flags depend on each other. Check receives the names of the flags that
// were given. It is also called for lines with other mistakes, so a flag in the map may lack a valid value.
type Checked interface {
	Check(given map[string]bool) error
}

// Read parses a command line. Any error is a *Mistakes. If the line requests help, the parser prints it and calls its
// Exit function.
func (r *Reader) Read(args []string) (*kong.Context, error) {
	l := &line{Reader: r, args: joinNegative(args), given: map[string]bool{}, moved: map[string]bool{}}
	resetParser(r.Parser)
	k, err := r.Parser.Parse(l.args)
	if err != nil {
		k = l.correct()
	}
	if k != nil {
		l.check(k)
	}
	switch {
	case len(l.errs) > 0:
		return nil, &Mistakes{l.errs, l.nextCommand()}
	case err != nil: // no mistake was identified, so use kong's error
		return nil, &Mistakes{[]string{err.Error()}, l.nextCommand()}
	}
	return k, nil
}

// line is the state of a command line during validation.
type line struct {
	*Reader
	args        []string
	errs        []string
	corrected   int             // number of mistakes that were corrected in args
	given       map[string]bool // flags and arguments that the user typed, keyed by flag name or by "<argument>"
	moved       map[string]bool // flags that preceded their command and were moved to the end
	strayValues int             // number of extra words to drop silently, as probable values of unknown flags
	node        *kong.Node      // the command selected so far
}

func (l *line) errorf(format string, args ...any) {
	if m := fmt.Sprintf(format, args...); !slices.Contains(l.errs, m) { // report a repeated flag only once
		l.errs = append(l.errs, m)
	}
}

// nextCommand returns the corrected command line if every mistake was fixed, and the help command otherwise.
func (l *line) nextCommand() string {
	if l.corrected > 0 && l.corrected == len(l.errs) {
		return l.Parser.Model.Name + " " + Quote(l.args...)
	}
	return l.fullName(l.node) + " --help"
}

// fullName returns a command's path prefixed with the program name.
func (l *line) fullName(n *kong.Node) string {
	return strings.TrimSpace(l.Parser.Model.Name + " " + path(n))
}

// path returns a command's name prefixed with its groups.
func path(n *kong.Node) string {
	if n == nil || n.Parent == nil {
		return ""
	}
	return strings.TrimSpace(path(n.Parent) + " " + n.Name)
}

// Quote joins args into a shell command line, quoting them as needed.
func Quote(args ...string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_.,:/=@%+", r)
	}
	out := make([]string, len(args))
	for i, a := range args {
		if out[i] = a; a == "" || strings.ContainsFunc(a, func(r rune) bool { return !plain(r) }) {
			out[i] = "'" + strings.ReplaceAll(a, "'", `'\''`) + "'"
		}
	}
	return strings.Join(out, " ")
}
