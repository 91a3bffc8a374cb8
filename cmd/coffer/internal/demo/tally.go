package demo

import (
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
)

// maxFailures limits the failure messages that are kept. All failures are counted.
const maxFailures = 20

// tally tracks the expected state from the client's side. It is computed from requests and responses only, never from
// the server's balances.
type tally struct {
	mu           sync.Mutex
	budgets      map[string]*ledger.Balances
	counts       map[string]int // occurrences of each event in summaryLines
	expectedRows int            // number of reservation rows expected in the store
	failures     []string
	failureCount int
}

func newTally() *tally {
	return &tally{budgets: map[string]*ledger.Balances{}, counts: map[string]int{}}
}

func (t *tally) fund(budget string, v int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.budgets[budget] = &ledger.Balances{Funded: v, Available: v}
}

// move applies deltas to a budget's expected balances.
func (t *tally) move(budget string, reserved, committed, reversed int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	b := t.budgets[budget]
	b.Reserved += reserved
	b.Committed += committed
	b.Reversed += reversed
	b.Available -= reserved + committed - reversed
}

// inc counts one occurrence of an event.
func (t *tally) inc(event string) { t.add(event, 1) }

func (t *tally) add(event string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts[event] += n
}

// expectRow counts a reservation that must have a row in the store.
func (t *tally) expectRow() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expectedRows++
}

// fail records an order that did not behave as expected.
func (t *tally) fail(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failureCount++
	if len(t.failures) < maxFailures {
		t.failures = append(t.failures, text)
	}
}

func (t *tally) count(event string) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts[event]
}
