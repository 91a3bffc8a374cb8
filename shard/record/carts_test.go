package record

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestSoldOutSaleCrowdsOutNothingElse(t *testing.T) {
	const carts = 3 * maxPending

	r := New(nil, time.Now, zerolog.Nop())
	r.KeepRefusals(nil)
	for i := range carts {
		c := on(ledger.OpReserve, fmt.Sprint("o", i))
		c.Budget, c.Code = ledger.ParseBudget("t", "SALE"), "SALE"
		r.RefusedInCart(&c, &ledger.Rejection{Code: ledger.InsufficientBudget})
	}
	r.Wrap(rejects(ledger.IllegalState, false)).DoAll(t.Context(), []ledger.Command{on(ledger.OpCommit, "paid")})

	kept := len(r.carts.take()["t"])
	if kept == 0 || kept > maxPending {
		t.Errorf("%d refusals are buffered, want 1 to %d", kept, maxPending)
	}
	if dropped := r.Dropped(); dropped != uint64(carts-kept) {
		t.Errorf("%d refusals count as dropped, want %d", dropped, carts-kept)
	}

	if _, counts := r.refusals.take(); len(counts) != 1 || counts[0].Calls.Count != carts {
		t.Errorf("the campaign has the counts %v, want one of %d", counts, carts)
	}
	if calls := r.take(); len(calls) != 1 {
		t.Errorf("%d other calls are buffered, want the rejected commit", len(calls))
	}
}
