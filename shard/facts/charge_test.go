package facts

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// For every ordering of five failures and five successes, the net charge equals the cost. It takes one entry if a
// success comes first and three (charge, refund, reclaim) otherwise.
func TestEveryOrderOfResults(t *testing.T) {
	long.Test(t)
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.wallet(10_000, 0)
	jobs := map[int]int{}                                        // keyed by entry count
	n, orders := testengine.Size(10, 4), testengine.Size(252, 6) // n choose n/2
	for mask := range 1 << n {
		if bits.OnesCount(uint(mask)) != n/2 {
			continue
		}
		id := fmt.Sprint("j", mask)
		b.must(job(ledger.OpCharge, id, 3))
		for i := range n {
			k := fact.ChargeFailed
			if mask>>i&1 == 1 {
				k = fact.ChargeSucceeded
			}
			if got := b.submit(makeFact(k, id, fmt.Sprint(i)))[0]; got.State != fact.Applied || got.Replayed {
				t.Fatalf("order %b, fact %d: %s is %s (%s)", mask, i, k, got.State, got.Reason)
			}
		}
		want := 3
		if mask&1 == 1 {
			want = 1
		}
		if got := b.rows(id); got != want {
			t.Fatalf("order %b has %d rows, want %d", mask, got, want)
		}
		jobs[want]++
		b.credits(10_000, int64(3*(jobs[1]+jobs[3])))
	}
	if jobs[1] != orders/2 || jobs[3] != orders/2 {
		t.Errorf("jobs by rows: %v", jobs)
	}
	b.st.Audit()
}

// Delivered work is always charged, in any order of success and failure, even if the failure is applied by a node
// that has not seen the success.
func TestJobRefundAfterSuccess(t *testing.T) {
	b := newBench(t, DefaultConfig())
	b.wallet(1000, 0)
	b.must(job(ledger.OpCharge, "j1", 70))
	for i := range 5 { // five signals of one failure
		b.submit(makeFact(fact.ChargeFailed, "j1", fmt.Sprint(i)))
	}
	b.credits(1000, 0)
	b.submit(makeFact(fact.ChargeSucceeded, "j1", ""))
	b.credits(1000, 70)
	b.submit(makeFact(fact.ChargeFailed, "j1", "late"))
	b.credits(1000, 70)
	if n := b.rows("j1"); n != 3 {
		t.Errorf("%d rows, want charge, refund and reclaim", n)
	}
	// A caller refunds directly after the success.
	b.must(job(ledger.OpCharge, "j2", 70))
	if row := b.submit(makeFact(fact.ChargeSucceeded, "j2", ""))[0]; len(row.Effects) != 1 || row.Effects[0].Op != ledger.OpReclaimCharge || row.Effects[0].Outcome.Seq != 0 {
		t.Errorf("the delivery of a charged job: %+v", row.Effects)
	}
	if _, err := b.exec.Do(context.Background(), job(ledger.OpRefund, "j2", 0)); code(err) != ledger.JobDelivered {
		t.Errorf("a refund after the success: %v", err)
	}
	late := makeFact(fact.ChargeFailed, "j2", "")
	b.submit(late)
	if row := b.wantState(late, fact.Applied, "the job was delivered, so nothing is refunded"); len(row.Effects) != 0 {
		t.Errorf("a late failure did %+v", row.Effects)
	}
	b.credits(1000, 140)
	if n := b.rows("j2"); n != 1 {
		t.Errorf("%d rows, want the charge", n)
	}
	b.st.Audit()
}

// A refund whose response was lost is applied before or after the success is reported. Either way, the net charge
// equals the cost.
func TestLostJobRefund(t *testing.T) {
	t.Parallel()
	for _, landsFirst := range []bool{true, false} {
		b := newBench(t, DefaultConfig())
		b.wallet(1000, 0)
		b.must(job(ledger.OpCharge, "j", 70))
		release, done := make(chan struct{}), make(chan error, 1)
		n := 0
		late := func() embedded.Fault {
			if n++; n != 2 { // the first commit stores the fact
				return embedded.Fault{}
			}
			return embedded.Fault{Kind: embedded.FaultTimeoutLate, Release: release, Landed: func(_ kv.Stamp, err error) { done <- err }}
		}
		b.st.OnCommit(late)
		failed, succeeded := makeFact(fact.ChargeFailed, "j", ""), makeFact(fact.ChargeSucceeded, "j", "")
		if got := b.submit(failed)[0]; got.State != fact.Pending || got.Code != ledger.OutcomeUnknown {
			t.Errorf("the refund was not lost: %s %s", got.State, got.Reason)
		}
		rows := 3
		if landsFirst {
			close(release)
			if err := <-done; err != nil {
				t.Errorf("the lost refund: %v", err)
			}
			b.credits(1000, 0)
			b.submit(succeeded)
			b.wantState(failed, fact.Applied, "")
		} else {
			rows = 1
			b.submit(succeeded)
			b.wantState(failed, fact.Applied, "the job was delivered, so nothing is refunded")
			close(release)
			if err := <-done; !errors.Is(err, kv.ErrConflict) {
				t.Errorf("the lost refund lands: %v", err)
			}
		}
		b.wantState(succeeded, fact.Applied, "")
		b.credits(1000, 70)
		if got := b.rows("j"); got != rows {
			t.Errorf("landed first %v: %d rows, want %d", landsFirst, got, rows)
		}
		b.st.Audit()
	}
}

// racing simulates another node that marks a charge delivered just before it is refunded.
type racing struct {
	Executor
	refused []ledger.Code
}

