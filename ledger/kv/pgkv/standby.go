package pgkv

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	standbyPoll = time.Second
	// standbyTimeout bounds a poll, which may queue for a connection behind blocked commits.
	standbyTimeout = 10 * time.Second
	// diagnosisTimeout bounds the search for the reason why Open failed, which may outlast its context.
	diagnosisTimeout = 700 * time.Millisecond
)

// Without privileges, a user sees the waits of its own sessions, and only the number of standbys.
const (
	commitIsWaiting = `EXISTS (SELECT FROM pg_stat_activity
  WHERE wait_event = 'SyncRep' AND query_start < now() - interval '1 s')`
	standbyIsAbsent = `NOT EXISTS (SELECT FROM pg_stat_replication)`
)

// cutShortKey marks a connection whose last commit stopped waiting for the standby.
const cutShortKey = "cut short"

// noteCutShort records the warning with which PostgreSQL reports such a commit as successful. The warning has no code of
// its own, and its text depends on the server's language.
func noteCutShort(c *pgconn.PgConn, n *pgconn.Notice) {
	aboutReplication := n.Routine == "SyncRepWaitForLSN" || n.File == "syncrep.c"
	if aboutReplication && n.SeverityUnlocalized == "WARNING" {
		c.CustomData()[cutShortKey] = true
	}
}

// Blocked returns ErrNoStandby from the time that a commit is found waiting for the standby until one succeeds, and
// otherwise nil. It does not contact the server.
func (s *Store) Blocked() error {
	if s.blocked.Load() {
		return ErrNoStandby
	}
	return nil
}

// watchStandby keeps Blocked up to date while no commit succeeds.
func (s *Store) watchStandby() {
	for last := s.seen.Load(); pause.For(s.life, standbyPoll); last = s.seen.Load() {
		if s.blocked.Load() || s.synchronous.Load() && s.seen.Load() == last {
			s.pollStandby(last)
		}
	}
}

func (s *Store) pollStandby(last int64) {
	ctx, cancel := context.WithTimeout(s.life, standbyTimeout)
	defer cancel()

	waiting, _ := s.holds(ctx, commitIsWaiting) // transactions report an unreachable server
	switch {
	case waiting && s.seen.Load() == last:
		s.blocked.Store(true)
	case s.blocked.Load():
		_ = s.commitNothing(ctx) // a node that is not ready may get no command that would end the state
	}
}

// standbyExplains reports whether err is a timeout that the standby has caused.
func (s *Store) standbyExplains(ctx context.Context, err error) bool {
	state := sqlState(err)
	timedOut := ctx.Err() != nil || state == stateLockTimeout || state == stateCanceled
	if !timedOut || !s.synchronous.Load() {
		return false
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), diagnosisTimeout)
	defer cancel()
	explains, _ := s.holds(ctx, commitIsWaiting+" OR "+standbyIsAbsent)
	return explains
}
