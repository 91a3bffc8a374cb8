package blobstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// teeFiles also writes to an in-memory archive, which provides the expected content.
type teeFiles struct {
	*Files
	memory storetest.Files
}

func (b *teeFiles) Write(ctx context.Context, name string, content archive.Source) (archive.Sealed, error) {
	if _, err := b.memory.Write(ctx, name, content); err != nil {
		return archive.Sealed{}, err
	}
	return b.Files.Write(ctx, name, content)
}

// archived returns a store that has mostly been archived to two files.
func archived(t *testing.T, to *Files) (*storetest.Store, *teeFiles) {
	t.Helper()
	b := &teeFiles{Files: to}
	base := storetest.New(t)
	s := base.OpenPeer(base.Engine, store.Options{Archive: b})
	s.Must(storetest.Create("spring", 3, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100_000))
	for file := range 2 {
		for i := range 20 {
			o := fmt.Sprintf("o-%d-%d", file, i)
			r := storetest.Reserve("spring", o, 100)
			r.Attributes = []ledger.Attribute{{Name: "campaign", Value: []string{"summer", "winter"}[i%2]}, {Name: "customer", Value: o}}
			r.By.Person = "ana"
			s.Must(r)
			if i%4 == 0 {
				s.Must(storetest.On(ledger.OpRelease, o, "", 0))
				continue
			}
			s.Must(storetest.On(ledger.OpCommit, o, "", 0), storetest.On(ledger.OpReverse, o, "r", int64(i)))
			s.Clock.Advance(time.Second)
		}
		s.Clock.Advance(time.Hour)
		s.ArchiveBudget("spring", 30*time.Minute)
	}
	return s, b
}

// all collects an iterator's values as strings, since each is valid only until the next.
func all[T any](t *testing.T, from iter.Seq2[*T, error], text func(*T) string) (out []string) {
	t.Helper()
	for v, err := range from {
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, text(v))
	}
	return out
}

func blockText(b *archive.Block) string { return fmt.Sprintf("%x=%x", b.Key, b.Value) }

func orderText(o *archive.Order) string { return fmt.Sprintf("%x=%x %x", o.Key, o.Value, o.More) }

// places runs a test on a directory, on a fake S3 server, and on a real server if one is configured.
func places(t *testing.T, test func(t *testing.T, f *Files)) {
	for name, location := range map[string]func(t *testing.T) (string, func(string) string){
		"folder": func(t *testing.T) (string, func(string) string) {
			return filepath.Join(t.TempDir(), "archive"), os.Getenv
		},
		"bucket": func(t *testing.T) (string, func(string) string) { return "s3://ledger/some/prefix", newS3(t, true) },
		"server": func(t *testing.T) (string, func(string) string) {
			bucket := os.Getenv("COFFER_TEST_S3_BUCKET")
			if bucket == "" {
				t.Skip("COFFER_TEST_S3_BUCKET names no bucket of a server")
			}
			return "s3://" + bucket + "/" + time.Now().Format("20060102T150405.000000000"), os.Getenv
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, err := New(location(t))
			if err != nil {
				t.Fatal(err)
			}
			test(t, f)
		})
	}
}

// An order that changed while its file was written is in two files, but is reported once, in its latest state.
func TestOrderInTwoFiles(t *testing.T) {
	f, err := New(t.TempDir(), os.Getenv)
	if err != nil {
		t.Fatal(err)
	}
	base := storetest.New(t)
	s := base.OpenPeer(base.Engine, store.Options{Archive: f})
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1000), storetest.Reserve("spring", "o", 100), storetest.On(ledger.OpCommit, "o", "", 0))
	s.Clock.Advance(time.Hour)
	a, before, atOnce := s.Archiver(), s.Now().Add(-time.Minute), func(context.Context, int) error { return nil }
	err = a.Trim(t.Context(), before, archiver.Followers{})
	p, planned := a.Plan(t.Context(), storetest.Budget("spring"), before, true)
	if err = errors.Join(err, planned); err != nil {
		t.Fatal(err)
	}
	file, err := a.Start(t.Context(), p)
	if err == nil {
		err = a.Write(t.Context(), file, atOnce)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Must(storetest.On(ledger.OpReverse, "o", "r", 30), ledger.Checkpoint(file.Budget, file.Number, file.Name(), file.Digest))
	if err := errors.Join(a.Cut(t.Context(), file), a.Clear(t.Context(), file, atOnce)); err != nil {
		t.Fatal(err)
	}
	s.Clock.Advance(time.Hour)
	s.ArchiveBudget("spring", time.Minute)
	ex, err := f.Explain(t.Context(), "t1", "o")
	if err != nil || len(ex.Reservations) != 1 || ex.Reservations[0].Attempts[0].Leg.Reversed != 30 || len(ex.Timeline) != 3 {
		t.Errorf("%+v, %v", ex, err)
	}
	seen, err := f.CheckAll(t.Context(), func(string) {})
	if err != nil || len(seen) != 2 || seen[0].Orders+seen[1].Orders != 2 || seen[0].Fault != nil || seen[1].Fault != nil {
		t.Errorf("%+v, %v", seen, err)
	}
}

