package blackbox

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
)

// fakeRelease runs deploy/release on a pretended linux/amd64 machine whose C compiler is cc. A fake go command records
// its arguments in each binary. It returns the release's directory and the script's output.
func fakeRelease(t *testing.T, cc string, platforms ...string) (dir, output string) {
	t.Helper()
	bin, dir := t.TempDir(), t.TempDir()
	const findOutput = "#!/bin/sh\nfor last; do [ \"$was\" = -o ] && to=$last; was=$last; done\n"
	for name, script := range map[string]string{
		"go": `case "$*" in "env GOHOSTOS") echo linux ;; "env GOHOSTARCH") echo amd64 ;; "env CC") echo ` + cc + ` ;; env*) ;;
			*) echo "$GOOS/$GOARCH cgo=$CGO_ENABLED $*" >"$to" ;; esac`,
		"cc-with-fdb": `echo '#!/bin/sh' >"$to" && chmod +x "$to"`,
	} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte(findOutput+script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	release := exec.CommandContext(t.Context(), filepath.Join(deployDir, "release"), append([]string{dir}, platforms...)...)
	release.Env = append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	said, err := release.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	return dir, string(said)
}

// The binary with FoundationDB is built where its client is installed. Otherwise the script gives the reason.
func TestDeployReleaseWithFoundationDB(t *testing.T) {
	name := "coffer-" + app.Release + "-linux-amd64-fdb"
	dir, _ := fakeRelease(t, "cc-with-fdb", "linux/amd64")
	for file, want := range map[string]string{name: "linux/amd64 cgo=1 build -trimpath -buildvcs=false -tags fdb ", "SHA256SUMS": name} {
		got, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			t.Fatal(err)
		}
		contains(t, string(got), want)
	}
	_, output := fakeRelease(t, "false", "linux/amd64")
	contains(t, output, "no binary with FoundationDB: the client headers of FoundationDB 7.3 were not found")
	_, output = fakeRelease(t, "cc-with-fdb", "linux/arm64")
	contains(t, output, "no binary with FoundationDB: it is built only on Linux, for the machine's own platform")
}

// A release contains a binary and a checksum for each platform.
func TestDeployRelease(t *testing.T) {
	out, _ := fakeRelease(t, "false")
	sums, err := os.ReadFile(filepath.Join(out, "SHA256SUMS"))
	if err != nil {
		t.Fatal(err)
	}
	for _, platform := range []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64"} {
		found, err := filepath.Glob(filepath.Join(out, "coffer-*-"+strings.ReplaceAll(platform, "/", "-")))
		if err != nil || len(found) != 1 {
			t.Errorf("%s: programs %v, %v", platform, found, err)
			continue
		}
		asked, err := os.ReadFile(found[0])
		if err != nil {
			t.Fatal(err)
		}
		version := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(found[0]), "coffer-"), "-"+strings.ReplaceAll(platform, "/", "-"))
		contains(t, string(asked), platform+" cgo=0 build -trimpath -buildvcs=false", "main.version="+version, "./cmd/coffer")
		contains(t, string(sums), fmt.Sprintf("%x  %s\n", sha256.Sum256(asked), filepath.Base(found[0])))
	}
}

// A release fails until it has every file that the manual lists.
func TestDeployReleaseMustBeComplete(t *testing.T) {
	dir, _ := fakeRelease(t, "cc-with-fdb")
	check := func() ([]byte, error) {
		return exec.CommandContext(t.Context(), filepath.Join(repoRoot, ".ci", "check-release"), dir, app.Release).CombinedOutput()
	}

	for _, suffix := range []string{
		".tgz", "-image-amd64.tar.gz", "-image-arm64.tar.gz", "-image-amd64-fdb.tar.gz", "-image-arm64-fdb.tar.gz", "-linux-arm64-fdb",
	} {
		name := "coffer-" + app.Release + suffix
		out, err := check()
		if err == nil {
			t.Errorf("the release passes without %s", name)
		}
		contains(t, string(out), "the release lacks "+name+"\n")

		if err := os.WriteFile(filepath.Join(dir, name), []byte("built"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if out, err := check(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if got := strings.Count(readFile(t, filepath.Join(dir, "SHA256SUMS")), "\n"); got != 11 {
		t.Errorf("%d checksums, want 11", got)
	}
}
