//go:build long

package storage

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
)

func TestAwaitCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, last := range []error{nil, fdbkv.ErrLocked, fdbkv.ErrClusterFile} {
			answers := []error{fdbkv.ErrUnreachable, fdbkv.ErrUnavailable, last}
			waits := 0

			_, err := awaitCluster(t.Context(), func() (kv.Store, error) { return nil, answers[waits] }, func(error) { waits++ })
			if !errors.Is(err, last) || waits != 2 {
				t.Errorf("got %v after %d waits, want %v after 2", err, waits, last)
			}
		}

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		_, err := awaitCluster(ctx, func() (kv.Store, error) { return nil, fdbkv.ErrUnreachable }, func(error) { stop() })
		if !errors.Is(err, context.Canceled) {
			t.Errorf("after a signal: %v", err)
		}
	})
}
