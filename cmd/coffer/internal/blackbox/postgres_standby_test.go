package blackbox

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

func openPostgres(t *testing.T, url string) *pgkv.Store {
	t.Helper()
	s, err := pgkv.Open(t.Context(), pgkv.Options{URL: url})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// readRow begins a transaction that has read one row.
func readRow(t *testing.T, s kv.Store, key string) kv.Tx {
	t.Helper()
	tx, err := s.Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tx.Cancel)

	if _, _, err := tx.Get([]byte(key)).Wait(); err != nil {
		t.Fatal(err)
	}
	return tx
}

func commitError(ctx context.Context, tx kv.Tx) error {
	_, err := tx.Commit(ctx)
	return err
}

func rewriteRow(t *testing.T, s kv.Store, key string) error {
	tx := readRow(t, s, key)
	tx.Set([]byte(key), nil)
	return commitError(t.Context(), tx)
}

func TestTripsWithAStandby(t *testing.T) {
	needPostgres(t)
	place := startPostgresPair(t).location()
	s, other := openPostgres(t, place), openPostgres(t, place)

	for _, c := range []struct {
		name string
		run  func() error
		want uint64
	}{
		{"a write", func() error { return rewriteRow(t, s, "changed") }, 2},
		{"a read of another row", func() error { return commitError(t.Context(), readRow(t, s, "other")) }, 1},
		{"a read of the row", func() error { return commitError(t.Context(), readRow(t, s, "changed")) }, 2},
	} {
		if err := rewriteRow(t, other, "changed"); err != nil {
			t.Fatal(err)
		}

		before := s.Stats().RoundTrips
		if err := c.run(); err != nil {
			t.Fatal(err)
		}
		if got := s.Stats().RoundTrips - before; got != c.want {
			t.Errorf("after another node's commit, %s took %d round trips, want %d", c.name, got, c.want)
		}
	}
}

func TestNoResultRestsOnAnUnreplicatedRow(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	place := pair.locationOfRole("statement_timeout = '1s'", "client_min_messages = error")
	writer, reader := openPostgres(t, place), openPostgres(t, place)
	if err := errors.Join(rewriteRow(t, reader, "b"), rewriteRow(t, reader, "y")); err != nil {
		t.Fatal(err)
	}
	program(t, postgresPath, "stop", pair.standby.dir)

	if err := rewriteRow(t, writer, "lost"); !errors.Is(err, kv.ErrCommitUnknown) {
		t.Errorf("the commit: %v", err)
	}
	if err := commitError(t.Context(), readRow(t, reader, "other")); err != nil {
		t.Errorf("a read of another row: %v", err)
	}
	if err := commitError(t.Context(), readRow(t, reader, "lost")); !errors.Is(err, pgkv.ErrNoStandby) {
		t.Errorf("a read of the row: %v", err)
	}

	for _, page := range []kv.RangeOptions{{Limit: 1}, {Limit: 2}, {Limit: 1, Reverse: true}, {Limit: 2, Reverse: true}} {
		tx := readRow(t, reader, "other")
		tx.Range(kv.Range{Begin: []byte("a"), End: []byte("z")}, page).Wait()
		reachesTheRow := page.Limit == 2
		if err := commitError(t.Context(), tx); (err != nil) != reachesTheRow {
			t.Errorf("the page %+v: %v", page, err)
		}
	}

	err := kv.Read(t.Context(), reader, kv.Options{Timeout: patience, Retries: 1}, func(r kv.Reader) error {
		r.Range(kv.Range{Begin: []byte("a"), End: []byte("z")}, kv.RangeOptions{}).Wait()
		return errors.New("it exists already")
	})
	if !errors.Is(err, pgkv.ErrNoStandby) {
		t.Errorf("a rejection: %v", err)
	}

	// A commit on the new primary does not vouch for a read from the old one.
	early := readRow(t, reader, "lost")
	pair.failOver()
	_, err = kv.Transact(t.Context(), reader, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set([]byte("other"), nil)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := commitError(t.Context(), early); !errors.Is(err, kv.ErrTooOld) {
		t.Errorf("a read from before the failover: %v", err)
	}
}

func TestStoppedStandbyIsNamed(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	place := pair.locationOfRole()
	s := serve(t, place)
	wantState := func(readiness string, blocked float64) {
		t.Helper()
		until(t, "/readyz to say "+readiness, func() bool { return strings.HasPrefix(get(t, s.url+"/readyz"), readiness) })
		if got := metricValue(t, s.url, "coffer_kv_standby_blocked"); got != blocked {
			t.Errorf("the metric is %v, want %v", got, blocked)
		}
	}

	program(t, postgresPath, "stop", pair.standby.dir)
	wantState("the store accepts no writes: PostgreSQL's synchronous standby", 1)
	fails(t, exitFailed, "NO_STANDBY", "store", "check", "--store", place)

	program(t, postgresPath, "again", pair.standby.dir)
	wantState("ok", 0)
}

func TestAuditOfAReplica(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	s := serve(t, pair.locationOfRole("synchronous_commit = remote_apply"))
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00", "--key", "k")

	replica := "postgres://coffer@" + pair.standby.address + "/postgres"
	contains(t, must(t, "audit", "--store", replica), "audit: ok")
	fails(t, exitFailed, "READ_ONLY", "store", "incarnation", "--next", "--store", replica)
}

func TestDeniedFunctions(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	place := pair.locationOfRole()
	pair.sql("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name, pg_control_system FROM PUBLIC")
	pair.sql("REVOKE SELECT ON pg_stat_activity, pg_stat_replication FROM PUBLIC")

	for _, required := range []string{"pg_postmaster_start_time()", "set_config(text, text, bool)", "pg_advisory_xact_lock(bigint)"} {
		pair.sql("REVOKE EXECUTE ON FUNCTION " + required + " FROM PUBLIC")
		name, _, _ := strings.Cut(required, "(")
		_, _, errs := coffer(t, "store", "check", "--store", place)
		contains(t, errs, "PERMISSION", name)
		pair.sql("GRANT EXECUTE ON FUNCTION " + required + " TO PUBLIC")
	}
	fails(t, exitFailed, "NO_LEDGER", "store", "check", "--store", place)

	s := serve(t, place)
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	contains(t, must(t, "store", "check", "--store", place), "only a running node can notice", "store: ok")

	pair.failOver()
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00", "--key", "k")
	contains(t, s.cli(t, "audit"), "audit: ok")
}

// A node caches the secret of all codes, which the store's first code creates. Later codes must not depend on a lost one.
func TestCodesOutliveALostSecret(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	w := startThree(t, pair.location(), "auto")
	w.fund(1)
	server := "--server=" + w.nodes[0].url
	program(t, postgresPath, "stop", pair.standby.dir)
	program(t, postgresPath, "alone", pair.primary.dir)
	must(t, "code", "create", "B", "FIRST10", server)
	must(t, "code", "get", "FIRST10", server)

	pair.failOver()
	w.resend(1) // the store has lost commits, so it is in standby
	must(t, "code", "create", "B", "LATER10", server)
	must(t, "code", "get", "LATER10", "--server="+w.nodes[1].url)
}