// Rows read back byte for byte, from any entry and for any order, and the store works with them.
func TestFiles(t *testing.T) {
	places(t, func(t *testing.T, f *Files) {
		s, b := archived(t, f)
		s.Audit() // the audit reads all files
		names, err := f.list(t.Context())
		if want := b.memory.List(); err != nil || len(names) != 2 || !slices.Equal(names, want) {
			t.Fatalf("files are %q, %v, want %q", names, err, want)
		}
		for _, name := range names {
			got, err := f.Open(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			want, err := b.memory.Open(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			h := want.Header()
			if !got.Header().Equal(h) {
				t.Errorf("header is %+v, want %+v", got.Header(), h)
			}
			for _, c := range h.Cuts {
				for e := c.From; e <= c.To; e++ {
					if g, w := all(t, got.Blocks(t.Context(), c.Bucket, e), blockText), all(t, want.Blocks(t.Context(), c.Bucket, e), blockText); !slices.Equal(g, w) {
						t.Errorf("from entry %d of bucket %d on there are %d blocks, want %d", e, c.Bucket, len(g), len(w))
					}
				}
			}
			var keys schema.Keys
			for _, order := range []string{"o-0-0", "o-0-7", "o-1-19", "o", "none"} {
				prefix := keys.OrderPrefix("t1", order)
				if g, w := all(t, got.Orders(t.Context(), prefix), orderText), all(t, want.Orders(t.Context(), prefix), orderText); !slices.Equal(g, w) {
					t.Errorf("of order %s there is %q, want %q", order, g, w)
				}
			}
			if g, w := all(t, got.Orders(t.Context(), nil), orderText), all(t, want.Orders(t.Context(), nil), orderText); len(w) != 20 || !slices.Equal(g, w) {
				t.Errorf("there are %d orders, want %d", len(g), len(w))
			}
			if err := got.Close(); err != nil {
				t.Error(err)
			}
			sealed, err := f.Sum(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			checked, err := f.Check(t.Context(), name, sealed.Digest)
			if err != nil || checked.Orders != 20 || checked.Entries != int64(h.Entries()) || checked.Sealed != sealed {
				t.Errorf("%+v, %v", checked, err)
			}
		}
		if _, err := f.Open(t.Context(), "none"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a file that is not there: %v", err)
		}
		if _, err := f.Sum(t.Context(), "none"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a file that is not there: %v", err)
		}
	})
}

// given replays a file as a source. change may alter the column values.
type given struct {
	archive.File
	change func(*ledger.Block)
	orders int // number of orders to omit
}

func (g given) Blocks(ctx context.Context) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		var keys schema.Keys
		for _, c := range g.Header().Cuts {
			for b, err := range g.File.Blocks(ctx, c.Bucket, c.From) {
				if err == nil {
					b.Block, err = keys.DecodeBlock(b.Key, b.Value)
				}
				if err == nil && g.change != nil {
					g.change(b.Block)
				}
				if !yield(b, err) {
					return
				}
			}
		}
	}
}

func (g given) Orders(ctx context.Context) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		var keys schema.Keys
		n := 0
		for o, err := range g.File.Orders(ctx, nil) {
			if n++; n <= g.orders {
				continue
			}
			if err == nil {
				o.Reservation, err = keys.DecodeReservationRow(struct{ Key, Value []byte }(o.Row))
			}
			if err == nil {
				o.Anonymized, err = schema.Anonymized(o, nil) // as the archiver does
			}
			if !yield(o, err) {
				return
			}
		}
	}
}

