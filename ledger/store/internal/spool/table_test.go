package spool

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/archive"
)

func numbered(i int) *record {
	key := fmt.Appendf(nil, "%05d", i)
	return &record{Row: archive.Row{Key: key, Value: bytes.Repeat(key, 200)}, More: []archive.Row{{Key: key}, {Value: key}}[:i%3]}
}

// searchLargeTable returns the number of bytes that a table of 12 MB keeps in memory.
func searchLargeTable(t *testing.T, s *Files) (inMemory int) {
	t.Helper()
	rows := &table{space: &s.space}
	for i := range 12_000 {
		rows.add(numbered(i))
	}
	rows.seal()

	for prefix, want := range map[string][2]int{"": {0, 12_000}, "001": {100, 200}, "11999": {11_999, 12_000}, "00007x": {}, "2": {}} {
		next := want[0]
		err := rows.scan(t.Context(), []byte(prefix), func(r record) bool {
			if !r.Equal(numbered(next)) {
				t.Fatalf("under %q, record %s differs from record %d", prefix, r.Key, next)
			}
			next++
			return true
		})
		if err != nil || next != want[1] {
			t.Errorf("the records under %q end at %d (%v), want %d", prefix, next, err, want[1])
		}
	}

	for _, c := range rows.chunks {
		inMemory += len(c.data)
	}
	return inMemory
}

func TestLargeTableLeavesMemory(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	s := New(nil)
	defer s.Clear()

	if got := searchLargeTable(t, s); got > memoryBytes {
		t.Errorf("%d bytes are in memory, want at most %d", got, memoryBytes)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("a crash would leave %v", left)
	}
}

func TestTableWithoutTemporaryDirectory(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	s := New(nil)
	defer s.Clear()

	searchLargeTable(t, s)
	if !s.Full() {
		t.Error("the spool takes further files into memory")
	}
}
