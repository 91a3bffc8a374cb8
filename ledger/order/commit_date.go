package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// runDatedCommit runs a CommitOrder that names the date by which the rest is collected. It spends all of its revision or
// nothing, like any commit without paid, but need not cover what is due.
func runDatedCommit(c call) (ledger.Result, error) {
	request := c.command.Order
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

// checkCollection rejects a collection without a payment ID. It would count as a repeat of the commit with the date, so
// collections of 50 and 40 would leave 40 to collect.
func checkCollection(c call) *ledger.Rejection {
	request := c.command.Order
	bringsMoney := request.Paid && (request.Amount == nil || *request.Amount > 0)

	if bringsMoney && c.command.ID == "" && c.History.IsBoughtOnCredit(c.History.Resolve(request.Revision, 0)) {
		return ledger.Invalid("payment_id", "unset", "an ID for this collection, such as its receipt's number", "is required after a commit with a date")
	}
	return nil
}

// recordDate completes the purchase of a revision, if its commit has named a date.
func recordDate(o *Order, commit *ledger.Command, number uint64) {
	if date := commit.Order.CollectBy; !date.IsZero() {
		o.History.RecordCredit(number, date)
	}
}
