package pgkv

import (
	"context"
	"crypto/rand"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
)

// newOptions names a store that does not exist yet, and drops it after the test.
func newOptions(t *testing.T) Options {
	t.Helper()
	opt := Options{URL: os.Getenv("COFFER_TEST_POSTGRES"), Name: "test/" + rand.Text()}
	if opt.URL == "" {
		t.Skip("COFFER_TEST_POSTGRES names no server")
	}
	t.Cleanup(func() { execute(t, opt, `DROP SCHEMA IF EXISTS "coffer_`+opt.Name+`" CASCADE`) })
	return opt
}

// execute runs statements in the store's schema, as an administrator would.
func execute(t *testing.T, opt Options, statements ...string) {
	t.Helper()
	pool, err := newPool(opt.URL, 1, false)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	admin := &Store{pool: pool, schema: `"coffer_` + opt.Name + `"`}
	for _, sql := range statements {
		if _, err := admin.query(context.Background(), sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
}

func open(t *testing.T, opt Options) *Store {
	t.Helper()
	s, err := Open(t.Context(), opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	s.now = func() time.Time { return time.Time{} } // so that a busy machine cannot make a transaction too old
	return s
}

func TestConformance(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	opt.Connections = 40 // some cases leave their transactions open
	var elapsed atomic.Int64
	reopen := func(*testing.T) kv.Store {
		s := open(t, opt)
		s.now = func() time.Time { return time.Unix(0, elapsed.Load()) }
		return s
	}
	s := reopen(t)
	kvtest.Run(t, func(t *testing.T) kvtest.Harness {
		if _, err := s.Begin(t.Context()); err != nil { // the last case closed it
			s = reopen(t)
		}
		return kvtest.Harness{
			Store: s, Prefix: []byte(rand.Text() + "/"), Reopen: reopen,
			Advance: func(d time.Duration) { elapsed.Add(int64(d)) },
		}
	})
}
