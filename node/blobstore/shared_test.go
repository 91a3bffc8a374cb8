package blobstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// manyWallets is a shared file whose wallets have one block of two entries each.
type manyWallets uint64

func nthWallet(i uint64) ledger.BucketID {
	return ledger.BucketID{Budget: storetest.Budget(fmt.Sprintf("w-%07d", i))}
}

func (n manyWallets) Header() *archive.Header {
	return &archive.Header{Budget: nthWallet(0).Budget, Shared: &archive.Shared{Wallets: uint64(n), Entries: 2 * uint64(n)}}
}

func (n manyWallets) Blocks(context.Context) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		for i := range uint64(n) {
			key := new(schema.Keys).Block(nthWallet(i), 1)
			value := sha256.Sum256(key) // which does not compress
			b := &ledger.Block{Bucket: nthWallet(i), First: 1, Entries: make([]ledger.Entry, 2)}
			if !yield(&archive.Block{Row: archive.Row{Key: key, Value: value[:]}, Block: b}, nil) {
				return
			}
		}
	}
}

func (manyWallets) Orders(context.Context) iter.Seq2[*archive.Order, error] {
	return func(func(*archive.Order, error) bool) {}
}

// meteredSource counts the bytes that are read.
type meteredSource struct {
	source
	bytes int64
}

func (m *meteredSource) ReadAt(p []byte, off int64) (int, error) {
	m.bytes += int64(len(p))
	return m.source.ReadAt(p, off)
}

func TestOneWalletOfASharedFile(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const wallets = manyWallets(30_000)
	location, name := &Files{localDir(t.TempDir())}, wallets.Header().Name()
	if _, err := location.Write(t.Context(), name, wallets); err != nil {
		t.Fatal(err)
	}
	src, size, err := location.get(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	meter := &meteredSource{source: src}
	r, err := open(meter, size, bufferFor(name))
	if err != nil {
		t.Fatal(err)
	}

	expectBlocks := func(wallet uint64, want int) {
		got := 0
		for b, err := range schema.ArchivedBlocks(t.Context(), r, nthWallet(wallet), 0) {
			if err != nil || [32]byte(b.Value) != sha256.Sum256(new(schema.Keys).Block(nthWallet(wallet), 1)) {
				t.Fatalf("wallet %d has the block %v, %v", wallet, b, err)
			}
			got++
		}
		if got != want {
			t.Fatalf("wallet %d has %d blocks, want %d", wallet, got, want)
		}
	}
	expectBlocks(15_000, 1)
	if meter.bytes > size/4 {
		t.Errorf("one wallet takes %d of %d bytes", meter.bytes, size)
	}
	for i := range uint64(wallets) {
		expectBlocks(i, 1)
	}
	expectBlocks(uint64(wallets), 0)
}
