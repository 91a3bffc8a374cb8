package cli

import (
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// Verdict prints the final line of a check, such as "audit: ok".
func (c *Context) Verdict(subject string, ok bool) {
	c.Printf("%s: %s\n", subject, c.Colourize(terminal.Verdict(ok)))
}

// BlankIfZero returns n, or "" if n is 0.
func BlankIfZero(n int) any {
	if n == 0 {
		return ""
	}
	return n
}

// Show prints the result of a command: v as one line of JSON with --json, and otherwise whatever text prints. A
// Protobuf message has the same form as in the API.
func (c *Context) Show(v any, text func()) error {
	if !c.JSON {
		text()
		return nil
	}
	if m, ok := v.(proto.Message); ok {
		return c.PrintMessage(m)
	}
	return c.PrintJSON(v)
}

// ShowCheck is like Show for the result of a check. It returns ErrFailed unless ok.
func (c *Context) ShowCheck(v any, ok bool, text func()) error {
	if err := c.Show(v, text); err != nil || ok {
		return err
	}
	return ErrFailed
}

// TruncateLine shortens s to its first line and about 60 bytes, for a table cell.
func TruncateLine(s string) string {
	for i, r := range s {
		if r == '\n' || i >= 60 {
			return s[:i] + "…"
		}
	}
	return s
}
