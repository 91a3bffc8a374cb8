package pgkv

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

var patient = kv.Options{Timeout: time.Minute}

func set(ctx context.Context, t *testing.T, s kv.Store, key string) kv.Version {
	t.Helper()
	stamp, err := kv.Transact(ctx, s, patient, func(tx kv.Tx, _ kv.Attempt) error {
		_, _, err := tx.Get([]byte(key)).Wait()
		tx.Set([]byte(key), nil)
		return err
	})
	if err != nil {
		t.Errorf("set %s: %v", key, err)
	}
	return stamp.Version()
}

// Each case changes the head row as an event would have left it. The drills of cmd/coffer use real failovers.
func TestRestoresAreDetected(t *testing.T) {
	t.Parallel()
	const restart, promotion, loss = "server = 'old'", "server = 'old', origin = 'old'", "version = version - 1"
	for _, c := range []struct{ name, change, first, want string }{
		{"restart", restart, "new", ""},
		{"synchronous failover", promotion + ", synchronous = true", "writer", ""},
		{"asynchronous failover", promotion + ", synchronous = false", "writer", "without a synchronous standby"},
		{"recovery without a witness", promotion + ", synchronous = true", "new", "while no node was running"},
		{"stale standby", promotion + ", synchronous = true, " + loss, "writer", "lacked commits"},
		{"the witness comes late", promotion + ", synchronous = true, " + loss, "idle", "lacked commits"},
		{"disk rolled back", restart + ", " + loss, "new", "lacked commits"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			opt := newOptions(t)
			var reports []string
			opt.OnRestore = func(ctx context.Context, s kv.Store, evidence string) error {
				reports = append(reports, evidence)
				set(ctx, t, s, "restored")
				return nil
			}
			stores := map[string]*Store{"idle": open(t, opt), "writer": open(t, opt)}
			last := set(t.Context(), t, stores["writer"], "a")
			execute(t, opt, "UPDATE coffer.head SET "+c.change)
			for _, name := range []string{c.first, "writer", "idle", "new"} {
				if stores[name] == nil {
					stores[name] = open(t, opt)
				}
				next := set(t.Context(), t, stores[name], "b")
				if next <= last {
					t.Errorf("%s committed version %d after %d", name, next, last)
				}
				last = next
			}
			if len(reports) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(reports), c.want) {
				t.Errorf("reports: %q, want %q", reports, c.want)
			}
		})
	}
}

func TestNothingCommitsUntilARestoreIsHandled(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	refusal := errors.New("not now")
	opt.OnRestore = func(context.Context, kv.Store, string) error { return refusal }
	s := open(t, opt)
	execute(t, opt, "UPDATE coffer.head SET server = 'old', origin = 'old'")
	for range 2 {
		tx, _ := s.Begin(t.Context())
		tx.Set([]byte("a"), nil)
		if _, err := tx.Commit(t.Context()); !errors.Is(err, refusal) {
			t.Errorf("commit: %v", err)
		}
	}
	refusal = nil
	set(t.Context(), t, s, "a")
}

func TestTrimmedLogFailsOldReaders(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	s := open(t, opt)
	execute(t, opt, "UPDATE coffer.head SET version = 62") // version 64 trims the log
	tx, _ := s.Begin(t.Context())
	tx.Get([]byte("a")).Wait()
	tx.Set([]byte("b"), nil)
	set(t.Context(), t, s, "a")
	execute(t, opt, "UPDATE coffer.log SET committed = now() - interval '1 minute'")
	set(t.Context(), t, s, "c")
	if _, err := tx.Commit(t.Context()); !errors.Is(err, kv.ErrTooOld) {
		t.Errorf("commit: %v", err)
	}
}

func TestBackgroundWorkLeavesConnections(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	opt.Connections = 2
	s := open(t, opt)
	for _, c := range []struct {
		wait time.Duration
		want error
	}{{time.Minute, nil}, {200 * time.Millisecond, kv.ErrTimedOut}} {
		ctx, cancel := context.WithTimeout(kv.WithPriority(t.Context(), kv.PriorityBatch), c.wait)
		defer cancel()
		tx, err := s.Begin(ctx)
		if err == nil {
			defer tx.Cancel()
			_, err = tx.ReadVersion()
		}
		if !errors.Is(err, c.want) {
			t.Fatalf("got %v, want %v", err, c.want)
		}
	}
	set(t.Context(), t, s, "a")
}

// Nodes start together as a role that owns only its schema, on a server whose default isolation is not the usual one.
func TestOpenWithoutPrivileges(t *testing.T) {
	t.Parallel()
	admin := newOptions(t)
	role := "r" + strings.ToLower(strings.TrimPrefix(admin.Name, "test/"))
	execute(t, admin, "CREATE ROLE "+role+" LOGIN", "ALTER ROLE "+role+" SET default_transaction_isolation = serializable")
	t.Cleanup(func() { execute(t, admin, "DROP OWNED BY "+role+" CASCADE", "DROP ROLE "+role) })
	opt := admin
	opt.URL = strings.Replace(opt.URL, "postgres@", role+"@", 1)
	if _, err := Open(t.Context(), opt); !errors.Is(err, ErrPermission) {
		t.Errorf("without a schema: %v", err)
	}
	execute(t, admin, `CREATE SCHEMA "coffer_`+opt.Name+`" AUTHORIZATION `+role)
	var wg sync.WaitGroup
	for i := range 3 {
		wg.Go(func() {
			s, err := Open(t.Context(), opt)
			if err != nil {
				t.Error(err)
				return
			}
			defer s.Close()
			for range 20 {
				set(t.Context(), t, s, fmt.Sprint(i))
			}
			if stats := s.Stats(); stats.Commits != 20 || stats.Unknown+stats.Conflicts != 0 {
				t.Errorf("%+v", stats)
			}
		})
	}
	wg.Wait()
	execute(t, admin, "UPDATE coffer.head SET layout = 2")
	if _, err := Open(t.Context(), opt); !errors.Is(err, ErrNewerLayout) {
		t.Errorf("with a newer layout: %v", err)
	}
}
