package blackbox

import (
	"bytes"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

func TestProgramName(t *testing.T) {
	t.Parallel()
	for called, want := range map[string]string{
		"coffer": "coffer", "./coffer": "./coffer", "../bin/coffer": "../bin/coffer", "/tmp/go-build17/b001/exe/coffer": "coffer",
	} {
		if got := app.ProgramName(called); got != want {
			t.Errorf("%s is %s, want %s", called, got, want)
		}
	}
}

func TestPlain(t *testing.T) {
	t.Parallel()
	for env, want := range map[string]bool{"NO_COLOR=1": true, "NO_COLOR=": false, "TERM=dumb": true, "TERM=xterm": false} {
		if got := (&cli.Context{Env: []string{env}}).NoColor(); got != want {
			t.Errorf("%s: plain is %t, want %t", env, got, want)
		}
	}
}

// Suggested command lines use the program name as the user typed it.
func TestProposalsNameTheProgram(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, tc := range []struct{ args, want []string }{
		{[]string{"campaign", "list", "--server", s.url}, []string{"create one with: ./coffer campaign create NAME"}},
		{[]string{"order", "relase", "o", "b"}, []string{"coffer: relase is not a command of ./coffer order; did you mean ./coffer order release?\ntry: ./coffer order release o b\n"}},
		{[]string{"fact", "list", "--server", s.url}, []string{"pending facts: ./coffer fact list --state pending"}},
		{[]string{"events", "sinks", "rewind", "--help"}, []string{"Usage: ./coffer events sinks rewind <sink>", "\n    ./coffer events sinks rewind shop --since 2h\n"}},
		{[]string{"--help"}, []string{`"./coffer demo"`, `"./coffer help all"`}},
		{[]string{"cluster", "drain", "n9", "--server", s.url}, []string{"./coffer cluster status lists the nodes"}}, // this hint comes from the server
	} {
		var out bytes.Buffer
		run(t.Context(), append([]string{"./coffer"}, tc.args...), &out, &out, nil)
		contains(t, out.String(), tc.want...)
	}
}
