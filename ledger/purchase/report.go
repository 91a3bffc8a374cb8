package purchase

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// Report is a payment as its provider has it now.
type Report struct {
	Tenant, ID string
	Terms
	// Due is set once the payment is paid or invoiced.
	Due       bool
	Reversals []Reversal
	By        ledger.Caller
	// CheckWallet, if not nil, rejects a wallet that the caller may not change. The payment may lead to another than Wallet.
	CheckWallet func(ledger.BudgetID) error
}

// Buys reports whether the report calls for a grant.
func (r *Report) Buys() bool { return r.Due && r.Credits > 0 }

// FirstGrant returns the FUND with which the payment begins, without what it replaces.
func (r *Report) FirstGrant() ledger.Command {
	p := Purchase{Tenant: r.Tenant, Name: NameOf(r.ID), Terms: r.Terms}
	return p.Grant(0, ledger.ParseBudget(r.Tenant, r.Wallet), nil)
}

// Validate checks what the payment's commands do not, or would reject under the name of another field.
func (r *Report) Validate() *ledger.Rejection {
	switch {
	case r.Tax > r.Price:
		tooHigh := ledger.Invalid("tax_minor", fmt.Sprint(r.Tax), fmt.Sprintf("0 to %d", r.Price), "exceeds the price, which includes it")
		tooHigh.Currency = r.Currency
		return tooHigh
	case r.ValidFor < 0 || r.ValidFor > ledger.MaxGrantLife:
		return ledger.Invalid("valid_for", r.ValidFor.String(), "up to "+ledger.MaxGrantLife.String(), "is out of range")
	case slices.Contains(r.Replaces, NameOf(r.ID)):
		return replacesItself(NameOf(r.ID))
	}
	return cmp.Or(checkID("payment_id", r.ID), r.checkMonths(), r.checkReversals())
}

func (r *Report) checkMonths() *ledger.Rejection {
	months := fmt.Sprint(r.Months)

	switch {
	case r.Months == 1:
		return nil
	case r.Months > MaxMonths:
		return ledger.Invalid("months", months, fmt.Sprintf("up to %d", MaxMonths), "is out of range")
	case r.Starts.IsZero() || r.ValidFor == 0:
		return ledger.Invalid("months", months, "with start_time and valid_for", "needs the start and the length of the period")
	case !r.Starts.Add(r.ValidFor).After(r.startOf(r.Months - 1)):
		return ledger.Invalid("valid_for", r.ValidFor.String(), "the length of all "+months+" months", "ends before the last month begins")
	case r.Credits > 0 && r.Credits < int64(r.Months):
		return ledger.Invalid("amount_minor", fmt.Sprint(r.Credits), "the credits of all "+months+" months", "leaves a month without credits")
	}
	return nil
}

func (r *Report) checkReversals() *ledger.Rejection {
	const most = ledger.MaxSum / MaxReversals // so that no sum overflows

	for _, reversal := range r.Reversals {
		if reversal.Amount > most || reversal.Amount < -most {
			return ledger.Invalid("reversals.amount_minor", fmt.Sprint(reversal.Amount), fmt.Sprintf("-%d to %[1]d", most), "is out of range")
		}
		if bad := checkID("reversals.id", reversal.ID); bad != nil {
			return bad
		}
	}
	return nil
}

// checkID checks as much of a provider's ID as a command may repeat.
func checkID(field, id string) *ledger.Rejection {
	return ledger.CheckID(field, ledger.Truncate(id, ledger.MaxIDBytes))
}

// Warning says what the payment has not taken from the report, or is empty. owner has the payment's credits now, so a report
// may name it after a merge.
func (r *Report) Warning(p *Purchase, owner ledger.BudgetID) string {
	reported := r.Terms
	if reported.Wallet == owner.String() {
		reported.Wallet = p.Wallet
	}

	fields := p.differences(&reported)
	if len(fields) == 0 {
		return ""
	}
	return "the payment was granted with other values for " + strings.Join(fields, ", ") + ", which stand"
}
