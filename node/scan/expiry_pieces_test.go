package scan

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A bucket whose commits time out costs a pass only one batch and does not delay other buckets.
func TestStuckBucketCostsOnePiece(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		now := time.Now()
		var stuck, fine []string
		for i := range 200 {
			stuck, fine = append(stuck, fmt.Sprint("stuck", i)), append(fine, fmt.Sprint("fine", i))
			w.refuse[stuck[i]] = ledger.Unavailable
		}
		w.hold(3, now.Add(-time.Second), stuck...)
		w.hold(3, now, fine...)
		w.rows[3][1].Bucket.Index = 1
		e := w.expiry(t, DefaultConfig())
		if err := e.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if s := e.Status(t.Context()); s.Expired != 200 || s.Deferred != 200 || s.Rows != 1 || w.calls != 6 || w.sent["stuck199"] != 0 {
			t.Errorf("status %+v after %d calls", s, w.calls)
		}
		w.refuse = map[string]ledger.Code{}
		if err := e.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if s := e.Status(t.Context()); s.Expired != 400 || s.Rows != 2 || w.left() != 0 || w.sent["fine0"] != 1 {
			t.Errorf("status %+v, %d rows left", s, w.left())
		}
	})
}

// A pass that is canceled within a row keeps the row, and the next pass expires each remaining hold once.
func TestEndInTheMiddleOfARow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		var orders []string
		for i := range 256 {
			orders = append(orders, fmt.Sprint(i))
		}
		w.hold(3, time.Now(), orders...)
		e := w.expiry(t, DefaultConfig())
		run(t, e, 25*time.Millisecond) // two or three of the forty batches
		if w.left() != 1 || w.sent["0"] != 1 || w.sent["255"] != 0 {
			t.Fatalf("%d rows left; the first was sent %d times, the last %d times", w.left(), w.sent["0"], w.sent["255"])
		}
		if err := e.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if s := e.Status(t.Context()); w.left() != 0 || s.Expired+s.Skipped != 256 || w.states["255"].State != ledger.StateExpired {
			t.Errorf("status %+v, %d rows left", s, w.left())
		}
	})
}

func TestPassReadsAllSlotsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		for slot := range uint64(schema.ExpirySlots) {
			w.hold(slot, time.Now(), fmt.Sprint("o", slot))
		}

		e := w.expiry(t, DefaultConfig())
		if err := e.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if w.reads != 1 {
			t.Errorf("%d reads of the index, want 1", w.reads)
		}
		if expired := e.Status(t.Context()).Expired; expired != schema.ExpirySlots {
			t.Errorf("%d holds have expired, want %d", expired, schema.ExpirySlots)
		}
	})
}
