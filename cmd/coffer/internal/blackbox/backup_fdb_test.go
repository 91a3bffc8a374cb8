//go:build fdb

package blackbox

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// This test follows docs/operate/backup.md: FoundationDB's tools back up a cluster continuously under load, and
// restore it into another. The restored ledger must pass the audit, and subscribers must be able to resume.
func TestBackupOfACluster(t *testing.T) {
	needFoundationDB(t, "backup")
	backup, lost, next := t.TempDir(), clusterFolder(t), clusterFolder(t)
	s := serve(t, "fdb:"+fdbScript(t, "start", lost))
	c := client.New(s.url, client.WithAttemptTimeout(patience))
	defer c.Close()
	prepare(t, c, 0)
	l := startLoad(t, c)
	fdbScript(t, "backup", lost, backup)
	before := l.more(t, 100) // only in the backup's log
	fdbScript(t, "backed-up", lost)
	until(t, "the node to report the backup", func() bool {
		return exposed(t, s.url)["coffer_kv_backup_age_seconds"] != nil && metricValue(t, s.url, "coffer_kv_backup_age_seconds") < 600
	})
	l.more(t, 100)
	l.end()
	f := &follower{at: map[uint64]string{}, events: map[string]string{}}
	f.follow(t, c, l.answered)
	s.end(t)
	fdbScript(t, "stop", lost)

	restored := "fdb:" + fdbScript(t, "start", next)
	checkNeighbor := fundLedger(t, restored+"?prefix=coffer-2") // the destination holds a second ledger
	fdbScript(t, "restore", next, backup)
	checkNeighbor()
	checkAudit(t, must(t, "audit", "--store", restored))
	contains(t, must(t, "store", "check", "--store", restored), "store: ok\n")
	f.resumeOn(t, restored, before)
}

// fundLedger creates a ledger with one funded budget. The returned function checks that it is unchanged.
func fundLedger(t *testing.T, place string) (check func()) {
	t.Helper()
	s := serve(t, place)
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "123.45", "--key", "k")
	s.end(t)
	return func() {
		t.Helper()
		s := serve(t, place)
		contains(t, s.cli(t, "campaign", "get", "B"), "123.45")
		checkAudit(t, s.cli(t, "audit"))
		s.end(t)
	}
}

// The key range that a restore clears and fills holds all of one ledger, and nothing of one with a similar prefix.
func TestRestoreRangeIsOneLedger(t *testing.T) {
	needFoundationDB(t)
	dir := clusterFolder(t)
	file := fdbScript(t, "start", dir)
	checkNeighbor := fundLedger(t, "fdb:"+file+"?prefix=coffer-2")
	fundLedger(t, "fdb:"+file)
	fdbScript(t, "clear", dir)
	checkNeighbor()
	fdbScript(t, "clear", dir, "coffer-2")
	out, err := exec.Command("fdbcli", "-C", file, "--exec", `getrangekeys "" \xff`).CombinedOutput()
	if err != nil || strings.Contains(string(out), "coffer") {
		t.Errorf("keys outside the two ranges: %v\n%s", err, out)
	}
}
