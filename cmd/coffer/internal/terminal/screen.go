package terminal

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// Screen writes a command's results to Out and everything else to Err. Its methods escape control characters other
// than newline and tab, so that user-supplied text cannot control the terminal.
type Screen struct {
	Out, Err io.Writer
	// Columns is the width of Out, or 0 if Out is not a terminal.
	Columns int
	// Colours and ErrColours enable colours on Out and Err.
	Colours, ErrColours bool
	// Quiet suppresses progress and colours, for machine-readable output.
	Quiet bool
	// Called is a replacer that changes "coffer" in suggested commands to the name by which the program was invoked,
	// such as ./coffer. It is nil if no replacement is needed.
	Called *strings.Replacer
}

// NewScreen returns a Screen that writes to out and errs. Colours are enabled on terminals unless plain is set.
func NewScreen(out, errs io.Writer, plain bool) Screen {
	columns, _ := Size(out)
	return Screen{Out: out, Err: errs, Columns: columns, Colours: !plain && IsTerminal(out), ErrColours: !plain && IsTerminal(errs)}
}

// PrintJSON writes one value as one line of JSON.
func (s *Screen) PrintJSON(v any) error {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false) // print < and > as they are, as in "<budget>"
	if err := e.Encode(v); err != nil {
		return err
	}
	_, err := io.WriteString(s.Out, escapeJSON(text.String()))
	return err
}

// PrintMessage writes a message as one line of JSON. It reformats protojson's output, whose whitespace is
// deliberately unstable.
func (s *Screen) PrintMessage(m proto.Message) error {
	raw, err := messageJSON(m)
	if err != nil {
		return err
	}
	return s.PrintJSON(json.RawMessage(raw))
}

// PrintMessageWith is like PrintMessage but adds one JSON field with the given name and the value v.
func (s *Screen) PrintMessageWith(m proto.Message, name string, v any) error {
	raw, err := messageJSON(m)
	if err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(raw, &fields); err != nil {
		return fmt.Errorf("write json: %w", err)
	}
	if fields[name], err = json.Marshal(v); err != nil {
		return fmt.Errorf("write json: %w", err)
	}
	return s.PrintJSON(fields)
}

// messageJSON encodes a message as JSON, including unset fields.
func messageJSON(m proto.Message) ([]byte, error) {
	raw, err := client.JSON().Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("write json: %w", err)
	}
	return raw, nil
}

// Printf writes human-readable output to Out.
func (s *Screen) Printf(format string, args ...any) { s.write(s.Out, fmt.Sprintf(format, args...)) }

func (s *Screen) write(w io.Writer, text string) { _, _ = io.WriteString(w, s.sanitize(text, "\n\t")) }

// Hintf is like Printf but rewrites the program name in suggested commands.
func (s *Screen) Hintf(format string, args ...any) {
	s.write(s.Out, s.WithProgramName(fmt.Sprintf(format, args...)))
}

// Notef is like Hintf but writes to Err. The format may start with the escape sequence that clears the line.
func (s *Screen) Notef(format string, args ...any) {
	format, clears := strings.CutPrefix(format, clearLine)
	if clears {
		_, _ = io.WriteString(s.Err, clearLine)
	}
	s.write(s.Err, s.WithProgramName(fmt.Sprintf(format, args...)))
}

// WithProgramName rewrites the program name in text to match how it was invoked.
func (s *Screen) WithProgramName(text string) string {
	if s.Called == nil {
		return text
	}
	return s.Called.Replace(text)
}

// Size returns the dimensions of the terminal w, or zeros if w is not a terminal.
func Size(w io.Writer) (columns, lines int) {
	f, ok := w.(*os.File)
	if !ok {
		return 0, 0
	}
	columns, lines, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0, 0
	}
	return columns, lines
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
