//go:build fdb

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// fdbScript runs .ci/fdb and returns its output.
func fdbScript(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command("../../.ci/fdb", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf(".ci/fdb %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// clusterFolder returns a directory for a cluster that is stopped when the test ends.
func clusterFolder(t *testing.T) string {
	dir := t.TempDir()
	t.Cleanup(func() { fdbScript(t, "stop", dir) })
	return dir
}

// This test follows docs/operate/backup.md: FoundationDB's tools back up a cluster under load and restore it into
// another. The restored ledger must pass the audit, and subscribers must be able to resume.
func TestBackupOfACluster(t *testing.T) {
	if why := fdbScript(t, "why", "backup"); why != "" {
		t.Skip(strings.ReplaceAll(why, "\n", "; "))
	}
	backup, lost, next := t.TempDir(), clusterFolder(t), clusterFolder(t)
	s := serve(t, "fdb:"+fdbScript(t, "start", lost))
	c := client.New(s.url, client.WithAttemptTimeout(patience))
	defer c.Close()
	prepare(t, c, 0)
	l := startLoad(t, c)
	before := l.more(t, 100)
	fdbScript(t, "backup", lost, backup)
	l.more(t, 100)
	l.end()
	f := &follower{at: map[uint64]string{}, events: map[string]string{}}
	f.follow(t, c, l.answered)
	s.end(t)
	fdbScript(t, "stop", lost)

	restored := "fdb:" + fdbScript(t, "start", next)
	fdbScript(t, "restore", next, backup)
	contains(t, must(t, "store", "incarnation", "--store", restored, "--next"), "raised from 1 to ")
	checkAudit(t, must(t, "audit", "--store", restored))
	contains(t, must(t, "store", "check", "--store", restored), "store: ok\n")
	f.resumeOn(t, restored, before)
}
