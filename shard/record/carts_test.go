package record

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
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

// addedCalls is a Store that keeps its rows.
type addedCalls []schema.Calls

func (a *addedCalls) Add(_ context.Context, rows []schema.Calls) error {
	*a = append(*a, rows...)
	return nil
}

func TestOnlyTheLatestCartIsExplainedAndOnlyInAFlush(t *testing.T) {
	var rows addedCalls
	r := New(&rows, time.Now, zerolog.Nop())
	r.KeepRefusals(nil)

	var explained []string
	for _, campaign := range []string{"FIRST", "SECOND"} {
		r.MissedInCart(ledger.OrderKey{Tenant: "t", Order: "o"}, func(yield func(string, string) bool) {
			explained = append(explained, campaign)
			yield(campaign, "it is closed")
		})
	}
	if len(explained) > 0 {
		t.Errorf("%v are explained before the flush", explained)
	}

	r.FlushOrder(t.Context(), "t", "o")
	if len(explained) != 1 || len(rows) != 1 || rows[0].Detail != "SECOND did not apply, because it is closed" {
		t.Errorf("%v are explained, in the rows %v; want one row for SECOND", explained, rows)
	}
}
