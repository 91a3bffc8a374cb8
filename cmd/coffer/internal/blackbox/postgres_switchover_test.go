package blackbox

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

// stopWaiting makes the standby asynchronous.
func (p *postgresPair) stopWaiting() { program(p.T, postgresPath, "alone", p.primary.dir) }

// awaitReplay waits until the standby has every commit so far.
func (p *postgresPair) awaitReplay() {
	replayed := "SELECT replay_lsn >= '" + p.sql("SELECT pg_current_wal_lsn()") + "' FROM pg_stat_replication"
	until(p.T, "the standby to catch up", func() bool { return p.sql(replayed) == "t" })
}

func (p *postgresPair) switchOver() {
	program(p.T, postgresPath, "shutdown", p.primary.dir)
	p.failOver()
}

// COFFER_TEST_ROUNDS=10 is the long form.
func TestAnnouncedSwitchovers(t *testing.T) {
	needPostgres(t)
	rounds, _ := drillRounds(t, 2)
	pair := startPostgresPair(t)
	w := startThree(t, pair.locationOfRole(), "auto")
	w.pace = 200 * time.Millisecond
	stopLoad := func() {
		w.stop.Store(true)
		w.wg.Wait()
	}
	t.Cleanup(stopLoad)
	w.fund(4)
	events := witnessEvents(w)
	w.load(8)

	for round := range rounds {
		if round > 0 {
			pair.newStandby()
		}
		pair.stopWaiting()
		until(t, "an asynchronous commit", func() bool { return pair.sql("SELECT synchronous FROM coffer.head") == "f" })
		w.more(16)

		must(t, "store", "switchover", "--store", w.place, "--within", "10m")
		fails(t, exitFailed, "paused for a switchover", "store", "check", "--store", w.place)
		pair.switchOver()
		w.more(16)
	}

	stopLoad()
	contains(t, must(t, "store", "incarnation", "--store", w.place), "incarnation is 1\n")
	if got := decode[struct{ Cases []any }](t, must(t, "case", "list", "--json", "--server", w.nodes[0].url)); len(got.Cases) != 0 {
		t.Errorf("cases: %v", got.Cases)
	}
	events.verify()
	w.end()
}

// writeRow commits, and waits for the server if it must.
func writeRow(t *testing.T, s kv.Store) {
	t.Helper()
	until(t, "a commit", func() bool {
		_, err := kv.Transact(t.Context(), s, kv.Options{}, func(tx kv.Tx, _ kv.Attempt) error {
			tx.Set([]byte("row"), nil)
			return nil
		})
		return err == nil
	})
}

// In each case the only witness of the lost commit is gone, and the surviving process finds all that it has seen.
func TestSwitchoverThatLosesACommit(t *testing.T) {
	needPostgres(t)
	announce := func(p *postgresPair, s *pgkv.Store, within time.Duration) {
		if err := s.AnnounceSwitchover(p.Context(), within); err != nil {
			p.Fatal(err)
		}
	}
	cutOff := func(p *postgresPair) {
		p.awaitReplay()
		program(p.T, postgresPath, "stop", p.standby.dir)
	}

	for name, lose := range map[string]func(*postgresPair) *pgkv.Store{
		"the witness dies": func(p *postgresPair) *pgkv.Store {
			witness := openPostgres(p.T, p.location())
			cutOff(p)
			writeRow(p.T, witness)
			announce(p, witness, 10*time.Minute)
			return witness
		},
		"the witness joins within the lost commits": func(p *postgresPair) *pgkv.Store {
			cutOff(p)
			witness := openPostgres(p.T, p.location())
			writeRow(p.T, witness)
			announce(p, witness, 10*time.Minute)
			return witness
		},
		"the standby has an announcement that has lapsed": func(p *postgresPair) *pgkv.Store {
			witness := openPostgres(p.T, p.location())
			announce(p, witness, time.Second)
			cutOff(p)
			writeRow(p.T, witness)
			return witness
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pair := startPostgresPair(t)
			pair.stopWaiting()
			var reports []string
			survivor, err := pgkv.Open(t.Context(), pgkv.Options{
				URL: pair.location(),
				OnRestore: func(_ context.Context, _ kv.Store, evidence string) error {
					reports = append(reports, evidence)
					return nil
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer survivor.Close()
			writeRow(t, survivor)

			lose(pair).Close()
			pair.switchOver()
			writeRow(t, survivor)
			if len(reports) != 1 || !strings.Contains(reports[0], "without a synchronous standby") {
				t.Errorf("reports: %q, want one of a failover", reports)
			}
		})
	}
}
