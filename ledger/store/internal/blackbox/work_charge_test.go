package blackbox

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// factsOf returns the fact kinds of a charge in arrival order.
func (b *bench) factsOf(task string) (kinds []fact.Kind) {
	b.Helper()
	all, _, err := b.Due.Facts(context.Background(), "t1", 0, db.Page{})
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	for i := range all {
		if all[i].Order == task {
			kinds = append(kinds, all[i].Kind)
		}
	}
	return kinds
}

// A paid task's completion is reported once, despite lost responses and worker crashes.
func TestEndOfPaidWorkIsToldOnce(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	paid := queued("render")
	paid.Charge, paid.Policy.MaxAttempts = queue.Charge{ID: "j", Attempt: 1}, 1
	b.enqueue(paid)
	b.lease(mail, 1)
	if got := b.factsOf("j"); got != nil {
		t.Errorf("before its end it told %v", got)
	}
	b.Clock.Advance(time.Minute)
	b.NextCommits(embedded.FaultUnknownLost, embedded.FaultUnknownLanded)
	for range 3 { // one commit is lost, and one is applied but its response is lost
		_, _ = b.Due.LapseTasks(ctx, mail, 10)
	}
	if got := b.factsOf("j"); len(got) != 1 || got[0] != fact.ChargeFailed {
		t.Errorf("after the last lease ran out it told %v", got)
	}
	if _, err := b.Due.ReplayTask(ctx, paid.Key); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	token := b.lease(mail, 1)[0].Token
	b.NextCommits(embedded.FaultUnknownLanded)
	for range 3 {
		_, _ = b.Due.CompleteTask(ctx, paid.Key, token)
	}
	if got := b.factsOf("j"); len(got) != 2 {
		t.Errorf("in the end it told %v", got)
	}
	b.Audit()

	// The audit detects a missing fact.
	j, err := b.Due.GetTask(ctx, paid.Key)
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	told, ok := fact.OfWork(j)
	if !ok || told.Kind != fact.ChargeSucceeded || told.Ref != "render" {
		t.Errorf("%+v, %v", told, ok)
	}
	b.Drop(b.Keys.Inbox(told.ID))
	rep, err := b.Auditor().Audit(ctx, nil)
	if err != nil || checkOf(rep, "queue_jobs").Problems != 1 {
		t.Errorf("%v, %s", err, storetest.Failures(rep))
	}
}

// One charge may pay for more tasks than the per-order fact limit, and for reused task names, because all of them
// report the same two facts.
func TestChargeThatPaysForMuchWork(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	for i := range fact.MaxPerOrder + 2 {
		paid := queued(fmt.Sprint("frame", i%fact.MaxPerOrder)) // the first two names are reused
		paid.Charge = queue.Charge{ID: "film", Attempt: 1}
		if got := b.enqueue(paid)[0]; got.Err != nil || got.Replayed {
			t.Fatalf("%d: %+v", i, got)
		}
		l := b.lease(mail, 1)[0]
		end := func() (queue.Decision, error) { return b.Due.CompleteTask(ctx, l.Key, l.Token) }
		if i == 2 {
			end = func() (queue.Decision, error) { return b.Due.FailTask(ctx, l.Key, l.Token, "no disk", true) }
		}
		if _, err := end(); err != nil {
			t.Fatal(storetest.Causes(err))
		}
		if i == 1 {
			b.Clock.Advance(queue.DefaultKeep)
			if n, err := b.Due.ForgetTasks(ctx, mail, 10); n != 2 || err != nil {
				t.Fatal(n, storetest.Causes(err))
			}
		}
	}
	if got := b.factsOf("film"); len(got) != 2 {
		t.Errorf("%d facts were told: %v", len(got), got)
	}
	b.Audit()
}

// A task's charge reference is part of its request and is validated.
func TestChargeOfAJob(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	r := queued("a")
	r.Charge.ID = "j"
	b.enqueue(r.Normalize())
	r.Charge.Attempt = 2
	if got := b.enqueue(r.Normalize())[0]; wantCode(t, ledger.IdempotencyConflict, got.Err).Fields[0] != "charge_attempt" {
		t.Errorf("%v", got.Err)
	}
	for _, c := range []queue.Charge{{Attempt: 1}, {ID: "j", Attempt: 17}, {ID: "\x00"}} {
		r.Charge = c
		if rej := r.Validate(); rej == nil || rej.Code != ledger.InvalidArgument {
			t.Errorf("%+v is accepted", c)
		}
	}
}
