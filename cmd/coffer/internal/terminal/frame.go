package terminal

import (
	"fmt"
	"io"
	"strings"
)

// Frame is a terminal region that is redrawn in place. If the output is not a terminal, each new text is printed after
// the previous one instead.
type Frame struct {
	out  io.Writer
	rows int // terminal rows occupied by the last text
}

// NewFrame returns a Frame that writes to out.
func NewFrame(out io.Writer) *Frame { return &Frame{out: out} }

// Show replaces the frame's content with text, which must end with a newline. Lines that do not fit on the terminal
// are replaced by a notice.
func (f *Frame) Show(text string) {
	columns, height := Size(f.out)
	if columns == 0 {
		_, _ = io.WriteString(f.out, text)
		return
	}
	cursorUp := ""
	if f.rows > 0 {
		cursorUp = fmt.Sprintf("\x1b[%dA", f.rows)
	}
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n"), "\n")
	f.rows = 0
	for i, l := range lines {
		rows := max(1, (widest([]string{strings.TrimSuffix(l, "\n")})+columns-1)/columns)
		if f.rows+rows > height-2 { // reserve one row for the notice and one for the cursor
			lines = append(lines[:i:i], fmt.Sprintf("… and %s more that do not fit in the terminal", Count(int64(len(lines)-i), "line")))
			f.rows++
			break
		}
		f.rows += rows
	}
	_, _ = fmt.Fprintf(f.out, "%s\r\x1b[J%s\n", cursorUp, strings.Join(lines, ""))
}
