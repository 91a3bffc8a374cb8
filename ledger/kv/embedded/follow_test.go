package embedded

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// A snapshot and the writes after it give the same rows, across a restart and with a batch that outgrows the memtable.
func TestReplay(t *testing.T) { withAndWithoutErasure(t, replayAfterSnapshot) }

func replayAfterSnapshot(t *testing.T, traces []kv.Range) {
	fs := vfs.NewMem()
	opt := memOptions(fs)
	opt.ErasureTraces = traces

	var changes []change
	open := func() *Store {
		s := mustOpen(t, opt)
		s.Follow(func(previous, version kv.Version, writes []byte) {
			changes = append(changes, change{previous, version, slices.Clone(writes)})
		})
		return s
	}

	s := open()
	set(t, s, "a", []byte("before"))
	set(t, s, "b", []byte("cleared"))
	path, _, err := s.Snapshot(t.Context(), "snapshots", nil)
	if err != nil {
		t.Fatal(err)
	}

	write(t, s, func(tx kv.Tx) {
		for i := range testMemTable>>16 + 1 {
			tx.Set(fmt.Append(nil, "large", i), bytes.Repeat([]byte{byte(i)}, 1<<16))
		}
	})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if synced, _, err := readSynced(fs, opt.Dir); err != nil || synced != changes[len(changes)-1].version {
		t.Errorf("SYNCED has version %d, %v; want that of the large batch", synced, err)
	}

	s = open()
	write(t, s, func(tx kv.Tx) {
		tx.ClearRange(kv.Range{Begin: []byte("b"), End: []byte("c")})
		tx.Add([]byte("sum"), []byte{7})
	})

	source := func(version kv.Version, apply func([]byte) error) (err error) {
		for _, c := range changes {
			if c.previous == version && err == nil {
				version, err = c.version, apply(c.writes)
			}
		}
		return err
	}
	opt.Dir = "restored"
	snapshot, err := folder.OpenSnapshot(fs, path)
	if err == nil {
		err = snapshot.Restore(t.Context(), opt.Dir, nil, func() error { return Replay(opt, source) })
	}
	if err != nil {
		t.Fatal(err)
	}

	rowsOf := func(s *Store) []kv.KeyValue {
		rows, _, err := begin(t, s).Range(kv.Range{End: []byte("z")}, kv.RangeOptions{}).Wait()
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	if got, want := rowsOf(mustOpen(t, opt)), rowsOf(s); !reflect.DeepEqual(got, want) {
		t.Errorf("the restored store's %d rows differ from the original's %d", len(got), len(want))
	}
	if err := snapshot.Verify(t.Context(), nil); err != nil {
		t.Errorf("the replay has changed the snapshot: %v", err)
	}
}
