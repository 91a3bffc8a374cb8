package blackbox

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// installed returns a directory in which this test binary is available as "coffer".
func installed(t *testing.T) (dir string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	script := "#!/bin/sh\n" + childEnv + "=1 exec '" + self + "' \"$@\"\n"
	if err := os.WriteFile(filepath.Join(dir, "coffer"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

// The completion script works in Bash, which splits words at colons and equals signs.
func TestBashCompletion(t *testing.T) {
	long.Test(t)
	t.Parallel()
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("there is no bash here")
	}
	var script strings.Builder
	script.WriteString("source <(coffer completion bash)\n")
	cases := []struct{ line, words, want string }{
		{"coffer order res", "coffer order res", "reserve resolve"},
		{"coffer order resolve o-1 coupon:SPRING --op ", "coffer order resolve o-1 coupon : SPRING --op ''", "reserve commit extend release reclaim refund reverse reinstate"},
		{"coffer order resolve o-1 coupon:SPRING --op=rese", "coffer order resolve o-1 coupon : SPRING --op = rese", "reserve"},
		{"coffer  order reserve 'o 1' coupon:SPRING --bud", `coffer order reserve "'o 1'" coupon : SPRING --bud`, "--budget"},
	}
	for _, c := range cases {
		script.WriteString("COMP_LINE=\"" + c.line + "\"; COMP_WORDS=(" + c.words + "); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _coffer; echo \"${COMPREPLY[*]}\"\n")
	}
	cmd := exec.CommandContext(t.Context(), bash, "--norc", "-c", script.String())
	cmd.Env = append(os.Environ(), "PATH="+installed(t)+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	got := strings.Split(strings.TrimSpace(string(out)), "\n")
	for i, c := range cases {
		if len(got) != len(cases) || got[i] != c.want {
			t.Fatalf("bash completes\n%s\nand must complete %q as %q", out, c.line, c.want)
		}
	}
}

func TestCompletionLines(t *testing.T) {
	t.Parallel()
	for shell, want := range map[string]string{
		"bash": "release\n", "zsh": "release:Release all holds of an order, or one reservation.\n", "fish": "release\tRelease all holds of an order, or one reservation.\n",
	} {
		if got := must(t, "completion", shell, "--", "order", "rel"); got != want {
			t.Errorf("%s: got %q, want %q", shell, got, want)
		}
		if got := must(t, "completion", shell, "--", "help", "order", "rel"); got != want {
			t.Errorf("%s: help goes on with %q, want %q", shell, got, want)
		}
		contains(t, must(t, "completion", shell), "completion "+shell+" -- ")
	}
}
