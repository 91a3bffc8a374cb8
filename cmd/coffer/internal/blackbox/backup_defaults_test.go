package blackbox

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestBackupIsContinuousByDefault(t *testing.T) {
	t.Parallel()
	onBackupSite(t, func(n *siteNode) {
		n.start()
		n.sell(2 * time.Second)
		n.recoverFromLoss()
	})
}

func TestBackupOfSnapshotsOnly(t *testing.T) {
	t.Parallel()
	onBackupSite(t, func(n *siteNode) {
		n.snapshotsOnly = true
		n.start()
		n.sell(2 * time.Second)
		n.stop()

		if got := len(n.snapshots()); got != 1 {
			n.Errorf("%d snapshots, want 1", got)
		}
		if pieces, _ := filepath.Glob(filepath.Join(n.location, "commits", "*", "*")); len(pieces) > 0 {
			n.Errorf("the location has the commits %v, want none", pieces)
		}
	})
}

// unmountedDisk returns a location that does not exist, and that not even root can create.
func unmountedDisk(t *testing.T) string {
	t.Helper()
	mountPoint := filepath.Join(t.TempDir(), "backup")
	if err := os.Symlink(filepath.Join(t.TempDir(), "disk"), mountPoint); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(mountPoint, "coffer")
}

func TestNodeCreatesNoStoreWhileItsBackupIsUnreadable(t *testing.T) {
	t.Parallel()
	denying := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(denying.Close)

	for name, location := range map[string]string{
		"no directory":    os.DevNull,
		"unmounted disk":  unmountedDisk(t),
		"bucket's denial": "s3://ledger/snapshots",
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "store")
			env := []string{
				"COFFER_BACKUP_FILES=" + location,
				"COFFER_TOKENS=" + dir + "-missing", // ends a node that does not refuse
				"AWS_ENDPOINT_URL=" + denying.URL, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=key", "AWS_REGION=here",
			}

			code, _, message := cofferEnv(t, env, "serve", "--store", dir, "--listen", "127.0.0.1:0")
			if code != exitFailed {
				t.Errorf("the exit code is %d, want %d", code, exitFailed)
			}
			contains(t, message, "has no store", "backup.files is unreadable", "mounted")
			if left, _ := os.ReadDir(dir); len(left) > 0 {
				t.Errorf("the directory has %v, want nothing", left)
			}
		})
	}
}

func TestFirstStartCreatesTheBackupLocation(t *testing.T) {
	t.Parallel()
	location := filepath.Join(t.TempDir(), "backup", "coffer")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_BACKUP_FILES=" + location})
	contains(t, s.cli(t, "campaign", "create", "FIRST", "--currency", "BRL"), "FIRST")
}

// A store that took the missing location for an empty one would forget that it has replaced the original.
func TestOwnerStartsBeforeItsBackupDiskIsMounted(t *testing.T) {
	t.Parallel()
	onBackupSite(t, func(original *siteNode) {
		original.start()
		next := original.recoverFromLoss()
		next.goLive()
		next.sell(claimTime)
		next.stop()

		next.connect(unmountedDisk(next.T))
		next.start()
		next.sell(0)
		next.connect(next.location)
		next.sell(claimTime)

		next.wantRoles("owner replaced")
		next.wantWarning(false)
		next.recoverFromLoss()
	})
}
