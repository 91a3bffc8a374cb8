package terminal

import (
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
)

// stateColours maps states to colours: green for success, yellow for pending and red for failure. Ordinary states
// have none. Colour is never the only indicator of a state.
var stateColours = map[string]text.Color{
	"COMMITTED": text.FgGreen, "CHARGED": text.FgGreen, "DELIVERED": text.FgGreen, "APPLIED": text.FgGreen, "DONE": text.FgGreen, "ok": text.FgGreen, "complete": text.FgGreen,
	"RESERVED": text.FgYellow, "HELD": text.FgYellow, "PENDING": text.FgYellow, "LEASED": text.FgYellow,
	"FROZEN": text.FgYellow, "PAUSED": text.FgYellow, "draining": text.FgYellow,
	"REJECTED": text.FgRed, "DEAD": text.FgRed, "EXCEPTION": text.FgRed, "FAILED": text.FgRed, "WRONG": text.FgRed, "unreachable": text.FgRed, "expired": text.FgRed, "unusable": text.FgRed,
}

// Colourize returns state in the colour for its first word, such as green for "ok". It returns state unchanged if
// colours are disabled.
func (s *Screen) Colourize(state string) string {
	word, _, _ := strings.Cut(state, " ")
	if c, ok := stateColours[word]; ok && s.Colours && !s.Quiet {
		return text.Escape(state, c.EscapeSeq())
	}
	return state
}

// PrintError prints err to stderr after the program name. Continuation lines are indented to align with the first.
func (s *Screen) PrintError(err error) {
	const name = "coffer:"
	prefix := name
	if s.ErrColours && !s.Quiet {
		prefix = text.Escape(name, text.FgRed.EscapeSeq())
	}
	_, _ = io.WriteString(s.Err, prefix)
	s.Notef(" %s\n", strings.ReplaceAll(err.Error(), "\n", "\n"+strings.Repeat(" ", len(name)+1)))
}
