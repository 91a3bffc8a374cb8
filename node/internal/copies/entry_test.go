package copies

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/blobstore"
)

var bucket = ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant, Key: "spring"}}

func TestCopiesOfAnEntry(t *testing.T) {
	t.Parallel()
	for _, k := range []struct {
		name, code string
		keeps      check[ledger.Entry]
		omits      []omission
	}{
		{"the stored block", "ledger/store/schema/codec_block.go and codec_raw.go", roundTrip(stored), nil},
		{"the digest", "Entry.Digest, unless consumers of earlier releases must compute it", oneWay(digest), []omission{
			{"CodeID Actor Resent", nil, "consumers built for release 0.2.0 compute the digest without them"},
		}},
		{"the archive's columns", "node/blobstore/line.go", oneWay(columnsIn(t)), []omission{
			{"After EventSeq", nil, "they are running totals of other columns"},
			{"Resent", nil, "only the consumers of events need it"},
			{"RefersTo Peer", nil, "only the audit follows them, and it reads the stored block in the same file"},
		}},
	} {
		lost, err := k.keeps.lost(func(string) bool { return false }, func(*ledger.Entry) {})
		if err != nil {
			t.Fatalf("%s: %v", k.name, err)
		}
		for _, o := range k.omits {
			for field := range strings.FieldsSeq(o.fields) {
				before := len(lost)
				lost = slices.DeleteFunc(lost, func(path string) bool { return within(path, field) })
				if len(lost) == before {
					t.Errorf("%s keeps %s, or there is no such field; remove it from the omission %q", k.name, field, o.reason)
				}
			}
		}
		if len(lost) > 0 {
			t.Errorf("%s loses %v. Copy each field in %s, or add it to this test's omissions with the reason.", k.name, lost, k.code)
		}
	}
}

func stored(e *ledger.Entry) (*ledger.Entry, error) {
	var w schema.BlockWriter
	w.Add(e)
	var keys schema.Keys
	b, err := keys.DecodeBlock(keys.Block(bucket, e.Seq), w.Seal([32]byte{}, time.UnixMilli(1), "node"))
	if err != nil {
		return nil, err
	}
	return &b.Entries[0], nil
}

func digest(e *ledger.Entry) (string, error) { return e.Digest(bucket), nil }

// columnsIn returns a function that archives an entry and returns the file's public columns, as another tool sees them.
func columnsIn(t *testing.T) func(*ledger.Entry) (string, error) {
	return func(e *ledger.Entry) (string, error) {
		dir := t.TempDir()
		f, err := blobstore.New(dir, nil)
		if err != nil {
			return "", err
		}
		if _, err := f.Write(t.Context(), "file", oneEntry{e}); err != nil {
			return "", err
		}
		rows, err := parquet.ReadFile[any](filepath.Join(dir, "file.parquet"))
		if err != nil {
			return "", err
		}
		columns := rows[0].(map[string]any)
		maps.DeleteFunc(columns, func(name string, _ any) bool { return strings.HasPrefix(name, "stored_") })
		return fmt.Sprint(columns), nil
	}
}

// oneEntry is the content of an archive file with one entry.
type oneEntry struct{ *ledger.Entry }

func (s oneEntry) Header() *archive.Header {
	return &archive.Header{Budget: bucket.Budget, Cuts: []archive.Cut{{From: s.Seq, To: s.Seq}}}
}

func (s oneEntry) Blocks(context.Context) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		yield(&archive.Block{Block: &ledger.Block{Bucket: bucket, First: s.Seq, Entries: []ledger.Entry{*s.Entry}}}, nil)
	}
}

func (oneEntry) Orders(context.Context) iter.Seq2[*archive.Order, error] {
	return func(func(*archive.Order, error) bool) {}
}
