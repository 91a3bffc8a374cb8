package scripts

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const root = "../../../.."

// rulePackages holds the packages that list rules in doc.go and have their scripts in testdata.
var rulePackages = []string{"ledger/order", "ledger/internal/revision", "ledger/internal/account", "ledger/internal/basket", "ledger/internal/lots", "ledger/purchase"}

// explorers holds the packages whose testdata has samples of the scripts that they print.
var explorers = []string{"node/internal/explorer", "ledger/internal/explorer"}

// Each file runs in a subtest, on one node of the newest format.
func TestScripts(t *testing.T) {
	forEachFile(t, func(t *testing.T, file string) {
		withEmptyScript(t, func(s *script) {
			s.startFirstNode()
			s.runFile(file)
		})
	})
}

func TestScriptsInAllVariants(t *testing.T) {
	long.Test(t)
	forEachFile(t, func(t *testing.T, file string) {
		withScript(t, func(s *script) { s.runFile(file) })
	})
}

// forEachFile calls f in a subtest for each script.
func forEachFile(t *testing.T, f func(t *testing.T, file string)) {
	t.Parallel()
	for _, dir := range slices.Concat(rulePackages, explorers) {
		files, _ := filepath.Glob(filepath.Join(root, dir, "testdata", "*.txt"))
		for _, file := range files {
			name := filepath.Base(dir) + "/" + strings.TrimSuffix(filepath.Base(file), ".txt")
			t.Run(name, func(t *testing.T) { f(t, file) })
		}
	}
}

// withScript calls f with a new script that has the nodes of all variants.
func withScript(t *testing.T, f func(*script)) {
	withEmptyScript(t, func(s *script) {
		s.startAllVariants()
		f(s)
	})
}

// withEmptyScript calls f with a new script that has no nodes yet, in parallel with other tests. No timeout or backoff
// takes real time.
func withEmptyScript(t *testing.T, f func(*script)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Second) // a finished progress bar ends its goroutine at its next tick

		f(&script{t: t, files: map[string]string{}})
	})
}

// script is the state of one file.
type script struct {
	t *testing.T
	// nodes run the current story. The first gives a step's result.
	nodes []*node
	// origins are the nodes from which each story starts.
	origins []*node
	// newest serves all nodes of the newest format.
	newest *services
	// dir is the directory of the file.
	dir string
	// position is the file and line of the current step.
	position string
	// files holds the paths of the files that the script has written, by name.
	files map[string]string
	// sent holds the request for each command line of the current step.
	sent map[string]exchange
	// hasCompressors is set once the script has archived.
	hasCompressors bool
}

func (s *script) runFile(file string) {
	s.dir = filepath.Dir(file)
	datadriven.RunTest(s.t, file, s.directive)
	s.endStory()
}

// headings holds the words that can start a block in place of a command.
var headings = map[string]detail{"story": surprises, "given": surprises, "replay": nothing}

// directive runs one block of the file.
func (s *script) directive(_ *testing.T, d *datadriven.TestData) string {
	if d.Cmd == "story" {
		s.endStory()
		s.startStory()
	}
	s.position = d.Pos

	lines := strings.Split(strings.ReplaceAll(d.Input, "\\\n", " "), "\n")
	detail, hasHeading := headings[d.Cmd]
	if hasHeading {
		s.must(s.applyOptions(d.Cmd, d.CmdArgs))
	} else {
		lines, detail = slices.Insert(lines, 0, firstLine(d)), allChanges
	}

	result, err := s.run(newStep(lines, detail))
	s.must(err)
	return result
}

// firstLine puts together the line that datadriven has split.
func firstLine(d *datadriven.TestData) string {
	line := d.Cmd
	for _, arg := range d.CmdArgs {
		line += " " + arg.String()
	}
	return line
}

func (s *script) startStory() {
	if s.origins == nil {
		s.origins = slices.DeleteFunc(s.nodes, (*node).isRaised)
	}

	s.nodes = nil
	for _, n := range s.origins {
		s.nodes = append(s.nodes, n.fork())
	}
}

func (s *script) endStory() {
	for _, n := range s.nodes {
		s.must(n.blame(n.audit()))
	}
}

func (s *script) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("%s: %v", s.position, err)
	}
}
