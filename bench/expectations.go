package bench

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// expectations derives each budget's balances from the responses that callers received. It supports workloads that
// send each command once. The zero value is ready for use, and it is safe for concurrent use.
type expectations struct {
	mu      sync.Mutex
	budgets map[ledger.BudgetID]*expectedBalances
	// replays counts the responses that reported a duplicate. Any replay fails the audit, because the command counted
	// toward throughput but had no effect.
	replays int
}

// expectedBalances holds a budget's state as implied by the responses. funded and taken (reserved or committed) are
// in minor units; reserves and commits count accepted commands.
type expectedBalances struct {
	funded, taken     int64
	reserves, commits uint64
}

// matches reports whether b agrees with the responses. Commits carry no amount, so the held amount is checked only if
// all reserves were committed or none were.
func (t *expectedBalances) matches(b *ledger.Balances) bool {
	return b.Funded == t.funded && b.Available == t.funded-t.taken && b.Reserved+b.Committed == t.taken &&
		(t.commits != t.reserves || b.Reserved == 0) && (t.commits != 0 || b.Committed == 0)
}

// fund starts tracking a budget with its initial funds.
func (e *expectations) fund(b budgetSpec) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.budgets == nil {
		e.budgets = map[ledger.BudgetID]*expectedBalances{}
	}
	e.budgets[b.id] = &expectedBalances{funded: b.funded}
}

// record updates the expected balances from one call's commands and their replies.
func (e *expectations) record(cmds []ledger.Command, replies []Reply) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range replies {
		t := e.budgets[cmds[i].Budget]
		switch {
		case replies[i].Code != "":
		case replies[i].Replayed:
			e.replays++
		case cmds[i].Op == ledger.OpReserve, cmds[i].Op == ledger.OpHold:
			t.taken += cmds[i].Amount
			t.reserves++
		case cmds[i].Op == ledger.OpSettle:
			t.taken -= meterEstimate - cmds[i].Amount
			t.commits++
		default:
			t.commits++
		}
	}
}

// audit compares each budget's balances with the responses.
func (e *expectations) audit(ctx context.Context, balances func(context.Context, ledger.BudgetID) (ledger.Balances, error)) (*Audit, error) {
	start := time.Now()
	e.mu.Lock()
	defer e.mu.Unlock()
	a := &Audit{}
	if e.replays > 0 {
		a.Problems = append(a.Problems, fmt.Sprintf("%d commands were reported as duplicates, but each was sent once", e.replays))
	}
	for id, t := range e.budgets {
		a.Reservations += t.reserves
		a.Entries += t.reserves + t.commits
		b, err := balances(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("balances of %s: %w", id, err)
		}
		if !t.matches(&b) {
			a.Problems = append(a.Problems, fmt.Sprintf("budget %s has %+v, but the responses imply %+v", id, b, *t))
		}
	}
	a.OK, a.Seconds = len(a.Problems) == 0, time.Since(start).Seconds()
	return a, nil
}
