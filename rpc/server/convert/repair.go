package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// repairOf converts the repair of a whole order to a command.
func repairOf(tenant string, m *cofferv1.Command) (ledger.Command, *ledger.Rejection) {
	c, r := CommandOf(tenant, &cofferv1.Command{Command: m.GetCommand()})
	if r != nil {
		return c, r
	}
	if !c.Op.OnOrder() || c.Op == ledger.OpHoldOrder {
		return c, ledger.Invalid("repair_version", "given", "none", "is not valid for "+c.Op.String())
	}

	c.Order.Repair = &ledger.Repair{Version: m.GetRepairVersion()}
	return c, nil
}

// withRepair completes the message of a command on a whole order, if that is a repair.
func withRepair(m *cofferv1.Command, c *ledger.Command) *cofferv1.Command {
	if !c.RepairsOrder() {
		return m
	}

	m.RepairVersion = c.Order.Repair.Version
	if reversal := m.GetReversePayment(); reversal != nil && c.Order.Repair.AsksForWallets {
		reversal.Wallets = cofferv1.ReversalWallets_REVERSAL_WALLETS_UNSPECIFIED
	}
	return m
}

// repairResultOf converts the result of the repair of a whole order. Like that of any repair, it is an outcome.
func repairResultOf(r *ledger.Result) *cofferv1.CommandResult {
	outcome := ResultOf(r.Order.Repair)
	outcome.Replayed = r.Replayed

	return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Outcome{Outcome: outcome}, RepairedOrder: OrderOf(r)}
}
