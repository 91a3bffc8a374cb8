package blackbox

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/demo"
	"github.com/coffer-ledger/coffer/internal/long"
)

var (
	quoted      = regexp.MustCompile(`'[^']*'|[^\s']+`)
	continued   = regexp.MustCompile(`\\\n\s+`)
	redirection = regexp.MustCompile(`\s>\S+`)
	// demoLine matches a row of the demo's table.
	demoLine = regexp.MustCompile(`(?m)^ (?: {4})?(\S.*?) +\d+$`)
)

// words splits a command line like a shell, supporting only the syntax that the docs use.
func words(line string) []string {
	var out []string
	for _, w := range quoted.FindAllString(redirection.ReplaceAllString(line, ""), -1) {
		out = append(out, strings.Trim(w, "'"))
	}
	return out
}

// help returns the help text of a command.
func help(path []string) string {
	var out strings.Builder
	parser := commandLine().Parser
	parser.Stdout = &out
	_, _ = parser.Parse(append(slices.Clone(path), "--help")) // parsing continues after --help and fails on missing arguments
	parser.Stdout = io.Discard
	return out.String()
}

// Every leaf command has examples in its help, and each example is a valid invocation of that command.
func TestHelpExamples(t *testing.T) {
	long.Test(t)
	t.Chdir(t.TempDir())
	if err := os.WriteFile("quote.json", []byte("{}"), 0o600); err != nil { // used by an example
		t.Fatal(err)
	}
	leaves := commandLine().Parser.Model.Leaves(true)
	if len(leaves) < 25 {
		t.Fatalf("only %d commands", len(leaves))
	}
	examples := 0
	for _, n := range leaves {
		path := strings.Fields(strings.Split(n.Path(), "<")[0])
		path = slices.DeleteFunc(path, func(word string) bool { return word[0] == '(' }) // drop aliases
		out := continued.ReplaceAllString(help(path), " ")
		contains(t, out, "Example", "coffer "+strings.Join(path, " "))
		for _, m := range docCommand.FindAllStringSubmatch(out, -1) {
			examples++
			args := words(m[1])[1:]
			of := path
			if path[0] == "bench" && strings.HasPrefix(args[1], "--") {
				of = path[:1] // run is the default subcommand of bench
			}
			if err := parses(m[1]); err != nil || len(args) < len(of) || !slices.Equal(args[:len(of)], of) {
				t.Errorf("help of %s has the example %q: %v", path, m[1], err)
			}
		}
	}
	if examples < 80 {
		t.Errorf("only %d examples", examples)
	}
}

// The demo output in the README matches what the demo prints.
func TestReadmeDemo(t *testing.T) {
	t.Parallel()
	printed := map[string]bool{}
	for _, l := range new(demo.Report).Summary() {
		printed[l.Text] = true
	}
	sample := demoLine.FindAllStringSubmatch(readFile(t, filepath.Join(repoRoot, "README.md")), -1)
	for _, m := range sample {
		if !printed[m[1]] {
			t.Errorf("README has the line %q, which the demo does not print", m[1])
		}
	}
	if len(sample) < 5 {
		t.Errorf("only %d lines", len(sample))
	}
}

// Errors that newcomers commonly hit suggest a next step.
func TestFirstFaultsSayWhatNext(t *testing.T) {
	t.Parallel()
	fails(t, exitUsage, "no such file or directory; generate a file with coffer serve --print-config", "serve", "--config", filepath.Join(t.TempDir(), "coffer.yaml"))
	s := serve(t, t.TempDir())
	fails(t, exitFailed, "404 Not Found; check that --server is the base URL of an up-to-date Coffer server, such as http://127.0.0.1:7420", "campaign", "list", "--server", s.url+"/coffer")
}
