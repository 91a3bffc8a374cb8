package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// upgrade is a format 10 store with nodes of this version. A 0.10.0 node is simulated by its heartbeat.
type upgrade struct {
	*testing.T
	store  *storetest.Store
	orders int
}

func newUpgrade(t *testing.T) *upgrade {
	t.Helper()
	return &upgrade{T: t, store: storetest.NewAtFormat(t, schema.OldestFormat)}
}

// node returns a node that shares the store, or has it to itself if kind is embeddedKind.
func (u *upgrade) node(id, kind string, maxFormat int) *Node {
	u.Helper()
	cfg := testConfig()
	cfg.NodeID, cfg.Cluster.MaxFormat = id, maxFormat
	cfg.Cluster.Heartbeat, cfg.Cluster.DeadAfter = 10*time.Millisecond, time.Minute
	if kind != embeddedKind {
		cfg.Cluster.Advertise = advertiseAuto
	}
	n, err := New(cfg, Deps{
		OpenStore: func(context.Context) (kv.Store, error) { return unclosable{u.store.Engine}, nil },
		Prefix:    u.store.Keys.Prefix, StoreKind: kind, Log: zerolog.Nop(),
	})
	if err != nil {
		u.Fatal(err)
	}
	return n
}

func (u *upgrade) start(id string, maxFormat int) *running {
	return start(u.T, u.node(id, "shared", maxFormat), nil)
}

func (u *upgrade) stop(r *running) {
	u.Helper()
	r.stop()
	if err := r.ended(u.T); err != nil {
		u.Fatal(err)
	}
}

const legacyRun = 41

func (u *upgrade) startLegacy(id string) {
	u.store.Tamper(func(tx kv.Tx) {
		tx.Set(u.store.Keys.Member(schema.MemberRows, id), schema.EncodeMember(&schema.Member{Run: legacyRun, Beat: 1, Sees: []string{id}}))
		tx.Set(u.store.Keys.Member(schema.MemberFormat, id), schema.EncodeNodeFormat(schema.NodeFormat{Run: legacyRun, Reads: 10, Allows: 10}))
	})
}

func (u *upgrade) stopLegacy(id string) {
	u.store.Tamper(func(tx kv.Tx) { tx.Clear(u.store.Keys.Member(schema.MemberRows, id)) })
}

// expect waits for a node to report a format, and places an order through it.
func (u *upgrade) expect(r *running, format uint32, steps string) {
	u.Helper()
	c := client.New(r.url, client.WithAttemptTimeout(waitTimeout))
	defer c.Close()
	until(u.T, fmt.Sprintf("format %d and steps %q", format, steps), func() bool {
		st, err := c.GetCluster(u.Context())
		return err == nil && st.GetFormat() == format && st.GetFormatSteps() == steps
	})
	fund(u.T, c, 2)
	u.orders++
	if err := reserve(u.Context(), c, fmt.Sprint("o", u.orders), time.Hour); err != nil {
		u.Fatal(err)
	}
	err := u.store.Cluster.Require(u.Context(), schema.Format11, "a feature")
	if refused := errors.Is(err, &ledger.Rejection{Code: ledger.UpgradeRequired}); refused != (format < 11) || (!refused && err != nil) {
		u.Fatalf("a new feature at format %d: %v", format, err)
	}
}

func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	u := newUpgrade(t)
	u.startLegacy("n2")
	u.startLegacy("n3")
	n1 := u.start("n1", 0)
	u.expect(n1, 10, "upgrade these nodes: n2, n3")

	u.stopLegacy("n2")
	n2 := u.start("n2", 0)
	u.expect(n2, 10, "upgrade these nodes: n3")
	c := client.New(n1.url, client.WithAttemptTimeout(waitTimeout))
	defer c.Close()
	until(t, "the status to give each node's format", func() bool {
		st, _ := c.GetCluster(t.Context())
		var formats string
		for _, n := range st.GetNodes() {
			formats += fmt.Sprintf("%s:%d ", n.GetNodeId(), n.GetFormat())
		}
		return formats == "n1:11 n2:11 n3:10 "
	})

	u.stop(n2) // roll back
	u.startLegacy("n2")
	u.expect(n1, 10, "upgrade these nodes: n2, n3")

	u.stopLegacy("n2")
	n2 = u.start("n2", 10)
	u.stopLegacy("n3")
	u.expect(n1, 10, "remove cluster.max_format from these nodes: n2")

	n3 := u.start("n3", 10)
	u.expect(n1, 10, "remove cluster.max_format from these nodes: n2, n3")
	u.stop(n2)
	u.expect(n1, 10, "remove cluster.max_format from these nodes: n3")

	u.stop(n3)
	u.expect(n1, 11, "")
	u.expect(u.start("n2", 10), 11, "") // the setting never lowers the format

	// A node of 0.10.0 that wakes up loses its id, which makes it exit.
	u.startLegacy("n3")
	until(t, "the outdated node to be evicted", func() bool {
		all, _, err := u.store.Cluster.Members(t.Context())
		return err == nil && len(all) == 3 && all[2].Run != legacyRun && len(all[2].Sees) == 0
	})
	u.store.Audit()
}

func TestEmbeddedFormatIsRaisedAtStart(t *testing.T) {
	t.Parallel()
	u := newUpgrade(t)
	u.startLegacy("killed")
	held := start(t, u.node("n1", embeddedKind, 10), nil)
	u.expect(held, 10, "remove cluster.max_format from this node")
	u.stop(held)
	u.expect(start(t, u.node("n1", embeddedKind, 0), nil), 11, "")
}

func TestHigherFormatIsRefused(t *testing.T) {
	t.Parallel()
	u := newUpgrade(t)
	everything := kv.PrefixRange(u.store.Keys.Prefix)
	u.store.Tamper(func(tx kv.Tx) {
		tx.Set(u.store.Keys.Meta(schema.MetaFormat), schema.EncodeFormat(12))
		tx.Set(u.store.Keys.Meta(schema.MetaIncarnation), schema.EncodeIncarnation(1, 12))
	})
	before := fmt.Sprint(u.store.Rows(everything))
	const want = "it has format 12, this version reads 11"
	if err := u.node("n1", "shared", 0).Run(t.Context()); !errors.Is(err, schema.ErrFormat) || !strings.Contains(err.Error(), want) {
		t.Errorf("start: %v, want %q", err, want)
	}
	// A process that opened the store earlier is fenced, and its clients try another node.
	r := u.store.Refused(ledger.Unavailable, ledger.Command{Op: ledger.OpCreate, Budget: ledger.BudgetID{Tenant: "t", Key: "B"}, Currency: "BRL"})
	if got := storetest.Causes(r); !strings.Contains(got, want) {
		t.Errorf("command: %s, want %q", got, want)
	}
	if after := fmt.Sprint(u.store.Rows(everything)); after != before {
		t.Errorf("the store changed from %s to %s", before, after)
	}
}

func TestMaxFormatSetting(t *testing.T) {
	t.Parallel()
	for _, format := range []int{-1, 9, 12} {
		cfg := testConfig()
		cfg.Cluster.MaxFormat = format
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "(allowed: 10 to 11, or 0 for the newest)") {
			t.Errorf("cluster.max_format %d: %v", format, err)
		}
	}
}
