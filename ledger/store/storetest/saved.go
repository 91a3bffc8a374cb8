package storetest

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Saved is a store that a test has saved, so that later releases can open what they can no longer write.
//
// Its file is gzipped text. The first line is the time, and each further line is a key and its value in hexadecimal.
type Saved struct {
	// Now is the time of the store's clock.
	Now time.Time
	// Rows are all rows in order. Their keys lack the store's prefix.
	Rows []kv.KeyValue
}

// Saved returns the store's rows and time.
func (s *Store) Saved() Saved {
	s.Helper()
	saved := Saved{Now: s.Now(), Rows: s.Rows(schema.Key(s.Keys.Prefix).All())}
	for i := range saved.Rows {
		saved.Rows[i].Key = s.Keys.Relative(saved.Rows[i].Key)
	}
	return saved
}

// Write saves the store to a file.
func (s Saved) Write(path string) error {
	text := fmt.Appendln(nil, s.Now.UTC().Format(time.RFC3339Nano))
	for _, row := range s.Rows {
		text = fmt.Appendf(text, "%x %x\n", row.Key, row.Value)
	}

	var file bytes.Buffer
	zipped := gzip.NewWriter(&file)
	if _, err := zipped.Write(text); err != nil {
		return err
	}
	if err := zipped.Close(); err != nil {
		return err
	}
	return os.WriteFile(path, file.Bytes(), 0o600)
}

// ReadSaved reads a file that [Saved.Write] wrote.
func ReadSaved(t testengine.TB, path string) Saved {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	zipped, err := gzip.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(zipped)
	if err != nil {
		t.Fatal(err)
	}

	clock, rows, _ := strings.Cut(string(text), "\n")
	now, err := time.Parse(time.RFC3339Nano, clock)
	if err != nil {
		t.Fatal(err)
	}
	return Saved{Now: now, Rows: ParseRows(t, rows)}
}

// ParseRows parses lines that each have a key and its value in hexadecimal.
func ParseRows(t testengine.TB, text string) (rows []kv.KeyValue) {
	t.Helper()
	decode := func(field string) []byte {
		raw, err := hex.DecodeString(field)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}

	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		rows = append(rows, kv.KeyValue{Key: decode(key), Value: decode(value)})
	}
	return rows
}

// LoadInto writes the rows to an engine, under a prefix.
func (s Saved) LoadInto(t testengine.TB, engine kv.Store, prefix []byte) {
	t.Helper()
	_, err := kv.Transact(context.Background(), engine, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		for _, row := range s.Rows {
			tx.Set(slices.Concat(prefix, row.Key), row.Value)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// OpenSaved loads a saved store into an embedded engine, and upgrades it to the current format as a node would. Its
// clock continues from the saved time.
func OpenSaved(t testengine.TB, path string) *Store {
	t.Helper()
	s := LoadSaved(t, ReadSaved(t, path))
	s.RaiseFormat()
	return s
}

// LoadSaved is like [OpenSaved], but the store stays below the current format until the test calls RaiseFormat.
func LoadSaved(t testengine.TB, saved Saved) *Store {
	t.Helper()
	testengine.OnlyEmbedded(t, "saved rows have the stamps of that engine")

	s, prefix := &Store{}, []byte(schema.DefaultPrefix)
	engine := testengine.Embedded(t, vfs.NewMem(), &embedded.Faults{OnCommit: s.commitFault})
	saved.LoadInto(t, engine, prefix)

	clock := &Clock{}
	clock.Advance(saved.Now.Sub(Start))
	s.open(t, engine, clock, store.Options{Prefix: prefix, Migration: migrate.Options{Offline: true}})
	return s
}
