package blackbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
)

// Archive files can be listed, verified and read without a server, and a modified file is reported.
func TestArchiveCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	in, err := blobstore.New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	base := storetest.New(t)
	s := base.OpenPeer(base.Engine, store.Options{Archive: in})
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 10_000), storetest.Reserve("spring", "o1", 1250))
	s.Must(storetest.On(ledger.OpCommit, "o1", "", 0), storetest.On(ledger.OpReverse, "o1", "r-1", 500))
	s.Clock.Advance(time.Hour)
	s.ArchiveBudget("spring", time.Minute)

	name := "t1/spring/00000001-1"
	at := []string{"--files", dir}
	contains(t, must(t, append([]string{"archive", "list"}, at...)...), name, " 5 ", "KiB")
	type listed struct {
		Files []struct {
			Name, Digest, Fault string
			Entries, Orders     int64
		}
	}
	got := decode[listed](t, must(t, append([]string{"archive", "verify", "--json"}, at...)...)).Files
	if len(got) != 1 || got[0].Name != name || got[0].Entries != 5 || got[0].Orders != 1 {
		t.Fatalf("verified are %+v", got)
	}
	contains(t, must(t, append([]string{"archive", "verify", name, "--digest", got[0].Digest}, at...)...), "\narchive: ok\n")
	contains(t, must(t, append([]string{"archive", "read", "o1", "--tenant", "t1"}, at...)...), "order o1\n", "PARTLY_REVERSED", "committed 12.50 BRL", "refunded 5.00 BRL (refund r-1) to the budget", "spring#0/5")
	fails(t, exitFailed, "not found in the archive", append([]string{"archive", "read", "o2", "--tenant", "t1"}, at...)...)

	path := filepath.Join(dir, filepath.FromSlash(name)+".parquet")
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	raw[len(raw)/2] ^= 1
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, _ := coffer(t, append([]string{"archive", "verify", name, "--digest", got[0].Digest}, at...)...)
	if code != exitFailed || !strings.HasSuffix(out, "\narchive: FAILED\n") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	contains(t, out, name+": the file was changed: its SHA-256 is ")
}

// A node uses the archive location from its configuration.
func TestServeWithArchive(t *testing.T) {
	t.Parallel()
	s := serveEnv(t, filepath.Join(t.TempDir(), "store"), []string{"COFFER_ARCHIVE_FILES=" + t.TempDir()})
	if out := s.cli(t, "archive", "plan"); strings.Contains(out, "is not set") {
		t.Error(out)
	}
}
