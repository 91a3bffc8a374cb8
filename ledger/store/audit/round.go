package audit

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// cutsPerRound bounds the audit's memory, at about 150 bytes a cut. Each further round rereads the reservations, the
// receipts and the outbox, which are not ordered by budget.
const cutsPerRound = 1 << 20

// round is the audit of one key range of budgets.
type round struct {
	span kv.Range // in the table of budgets
	// first is set in the round that also runs the checks that involve no bucket.
	first bool

	cuts       cutTable
	successors map[*cut]uint64 // the bucketHash of each merged wallet's successor
	// kept holds whole buckets by bucketHash, in a round that examines suspects. It is nil in other rounds.
	kept map[uint64]*bucketAudit

	// The matchers pair entries with receipts (transitions), the event numbers of entries with those of reservations
	// (events), and blocks with outbox pointers (pointers). The ledger is always the left side.
	transitions, events, pointers matcher
}

func newRound(span kv.Range) *round {
	return &round{span: span, cuts: cutTable{index: map[uint64]int32{}}, successors: map[*cut]uint64{}}
}

// runRounds audits all budgets, and the rows that refer to their entries.
func (a *audit) runRounds(ctx context.Context) error {
	rest := a.s.keys.Table(schema.TableBudget).All()
	for first := true; !isEmpty(rest); first = false {
		a.round = newRound(rest)
		a.first = first

		err := runPhases(ctx, a.readBudgets, a.readReservations, a.readReceipts, a.readOutbox, a.readTrimmed, a.checkAbove, a.findSuspects, a.compareRound)
		if err != nil {
			return err
		}
		rest.Begin = a.span.End
	}

	a.round = &round{}
	return nil
}

func runPhases(ctx context.Context, phases ...func(context.Context) error) error {
	for _, phase := range phases {
		if err := phase(ctx); err != nil {
			return err
		}
	}
	return nil
}

func isEmpty(rng kv.Range) bool { return bytes.Compare(rng.Begin, rng.End) >= 0 }

// covers reports whether a budget belongs to this round, whether or not it exists.
func (a *audit) covers(id ledger.BudgetID) bool {
	key := a.s.keys.Budget(id)
	return bytes.Compare(a.span.Begin, key) <= 0 && bytes.Compare(key, a.span.End) < 0
}

// firstReading reports whether the audit sees the current reservation, receipt or pointer for the first time.
func (a *audit) firstReading() bool { return a.first && !a.exact }

// reportRow is like report, for a problem that every round would find.
func (a *audit) reportRow(c checkID, format string, args ...any) {
	if a.first {
		a.report(c, format, args...)
	}
}

// countRow is like count, for a row that every round reads.
func (a *audit) countRow(checks ...checkID) {
	if a.first {
		a.count(1, checks...)
	}
}

// spanIn translates a range of the table of budgets to a table whose keys continue with a budget after prefix.
func (s *Auditor) spanIn(prefix schema.Key, budgets kv.Range) kv.Range {
	n := len(s.keys.Table(schema.TableBudget))
	return kv.Range{Begin: slices.Concat(prefix, budgets.Begin[n:]), End: slices.Concat(prefix, budgets.End[n:])}
}
