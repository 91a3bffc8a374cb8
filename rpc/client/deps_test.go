package client

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// Applications link all of this package's dependencies, so they are limited to the messages, the domain packages and
// a few third-party modules.
func TestTheClientStaysLight(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{$.ImportPath}} {{.Path}}{{end}}", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	ours := regexp.MustCompile(`^github\.com/coffer-ledger/coffer/(rpc/client|rpc/bulk|rpc/internal/redial|ledger|internal/bounds|ledger/internal/lots|ledger/internal/ownid|internal/invariant|internal/pause|ledger/queue|proto/gen/coffer/v1(/cofferv1connect)?)$`)
	modules := map[string]bool{}
	for line := range strings.Lines(string(out)) {
		path, module, _ := strings.Cut(strings.TrimSpace(line), " ")
		modules[module] = true
		if strings.HasPrefix(path, "github.com/coffer-ledger/") && !ours.MatchString(path) {
			t.Errorf("the client imports %s", path)
		}
	}
	if len(modules) < 2 || len(modules) > 8 {
		t.Errorf("the client needs %d modules, its own included, want up to 8: %v", len(modules), modules)
	}
}
