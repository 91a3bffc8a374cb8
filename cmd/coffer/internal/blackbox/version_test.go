package blackbox

import (
	"os"
	"runtime/debug"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
)

func TestVersionNamesTheRelease(t *testing.T) {
	t.Parallel()
	contains(t, must(t, "version"), "coffer 0.11.0 (", "store format 11")
	if v := decode[map[string]string](t, must(t, "version", "--json")); v["version"] != "0.11.0" || v["format"] != "11" {
		t.Errorf("version --json: %v", v)
	}
	changelog, err := os.ReadFile(repoRoot + "/CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, string(changelog), "\n## "+app.Release)
}

func TestVersionCommit(t *testing.T) {
	t.Parallel()
	revision := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef0123456789abcdef01234567"}
	for want, settings := range map[string][]debug.BuildSetting{
		"":                   {{Key: "CGO_ENABLED", Value: "0"}},
		"0123456789ab":       {revision, {Key: "vcs.modified", Value: "false"}},
		"0123456789ab-dirty": {revision, {Key: "vcs.modified", Value: "true"}},
	} {
		if got := app.CommitOf(settings); got != want {
			t.Errorf("commit is %q, want %q", got, want)
		}
	}
}
