package blobstore

import (
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/coffer-ledger/coffer/ledger"
)

// earlierLine is the row that releases up to 0.3.0 read and write.
type earlierLine struct {
	columns
	rawRow
}

func TestAddedColumns(t *testing.T) {
	dir := t.TempDir()
	f, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, b := archived(t, f)
	r, err := f.open(t.Context(), b.memory.List()[0])
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()

	var want, got []earlierLine
	actors := 0
	for l, err := range lines[line](t.Context(), r, 0, r.file.NumRows()) {
		if err != nil {
			t.Fatal(err)
		}
		want = append(want, earlierLine{l.columns, l.rawRow})
		if l.Actor == "ana" && l.Type == "RESERVE" {
			actors++
		}
	}
	if actors != 20 {
		t.Errorf("%d reserves name their actor, want 20", actors)
	}
	for l, err := range lines[earlierLine](t.Context(), r, 0, r.file.NumRows()) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, *l)
	}
	if !slices.EqualFunc(got, want, func(a, b earlierLine) bool { return reflect.DeepEqual(a, b) }) {
		t.Error("an earlier release reads other rows")
	}

	text, _ := r.file.Lookup(headerKey)
	if err := parquet.WriteFile(filepath.Join(dir, "earlier"+extension), want, parquet.KeyValueMetadata(headerKey, text)); err != nil {
		t.Fatal(err)
	}
	if c, err := f.Check(t.Context(), "earlier", [32]byte{}); err != nil || c.Orders != 20 {
		t.Errorf("an earlier release's file, whose blocks have actors: %d orders, %v", c.Orders, err)
	}

	for name, change := range map[string]func(*ledger.Block){
		"actor":   func(b *ledger.Block) { b.Entries[0].Actor = "ben" },
		"code_id": func(b *ledger.Block) { b.Entries[0].CodeID = "cd_1" },
	} {
		if _, err := f.Write(t.Context(), name, given{File: r, change: change}); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Check(t.Context(), name, [32]byte{}); !errors.Is(err, ErrChanged) {
			t.Errorf("the column %s was changed: %v", name, err)
		}
	}
}
