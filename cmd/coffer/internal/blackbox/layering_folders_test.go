package blackbox

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

// layers lists the top-level folders, from the bottom up.
var layers = []string{"internal", "proto", "ledger", "shard", "rpc", "node", "bench", "cmd"}

func layerOf(name string) int {
	top, _, _ := strings.Cut(name, "/")
	return slices.Index(layers, top)
}

// Unlike TestLayering, this covers tests too, whatever their build tags.
func TestNoImportRunsUpwards(t *testing.T) {
	t.Parallel()
	repo, files := os.DirFS(repoRoot), 0

	check := func(name string, d fs.DirEntry, err error) error {
		_, noModule := fs.Stat(repo, path.Join(name, "go.mod"))
		switch {
		case err != nil:
			return err
		case d.Name() == "testdata", d.Name() == "node_modules", noModule == nil:
			return fs.SkipDir
		case path.Ext(name) != ".go":
			return nil
		}

		file, err := parser.ParseFile(token.NewFileSet(), path.Join(repoRoot, name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		files++

		for _, spec := range file.Imports {
			to, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
			if ours && layerOf(to) > layerOf(name) {
				t.Errorf("%s imports %s, which is above it", name, to)
			}
		}
		return nil
	}

	for _, layer := range layers {
		if err := fs.WalkDir(repo, layer, check); err != nil {
			t.Fatal(err)
		}
	}
	if files < 1000 {
		t.Errorf("only %d files", files)
	}
}

func TestPublicPackagesCompileNoneOfTheServer(t *testing.T) {
	t.Parallel()
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "./rpc/client", "./rpc/receiver", "./rpc/inbox/...", "./rpc/participant/...")
	list.Dir = repoRoot
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	contains(t, string(out), module+"proto/gen/coffer/v1\n")

	server := []string{"rpc/server/...", "rpc/files/...", "ledger/store/...", "ledger/kv/...", "shard/...", "node/..."}
	for _, dependency := range strings.Fields(string(out)) {
		if name, ours := strings.CutPrefix(dependency, module); ours && allows(server, name) {
			t.Errorf("an application would compile %s", name)
		}
	}
}
