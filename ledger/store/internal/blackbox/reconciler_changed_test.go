package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// occupied returns the number of ranges that have rows.
func (s *shop) occupied(ranges ...kv.Range) (n int) {
	s.Helper()
	err := kv.Read(s.ctx, s.Engine, kv.Options{Timeout: time.Minute}, func(r kv.Reader) error {
		n = 0
		return db.Interleave(r, len(ranges), func(r kv.Reader, i int) error {
			rows, _, err := r.Range(ranges[i], kv.RangeOptions{Limit: 1}).Wait()
			n += len(rows)
			return err
		})
	})
	if err != nil {
		s.Fatal(err)
	}
	return n
}

// Markers are spread over ranges, which one round of reads drains.
func TestChangedOrdersAreSpread(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	later := storetest.Start.Add(time.Hour)
	spread := s.Keys.ChangedOrders(later)
	s.pay("old", payment.ResultUnknown)
	s.Clock.Advance(time.Second)
	const orders = 100
	for i := range orders {
		s.pay(fmt.Sprint("o", i), payment.ResultUnknown)
	}
	if n := s.occupied(spread...); n < schema.ChangedSlots*3/4 {
		t.Errorf("%d orders use %d of %d ranges", orders, n, schema.ChangedSlots)
	}
	s.Audit()

	far := distant.New(s.Engine, distant.Options{Timeout: time.Minute, IgnoreRecent: true})
	r := s.OpenPeer(far, store.Options{}).Reconciler
	before := far.Counts().Rounds
	p, err := r.Changed(s.ctx, later)
	if rounds := far.Counts().Rounds - before; err != nil || rounds != 1 || p.More || len(p.Orders) != orders+1 || p.Orders[0].Order != "old" {
		t.Fatalf("%d rounds, %v, %+v", rounds, err, p)
	}
	if err := r.Done(s.ctx, &p); err != nil {
		t.Fatal(err)
	}
	if n := s.occupied(s.Keys.AllChangedOrders()); n != 0 {
		t.Error("markers remain")
	}
	s.pay("skipped", payment.ResultUnknown)
	if err := r.Skip(s.ctx, later); err != nil || s.occupied(spread...) != 0 {
		t.Errorf("a marker remains after Skip: %v", err)
	}
}

func TestAuditFindsUnreadableMarker(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	key := s.Keys.SpreadChangedOrder(storetest.Start, "t1", "o1")
	key[len(key)-2]++ // another order, which belongs in another slot
	s.Set(key, nil)
	rep, err := s.Auditor().Audit(s.ctx, nil)
	if err != nil || !strings.Contains(storetest.Failures(rep), "changed order key") {
		t.Errorf("%v, %s", err, storetest.Failures(rep))
	}
}