func (r *racing) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	for i := range cmds {
		if c := cmds[i]; c.Op == ledger.OpRefund {
			c.Op = ledger.OpReclaimCharge
			r.Executor.DoAll(ctx, []ledger.Command{c})
		}
	}
	replies := r.Executor.DoAll(ctx, cmds)
	for _, reply := range replies {
		if reply.Err != nil {
			r.refused = append(r.refused, code(reply.Err))
		}
	}
	return replies
}

// If the success arrives between planning and refunding, the refund is rejected and its fact is applied in the same
// pass.
func TestRefundRacesWithDelivery(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.wallet(1000, 0)
	b.must(job(ledger.OpCharge, "j", 70))
	r := &racing{Executor: b.exec}
	var err error
	if b.Intake, err = New(DefaultConfig(), b.st.Due, r, b.log); err != nil {
		t.Fatal(err)
	}
	failed := makeFact(fact.ChargeFailed, "j", "")
	b.submit(failed)
	b.wantState(failed, fact.Applied, "the job was delivered, so nothing is refunded")
	if len(r.refused) != 1 || r.refused[0] != ledger.JobDelivered {
		t.Errorf("refused: %v", r.refused)
	}
	b.credits(1000, 70)
	if n := b.rows("j"); n != 1 {
		t.Errorf("%d rows", n)
	}
	b.st.Audit()
}

// A success that would exceed the debt cap stays pending and appears as a case. It is applied once the wallet is
// funded, even after the deadline.
func TestDebtCap(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	for _, afterDeadline := range []bool{false, true} {
		b := newBench(t, DefaultConfig())
		b.wallet(100, 20)
		b.must(job(ledger.OpCharge, "j", 100))
		b.submit(makeFact(fact.ChargeFailed, "j", ""))
		b.must(job(ledger.OpCharge, "other", 100)) // spends the refunded amount
		done := makeFact(fact.ChargeSucceeded, "j", "")
		b.submit(done, done)
		if row := b.wantState(done, fact.Pending, "RECLAIM_CHARGE was refused: DEBT_CAP"); row.Code != ledger.DebtCapReached || row.Due.IsZero() {
			t.Errorf("%+v", row)
		}
		b.submit(makeFact(fact.ChargeFailed, "j", "again"))
		b.credits(100, 100)
		if c, err := b.st.Cases.Case(ctx, "t", "UNPAID_WORK/j"); err != nil || c.Amount != 100 {
			t.Errorf("case %v %v", c, err)
		}
		if afterDeadline {
			b.st.Clock.Advance(24 * time.Hour)
			if err := b.Settle(ctx, "t", "j"); err != nil {
				t.Fatal(err)
			}
			b.wantState(done, fact.Exception, "still not applicable at its deadline")
		}
		b.grant("more", 79)
		if row, err := b.Retry(ctx, done.ID); err != nil || row.State == fact.Applied {
			t.Errorf("one short of the cap: %+v %v", row, err)
		}
		b.grant("last", 1)
		if row, err := b.Retry(ctx, done.ID); err != nil || row.State != fact.Applied || len(row.Effects) != 1 || row.Effects[0].Outcome.Amount != 100 {
			t.Errorf("after the funding: %+v %v", row, err)
		}
		if got := b.st.Totals(acme); got.Available != -20 {
			t.Errorf("available %d, want the debt of 20", got.Available)
		}
		b.credits(180, 200)
		b.st.Audit()
	}
}

// A failure fact releases a hold. A success fact waits for settlement, or reclaims the hold if it was released.
func TestHoldsByFacts(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t, DefaultConfig())
	b.wallet(1000, 0)
	b.must(job(ledger.OpHold, "failed", 100))
	b.submit(makeFact(fact.ChargeFailed, "failed", ""))
	b.credits(1000, 0)
	if got := b.st.Totals(acme).Reserved; got != 0 {
		t.Errorf("%d held after the failure", got)
	}
	b.submit(makeFact(fact.ChargeSucceeded, "failed", "")) // succeeds after the failure
	b.credits(1000, 100)

	b.must(job(ledger.OpHold, "settled", 100))
	done, failed := makeFact(fact.ChargeSucceeded, "settled", ""), makeFact(fact.ChargeFailed, "settled", "")
	b.submit(done, failed)
	b.wantState(done, fact.Pending, "its hold is not settled yet")
	b.wantState(failed, fact.Pending, "its hold is not settled yet")
	part := job(ledger.OpSettle, "settled", 30)
	part.ID, part.Partial = "s1", true
	b.must(part)
	if err := b.Settle(ctx, "t", "settled"); err != nil {
		t.Fatal(err)
	}
	b.wantState(done, fact.Pending, "its hold is not settled yet")
	last := job(ledger.OpSettle, "settled", 20)
	last.ID = "s2"
	b.must(last)
	if err := b.Settle(ctx, "t", "settled"); err != nil {
		t.Fatal(err)
	}
	if row := b.wantState(done, fact.Applied, ""); len(row.Effects) != 1 || row.Effects[0].Op != ledger.OpSettle || row.Effects[0].Outcome.Amount != 20 {
		t.Errorf("%+v", row.Effects)
	}
	b.wantState(failed, fact.Applied, "the job was delivered, so nothing is refunded")
	b.credits(1000, 150)

	b.must(job(ledger.OpHold, "expired", 100))
	b.st.Clock.Advance(16 * time.Minute)
	b.must(job(ledger.OpExpire, "expired", 0))
	b.submit(makeFact(fact.ChargeFailed, "expired", ""), makeFact(fact.ChargeSucceeded, "expired", ""))
	b.credits(1000, 250)
	b.st.Audit()
}
