package terminaltest

import (
	"errors"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Run calls the function work with an 80-column terminal and returns the lines that are visible afterwards.
func Run(t *testing.T, work func(tty *os.File)) []string {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("pseudo-terminals are unavailable: %v", err)
	}
	defer master.Close() //nolint:errcheck // it was only read
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	err = errors.Join(err, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0),
		unix.IoctlSetWinsize(int(master.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	if err != nil {
		t.Fatal(err)
	}
	slave, err := os.OpenFile("/dev/pts/"+strconv.Itoa(n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	written := make(chan string)
	go func() {
		output, _ := io.ReadAll(master) // the error only signals that slave was closed
		written <- string(output)
	}()
	work(slave)
	if err := slave.Close(); err != nil {
		t.Error(err)
	}
	return emulate(<-written, 80)
}

// escape matches an ANSI sequence that moves the cursor, clears text or sets a colour.
var escape = regexp.MustCompile(`^\x1b\[([0-9;]*)([A-Za-z])`)

// emulate interprets the control sequences that the CLI uses and returns the resulting screen.
func emulate(written string, columns int) []string {
	lines, row, column := [][]rune{nil}, 0, 0
	down := func() {
		if row++; row == len(lines) {
			lines = append(lines, nil)
		}
	}
	for written != "" {
		if m := escape.FindStringSubmatch(written); m != nil {
			written = written[len(m[0]):]
			switch m[2] {
			case "A": // cursor up
				n, _ := strconv.Atoi(m[1])
				row = max(0, row-n)
			case "J": // clear to the end of the screen
				lines = lines[:row+1]
				fallthrough
			case "K": // clear to the end of the line
				lines[row] = lines[row][:min(column, len(lines[row]))]
			}
			continue
		}
		r := []rune(written)[0]
		written = written[len(string(r)):]
		switch r {
		case '\r':
			column = 0
		case '\n':
			down()
		default:
			if column == columns {
				down()
				column = 0
			}
			for len(lines[row]) <= column {
				lines[row] = append(lines[row], ' ')
			}
			lines[row][column] = r
			column++
		}
	}
	var out []string
	for _, l := range lines {
		out = append(out, strings.TrimRight(string(l), " "))
	}
	return out
}
