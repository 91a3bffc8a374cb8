package blackbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

var holdFormat = []string{"COFFER_CLUSTER_MAX_FORMAT=10"}

// Only a node raises the format: tools and restored copies keep it, so that a rollback still works.
func TestToolsKeepTheFormat(t *testing.T) {
	t.Parallel()
	dir, restored := t.TempDir(), filepath.Join(t.TempDir(), "restored")
	s := serveEnv(t, dir, holdFormat)
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	contains(t, s.cli(t, "cluster", "status"), "format   10; to raise it, remove cluster.max_format from this node\n")
	s.end(t)

	must(t, "store", "recount", "--store", dir)
	must(t, "expiry", "rebuild", "--store", dir)
	checkAudit(t, must(t, "audit", "--store", dir))
	snapshot, _, _ := strings.Cut(must(t, "store", "snapshot", "--store", dir, "--to", t.TempDir()), "\n")
	must(t, "store", "restore", snapshot, restored)
	for _, store := range []string{dir, restored} {
		contains(t, must(t, "store", "check", "--store", store, "--timeout", patience.String()), "format       10\n")
	}

	s = serve(t, restored)
	contains(t, s.cli(t, "cluster", "status"), "format   11\n", "the store is a copy")
	s.end(t)
	must(t, "store", "incarnation", "--next", "--store", restored)
	contains(t, must(t, "store", "check", "--store", restored, "--timeout", patience.String()), "format       11\n")
}

func TestToolsRefuseAHigherFormat(t *testing.T) {
	t.Parallel()
	dir, restored := newLedger(t), filepath.Join(t.TempDir(), "restored")
	keys := schema.Keys{Prefix: []byte("coffer")}
	put(t, dir, map[string]string{string(keys.Meta(schema.MetaFormat)): string(schema.EncodeFormat(12))})
	engine, err := storage.Location{Kind: "embedded", Path: dir}.Open(t.Context(), false)
	if err != nil {
		t.Fatal(err)
	}
	snapshot, _, err := engine.(*embedded.Store).Snapshot(t.Context(), t.TempDir(), func(_, _ int64) {})
	if closed := engine.Close(); err != nil || closed != nil {
		t.Fatal(err, closed)
	}
	for _, args := range [][]string{
		{"serve", "--listen", "127.0.0.1:0", "--store", dir},
		{"audit", "--store", dir},
		{"expiry", "rebuild", "--store", dir},
		{"store", "migrate", "--store", dir},
		{"store", "recount", "--store", dir},
		{"store", "incarnation", "--next", "--store", dir},
		{"store", "snapshot", "--store", dir, "--to", t.TempDir()},
		{"store", "restore", snapshot, restored},
	} {
		fails(t, exitFailed, "it has format 12, this version reads 11", args...)
	}
	if _, err := os.Stat(restored); !os.IsNotExist(err) {
		t.Errorf("the refused restore made its directory: %v", err)
	}
}
