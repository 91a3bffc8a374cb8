package blackbox

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func settlement(id string, amount int64, partial bool) ledger.Command {
	c := job(ledger.OpSettle, "j", amount)
	c.ID, c.Partial = id, partial
	return c
}

func (w importWorld) releaseHoldOf50(late ledger.LateCommit) {
	w.Must(wallet("acme", ledger.Policy{LateCommit: late}), grant("g", 100, 0, 0))
	w.Must(job(ledger.OpHold, "j", 50), job(ledger.OpRelease, "j", 0))
}

func TestSettleAfterReleaseObeysLateSettle(t *testing.T) {
	w := newImportWorld(t)
	w.releaseHoldOf50(ledger.LateCase)
	w.Refused(ledger.IllegalState, settlement("", 30, false))
}

func switchSettleIntoDebt(key string, on bool) ledger.Command {
	c := onBudget(ledger.OpUpdate, "acme", key, 0)
	c.Changes, c.Policy.SettleIntoDebt = ledger.ChangeSettleIntoDebt, on
	if !on {
		c.Policy.Zeros = ledger.ZeroSettleIntoDebt
	}
	return c
}

func TestSettleIntoDebt(t *testing.T) {
	policy := ledger.Policy{LateCommit: ledger.LateReclaim, DebtCap: 500, OverCommit: ledger.OverCommit{Percent: 1000}, SettleIntoDebt: true}
	for name, end := range map[string][]ledger.Command{
		"held":     nil,
		"released": {job(ledger.OpRelease, "j", 0)},
		"expired":  {job(ledger.OpExpire, "j", 0)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newImportWorld(t)
			w.Must(wallet("acme", policy), grant("g", 100, 0, 0), job(ledger.OpHold, "j", 100))
			w.Clock.Advance(24 * time.Hour)
			w.Must(end...)

			w.Refused(ledger.OverCommitRefused, settlement("", 1101, false))
			w.Refused(ledger.DebtCapReached, settlement("", 601, false))
			w.Must(settlement("", 400, false))
			w.wantBalance("acme", -300)
			w.Refused(ledger.InsufficientBudget, job(ledger.OpHold, "next", 1))

			w.Must(switchSettleIntoDebt("off", false))
			w.Audit()
		})
	}
}

// A debt cap lets no new work start, so only the overdraft creates value.
func TestRulesOnFundingCountTheOverdraftAndNotTheCap(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}))
	w.guard(approval.Rule{Above: 499})

	update := func(key string, changes ledger.Changes) ledger.Command {
		c := onBudget(ledger.OpUpdate, "acme", key, 0)
		c.Changes, c.Policy, c.By.Person = changes, ledger.Policy{Overdraft: 500, DebtCap: 5000}, "ana"
		return c
	}

	w.Must(update("cap", ledger.ChangeDebtCap))
	w.Refused(ledger.ApprovalRequired, update("overdraft", ledger.ChangeOverdraft))
	w.Audit()
}

func TestAuditFindsRevenueThatNoGrantHasEarned(t *testing.T) {
	w := newImportWorld(t)
	create, pack := wallet("acme", ledger.Policy{}), grant("pack", 100, 0, 0)
	create.Currency, pack.Currency, pack.Price = "CREDIT", "CREDIT", ledger.Price{Amount: 500, Currency: "USD"}
	w.Must(create, pack)

	id := ledger.BucketID{Budget: create.Budget}
	key := w.Keys.Bucket(id)
	b, err := schema.DecodeBucket(id, w.Rows(kv.KeyRange(key))[0].Value)
	if err != nil {
		t.Fatal(err)
	}
	b.Lots.Books.Totals[lots.Revenue]++
	w.Set(key, schema.EncodeBucket(&b))

	report, err := w.Auditor().Audit(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := storetest.Failures(report), "leave 499, but its grants defer 500"; !strings.Contains(got, want) {
		t.Errorf("the audit says %q, want %q", got, want)
	}
}