// A file is write-once: rewriting the same content is harmless, and different content is rejected.
func TestWrittenOnce(t *testing.T) {
	places(t, func(t *testing.T, f *Files) {
		_, b := archived(t, f)
		name := b.memory.List()[0]
		from, err := f.Open(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		defer from.Close()
		prev, err := f.Sum(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := f.Write(t.Context(), name, given{File: from}); err != nil || again != prev {
			t.Errorf("the same content is %+v, %v, and was %+v", again, err, prev)
		}
		if _, err := f.Write(t.Context(), name, given{File: from, orders: 1}); !errors.Is(err, fs.ErrExist) {
			t.Errorf("other content under the same name: %v", err)
		}
		if now, err := f.Sum(t.Context(), name); err != nil || now != prev {
			t.Errorf("the file is %+v, %v, and was %+v", now, err, prev)
		}
	})
}

// A changed byte is detected anywhere. Columns that disagree with the blocks are detected even without a digest.
func TestChangedFiles(t *testing.T) {
	dir := t.TempDir()
	f, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, b := archived(t, f)
	name := b.memory.List()[0]
	sealed, err := f.Sum(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, filepath.FromSlash(name)+extension)
	prev, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for at := 0; at < len(prev); at += 1 + len(prev)/100 {
		changed := bytes.Clone(prev)
		changed[at] ^= 1
		if err := os.WriteFile(path, changed, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Check(t.Context(), name, sealed.Digest); !errors.Is(err, ErrChanged) {
			t.Errorf("byte %d was changed: %v", at, err)
		}
	}
	if err := os.WriteFile(path, prev, 0o600); err != nil {
		t.Fatal(err)
	}
	from, err := f.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	_, err = f.Write(t.Context(), "forged", given{File: from, change: func(b *ledger.Block) {
		if b.First == 3 {
			b.Entries[0].Delta.Committed++
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Check(t.Context(), "forged", [32]byte{}); !errors.Is(err, ErrChanged) || !strings.Contains(err.Error(), "the columns of row") {
		t.Errorf("an amount was changed in its column: %v", err)
	}
}

// A server that ignores If-None-Match is rejected.
func TestServerThatReplaces(t *testing.T) {
	f, err := New("s3://ledger", newS3(t, false))
	if err != nil {
		t.Fatal(err)
	}
	if err := f.backend.(*bucket).checkNoOverwrite(t.Context()); !errors.Is(err, errOverwrites) {
		t.Errorf("it was taken: %v", err)
	}
}

// The files of an archive verify against each other, and an order can be found without a store.
func TestTogether(t *testing.T) {
	dir := t.TempDir()
	f, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, b := archived(t, f)
	names := b.memory.List()
	check := func(want ...string) {
		t.Helper()
		all, err := f.CheckAll(t.Context(), func(string) {})
		if err != nil || len(all) != len(want) {
			t.Fatalf("%d files, %v", len(all), err)
		}
		for i, w := range want {
			if got := all[i].Fault; w == "" && got != nil || w != "" && (got == nil || !strings.Contains(got.Error(), w)) {
				t.Errorf("%s: %v, want %q", all[i].Name, got, w)
			}
		}
	}
	check("", "")

	want, err := s.Explain(t.Context(), "t1", "o-1-7", "")
	if err != nil {
		t.Fatal(err)
	}
	got, err := f.Explain(t.Context(), "t1", "o-1-7")
	if err != nil || len(got.Timeline) != 3 || !reflect.DeepEqual(got, want) {
		t.Errorf("%v\n%+v, want\n%+v", err, got, want)
	}
	if _, err := f.Explain(t.Context(), "t1", "o-1"); !errors.Is(err, ErrNoOrder) {
		t.Errorf("an order that is not there: %v", err)
	}

	first, err := f.Open(t.Context(), names[0])
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if err := os.Remove(filepath.Join(dir, filepath.FromSlash(names[0])+extension)); err != nil {
		t.Fatal(err)
	}
	check("the file with the preceding entry is missing")
	if _, err := f.Write(t.Context(), names[0], given{File: first, orders: 1}); err != nil {
		t.Fatal(err)
	}
	check("but the ledger records", "")
	later := *first.Header()
	later.Incarnation++ // as written by a store restored from before the archiving
	if _, err := f.Write(t.Context(), later.Name(), given{File: headed{first, &later}}); err != nil {
		t.Fatal(err)
	}
	check("but the ledger records", "", "")
	if err := os.Remove(filepath.Join(dir, filepath.FromSlash(names[0])+extension)); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(t.Context(), names[0], given{File: first}); err != nil {
		t.Fatal(err)
	}
	check("overlaps t1/spring/00000001-2 because", "", "")
}

// headed is a file with a different header.
type headed struct {
	archive.File
	header *archive.Header
}

func (h headed) Header() *archive.Header { return h.header }

func TestNew(t *testing.T) {
	env := func(set map[string]string) func(string) string { return func(name string) string { return set[name] } }
	for location, want := range map[string]string{
		"": "has no location", "gs://b": "has no location", "s3:///x": "the bucket name is missing", "s3://b/x": "AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY is not set",
	} {
		if _, err := New(location, env(nil)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", location, err, want)
		}
	}
	set := map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "hush", "AWS_ENDPOINT_URL": "ftp://x"}
	if _, err := New("s3://b", env(set)); err == nil || !strings.Contains(err.Error(), "AWS_ENDPOINT_URL is") || strings.Contains(err.Error(), "hush") {
		t.Errorf("%v", err)
	}
}
