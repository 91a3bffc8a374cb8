package blackbox

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// With maximum name lengths and grant counts, an accepted attempt can still be settled within the value size limit.
func TestLargestReservation(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", ledger.MaxIDBytes-4)
	kind := func(i int) string { return fmt.Sprint(i, long[:ledger.MaxKindBytes-1]) }
	b := newBench(t)
	b.Must(wallet("acme", ledger.Policy{}))
	for i := range ledger.MaxGrants {
		b.Must(grant(fmt.Sprintf("%s%04d", long, i), 1<<40, ledger.MaxPriority, time.Hour, kind(0), kind(1), kind(2), kind(3)))
	}
	const all = int64(ledger.MaxGrants) << 40
	attributes := ofKind(ledger.Command{}, kind(0)).Attributes
	for i := range ledger.MaxAttributes - 1 {
		attributes = append(attributes, ledger.Attribute{Name: fmt.Sprint(long[:ledger.MaxAttributeName-1], i), Value: long})
	}
	do := func(name string, attempt int, op ledger.Op, id int, amount int64) error {
		c := job(op, name, amount)
		c.Attempt, c.Correlation = uint32(attempt), long
		if op.Opens() {
			c.Attributes = attributes
		}
		if id > 0 {
			c.ID = fmt.Sprintf("%s%04d", long, id)
		}
		switch op {
		case ledger.OpExtend:
			c.TTL = 15 * time.Minute
		case ledger.OpResolve:
			c.Target = ledger.OpExtend
		}
		return b.Do(c).Err
	}
	last := 0 // the largest attempt after which another is still allowed
	for !errors.Is(do("first", last+1, ledger.OpHold, 0, all+1), &ledger.Rejection{Code: ledger.OperationLimit}) {
		last++
	}
	for i := range last - 1 {
		_ = do("last", i+1, ledger.OpHold, 0, all+1)
	}
	for id, err := 1, do("last", last, ledger.OpHold, 0, all); err == nil; id++ {
		err = do("last", last, ledger.OpResolve, id, 0) // the maximum number of operations
	}
	for _, op := range []ledger.Op{ledger.OpRelease, ledger.OpReclaimCharge} {
		if err := do("last", last, op, 0, 0); err != nil {
			t.Errorf("%s: %.400s", op, storetest.Causes(err))
		}
	}
	v := b.Rows(kv.KeyRange(b.Keys.Reservation(ledger.ChargeKey("t1", "last"))))[0].Value
	t.Logf("attempt %d has a row of %d bytes", last, len(v))
	if last < 3 || len(v) < 50_000 {
		t.Errorf("attempt %d has a row of %d bytes", last, len(v))
	}
	b.Audit()
}
