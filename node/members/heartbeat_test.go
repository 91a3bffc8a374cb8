package members

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// lateTable calls meanwhile before it acknowledges a heartbeat.
type lateTable struct {
	*cluster.Cluster
	meanwhile func()
}

func (l lateTable) HeartbeatAndRead(ctx context.Context, m schema.Member) (schema.Member, *cluster.Roster, error) {
	defer l.meanwhile()
	return l.Cluster.HeartbeatAndRead(ctx, m)
}

func TestSlowHeartbeatBringsNoOldRoster(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		st := storetest.Open(t, testengine.Embedded(t, vfs.NewMem(), nil), store.Options{})
		peerBeats := func(beat uint64) {
			if _, err := st.Cluster.Heartbeat(t.Context(), schema.Member{Node: "n2", Run: 2, Beat: beat}, schema.Member{}); err != nil {
				t.Error(err)
			}
		}
		table := lateTable{st.Cluster, func() {
			peerBeats(2)
			time.Sleep(DefaultConfig().Interval * 3 / 2)
		}}
		m, err := New(DefaultConfig(), "n1", table, nil, func() (int, uint64) { return 0, 0 }, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}

		peerBeats(1)
		if err := m.tick(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := m.Nodes()[1].Beat; got != 2 {
			t.Errorf("the peer is at beat %d, want 2", got)
		}
	})
}

func TestCorruptPeerStopsNoHeartbeat(t *testing.T) {
	st := storetest.Open(t, testengine.Embedded(t, vfs.NewMem(), nil), store.Options{})
	st.Set(st.Keys.Member(schema.MemberRows, "n2"), []byte{0xff})

	stored, roster, err := st.Cluster.HeartbeatAndRead(t.Context(), schema.Member{Node: "n1", Run: 1, Beat: 7})
	if err != nil {
		t.Fatal(err)
	}
	if stored.Beat != 7 || roster != nil {
		t.Errorf("got beat %d and the roster %v, want 7 and none", stored.Beat, roster)
	}
}
