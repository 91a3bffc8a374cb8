package blackbox

import (
	"bytes"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// legacyHeartbeat writes a heartbeat as release 0.10.0 does.
func legacyHeartbeat(s *storetest.Store, node string, run uint64) {
	s.Tamper(func(tx kv.Tx) {
		tx.Set(s.Keys.Member(schema.MemberRows, node), schema.EncodeMember(&schema.Member{Run: run, Beat: 1}))
		tx.Set(s.Keys.Member(schema.MemberFormat, node), schema.EncodeNodeFormat(schema.NodeFormat{Run: run, Reads: 10, Allows: 10}))
	})
}

func heartbeat(t *testing.T, s *storetest.Store, node string, run uint64) {
	t.Helper()
	if _, err := s.Cluster.Heartbeat(t.Context(), schema.Member{Node: node, Run: run, Beat: 1}, schema.Member{Run: run - 1, Beat: 1}); err != nil {
		t.Fatal(err)
	}
}

func wantMeta(t *testing.T, s *storetest.Store, name string, want ...byte) {
	t.Helper()
	if rows := s.Rows(kv.KeyRange(s.Keys.Meta(name))); len(rows) != 1 || !bytes.Equal(rows[0].Value, want) {
		t.Errorf("meta row %s is %v, want %v", name, rows, want)
	}
}

func TestFormatOfNewStore(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	wantMeta(t, s, schema.MetaFormat, 0, 0, 0, 0, 0, 0, 0, 11)
	if err := s.Cluster.Require(t.Context(), schema.Format11, "a feature"); err != nil {
		t.Error(err)
	}
}

func TestFormatIsRaisedWhenAllNodesAllowIt(t *testing.T) {
	t.Parallel()
	held := storetest.NewAtFormat(t, schema.OldestFormat)
	s := held.OpenPeer(held.Engine, store.Options{})
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	blocked := func(steps string) {
		t.Helper()
		if st, err := s.Cluster.RaiseFormat(t.Context()); err != nil || st.Format != 10 || st.Steps != steps {
			t.Fatalf("raise: %+v, %v; want format 10 and %q", st, err, steps)
		}
		r := storetest.WantCode(t, ledger.UpgradeRequired, s.Cluster.Require(t.Context(), schema.Format11, "a feature"))
		if want := "a feature requires store format 11, and the store has format 10; " + steps; !strings.HasSuffix(r.Error(), want) {
			t.Errorf("refusal is %q, want %q", r, want)
		}
		// Release 0.10.0 accepts only these bytes.
		wantMeta(t, s, schema.MetaFormat, 0, 0, 0, 0, 0, 0, 0, 10)
		wantMeta(t, s, schema.MetaIncarnation, 0, 0, 0, 0, 0, 0, 0, 1, 10)
	}
	heartbeat(t, s, "a", 1)
	legacyHeartbeat(s, "b", 1)
	legacyHeartbeat(s, "c", 1)
	blocked("upgrade these nodes: b, c")
	heartbeat(t, held, "b", 2)
	blocked("upgrade these nodes: c; remove cluster.max_format from these nodes: b")
	legacyHeartbeat(s, "a", 2) // rolled back
	heartbeat(t, s, "b", 3)
	heartbeat(t, s, "c", 2)
	blocked("upgrade these nodes: a")
	heartbeat(t, s, "a", 3)

	if st, err := held.Cluster.RaiseFormat(t.Context()); err != nil || st.Format != 10 {
		t.Fatalf("a process that holds the format raised it: %+v, %v", st, err)
	}
	s.RaiseFormat()
	wantMeta(t, s, schema.MetaFormat, 0, 0, 0, 0, 0, 0, 0, 11)
	wantMeta(t, s, schema.MetaIncarnation, 0, 0, 0, 0, 0, 0, 0, 1, 11)
	if raised, err := held.Cluster.AtLeast(t.Context(), schema.Format11); err != nil || !raised {
		t.Errorf("a running process does not see the raise: %v", err)
	}
	heartbeat(t, held, "a", 4)
	if st, err := s.Cluster.RaiseFormat(t.Context()); err != nil || st.Format != 11 || st.Steps != "" {
		t.Errorf("a node that holds the format has lowered it: %+v, %v", st, err)
	}
	s.Must(reserve("spring", "a", 10))
	if _, err := s.Cluster.SetIncarnation(t.Context(), 7); err != nil {
		t.Fatal(err)
	}
	wantMeta(t, s, schema.MetaIncarnation, 0, 0, 0, 0, 0, 0, 0, 7, 11)
	s.Audit()
}
