package revision

import "github.com/coffer-ledger/coffer/ledger"

// The methods of order.Transaction are frozen, so these interfaces extend it.

// AttributeReader is a transaction that knows budgets, limits and codes.
type AttributeReader interface {
	// AttributesRead returns, for each attempt, the names of the attributes that decide whether it can be held.
	AttributesRead(attempts []*ledger.Attempt) ([][]string, error)
}

// RefundTransaction is a transaction that knows allocations, wallets and approvals, as refunds require.
type RefundTransaction interface {
	// Allocation returns the allocation of an attempt that has a quote.
	Allocation(key ledger.OrderKey, attempt uint32) (*ledger.Allocation, error)
	// Split is like Allocation, and also returns the breakdown of one of the attempt's refunds.
	Split(key ledger.OrderKey, attempt uint32, refund string) (*ledger.Allocation, *ledger.Split, error)
	// AreUnusable reports, for each attempt, whether its customer could not spend what returns to it.
	AreUnusable(attempts []*ledger.Attempt) ([]bool, error)
	// AreWallets reports, for each of the budgets, whether it is a wallet.
	AreWallets(budgets []ledger.BudgetID) ([]bool, error)
	// AddBenefits gives the order of c an empty reservation for each new benefit of c.
	AddBenefits(c *ledger.Command)
	// Admit returns a rejection if c, which moves the given shares, lacks an approval.
	Admit(c *ledger.Command, shares []ledger.BenefitAmount) error
	// EndRequest ends the request for the approval of c, if there is one.
	EndRequest(c *ledger.Command, reason string) error
}
