package cli

import (
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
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

// PrintJSONOrErr returns err if it is not nil, and otherwise prints m as JSON.
func PrintJSONOrErr(c *Context, m proto.Message, err error) error {
	if err != nil {
		return err
	}
	return c.PrintMessage(m)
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
