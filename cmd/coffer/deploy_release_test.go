package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A release contains a binary and a checksum for each platform. The test uses a fake compiler that records its
// arguments.
func TestDeployRelease(t *testing.T) {
	bin, out := t.TempDir(), t.TempDir()
	const compiler = `#!/bin/sh
for last; do [ "$was" = -o ] && to=$last; was=$last; done
echo "$GOOS/$GOARCH cgo=$CGO_ENABLED $*" >"$to"
`
	if err := os.WriteFile(filepath.Join(bin, "go"), []byte(compiler), 0o755); err != nil { //nolint:gosec // a program
		t.Fatal(err)
	}
	release := exec.CommandContext(t.Context(), filepath.Join(deployDir, "release"), out)
	release.Env = append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	if said, err := release.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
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
