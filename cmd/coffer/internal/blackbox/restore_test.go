package blackbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/event"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// follower is a subscriber that remembers its cursors.
type follower struct {
	at     map[uint64]string // cursor by partition
	events map[string]string // subject of each event, by event ID
}

// follow reads events until all orders have arrived or the stream is idle.
func (f *follower) follow(t *testing.T, c *client.Client, orders []string) {
	t.Helper()
	start := &cofferv1.EventStart{At: &cofferv1.EventStart_Beginning{Beginning: true}}
	for _, at := range f.at {
		start.Cursors = append(start.Cursors, at)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	keep := func(id string) {
		at, err := event.ParsePosition(id)
		if err != nil {
			t.Fatal(err)
		}
		f.at[at.Partition] = id
	}
	missing := make(map[string]bool, len(orders))
	for _, o := range orders {
		missing[o] = true
	}
	heartbeats := 0
	err := c.Subscribe(ctx, &cofferv1.SubscribeRequest{Start: start}, func(e *cofferv1.Event) error {
		heartbeats = 0
		keep(e.GetId())
		is := fmt.Sprintf("%s %d of %s at %s", e.GetType(), e.GetSequence(), e.GetKey(), e.GetEntry().GetTime().AsTime())
		if was := f.events[e.GetId()]; was != "" && was != is {
			t.Errorf("two events have the id %s:\n%s\n%s", e.GetId(), was, is)
		}
		f.events[e.GetId()] = is
		if delete(missing, e.GetEntry().GetOrderId()); len(missing) == 0 {
			cancel()
		}
		return nil
	}, func(h *cofferv1.Heartbeat) {
		for _, at := range h.GetCursors() {
			keep(at)
		}
		if heartbeats++; heartbeats > 1 {
			cancel()
		}
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the stream of events ended: %v", err)
	}
	if len(missing) > 0 {
		t.Errorf("%d of %d orders' events never came", len(missing), len(orders))
	}
}

// reserve sends n orders sequentially and returns their IDs.
func reserve(t *testing.T, c *client.Client, prefix string, n int) (orders []string) {
	t.Helper()
	for i := range n {
		o := fmt.Sprintf("%s-%d", prefix, i)
		if _, err := c.Reserve(t.Context(), &cofferv1.ReserveRequest{
			OrderId: o, BenefitKey: "b", Budget: "B", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		}); err != nil {
			t.Fatal(err)
		}
		orders = append(orders, o)
	}
	return orders
}

// After a restore from an older copy, a subscriber that had read past the copy misses no new events, and no event ID
// is reused.
func TestRestoredCopyGivesEventsNewIDs(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "store")
	backup := filepath.Join(t.TempDir(), "backup")
	f := &follower{at: map[uint64]string{}, events: map[string]string{}}
	var kept []string
	session := func(orders string, n int) {
		t.Helper()
		s := serve(t, dir)
		restored := strings.HasPrefix(orders, "new")
		if told := strings.Contains(s.log.String(), "the store is a copy"); told != restored && runtime.GOOS == "linux" {
			t.Errorf("for the %s orders: restored %t, and the node said so %t", orders, restored, told)
		}
		if restored {
			s.cli(t, "cluster", "live")
		}
		c := client.New(s.url)
		defer c.Close()
		if orders == "kept" {
			prepare(t, c, 0)
		}
		sent := reserve(t, c, orders, n)
		if orders == "kept" {
			kept = sent
		}
		f.follow(t, c, sent)
		all := &follower{at: map[uint64]string{}, events: f.events} // a new subscriber
		all.follow(t, c, append(slices.Clone(kept), sent...))
		checkAudit(t, s.cli(t, "audit"))
		s.end(t)
	}
	copyStore := func(from, to string) {
		t.Helper()
		if err := errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(from))); err != nil {
			t.Fatal(err)
		}
	}
	session("kept", 10)
	copyStore(dir, backup)
	session("lost", 100)
	copyStore(backup, dir)
	session("new", 250)
	copyStore(backup, dir) // restore a second time
	session("newer", 50)
}
