package blackbox

import (
	"testing"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Release 0.10.0 has written format10-sagas. Each of its sagas has an order without lines, under its own ID and with a
// coupon of 10 from SAGAS, and waits for a task of its own queue:
//
//	confirmed   confirms its hold_order at the end
//	committed   has a commit_order as its last step
//	totalled    is the same, but HoldOrder has held its order, with a total of 100
//	cancelled   is like confirmed, and its task is about to fail
//	reversed    has run its commit_order before the task, which is about to fail
func TestSavedSagasFinishOrdersWithoutLines(t *testing.T) {
	t.Parallel()
	w := release{newWorld(t, openSaved(t, "format10-sagas"))}
	w.audit()
	w.expect("SAGAS", 1000, 950, 40, 10, 0)

	const completed, compensated = cofferv1.SagaState_SAGA_STATE_COMPLETED, cofferv1.SagaState_SAGA_STATE_COMPENSATED
	ends := map[string]cofferv1.SagaState{
		"confirmed": completed, "committed": completed, "totalled": completed, "cancelled": compensated, "reversed": compensated,
	}

	w.pass(time.Minute)
	for id, end := range ends {
		tasks, err := w.client.Lease(w.Context(), &cofferv1.LeaseRequest{Queue: "ship-" + id, Worker: "w-1"})
		if err != nil || len(tasks) != 1 {
			t.Fatalf("the queue of saga %s gives %v, %v", id, tasks, err)
		}

		queue, task, token := "ship-"+id, tasks[0].GetJobId(), tasks[0].GetLeaseToken()
		if end == completed {
			w.must(w.client.Complete(w.Context(), &cofferv1.CompleteRequest{Queue: queue, JobId: task, LeaseToken: token}))
		} else {
			w.must(w.client.Fail(w.Context(), &cofferv1.FailRequest{Queue: queue, JobId: task, LeaseToken: token, Error: "sold out", Permanent: true}))
		}
	}

	w.store.Clock.Advance(time.Minute)
	for id, end := range ends {
		w.becomes(id, func(s *cofferv1.Saga) bool {
			w.completeTasks("ship-" + id) // a failed step gets a task that cancels it
			return s.GetState() == end
		})
	}

	w.expect("SAGAS", 1000, 970, 0, 40, 10)
	pricedOrder{w, "totalled"}.shows("UNSPECIFIED, total 100, due 0")
	w.audit()
}

func (w release) completeTasks(queue string) {
	w.Helper()
	tasks, err := w.client.Lease(w.Context(), &cofferv1.LeaseRequest{Queue: queue, Worker: "w-1"})
	w.must(nil, err)

	for _, task := range tasks {
		w.must(w.client.Complete(w.Context(), &cofferv1.CompleteRequest{Queue: queue, JobId: task.GetJobId(), LeaseToken: task.GetLeaseToken()}))
	}
}
