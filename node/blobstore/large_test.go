package blobstore

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// large is a file with many blocks of two buckets, and many orders.
type large struct {
	header   archive.Header
	perBlock int
	orders   int
}

func (l *large) Header() *archive.Header { return &l.header }

func (l *large) Blocks(context.Context) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		var keys schema.Keys
		for _, c := range l.header.Cuts {
			id := ledger.BucketID{Budget: l.header.Budget, Index: c.Bucket}
			for first := c.From; first <= c.To; first += uint64(l.perBlock) {
				var w schema.BlockWriter
				for i := range l.perBlock {
					w.Add(&ledger.Entry{Seq: first + uint64(i), Type: ledger.EntryNote, Cause: fmt.Sprintf("%0128d", first+uint64(i)), Correlation: strings.Repeat("x", 128)})
				}
				row := archive.Row{Key: keys.Block(id, first), Value: w.Seal([32]byte{}, time.UnixMilli(1), "n")}
				b, err := keys.ReadBlock(row.Key, row.Value)
				if !yield(&archive.Block{Row: row, Block: b}, err) {
					return
				}
			}
		}
	}
}

func (l *large) Orders(context.Context) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		var keys schema.Keys
		ids := make([]int, l.orders)
		for i := range ids {
			ids[i] = i
		}
		slices.SortFunc(ids, func(a, b int) int { return bytes.Compare(keys.Reservation(numbered(a)), keys.Reservation(numbered(b))) })
		for _, i := range ids {
			res := &ledger.Reservation{
				Key:      numbered(i),
				Attempts: []ledger.Attempt{{Number: 1, State: ledger.StateVoid, Correlation: strings.Repeat("y", 128)}, {Number: 2, State: ledger.StateVoid}},
			}
			o := &archive.Order{Row: archive.Row{Key: keys.Reservation(res.Key), Value: schema.AppendReservation(nil, res)}, Reservation: res}
			o.More = []archive.Row{{Key: []byte{1}, Value: bytes.Repeat([]byte{byte(i)}, 20<<10)}}
			if !yield(o, nil) {
				return
			}
		}
	}
}

func numbered(order int) ledger.OrderKey {
	return ledger.OrderKey{Tenant: "t", Order: fmt.Sprintf("o-%05d", order), Benefit: "b"}
}

type inMemory struct{ *bytes.Reader }

func (inMemory) Close() error { return nil }

// Lookups by row number and by page index also work across many row groups.
func TestLargeFile(t *testing.T) {
	long.Test(t)
	l := &large{perBlock: 200, orders: 2500}
	l.header.Budget = ledger.BudgetID{Tenant: "t", Key: "b"}
	l.header.Cuts = []archive.Cut{{Bucket: 0, From: 1, To: 40_000}, {Bucket: 7, From: 201, To: 30_200}}
	var out bytes.Buffer
	if err := write(t.Context(), &out, l); err != nil {
		t.Fatal(err)
	}
	r, err := open(inMemory{bytes.NewReader(out.Bytes())}, int64(out.Len()), readBytes)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(r.file.RowGroups()); n < 4 {
		t.Errorf("%d groups are too few for this test", n)
	}
	var keys schema.Keys
	for _, at := range []struct {
		bucket uint16
		entry  uint64
		first  uint64 // first entry of the block
		blocks int
	}{{0, 1, 1, 200}, {0, 200, 1, 200}, {0, 201, 201, 199}, {0, 33_333, 33_201, 34}, {0, 40_000, 39_801, 1}, {7, 201, 201, 150}, {7, 30_200, 30_001, 1}} {
		blocks := all(t, r.Blocks(t.Context(), at.bucket, at.entry), func(b *archive.Block) string { return string(b.Key) })
		want := string(keys.Block(ledger.BucketID{Budget: l.header.Budget, Index: at.bucket}, at.first))
		if len(blocks) != at.blocks || blocks[0] != want {
			t.Errorf("from entry %d of bucket %d on there are %d blocks, want %d", at.entry, at.bucket, len(blocks), at.blocks)
		}
	}
	for _, i := range []int{0, 1, 1023, 1024, 2499} {
		key := keys.Reservation(numbered(i))
		got := all(t, r.Orders(t.Context(), key), func(o *archive.Order) string { return string(o.Key) + string(o.More[0].Value[:1]) })
		if len(got) != 1 || got[0] != string(key)+string([]byte{byte(i)}) {
			t.Errorf("order %d is found %d times", i, len(got))
		}
	}
	if err := write(t.Context(), &out, &large{header: archive.Header{Cuts: []archive.Cut{{From: 1, To: 300}}}, perBlock: 200}); err == nil {
		t.Error("a file was written whose blocks do not end where its header says")
	}
}
