package blackbox

import (
	"context"
	"fmt"
	"math/bits"
	"reflect"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// inRoundsOf shrinks an audit's rounds to a number of buckets, which must be a power of two.
func inRoundsOf(ctx context.Context, buckets uint) context.Context {
	const bucketsPerRound = 1 << 20
	return db.WithSmallerBatches(ctx, bits.TrailingZeros(bucketsPerRound/buckets))
}

// auditBothWays audits in one round, and requires that a round for each budget fails the same checks.
func auditBothWays(t *testing.T, a *audit.Auditor) (*audit.Report, error) {
	t.Helper()
	whole, err := a.Audit(t.Context(), nil)
	if err != nil {
		return nil, err
	}
	divided, err := a.Audit(inRoundsOf(t.Context(), 1), nil)
	if err != nil {
		return nil, err
	}

	for i, c := range whole.Checks {
		if other := divided.Checks[i]; (c.Problems > 0) != (other.Problems > 0) {
			t.Errorf("%s finds %q in one round, and %q in many", c.Name, c.Examples, other.Examples)
		}
	}
	return whole, nil
}

// auditPhases returns a passed audit, and how often it entered each phase.
func (b *bench) auditPhases(ctx context.Context) (*audit.Report, map[string]int) {
	b.Helper()
	entered, last := map[string]int{}, ""
	rep, err := b.Auditor().Audit(ctx, func(phase string, _ uint64) {
		if phase != last {
			entered[phase]++
		}
		last = phase
	})
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	if !rep.OK() {
		b.Fatal(storetest.Failures(rep))
	}
	return rep, entered
}

func TestAuditReportsTheSameInRounds(t *testing.T) {
	t.Parallel()
	b := walletBench{newBench(t)}
	story(b.bench)
	b.Must(wallet("acme", ledger.Policy{}))
	b.each(80, reward)
	b.Must(job(ledger.OpCharge, "j", 15))
	for i := range 3 { // more buckets than a page holds
		b.Must(create(fmt.Sprint("big-", i), 200, ledger.Policy{}))
	}

	whole, phases := b.auditPhases(t.Context())
	if phases["ledger"] != 1 || phases["differences"] != 0 {
		t.Errorf("a sound store was read again: %v", phases)
	}

	divided, phases := b.auditPhases(inRoundsOf(t.Context(), 1))
	if rounds := phases["reservations"]; rounds != int(whole.Budgets) {
		t.Errorf("%d rounds for %d budgets", rounds, whole.Budgets)
	}
	if !reflect.DeepEqual(whole, divided) {
		t.Errorf("in one round: %+v\nin many: %+v", whole, divided)
	}
}

func TestAuditFindsAnEventNumberOfAnotherRound(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	for _, name := range []string{"a", "z"} {
		b.Must(create(name, 1, ledger.Policy{}), onBudget(ledger.OpFund, name, "f-"+name, 100))
	}
	b.Must(reserve("a", "o", 5), on(ledger.OpRelease, "o", "", 0), withAttempt(reserve("z", "o", 7), 2))
	b.auditPhases(inRoundsOf(t.Context(), 1))

	b.rewrite(ledger.BucketID{Budget: budgetID("z")}, func(es []ledger.Entry) []ledger.Entry {
		es[len(es)-1].EventSeq = 2
		return es
	})
	rep, err := auditBothWays(t, b.Auditor())
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if checkOf(rep, "event_seq").Problems == 0 {
		t.Errorf("nothing found; the report: %s", storetest.Failures(rep))
	}
}
