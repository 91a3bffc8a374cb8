package migrate_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// releasedStores has a store of each release, with work in flight.
const releasedStores = "../../../node/internal/blackbox/testdata/released"

var keys = schema.Keys{Prefix: []byte(schema.DefaultPrefix)}

func released(t *testing.T, version string) storetest.Saved {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(releasedStores, version, "rows.txt"))
	if err != nil {
		t.Fatal(err)
	}
	return storetest.Saved{Now: storetest.Start.Add(73 * time.Hour), Rows: storetest.ParseRows(t, string(text))}
}

// oldStore is a saved store in an engine that no process has opened.
type oldStore struct {
	*testing.T
	engine kv.Store
	now    time.Time
}

func load(t *testing.T, saved storetest.Saved, faults *embedded.Faults) oldStore {
	t.Helper()
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")

	engine := testengine.Embedded(t, vfs.NewMem(), faults)
	saved.LoadInto(t, engine, keys.Prefix)
	return oldStore{t, engine, saved.Now}
}

func (s oldStore) open(ctx context.Context, opt store.Options) (*store.Store, error) {
	opt.Now = func() time.Time { return s.now }
	opt.Tx.Timeout = time.Minute
	return store.Open(ctx, s.engine, opt)
}

// upgrade does all that a node does with its embedded store, in pages of 15 rows.
func (s oldStore) upgrade(ctx context.Context) error {
	ctx = db.WithSmallerBatches(ctx, 5)

	st, err := s.open(ctx, store.Options{Migration: migrate.Options{Offline: true}})
	if err != nil {
		return err
	}
	if _, err := st.Cluster.RaiseFormat(ctx); err != nil {
		return err
	}
	return st.Migration.Run(ctx, schema.MaxFormat, nil)
}

func (s oldStore) mustUpgrade() {
	s.Helper()
	if err := s.upgrade(s.Context()); err != nil {
		s.Fatal(storetest.Causes(err))
	}
}

// rows returns the rows of a range as sorted text. It omits the stamps of events, which come from the engine's clock.
func (s oldStore) rows(rng kv.Range) (lines []string) {
	s.Helper()
	for _, row := range (&storetest.Store{TB: s.T, Engine: s.engine}).Rows(rng) {
		const stampBytes = 12
		if bytes.HasPrefix(row.Key, keys.Table(schema.TableOutbox)) || bytes.HasPrefix(row.Key, keys.Bundles()) {
			row.Key = row.Key[:len(row.Key)-stampBytes]
		}
		lines = append(lines, fmt.Sprintf("%x %x", row.Key, row.Value))
	}
	slices.Sort(lines)
	return lines
}

func (s oldStore) allRows() []string { return s.rows(kv.PrefixRange(keys.Prefix)) }

func (s oldStore) wantRows(when string, want []string) {
	s.Helper()
	got := s.allRows()
	for _, row := range got {
		if _, found := slices.BinarySearch(want, row); !found {
			s.Errorf("%s, the store has the row %s", when, row)
		}
	}
	if len(got) != len(want) {
		s.Errorf("%s, the store has %d rows, want %d", when, len(got), len(want))
	}
}

func wantError(t *testing.T, err, target error, words string) {
	t.Helper()
	if !errors.Is(err, target) || !strings.Contains(fmt.Sprint(err), words) {
		t.Errorf("the error is %v, want %v with %q", err, target, words)
	}
}

func TestKilledMigrationResumes(t *testing.T) {
	t.Parallel()
	for release := 1; release <= 9; release++ {
		version := fmt.Sprintf("0.%d.0", release)
		t.Run(version, func(t *testing.T) {
			if release != 1 && release != 4 {
				long.Test(t)
			}
			t.Parallel()
			resumesAfterEachCommit(t, released(t, version))
		})
	}
}

// resumesAfterEachCommit kills the upgrade of a store after each of its commits, before it learns the outcome. The next
// run must end with the rows of an upgrade that nothing has interrupted.
func resumesAfterEachCommit(t *testing.T, saved storetest.Saved) {
	t.Helper()
	whole := load(t, saved, nil)
	whole.mustUpgrade()
	want := whole.allRows()

	for last, killed := int64(1), true; killed && !t.Failed(); last++ {
		t.Run(fmt.Sprint("after commit ", last), func(t *testing.T) {
			ctx, kill := context.WithCancel(t.Context())
			defer kill()

			var commits atomic.Int64
			commits.Store(-1) // the first one loads the rows
			s := load(t, saved, &embedded.Faults{OnCommit: func() embedded.Fault {
				if commits.Add(1) != last {
					return embedded.Fault{}
				}
				kill()
				return embedded.Fault{Kind: embedded.FaultUnknownLanded}
			}})

			_ = s.upgrade(ctx)
			killed = ctx.Err() != nil
			s.mustUpgrade()
			s.wantRows("after the second run", want)
		})
	}
}

