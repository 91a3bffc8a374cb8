package terminal

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal/terminaltest"
)

// On a terminal, each text replaces the previous one even if its lines wrap, and omitted lines are reported.
func TestFrameOnTerminal(t *testing.T) {
	long := strings.Repeat("x", 90) // two rows of 80 columns
	for _, tc := range []struct{ texts, want []string }{
		{[]string{"a\n" + long + "\nb\n", "c\nd\n"}, []string{"before", "c", "d", ""}},
		{[]string{"a\n", "c\n" + long + "\n", "d\n"}, []string{"before", "d", ""}},
		{
			[]string{strings.Repeat("x\n", 30), strings.Repeat("y\n", 30)},
			append(append([]string{"before"}, slices.Repeat([]string{"y"}, 22)...), "… and 8 lines more that do not fit in the terminal", ""),
		},
	} {
		got := terminaltest.Run(t, func(tty *os.File) {
			_, _ = tty.WriteString("before\n")
			f := NewFrame(tty)
			for _, text := range tc.texts {
				f.Show(text)
			}
		})
		if !slices.Equal(got, tc.want) {
			t.Errorf("the terminal shows %q, want %q", got, tc.want)
		}
	}
}

// Colours are used only on terminals, and only if the user has not disabled them.
func TestColours(t *testing.T) {
	shown := func(s Screen) string { return s.Colourize("REJECTED (late)") + s.Colourize("OPEN") }
	const red, plain = "\x1b[31mREJECTED (late)\x1b[0mOPEN", "REJECTED (late)OPEN"
	terminaltest.Run(t, func(tty *os.File) {
		file, err := os.CreateTemp(t.TempDir(), "")
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		quiet := NewScreen(tty, file, false)
		quiet.Quiet = true
		for _, tc := range []struct {
			s    Screen
			want string
		}{{NewScreen(tty, file, false), red}, {NewScreen(tty, file, true), plain}, {NewScreen(file, tty, false), plain}, {quiet, plain}} {
			if got := shown(tc.s); got != tc.want {
				t.Errorf("shown is %q, want %q", got, tc.want)
			}
		}
	})
}
