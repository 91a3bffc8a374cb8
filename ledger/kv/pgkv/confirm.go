package pgkv

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// sameServerWithin is the distance below which two versions come from the same server. An adoption skips twice as many.
const sameServerWithin = 500_000

// unrelatedCommits counts the commits after a version that wrote none of the given keys. Beyond the limit, an empty
// commit is cheaper than the comparison.
const unrelatedCommits = `SELECT count(*)
  FROM (SELECT written, stamped FROM coffer.log WHERE version > $1 ORDER BY version LIMIT 128) recent
  WHERE NOT (written && $2 OR stamped && $2)`

// replicated reports whether a failover is known to keep version. A commit proves that for all earlier ones of its
// server, but not for those of a previous primary.
func (s *Store) replicated(version int64) bool {
	lead := s.seen.Load() - version
	return lead >= 0 && lead < sameServerWithin
}

// queueComparison asks whether a commit that may be unreplicated wrote the pending cells or pages, unless the answer
// does not matter. It reports whether it added the statement, which returns one row.
func (t *tx) queueComparison(b *pgconn.Batch) bool {
	settled := t.version != 0 && t.s.replicated(t.version)
	if settled || t.doubtful || !t.s.synchronous.Load() {
		return false
	}

	var reads spans
	for _, c := range t.pendingCells {
		reads.add(kv.KeyRange(c.key))
	}
	for _, p := range t.pendingPages {
		reads.add(p.covered())
	}
	queue(b, t.s.qualify(unrelatedCommits), bigint(t.base), reads.encode())
	return true
}

// ConfirmReads implements the contract of kv.ConfirmReads.
func (t *tx) ConfirmReads(ctx context.Context) error {
	if !t.doubtful || t.s.replicated(t.version) {
		return nil
	}
	if t.coveredKeysAreUnchanged(ctx) {
		return nil
	}
	t.Cancel() // frees the connection

	// Readers that wait together share one commit.
	if err := t.s.confirming.Acquire(ctx, 1); err != nil {
		return t.s.failure(ctx, "read", kv.CodeProcessBehind, err)
	}
	defer t.s.confirming.Release(1)

	if t.s.seen.Load() < t.version {
		if err := t.s.commitNothing(ctx); err != nil {
			return t.s.failure(ctx, "read", kv.CodeProcessBehind, err)
		}
	}
	if !t.s.replicated(t.version) {
		return serverChanged("read")
	}
	return nil
}

// coveredKeysAreUnchanged repeats the comparison if a limit has ended a page early. Otherwise, a reader that is far behind
// the end of a growing range would wait for a commit with each page.
func (t *tx) coveredKeysAreUnchanged(ctx context.Context) bool {
	var reads spans
	narrowed := false
	for _, p := range t.pages {
		reads.add(p.covered())
		narrowed = narrowed || p.full()
	}
	if !narrowed || t.conn == nil {
		return false
	}
	for _, c := range t.cells {
		reads.add(kv.KeyRange(c.key))
	}

	var b pgconn.Batch
	queue(&b, t.s.qualify(unrelatedCommits), bigint(t.base), reads.encode())
	t.s.trips.Add(1)
	rows, err := t.conn.send(ctx, &b)
	return err == nil && parseBigint(rows[0][0]) == t.version-t.base
}

// commitNothing waits until the standby has every earlier commit. Like any commit it takes the lock, so that a stopped
// standby holds up one backend, and not one for each attempt.
func (s *Store) commitNothing(ctx context.Context) error {
	ctx = kv.WithPriority(ctx, kv.PriorityDefault) // other readers may wait for it
	t := s.newTx(ctx)
	defer t.Cancel()

	result, err := t.send(ctx)
	if err == nil && result == resultAdopt {
		return serverChanged("commit")
	}
	return err
}
