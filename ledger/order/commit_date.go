package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// runDatedCommit runs a CommitOrder that names the date by which the rest is collected. It spends all of its revision or
// nothing, like any commit without paid, but need not cover what is due.
func runDatedCommit(c call) (ledger.Result, error) {
	request := c.command.Cart
	if !c.exists() {
		return ledger.Result{}, errNotFound(c.ID)
	}
	if r := revision.CheckDate(c.standing(), request.Revision, request.CollectBy, c.Now); r != nil {
		return ledger.Result{}, r
	}

	if !c.History.IsBought(request.Revision) {
		return c.perform(beginCommit)
	}

	moved := revision.PostponeDate(c.standing(), request.Revision, request.CollectBy)
	if moved {
		c.Fence++
	}
	return c.result(c.standing(), !moved), nil
}

// recordDate completes the purchase of a revision, if its commit has named a date.
func recordDate(o *Order, commit *ledger.Command, number uint64) {
	if date := commit.Cart.CollectBy; !date.IsZero() {
		o.History.RecordCredit(number, date)
	}
}
