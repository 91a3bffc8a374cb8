package reviewcmd

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type caseRepair struct {
	caseArgs       `embed:""`
	Revision       uint64 `help:"If the repair records a payment: the revision that was paid (default: the latest that fits)." placeholder:"N" range:"1 or more"`
	Wallets        string `help:"If the repair reverses a payment: whether gift cards and store credit return." enum:",return,keep" default:"" placeholder:"return|keep"`
	cli.DryRunFlag `embed:""`
}

func (caseRepair) Help() string {
	return `A repair is an ordinary command: it appends entries that reference the case and never
modifies existing entries. It may require approval. The case closes when its cause
disappears, and reopens if the cause returns.

The repair of an order is the call that the whole order has missed. Coffer moves
no money at the bank, so first make sure that the customer has really paid, or has the money
back. The repair is refused if the order has changed since its case was computed.
Compare a current file, and repair again. A repair also closes the order's other cases about
the same call. The role finance can send any repair, which then waits for approval.

Of the cases of reservations, only LATE_COMMIT has a repair, which reclaims what the rejected
commits asked for. If a commit of the whole ID was rejected, repeat that commit afterwards.

Examples:
  coffer case repair PAID_NOT_COMMITTED/o-1001/coupon:SPRING --dry-run
  coffer case repair PAID_NOT_COMMITTED/o-1001/coupon:SPRING --revision 2
  coffer case repair COMMITTED_NOT_PAID/o-1002/coupon:SPRING --wallets return`
}

func (r *caseRepair) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.GetCase(ctx, r.Case)
		if err != nil {
			return s.ExplainError(err)
		}
		if res.GetRepair() == nil {
			return fmt.Errorf("case %s has no automatic repair: %s", r.Case, manualAdvice(res))
		}

		if err := r.applyFlags(res); err != nil {
			return err
		}
		if r.DryRun {
			return display.Preview(ctx, c, s, res.GetRepair())
		}
		return runRepair(ctx, c, s, res)
	})
}

// applyFlags adds to the suggested repair what only a person knows.
func (r *caseRepair) applyFlags(res *cofferv1.GetCaseResponse) error {
	commit, reversal := res.GetRepair().GetCommitOrder(), res.GetRepair().GetReversePayment()
	changesRevision := r.Revision != 0 && r.Revision != commit.GetRevision()

	switch {
	case changesRevision && (commit == nil || commit.AmountMinor == nil):
		return cli.Usagef("--revision does not apply to this repair, which is to %s", res.GetRepairText())
	case r.Wallets != "" && reversal == nil:
		return cli.Usagef("--wallets does not apply to this repair, which is to %s", res.GetRepairText())
	case changesRevision:
		commit.Revision = r.Revision
		res.RepairText = fmt.Sprintf("record that revision %d of order %s was paid", r.Revision, commit.GetOrderId())
	case r.Wallets != "":
		reversal.Wallets = cofferv1.ReversalWallets(cofferv1.ReversalWallets_value["REVERSAL_WALLETS_"+cli.EnumName(r.Wallets)])
	case requiredFlags(res.GetRepair()) != "":
		const format = "this repair is to %s; if the money has really gone back, say whether gift cards and store credit return, with --wallets return or --wallets keep"
		return cli.Usagef(format, res.GetRepairText())
	}
	return nil
}

// requiredFlags returns the flags without which a repair cannot run, after a space, or "".
func requiredFlags(repair *cofferv1.Command) string {
	if r := repair.GetReversePayment(); r != nil && r.GetWallets() == cofferv1.ReversalWallets_REVERSAL_WALLETS_UNSPECIFIED {
		return " --wallets return|keep"
	}
	return ""
}

func runRepair(ctx context.Context, c *cli.Context, s *cli.Server, res *cofferv1.GetCaseResponse) error {
	results, err := s.Execute(ctx, []*cofferv1.Command{res.GetRepair()})
	if err != nil {
		return s.ExplainError(err)
	}
	if d := results[0].GetError().GetDetail(); d != nil {
		return cli.ItemError{Detail: d}
	}

	if !c.JSON {
		c.Printf("%s\n\n", res.GetRepairText())
	}

	order := results[0].GetRepairedOrder()
	if order == nil || c.JSON { // programs read the same fields for every repair
		err = display.Outcome(ctx, c, s, results[0].GetOutcome())
	} else {
		err = display.Order(c, order)
	}
	if err != nil {
		return err
	}

	// A paid commit is never rejected. Its note says what it could not spend.
	if order.GetNote() != "" && order.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID {
		return cli.ErrFailed
	}
	return nil
}

// manualAdvice returns the next step for a case that has no automatic repair.
func manualAdvice(res *cofferv1.GetCaseResponse) string {
	k := res.GetCase()

	switch settle := k.GetSettleCommand(); {
	case k.GetCloseTime() != nil:
		return "it is closed"
	case lacksOrder(res):
		return enterOrder
	case isOpenDifference(k):
		return "send the call that the order has missed (coffer order commit, return, payout or reverse-payment), or accept the difference (" + settle + ")"
	case k.GetKind() == "PAYMENT_DIFFERS":
		return "send the call that the order has missed, or correct the order file and compare it again; otherwise close it with a reason (coffer case close)"
	case settle != "":
		return settle + " resolves its cause"
	case k.GetKind() == "FOREIGN_RESERVATION":
		return "release or refund the reservation (coffer order release or coffer order refund, with its key), which closes the case"
	case k.GetKind() == "PAID_NOT_COMMITTED", k.GetKind() == "REFUND_NOT_REVERSED":
		return "if a payment or refund of its order still waits (coffer fact list, coffer approval list), let it apply, which closes the case; " +
			"otherwise investigate it, then close it with a reason (coffer case close)"
	}
	return "investigate it, then close it with a reason (coffer case close)"
}

const enterOrder = "enter the order from your shop's records, with coffer order hold and coffer order commit"

// lacksOrder reports whether an open case is about a paid order of which the ledger has no benefit, as after a restore.
func lacksOrder(res *cofferv1.GetCaseResponse) bool {
	k := res.GetCase()
	isUnrepairable := k.GetCloseTime() == nil && res.GetRepair() == nil
	return isUnrepairable && k.GetKind() == "PAID_NOT_COMMITTED" && len(res.GetReservations()) == 0
}
