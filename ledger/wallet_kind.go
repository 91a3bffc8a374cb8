package ledger

import "fmt"

// BudgetKind distinguishes promotion budgets from wallets.
type BudgetKind uint8

// Budget kinds. A wallet is a single-bucket budget that pays for charges and orders.
const (
	KindPromotion BudgetKind = iota // benefits of orders
	KindWallet                      // a customer's credits
)

func (k BudgetKind) String() string { return [...]string{"PROMOTION", "WALLET"}[min(int(k), 1)] }

// label returns "budget ID" or "wallet ID", for messages.
func (b *Budget) label() string {
	if b.Kind == KindWallet {
		return "wallet " + b.ID.String()
	}
	return "budget " + b.ID.String()
}

// ChargeBenefit is the reserved benefit key of every charge. A charge is stored as an order with this single benefit, so
// it shares receipts, attempts, expiry and auditing with orders.
const ChargeBenefit = "$job"

// ChargeKey returns the key of the charge with the given job ID.
func ChargeKey(tenant, job string) OrderKey {
	return OrderKey{Tenant: tenant, Order: job, Benefit: ChargeBenefit}
}

// IsCharge reports whether the key identifies a wallet charge.
func (k OrderKey) IsCharge() bool { return k.Benefit == ChargeBenefit }

// field returns the name of the request field that holds k.Order.
func (k OrderKey) field() string {
	if k.IsCharge() {
		return "job_id"
	}
	return "order_id"
}

// Delivered reports whether the charged work is known to be done, because its charge says so, or a reclaim or settlement was
// accepted. A delivered charge cannot be refunded for failure. The result is derived from the receipts rather than stored.
func (a *Attempt) Delivered() bool {
	for i := range a.Receipts {
		if r := &a.Receipts[i]; (r.Op == OpReclaimCharge || r.Op == OpSettle || r.Delivered || r.Stage != 0) && !r.Void {
			return true
		}
	}
	return false
}

// checkKeyKind rejects a charge command on an order, and an order command on a charge.
func (c *Command) checkKeyKind() *Rejection {
	toCharges, toOrdersToo := c.Op.appliesToCharges()
	if toOrdersToo || toCharges == c.Key.IsCharge() {
		return nil
	}
	if toCharges {
		return Invalid("benefit_key", Excerpt(c.Key.Benefit), ChargeBenefit, fmt.Sprintf("is not the benefit key of a job, which %s requires", c.Op))
	}
	return Invalid("benefit_key", Excerpt(c.Key.Benefit), "another key", fmt.Sprintf("is reserved for jobs, which do not support %s", c.Op))
}

// checkKind rejects a budget of the wrong kind. A charge, or a Reserve with Command.Wallet set, requires a wallet.
// Other commands require a promotion budget.
func checkKind(b *Budget, c *Command) *Rejection {
	want := KindPromotion
	if c.Key.IsCharge() || c.Wallet {
		want = KindWallet
	}
	// A code may be a gift card, which selects its wallet even though Command.Wallet is not set.
	if b.Kind == want || c.CodeID != "" && !c.Wallet {
		return nil
	}
	return &Rejection{
		Code: BudgetKindMismatch, Field: "budget", Value: b.ID.String(), Limit: "a budget of kind " + want.String(),
		Message: fmt.Sprintf("is of kind %s; %s requires %s", b.Kind, c.Op, want),
	}
}
