package blackbox

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/internal/breaks"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// surface is what scripts and dashboards depend on: commands with their flags, settings with their variables, error codes with
// their wire codes, and metrics with their labels. A line of a snapshot is "KIND NAME: PART…".
type surface map[string][]string

// releasedSurface is the snapshot of the last release.
const releasedSurface = "testdata/released/surface.txt"

// mustGive marks a flag or an argument that a command requires.
const mustGive = "requires:"

// Everything that the last release offered still exists, and no command has new required flags or arguments. With
// COFFER_TEST_SNAPSHOT, the test then saves today's surface.
func TestReleasedSurface(t *testing.T) {
	t.Parallel()
	now := surface{}
	now.addCommands(commandLine().Parser.Model.Node, "command")
	now.addSettings()
	for _, c := range ledger.Codes() {
		now["error "+string(c.Code)] = []string{convert.CommandError(&ledger.Rejection{Code: c.Code}).GetCode()}
	}
	now.addMetrics(t)

	listed, err := breaks.Load(repoRoot, "surface")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(readFile(t, releasedSurface)) {
		name, parts, _ := strings.Cut(line, ":")
		for _, problem := range now.breaks(name, strings.Fields(parts)) {
			if difference := name + " " + problem; !listed.Allow(difference) {
				t.Errorf("surface: %s", difference)
			}
		}
	}
	if err := listed.CheckUsed(); err != nil {
		t.Error(err)
	}

	if os.Getenv("COFFER_TEST_SNAPSHOT") != "" && !t.Failed() {
		now.write(t, releasedSurface)
	}
}

// breaks returns the incompatibilities with one entry of a snapshot.
func (s surface) breaks(name string, released []string) (problems []string) {
	parts, ok := s[name]
	if !ok {
		return []string{"is gone"}
	}
	for _, part := range released {
		if flag, _, isChoice := strings.Cut(part, "="); isChoice && !slices.ContainsFunc(parts, func(p string) bool { return strings.HasPrefix(p, flag+"=") }) {
			continue // the flag takes any value now
		}
		if !slices.Contains(parts, part) && !strings.HasPrefix(part, mustGive) {
			problems = append(problems, "has lost "+part)
		}
	}
	for _, part := range parts {
		if what, required := strings.CutPrefix(part, mustGive); required && !slices.Contains(released, part) {
			problems = append(problems, "now requires "+what)
		}
	}
	return problems
}

func (s surface) write(t *testing.T, file string) {
	t.Helper()
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(s)) {
		text = fmt.Appendln(text, strings.Join(append([]string{name + ":"}, s[name]...), " "))
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// addCommands adds the commands below n under all their names, hidden ones included.
func (s surface) addCommands(n *kong.Node, path string) {
	for _, child := range n.Children {
		for _, name := range append([]string{child.Name}, child.Aliases...) {
			s.addCommands(child, path+" "+name)
		}
	}
	if n.DefaultCmd != nil {
		n = n.DefaultCmd
	}
	if len(n.Children) > 0 {
		return
	}
	parts := []string{}
	add := func(name string, v *kong.Value) {
		if parts = append(parts, name); v.Required {
			parts = append(parts, mustGive+name)
		}
		for value := range strings.FieldsFuncSeq(v.Enum, func(r rune) bool { return r == ',' || r == ' ' }) {
			parts = append(parts, name+"="+value)
		}
	}
	for i, arg := range n.Positional {
		add(fmt.Sprint("$", i+1), arg)
	}
	for _, f := range slices.Concat(n.AllFlags(false)...) {
		for _, name := range append([]string{f.Name}, f.Aliases...) {
			add("--"+name, f.Value)
		}
		if f.Short != 0 {
			add("-"+string(f.Short), f.Value)
		}
	}
	s[path] = parts
}

var printedSetting = regexp.MustCompile(`(?m)^(\w+):$|env (COFFER_\w+)\n( *)(?:# )?(\w+):`)

func (s surface) addSettings() {
	group := ""
	for _, m := range printedSetting.FindAllStringSubmatch(string(node.DefaultConfig().YAML()), -1) {
		switch {
		case m[1] != "":
			group = m[1]
		case m[3] != "":
			s["setting "+group+"."+m[4]] = []string{m[2]}
		default:
			s["setting "+m[4]] = []string{m[2]}
		}
	}
}

// addMetrics adds the metrics of a node on which every feature has been used.
func (s surface) addMetrics(t *testing.T) {
	t.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	srv := serveEnv(t, t.TempDir(), []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_SPENDING_INTERVAL=100ms"})
	for _, line := range []string{
		"events sinks create shop --webhook " + receiver.URL,
		"campaign create B --currency BRL --alert-spent 80",
		"campaign fund B --amount 100 --key k",
		"order reserve o coupon --budget B --amount 10",
		"payment start p --order paid --amount 1.00 --currency BRL --channel acme",
		"payment report p --result succeeded",
		"payment report p --result failed", // opens a case
	} {
		srv.cli(t, strings.Fields(line)...)
	}
	fails(t, exitFailed, "INSUFFICIENT_BUDGET", "order", "reserve", "big", "coupon", "--budget", "B", "--amount", "1000", "--server", srv.url)
	var metrics map[string]map[string]bool
	for _, name := range []string{"coffer_sink_lag_seconds", "coffer_budget_funded_minor"} {
		until(t, "a background loop exposes "+name, func() bool {
			metrics = exposed(t, srv.url)
			return metrics[name] != nil
		})
	}
	for name, labels := range metrics {
		if strings.HasPrefix(name, "coffer_") {
			s["metric "+name] = slices.DeleteFunc(slices.Sorted(maps.Keys(labels)), func(l string) bool { return l == "job" || l == "instance" })
		}
	}
}
