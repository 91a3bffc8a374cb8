package store

import (
	"bytes"
	"cmp"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// runCommands runs the commands of w until one is rejected, and returns the result of the last.
func (m *importer) runCommands(w *balanceImport, out *Imported) (last Applied, err error) {
	cmds := []*ledger.Command{w.create, w.freeze, w.void, w.fund}
	if w.void != nil && w.fund != nil {
		replacement, err := m.planReplacement(w, out)
		if err != nil {
			return last, err
		}
		cmds = append([]*ledger.Command{w.freeze}, replacement...)
	}

	last, out.Changed, err = m.runInTurn(append(cmds, w.unfreeze)...)
	return last, err
}

// planReplacement returns the commands that replace the latest version of w.
func (m *importer) planReplacement(w *balanceImport, out *Imported) ([]*ledger.Command, error) {
	w.void.Terms.Replaced = true
	loss, err := m.lossBy(w.void)
	if err != nil {
		return nil, err
	}

	hasStarted := !w.current.Terms.Starts.After(m.now)
	if hasStarted && loss < w.current.Amount {
		out.warn("the new balance disregards " + money.Text(w.current.Amount-loss, w.Currency) + " that had expired here or were voided")
	}

	// No value is created if the wallet gets back, on the same terms, no more than it loses in this transaction. An earlier
	// void excuses nothing: an older file would undo it.
	sameTerms := w.hasCurrentTerms()
	if sameTerms && w.Amount <= loss {
		m.review.Exempt = w.fund
	}

	guarded, err := m.review.HasRule(m.req.Tenant, ledger.OpDefund)
	if err != nil {
		return nil, err
	}

	// A void that may need approval is a command of its own. It comes first, so that the wallet never has two versions.
	onlyRaises := sameTerms && w.Amount > w.current.Amount
	voidNeedsReview := guarded && !onlyRaises
	if voidNeedsReview {
		return []*ledger.Command{w.void, w.fund}, nil
	}

	w.fund.Terms = cmp.Or(w.fund.Terms, &ledger.Terms{})
	w.fund.Terms.Name = w.void.Terms.Name
	return []*ledger.Command{w.fund}, nil
}

// lossBy returns by how much the void of an earlier version lowers its wallet's balance, or its rejection.
func (m *importer) lossBy(void *ledger.Command) (int64, error) {
	v := ledger.BudgetView{Now: m.now}
	result, err := m.decideBudgetCommand(void, &v)
	if err != nil || result.Replayed {
		return 0, err
	}
	return v.Buckets[0].Available - result.Totals.Available, nil
}

// hasCurrentTerms reports whether w.fund differs from the latest version in its amount and price at most.
func (w *balanceImport) hasCurrentTerms() bool {
	current := *w.current
	current.Amount, current.Price = w.Amount, w.fund.Price
	return bytes.Equal(current.Canonical(), w.fund.Canonical())
}

// repeatsLast reports whether w.fund is the latest version, as it was imported or as it now stands.
func (w *balanceImport) repeatsLast() bool {
	if w.fund == nil {
		return false
	}

	request := w.fund.Canonical()
	return bytes.Equal(request, w.last.Request) || bytes.Equal(request, w.current.Canonical())
}

// dropNeedlessCommands clears the commands of w that must not run, and reports whether the balance has ended.
func (m *importer) dropNeedlessCommands(w *balanceImport, wallet *ledger.Budget, out *Imported) (ended bool) {
	if wallet.State != ledger.BudgetOpen {
		w.freeze = nil
	}
	if !w.hasFrozen(wallet) {
		w.unfreeze = nil
	}

	ended = hasPassed(w.Expires, m.now)
	if w.Disabled || w.Expired {
		w.fund, ended = nil, true
	}
	switch {
	case w.last == nil:
	case m.rows.Receipt(m.req.Tenant, w.void.ID).Exists:
		w.void = nil
	case w.last.Voided: // by an operator, whom no import overrules
		w.void, ended = nil, true
		out.warn("the balance was voided here, so it stays empty")
	case ended && hasPassed(w.current.Terms.Ends, m.now): // a void would only turn what was spent here into a debt
		w.void = nil
	case w.repeatsLast():
		w.void, w.fund = nil, nil
	}
	if ended {
		w.fund = nil
	}
	return ended
}

func hasPassed(end, now time.Time) bool { return !end.IsZero() && !end.After(now) }

// withKey returns a command that identifies the approval request for one of w's keys.
func (w *balanceImport) withKey(key string) *ledger.Command {
	return &ledger.Command{Op: ledger.OpFund, Budget: w.Wallet, ID: key}
}

// endRequests closes what an earlier record has left waiting, so that its approval cannot overrule w.
func (m *importer) endRequests(w *balanceImport) error {
	const reason = "a later import has replaced it"
	err := m.review.EndRequest(w.withKey(w.fundKey), reason)
	if err != nil || w.last == nil {
		return err
	}
	return m.review.EndRequest(w.withKey(w.voidKey), reason)
}
