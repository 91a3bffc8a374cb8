package blackbox

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
)

// listedCommands returns the names that a help text lists after prefix, separated by spaces.
func listedCommands(text, prefix string) string {
	var names []string
	for _, m := range regexp.MustCompile(`(?m)^  `+prefix+`([a-z][a-z-]*)  `).FindAllStringSubmatch(text, -1) {
		names = append(names, m[1])
	}
	return strings.Join(names, " ")
}

func TestHelpFitsAScreen(t *testing.T) {
	t.Parallel()
	out := must(t, "--help")
	fitsColumns(t, out, 80)
	if lines := strings.Count(out, "\n"); lines > 30 {
		t.Errorf("the help has %d lines, want at most 30", lines)
	}

	const want = "dev demo serve campaign code limit card order wallet charge report export reconcile case approval audit"
	if got := listedCommands(out, ""); got != want {
		t.Errorf("the help lists %s, want %s", got, want)
	}
	if word := regexp.MustCompile(`budget|job|looking for`).FindString(out); word != "" {
		t.Errorf("the help says %q", word)
	}
}

func TestOtherCommandsAreOneStepAway(t *testing.T) {
	t.Parallel()
	reference := readFile(t, repoRoot+"/docs/reference/commands.md")
	var names []string
	for _, n := range app.Model().Children {
		names = append(names, n.Name)
		contains(t, reference, "\n## coffer "+n.Name+"\n")
	}

	if got, want := listedCommands(must(t, "help", "all"), ""), strings.Join(names, " "); got != want {
		t.Errorf("help all lists %s, want %s", got, want)
	}
	if got := strings.Fields(must(t, "completion", "bash", "--", "")); !slices.Equal(got, names) {
		t.Errorf("completion offers %s, want %s", got, names)
	}

	contains(t, must(t, "saga", "--help"), "Usage: coffer saga <command>")
	contains(t, must(t, "order", "reverse", "--help"), "Usage: coffer order refund ")
	fails(t, exitUsage, "did you mean coffer saga?", "sagga", "list")
	fails(t, exitUsage, "did you mean coffer charge?", "job", "list")
	fails(t, exitUsage, "did you mean coffer campaign?", "budget", "list")
}

func TestOrderHelpBeginsWithTheCheckout(t *testing.T) {
	t.Parallel()
	beforeFlags, _, _ := strings.Cut(must(t, "order", "--help"), "Flags:")

	const want = "price cart commit release return payout get "
	if got := listedCommands(beforeFlags, "order "); !strings.HasPrefix(got, want) {
		t.Errorf("the help lists %s, want %s first", got, want)
	}
}

func TestOwnFlagsComeFirst(t *testing.T) {
	t.Parallel()
	connection := []string{"server", "tenant", "timeout", "resent", "token-file", "insecure", "ca"}
	flagLine := regexp.MustCompile(`(?m)^ {2,6}(?:-\w, )?--([\w-]+)`)

	parser, connected := app.Reader().Parser, 0
	for _, n := range parser.Model.Leaves(true) {
		var out strings.Builder
		parser.Stdout = &out
		k := &kong.Context{Kong: parser, Path: []*kong.Path{{Command: n}}}
		if err := k.PrintUsage(false); err != nil {
			t.Fatal(err)
		}

		afterServer := false
		for _, m := range flagLine.FindAllStringSubmatch(out.String(), -1) {
			if m[1] == "server" {
				afterServer = true
				connected++
			}
			if afterServer && !slices.Contains(connection, m[1]) {
				t.Errorf("%s lists --%s after --server", n.Path(), m[1])
			}
		}
	}
	if connected < 100 {
		t.Errorf("only %d commands list --server", connected)
	}
}

func TestReaderKeepsAliasesAfterHelp(t *testing.T) {
	t.Parallel()
	const reversal = "order reverse o --refund r --benefit coupon=1"

	reader := app.Reader()
	for _, line := range []string{reversal, "order list --help", reversal} {
		if _, err := reader.Read(strings.Fields(line)); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}
