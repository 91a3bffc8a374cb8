package blackbox

import (
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// bucketOf serves a directory as the read-only bucket "ledger", and returns the environment that selects it.
func bucketOf(t *testing.T, dir string) []string {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("list-type") {
			if _, err := fs.Stat(os.DirFS(dir), strings.TrimPrefix(r.URL.Path, "/ledger/")); err != nil {
				http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
				return
			}
			http.StripPrefix("/ledger", http.FileServer(http.Dir(dir))).ServeHTTP(w, r)
			return
		}
		fmt.Fprint(w, "<ListBucketResult>")
		fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && strings.HasPrefix(name, r.URL.Query().Get("prefix")) {
				fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", name)
			}
			return err
		})
		fmt.Fprint(w, "</ListBucketResult>")
	}))
	t.Cleanup(srv.Close)
	return []string{"AWS_ENDPOINT_URL=" + srv.URL, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=key", "AWS_REGION=here"}
}

// Another ledger in the same location does not prune the lost store's snapshot, and neither does the restored one.
func TestScheduledSnapshotSurvivesTheDisk(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir, uploads := newLedger(t), t.TempDir()
	runAndLoseDisk := func() {
		s := serveEnv(t, dir, []string{"COFFER_BACKUP_FILES=" + uploads, "COFFER_BACKUP_KEEP=1"})
		until(t, "a snapshot", func() bool { return !math.IsInf(metricValue(t, s.url, "coffer_snapshot_age_seconds"), 1) })
		s.end(t)
		os.RemoveAll(dir)
	}
	type list struct{ Snapshots []struct{ Path string } }
	runAndLoseDisk()
	env := bucketOf(t, uploads)
	if code, out, errs := cofferEnv(t, env, "store", "restore", "s3://ledger", t.TempDir()); code != exitOK {
		t.Fatal(out, errs)
	}

	serve(t, dir).end(t) // with the backup's settings, the node would create no store
	runAndLoseDisk()
	_, out, errs := cofferEnv(t, env, "store", "snapshots", "s3://ledger", "--json")
	found := decode[list](t, out).Snapshots
	if len(found) != 2 {
		t.Fatal(out, errs)
	}
	if code, out, errs := cofferEnv(t, env, "store", "restore", found[1].Path, dir, "--audit"); code != exitOK {
		t.Fatal(out, errs)
	}
	contains(t, must(t, "audit", "--store", dir), "99.00")
	runAndLoseDisk()
	ids := map[string]bool{}
	for _, s := range decode[list](t, must(t, "store", "snapshots", uploads, "--verify", "--json")).Snapshots {
		ids[s.Path[len(s.Path)-12:]] = true
	}
	if len(ids) != 3 {
		t.Errorf("the snapshots are of the stores %v, want three", ids)
	}

	tables, _ := filepath.Glob(filepath.Join(uploads, filepath.Base(found[1].Path), "data", "*.sst"))
	with(t, tables[0], "damaged")
	_, _, errs = cofferEnv(t, env, "store", "restore", found[1].Path, dir)
	contains(t, errs, "the snapshot was changed")
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(dir), ".coffer-*")); len(left) > 0 {
		t.Errorf("downloads remain: %v", left)
	}
}
