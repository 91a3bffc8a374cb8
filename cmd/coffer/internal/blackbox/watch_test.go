package blackbox

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// Output is refreshed until the command is interrupted. Only an error in the first round ends it, because the server
// may recover.
func TestWatch(t *testing.T) {
	t.Parallel()
	gone := errors.New("gone")
	for _, tc := range []struct {
		json bool
		errs []error // one per round
		want string
		err  error
	}{
		{false, []error{nil, gone, nil}, "2000-01-01T00:00:00.000Z, every 2s until Ctrl-C\n\nround 1\n\n" +
			"2000-01-01T00:00:02.000Z, every 2s until Ctrl-C\n\nround 2\ngone\n\n2000-01-01T00:00:04.000Z, every 2s until Ctrl-C\n\nround 3\n\n", nil},
		{true, []error{nil, gone, nil}, "round 1\nround 2\n{\"error\":{\"message\":\"gone\"}}\nround 3\n", nil},
		{false, []error{gone}, "", gone},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var out bytes.Buffer
			c := &cli.Context{Screen: terminal.Screen{Out: &out, Err: io.Discard}, Ctx: ctx, Globals: cli.Globals{JSON: tc.json}, WatchInterval: 2 * time.Second}
			round := 0
			err := c.Repeat(func() error {
				round++
				c.Printf("round %d\n", round)
				if round == len(tc.errs) {
					time.AfterFunc(time.Second, cancel)
				}
				return tc.errs[round-1]
			})
			if !errors.Is(err, tc.err) || out.String() != tc.want || c.Out != io.Writer(&out) {
				t.Errorf("%v, shown:\n%s\nwant %v:\n%s", err, out.String(), tc.err, tc.want)
			}
		})
	}
}

// endAfter cancels a command after a number of writes.
type endAfter struct {
	text   bytes.Buffer
	writes int
	end    func()
}

func (w *endAfter) Write(p []byte) (int, error) {
	if w.writes--; w.writes == 0 {
		w.end()
	}
	return w.text.Write(p)
}

func TestWatchServer(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--funds", "10.00")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	out := &endAfter{writes: 3, end: cancel}
	code := run(ctx, []string{"coffer", "campaign", "list", "--watch=100ms", "--server", s.url}, out, io.Discard, nil)
	if n := strings.Count(out.text.String(), " SPRING  OPEN "); code != exitOK || n != 3 {
		t.Errorf("exit code %d, %d tables:\n%s", code, n, out.text.String())
	}
}

// Every command that reads from a server can be watched.
func TestReadersAreWatched(t *testing.T) {
	reads := []string{"get", "list", "find", "stats", "status", "buckets", "entries", "cases", "explain", "statement", "skipped", "history", "stock", "usage", "exceptions", "owing", "to-collect"}
	seen := 0
	for _, n := range commandLine().Parser.Model.Leaves(true) {
		flags := map[string]bool{}
		for _, f := range slices.Concat(n.AllFlags(true)...) {
			flags[f.Name] = true
		}
		if want := slices.Contains(reads, n.Name) && flags["server"]; want != flags["watch"] {
			t.Errorf("%s: --watch is %t, want %t", n.Path(), flags["watch"], want)
		} else if want {
			seen++
		}
	}
	if seen < 25 {
		t.Errorf("only %d commands read", seen)
	}
}
