package blackbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	killCallers = 16
	// killAmount is the amount of each order in a kill test.
	killAmount = 100
)

// promised records what the server acknowledged for one order. undone means that the client reported the reserve as
// definitely not applied.
type promised struct {
	reserved, committed, undone bool
}

// journal records what callers were told. It lives outside the server's process and so survives a kill.
type journal struct {
	mu     sync.Mutex
	orders []string // every order ever sent
	// open holds the orders sent to the most recent server, with their acknowledgements.
	open map[string]promised

	acknowledged, undone int
}

// fill starts sending orders and returns once the server has acknowledged enough of them. The load continues until
// stop is called.
func (j *journal) fill(t *testing.T, c *client.Client, send func(context.Context, *client.Client, string) promised, answers int) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var callers sync.WaitGroup
	answered := make(chan struct{}, 1<<16)
	j.open = map[string]promised{}
	for range killCallers {
		callers.Go(func() {
			for ctx.Err() == nil {
				j.mu.Lock()
				id := fmt.Sprintf("o%07d", len(j.orders))
				j.orders = append(j.orders, id)
				j.mu.Unlock()
				p := send(ctx, c, id)
				j.mu.Lock()
				j.open[id] = p
				j.mu.Unlock()
				select {
				case answered <- struct{}{}:
				default:
				}
			}
		})
	}
	for range answers {
		select {
		case <-answered:
		case <-time.After(patience):
			t.Fatal("no answers")
		}
	}
	return func() { cancel(); callers.Wait() }
}

// drive sends one order and returns what was acknowledged.
func drive(ctx context.Context, c *client.Client, id string) (p promised) {
	_, err := c.Reserve(ctx, killReserve(id))
	if err != nil {
		p.undone = !errors.Is(err, client.ErrOutcomeUnknown)
		return p
	}
	p.reserved = true
	_, err = c.Commit(ctx, killCommit(id))
	p.committed = err == nil
	return p
}

// driveTogether sends an order's commands in one call, which the server batches with those of other callers.
func driveTogether(ctx context.Context, c *client.Client, id string) (p promised) {
	results, _ := c.Execute(ctx, []*cofferv1.Command{ // failures show in the results
		{Command: &cofferv1.Command_Reserve{Reserve: killReserve(id)}},
		{Command: &cofferv1.Command_Commit{Commit: killCommit(id)}},
	})
	p.reserved, p.committed = results[0].GetOutcome() != nil, results[1].GetOutcome() != nil
	p.undone = results[0].GetError() != nil && results[0].GetError().GetDetail().GetReason() != string(ledger.OutcomeUnknown)
	return p
}

func killReserve(id string) *cofferv1.ReserveRequest {
	return &cofferv1.ReserveRequest{OrderId: id, BenefitKey: "b", Budget: "B", AmountMinor: killAmount, Currency: "BRL", Ttl: durationpb.New(time.Hour)}
}

func killCommit(id string) *cofferv1.CommitRequest {
	return &cofferv1.CommitRequest{OrderId: id, BenefitKey: "b", Budget: "B"}
}

// settle checks the previous server's acknowledgements against the store, then resends the commands as a retrying
// caller would. Acknowledged commands must return their original response, and each order must be paid once.
func (j *journal) settle(t *testing.T, c *client.Client) {
	t.Helper()
	ids := make(chan string)
	var callers sync.WaitGroup
	for range killCallers {
		callers.Go(func() {
			for id := range ids {
				j.settleOne(t, c, id, j.open[id])
			}
		})
	}
	for id := range j.open {
		ids <- id
	}
	close(ids)
	callers.Wait()
	j.open = nil
	b, err := c.GetBudget(t.Context(), "B")
	if err != nil {
		t.Fatal(err)
	}
	if m, want := b.GetBudget().GetBalances(), int64(len(j.orders)*killAmount); m.GetCommittedMinor() != want || m.GetReservedMinor() != 0 {
		t.Errorf("%d orders paid %d, want %d, and hold %d", len(j.orders), m.GetCommittedMinor(), want, m.GetReservedMinor())
	}
}

func (j *journal) settleOne(t *testing.T, c *client.Client, id string, p promised) {
	got, err := c.GetReservation(t.Context(), id, "b")
	state := "nowhere"
	switch {
	case err == nil:
		state = display.StateName(got[0].GetState())
	case client.ReasonOf(err) != ledger.ReservationNotFound:
		t.Errorf("order %s: %v", id, err)
		return
	}
	if p.undone && err == nil || p.reserved && err != nil || p.committed && state != "COMMITTED" {
		t.Errorf("order %s is %s; acknowledged: %+v", id, state, p)
	}
	r, err := c.Reserve(t.Context(), killReserve(id))
	if err != nil {
		t.Errorf("order %s, reserved again: %v", id, err)
		return
	}
	paid, err := c.Commit(t.Context(), killCommit(id))
	if err != nil {
		t.Errorf("order %s, committed again: %v", id, err)
		return
	}
	if r.GetReplayed() != (state != "nowhere") || paid.GetReplayed() != (state == "COMMITTED") {
		t.Errorf("order %s was %s; a repeated reserve says replayed: %t, a commit: %t", id, state, r.GetReplayed(), paid.GetReplayed())
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, acked := range []bool{p.reserved, p.committed} {
		if acked {
			j.acknowledged++
		}
	}
	if p.undone {
		j.undone++
	}
}

// checkAll checks that every order ever sent has been paid.
func (j *journal) checkAll(t *testing.T, c *client.Client) {
	t.Helper()
	for _, id := range j.orders {
		if got, err := c.GetReservation(t.Context(), id, "b"); err != nil || got[0].GetCommittedMinor() != killAmount || display.StateName(got[0].GetState()) != "COMMITTED" {
			t.Errorf("order %s is %v (%v), want it committed with %d", id, got, err, killAmount)
		}
	}
}
