package store

import (
	"errors"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The refund of a redemption takes back as many credits in the same transaction, and its undo gives them back.

// linkRedemption records in a redemption's order which grant it has paid for, if c is such a grant.
func (b *batch) linkRedemption(c *ledger.Command) {
	order, redeemed := c.PayingOrder()
	if c.Op != ledger.OpFund || !redeemed {
		return
	}

	b.setGrant(order, &ledger.RedeemedGrant{Wallet: c.Budget, Key: c.ID})
}

func (b *batch) setGrant(order ledger.OrderKey, grant *ledger.RedeemedGrant) {
	row := b.rows.Row(order)
	row.Value.Attempt(1).Grant = grant
	row.Dirty = true
}

// changeOfCredits returns the void, still without an amount, that follows a refund or undo c of the attempt a. It returns
// nil for any other command, and if a is nil or has paid for no grant.
func changeOfCredits(c *ledger.Command, a *ledger.Attempt) *ledger.Command {
	if a == nil || a.Grant == nil || a.Grant.Abandoned {
		return nil
	}

	var kind string
	switch c.Op.ApprovedAs() {
	case ledger.OpReverse:
		kind = "refund"
	case ledger.OpReinstate:
		kind = "undo"
	default:
		return nil
	}

	return &ledger.Command{
		Op: ledger.OpVoidGrant, Budget: a.Grant.Wallet, ID: fmt.Sprintf("%s/%s-%016x", c.Key.Order, kind, ledger.Hash64(0, c.ID)),
		Terms: &ledger.Terms{Name: a.Grant.Key, Spent: ledger.OweSpent, Size: ledger.UpTo, PaidBy: c.Key.Order}, Correlation: c.Correlation, By: c.By,
	}
}

// loadRedeemedGrants reads the wallets and grants of the redemptions that cmds refund, all in one round trip. It returns
// the voids that may follow.
func (b *batch) loadRedeemedGrants(cmds []*ledger.Command) (voids []*ledger.Command, _ error) {
	for _, c := range cmds {
		if !strings.HasPrefix(c.Key.Order, redemptionPrefix) { // saves other orders a lookup
			continue
		}

		res := b.rows.Reservation(payingKey(c.Key.Tenant, c.Key.Order))
		if void := changeOfCredits(c, res.Attempt(1)); void != nil {
			void.Amount = res.Attempt(1).Leg.Amount // at most
			b.books.PrefetchAll(void.Budget)
			voids = append(voids, void)
		}
	}

	if len(voids) == 0 {
		return nil, nil
	}
	return voids, b.rows.LoadReceipts(voids)
}

// refundedOf returns the part of a redemption's amount that its campaign has got back.
func refundedOf(a *ledger.Attempt) int64 {
	return max(0, a.Leg.Amount-(a.Leg.Committed-a.Leg.Reversed))
}

// planCredits returns the void or undo that follows the decision d on c, or its rejection. The amount is 0 if the wallet
// stays as it is. The command is nil if d does not concern a grant.
func (b *batch) planCredits(c *ledger.Command, d *ledger.Decision) (*ledger.Command, error) {
	if err := checkNotAbandoned(c, d); err != nil {
		return nil, err
	}

	a := d.Attempt
	change := changeOfCredits(c, a)
	if change == nil || d.Rejection != nil {
		return nil, nil //nolint:nilerr // the caller has the rejection in d
	}
	if err := b.rows.LoadReceipts([]*ledger.Command{change}); err != nil {
		return nil, err
	}

	grant := b.rows.Receipt(c.Key.Tenant, a.Grant.Key).Value
	if grant == nil {
		return nil, schema.Corrupt("reservation "+c.Key.String(), errors.New("the receipt of its grant is missing"))
	}

	change.Amount = grant.RefundDue(refundedOf(a))
	if change.Amount == 0 {
		return change, nil
	}
	if change.Amount < 0 {
		change.Op, change.Amount = ledger.OpUndoVoid, -change.Amount
	}

	// Finding a rejection after the refund is applied would abort the whole batch.
	return change, b.checkBudgetCommand(change)
}

// moveCredits applies a change of [batch.planCredits], once the campaign has got back the given part of the grant.
func (b *batch) moveCredits(change *ledger.Command, refunded int64) error {
	b.owesGrant = true

	row := b.rows.Receipt(change.Budget.Tenant, change.Terms.Name)
	reducedBefore := row.Value.Voids.Reduced

	if change.Amount > 0 {
		b.review.Exempt = change // the refund has had its approval
		if err := b.runBudget(change, new(Applied)); err != nil {
			return err
		}
	}

	// That may be less than the amount, since credits that were defunded are not taken again.
	grant := *row.Value
	taken := grant.Voids.Reduced - reducedBefore
	grant.Refunds = ledger.GrantRefunds{Refunded: refunded, Taken: grant.Refunds.Taken + taken}
	row.Set(&grant)

	b.owesGrant = false
	return nil
}
