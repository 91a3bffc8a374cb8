//go:build long

package bench

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func TestLifeComparesExportsWithAcknowledgements(t *testing.T) {
	for workload, want := range map[string][]string{
		"member":   {"20 rows expected, 0 missing, 0 surplus", "20 rows expected, 0 missing, 0 surplus", "21 rows expected, 1 missing, 0 surplus"},
		"shopping": {"40 rows expected, 0 missing, 0 surplus", "20 rows expected, 0 missing, 0 surplus", "22 rows expected, 2 missing, 0 surplus"},
	} {
		t.Run(workload, func(t *testing.T) {
			t.Parallel()
			cfg := testConfig(t, workload, "http")
			cfg.Tasks = 20

			b, err := Open(t.Context(), cfg, memDeps())
			noError(t, err)
			defer func() { noError(t, b.Close()) }()

			w, err := newWorkload(cfg, 0)
			noError(t, err)
			noError(t, b.prepare(t.Context(), w))

			l, r := &lifeRun{Bench: b}, newRunner(cfg, w, b.target)
			r.acks = &l.acks
			_, err = r.run(t.Context())
			noError(t, err)
			checks := l.acks.checkExports(t.Context(), l.nodes().api())

			lost := w.task(20)
			l.acks.add(&lost[len(lost)-1], true)
			checks = append(checks, l.acks.checkExports(t.Context(), l.nodes().api())[1])

			for i, c := range checks {
				if c.Says != want[i] || c.OK != (i < 2) {
					t.Errorf("check %d is %+v, want %q", i, c, want[i])
				}
			}
		})
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestLifeNoticesSurplusRows(t *testing.T) {
	row := func(task uint64) string { return names{}.uuid("order", task) + ",credit,1\n" }
	file := "order_id,benefit_key,attempt\n" + row(0) + row(0) + row(7)

	_, surplus, err := exportCheck{column: "attempt", counts: isFirst, acknowledged: []uint8{2}}.read(strings.NewReader(file))
	noError(t, err)
	if surplus != 2 {
		t.Errorf("%d surplus rows, want the repeated and the unknown one", surplus)
	}
}

func TestLifeMeasuresTables(t *testing.T) {
	engine, err := openMem(t.Context(), "")
	noError(t, err)
	defer func() { noError(t, engine.Close()) }()

	const rows = censusPage + 1
	keys := schema.Keys{Prefix: []byte(schema.DefaultPrefix)}
	_, err = kv.Transact(t.Context(), engine, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		for i := range uint64(rows) {
			tx.Set(keys.Table(schema.TableIndex).Uint(9).Uint(1000+i), nil)
			tx.Set(keys.Table(schema.TableReservation).Uint(1000+i), []byte("stub"))
		}
		return nil
	})
	noError(t, err)

	sizes, err := tableSizes(t.Context(), engine)
	noError(t, err)
	for table, perRow := range map[string]float64{"G, 9": 14, "R": 16, allTables: 30} {
		if sizes[table] != rows*perRow {
			t.Errorf("table %s has %v bytes, want %v", table, sizes[table], rows*perRow)
		}
	}
}

func TestLifeJudgesTheSecondHalf(t *testing.T) {
	r := &Result{Config: Config{Archive: archiveDuring}, Seconds: 400, Demand: demand{ServedPerSecond: 10}, Course: &course{}}
	for at := 10.0; at <= r.Seconds; at += 10 {
		lags := map[string]float64{"index": min(at, 200), "relay": at / 10}
		r.Course.Samples = append(r.Course.Samples, sample{At: at, Lag: lags, Archive: &archiveSample{Unarchived: 600 + at}})
	}

	size := func(at, bytes float64) *census {
		return &census{At: at, Tasks: 10 * at, Bytes: map[string]float64{"R": 100 + bytes, "L": 400 - at, allTables: 500 + bytes - at}}
	}
	l := &life{empty: size(0, 0), young: size(50, 400_000), drained: size(400, 320_000)}
	l.Sizes = []*census{l.young, size(200, 600_000), size(400, 780_000)}
	l.summarize(r)

	want := []tableRow{
		{"what grows in the second half", "unarchived orders, relay lag"},
		{"bytes per task: R", "800.0 unarchived, 90.0 in the second half, 80.0 archived"},
		{"bytes per task: all", "799.9 unarchived, 89.9 in the second half, 80.0 archived"},
	}
	if got := l.rows()[len(l.SecondHalf):]; !slices.Equal(got, want) {
		t.Errorf("rows are %q, want %q", got, want)
	}
	if got := len(l.plots()); got != 7 {
		t.Errorf("%d plots, want those of the size, the orders and five lags", got)
	}
}

func TestLifeRefusesAnExistingStore(t *testing.T) {
	cfg := testConfig(t, "member", "http")
	cfg.Archive, cfg.Tasks, cfg.Interval = archiveDuring, 0, cfg.Duration

	_, err := Run(t.Context(), cfg, Deps{Shared: "FoundationDB"})
	if err == nil || !strings.Contains(err.Error(), "archives everything in the store") {
		t.Errorf("the error is %v", err)
	}
}