func TestMigrationKeepsTheBlocks(t *testing.T) {
	t.Parallel()
	for release := 1; release < schema.MaxFormat; release++ {
		s := load(t, released(t, fmt.Sprintf("0.%d.0", release)), nil)
		blocks := keys.Table(schema.TableBlock).All()
		before := s.rows(blocks)

		s.mustUpgrade()
		if after := s.rows(blocks); len(before) == 0 || !slices.Equal(after, before) {
			t.Errorf("the %d blocks of release %d have changed, and are now %d", len(before), release, len(after))
		}
	}
}

func TestOldStoreIsRefusedUnlessItsNodesHaveStopped(t *testing.T) {
	t.Parallel()
	s := load(t, released(t, "0.9.0"), nil)
	before := s.allRows()

	for _, opt := range []store.Options{{}, {ReadOnly: true}} {
		_, err := s.open(t.Context(), opt)
		wantError(t, err, schema.ErrUnmigrated, "it has format 9, and this version serves formats 10 and 11; stop all nodes, and run coffer store migrate")
	}
	s.wantRows("after the refusals", before)
}

// A migration has raised the store, and was interrupted before its first step.
func TestPendingStepsRunBesideOtherNodes(t *testing.T) {
	t.Parallel()
	s := load(t, released(t, "0.4.0"), nil)
	(&storetest.Store{TB: t, Engine: s.engine}).Tamper(func(tx kv.Tx) {
		tx.Set(keys.Meta(schema.MetaFormat), schema.EncodeFormat(schema.OldestFormat))
		tx.Set(keys.Meta(schema.MetaIncarnation), schema.EncodeIncarnation(1, schema.OldestFormat))
		tx.Set(keys.Meta(schema.MetaRaised), nil)
	})

	_, err := s.open(t.Context(), store.Options{ReadOnly: true})
	wantError(t, err, schema.ErrUnmigrated, "run coffer store migrate, or start a node")

	for _, opt := range []store.Options{{}, {ReadOnly: true}} {
		st, err := s.open(t.Context(), opt)
		if err != nil {
			t.Fatal(err)
		}
		if format := st.DB().KnownFormat(); format != schema.OldestFormat {
			t.Errorf("the store has format %d, want 10 for a rollback", format)
		}
	}
}

// A store that began in the last release has nothing to migrate, so a node can open it without a write.
func TestRecentStoreNeedsNoStep(t *testing.T) {
	t.Parallel()
	s := load(t, released(t, "0.10.0"), nil)
	before := s.allRows()

	for _, opt := range []store.Options{{ReadOnly: true}, {}} {
		if _, err := s.open(t.Context(), opt); err != nil {
			t.Fatal(err)
		}
	}
	s.wantRows("after it was opened", before)
}

func TestRunningNodeStopsTheMigration(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const silence = 2 * time.Second
		s := load(t, released(t, "0.9.0"), nil)
		migrate := func() error {
			_, err := s.open(t.Context(), store.Options{Migration: migrate.Options{Offline: true, Silence: silence}})
			return err
		}

		result := make(chan error)
		go func() { result <- migrate() }()
		time.Sleep(silence / 2)
		heartbeat := &schema.Member{Run: 7, Beat: 2, Address: "10.0.0.1:7420"}
		(&storetest.Store{TB: t, Engine: s.engine}).Set(keys.Member(schema.MemberRows, "n1"), schema.EncodeMember(heartbeat))
		before := s.allRows()

		const want = "node n1 is running at 10.0.0.1:7420; stop every node"
		if err := <-result; !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
		s.wantRows("after the refusal", before)

		// The node is killed or paused. It loses its ID, and does not hold back the next raise.
		if err := migrate(); err != nil {
			t.Fatal(err)
		}
		st := storetest.Open(t, s.engine, store.Options{})
		st.RaiseFormat()
		if members, _, err := st.Cluster.Members(t.Context()); err != nil || len(members) != 1 || members[0].Run == heartbeat.Run {
			t.Errorf("the heartbeats are %+v, %v; want one of another run", members, err)
		}
	})
}

func TestFullDiskLosesNothing(t *testing.T) {
	t.Parallel()
	saved := released(t, "0.4.0")
	whole := load(t, saved, nil)
	whole.mustUpgrade()

	// The disk fills up during the third commit of the migration.
	var commits atomic.Int64
	disk := vfs.NewMem()
	filling := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if commits.Load() > 3 && op.Kind == errorfs.OpFileWrite {
			return syscall.ENOSPC
		}
		return nil
	}))
	engine, err := embedded.Open(embedded.Options{Dir: "store", FS: filling, Faults: &embedded.Faults{OnCommit: func() embedded.Fault {
		commits.Add(1)
		return embedded.Fault{}
	}}})
	if err != nil {
		t.Fatal(err)
	}
	saved.LoadInto(t, engine, keys.Prefix)

	wantError(t, oldStore{t, engine, saved.Now}.upgrade(t.Context()), syscall.ENOSPC, "migrate the store's")
	_ = engine.Close() // it repeats the error

	restarted := oldStore{t, testengine.Embedded(t, disk, nil), saved.Now}
	restarted.mustUpgrade()
	restarted.wantRows("after a restart with free space", whole.allRows())
}
