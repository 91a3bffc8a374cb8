//go:build unix

package migrate_test

import (
	"bytes"
	"fmt"
	"runtime"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// loadCopies writes the wallets of the hold stories with their blocks and holds, under as many tenants as it takes to reach
// a number of wallets. The hashes of their blocks are wrong, which only an audit would notice.
func loadCopies(t testing.TB, engine kv.Store, wallets int) (now time.Time) {
	const tenantsPerTx = 50
	saved := savedWallets(t, "format-4")

	var batch storetest.Saved
	for _, row := range saved.Rows {
		if key := keys.Absolute(row.Key); bytes.Equal(key, keys.Meta(schema.MetaFormat)) || bytes.Equal(key, keys.Meta(schema.MetaIncarnation)) {
			batch.Rows = append(batch.Rows, row)
		}
	}

	for i := 0; i*len(holdStories) < wallets; i++ {
		batch.Rows = append(batch.Rows, copyWallets(saved.Rows, fmt.Sprintf("t%06d", i))...)
		if i%tenantsPerTx == 0 {
			batch.LoadInto(t, engine, keys.Prefix)
			batch.Rows = nil
		}
	}
	batch.LoadInto(t, engine, keys.Prefix)
	return saved.Now
}

// copyWallets returns the rows of the saved wallets and holds with the keys of another tenant.
func copyWallets(rows []kv.KeyValue, tenant string) (copies []kv.KeyValue) {
	for _, row := range rows {
		key := keys.Absolute(row.Key)
		if res, err := keys.DecodeReservationRow(kv.KeyValue{Key: key, Value: row.Value}); err == nil {
			res.Key.Tenant = tenant
			copies = append(copies, kv.KeyValue{Key: keys.Relative(keys.Reservation(res.Key)), Value: row.Value})
		}

		for _, table := range []string{schema.TableBudget, schema.TableBucket, schema.TableBlock} {
			if rest, found := bytes.CutPrefix(key, keys.Table(table).Str(storetest.Budget("").Tenant)); found {
				copies = append(copies, kv.KeyValue{Key: keys.Relative(append(keys.Table(table).Str(tenant), rest...)), Value: row.Value})
			}
		}
	}
	return copies
}

// upgradeWithProgress opens an old store, raises it and takes all steps.
func upgradeWithProgress(t testing.TB, engine kv.Store, now time.Time, report func(migrate.Progress)) *storetest.Store {
	st := storetest.Open(t, engine, store.Options{
		Now: func() time.Time { return now }, Migration: migrate.Options{Offline: true, Report: report},
	})
	raiseOnly(st)
	if err := st.Migration.Run(t.Context(), schema.MaxFormat, report); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	return st
}

// Each step reads each of its rows once, in pages of 500.
func TestManyWalletsMigrateInPages(t *testing.T) {
	t.Parallel()
	const wallets = 1200
	engine := load(t, storetest.Saved{}, nil).engine
	now := loadCopies(t, engine, wallets)

	pages, rows := map[string]int{}, map[string]uint64{}
	st := upgradeWithProgress(t, engine, now, func(p migrate.Progress) {
		pages[p.Step]++
		rows[p.Step] = p.Rows
	})

	for _, step := range []string{"wallets", "holds", schema.MigrationOfBooks} {
		if pages[step] != 3 || rows[step] != wallets {
			t.Errorf("the step for %s has read %d rows in %d pages, want %d in 3", step, rows[step], pages[step], wallets)
		}
	}

	counted := 0
	for _, row := range st.Rows(keys.Table(schema.TableReservation).All()) {
		if res, err := keys.DecodeReservationRow(row); err == nil && res.Attempts[0].BeforeLots != nil {
			counted++
		}
	}
	if counted != wallets {
		t.Errorf("%d holds are counted, want %d", counted, wallets)
	}
}

// BenchmarkWallets migrates wallets of format 4 on disk, each with an open hold. Run it with -benchtime 1x.
func BenchmarkWallets(b *testing.B) {
	for _, wallets := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(wallets), func(b *testing.B) {
			var cpu time.Duration
			var peak uint64

			for b.Loop() {
				b.StopTimer()
				engine, err := embedded.Open(embedded.Options{Dir: b.TempDir()})
				if err != nil {
					b.Fatal(err)
				}
				b.Cleanup(func() { _ = engine.Close() })
				now := loadCopies(b, engine, wallets)
				runtime.GC()
				b.StartTimer()

				before := cpuTime(b)
				upgradeWithProgress(b, engine, now, func(migrate.Progress) { peak = max(peak, liveHeap()) })
				cpu += cpuTime(b) - before
			}

			b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(float64(peak)/(1<<20), "peak-heap-MiB")
		})
	}
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// liveHeap returns the bytes that the last garbage collection has kept.
func liveHeap() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
