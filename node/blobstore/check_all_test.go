package blobstore

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A restored store cuts its files at other entries, so only the first of the superseded files begins where a new one does.
func TestAllSupersededFilesAreNamed(t *testing.T) {
	f, err := New(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	_, b := archived(t, f)

	restored, err := New(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	base := storetest.New(t)
	s := base.OpenPeer(base.Engine, store.Options{Archive: restored})
	s.Must(storetest.Create("spring", 3, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100_000))
	s.Must(storetest.Reserve("spring", "o", 100), storetest.On(ledger.OpCommit, "o", "", 0))
	s.Clock.Advance(time.Hour)
	s.ArchiveBudget("spring", 30*time.Minute)

	again, err := restored.Open(t.Context(), b.memory.List()[0])
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()

	later := *again.Header()
	later.Incarnation++
	if _, err := f.Write(t.Context(), later.Name(), given{File: headed{again, &later}}); err != nil {
		t.Fatal(err)
	}

	results, err := f.CheckAll(t.Context(), func(string) {})
	if err != nil {
		t.Fatal(err)
	}

	var named []string
	for _, r := range results {
		if r.Fault == nil {
			continue
		}
		if !strings.Contains(r.Fault.Error(), "move the older file out of the archive") {
			t.Errorf("%s has the fault %q, want the advice to move it", r.Name, r.Fault)
		}
		named = append(named, r.Name)
	}
	if want := b.memory.List(); !slices.Equal(named, want) {
		t.Errorf("the check names %q, want %q", named, want)
	}
}
