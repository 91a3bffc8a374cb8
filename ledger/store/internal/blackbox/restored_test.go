package blackbox

import (
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestRestoreFailsTheAuditUntilLive(t *testing.T) {
	t.Parallel()
	engine, prefix := testengine.Open(t)
	s := storetest.Open(t, engine, store.Options{Prefix: prefix})
	if err := store.MarkRestored(t.Context(), engine, prefix, "a commit is gone"); err != nil {
		t.Fatal(err)
	}
	if report, err := s.Auditor().Audit(t.Context(), nil); err != nil || report.OK() {
		t.Errorf("the audit does not report the restore: %v", err)
	}
	if wasStandby, err := s.Cluster.GoLive(t.Context()); err != nil || !wasStandby {
		t.Errorf("going live: %t, %v", wasStandby, err)
	}
	s.Audit()
}

// A database can be restored under a running node. Its very next transaction must know.
func TestSpendingWaitsAfterEachRestore(t *testing.T) {
	t.Parallel()
	engine, prefix := testengine.Open(t)
	s := storetest.Open(t, engine, store.Options{Prefix: prefix})
	send := func(needsLive bool) error {
		c := ledger.Command{Op: ledger.OpCreate, Budget: ledger.BudgetID{Tenant: "t", Key: "b"}, Currency: "USD", NeedsLive: needsLive}
		replies, err := s.Store.Apply(t.Context(), nil, []*ledger.Command{new(c.Normalize())})
		if err != nil {
			t.Fatal(err)
		}
		return replies[0].Err
	}

	for _, restore := range []string{"the first restore", "the second restore"} {
		if err := send(true); err != nil {
			t.Errorf("before %s: %v", restore, err)
		}
		if err := store.MarkRestored(t.Context(), engine, prefix, restore); err != nil {
			t.Fatal(err)
		}

		if err := send(true); !errors.Is(err, &ledger.Rejection{Code: ledger.Unavailable}) {
			t.Errorf("after %s: %v, want UNAVAILABLE", restore, err)
		}
		if err := send(false); err != nil {
			t.Errorf("a resent command after %s: %v", restore, err)
		}
		if _, err := s.Cluster.GoLive(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLostRaiseOfTheFormatIsRepeated(t *testing.T) {
	t.Parallel()
	engine, prefix := testengine.Open(t)
	storetest.Open(t, engine, store.Options{Prefix: prefix, MaxFormat: schema.OldestFormat})
	s := storetest.Open(t, engine, store.Options{Prefix: prefix})
	s.DB().ObserveFormat(schema.MaxFormat) // from a commit that is lost

	if _, err := s.Cluster.RaiseFormat(t.Context()); err != nil {
		t.Fatal(err)
	}
	if info, err := s.Cluster.Info(t.Context()); err != nil || info.Format != schema.MaxFormat {
		t.Errorf("the stored format is %d, %v", info.Format, err)
	}
}
