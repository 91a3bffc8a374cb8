package fact

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
)

// A fact that gives back a payment, or part of one, becomes a ReversePayment or a RefundOrder. The order stores that, and
// reports its problems itself.

// Wallets says what becomes of gift cards and store credit when a payment goes back.
type Wallets uint8

// Values of Wallets. Their numbers are stored.
const (
	WalletsReturn Wallets = iota + 1
	WalletsKeep
)

// validatePayment checks the fields that concern a payment's money.
func (f *Fact) validatePayment() *ledger.Rejection {
	notValid := func(field string) *ledger.Rejection {
		return invalid(field, "given", "none", "is not valid for "+f.Kind.String())
	}
	reversal := f.Kind == PaymentReversed

	switch {
	case reversal && f.Wallets == 0:
		return invalid("wallets", "unset", "return or keep", "is required for "+f.Kind.String())
	case !reversal && f.Wallets != 0:
		return notValid("wallets")
	case f.givesBack():
		return f.refundCommand().Validate()
	case f.Kind == RefundSucceeded:
		return ledger.Required("amount_minor", "the money that has gone back", "send the fact again with payment_id and amount_minor")
	case f.Payment != "":
		return invalid("payment_id", "given", "none", "requires a reversal, or a refund with amount_minor")
	case f.Amount == nil:
		return nil
	case f.Kind != PaymentSucceeded:
		return notValid("amount_minor")
	case f.Ref == "":
		return invalid("amount_minor", fmt.Sprint(*f.Amount), "none", "requires reference_id")
	}

	commit := f.orderCommand(ledger.OpCommitOrder)
	commit.Order.Amount = f.Amount
	return commit.Validate()
}

// givesBack reports whether the fact says what a payment gives back.
func (f *Fact) givesBack() bool {
	return f.Kind == PaymentReversed || f.Kind == RefundSucceeded && f.Amount != nil
}

// refundCommand returns the command of a fact that gives back.
func (f *Fact) refundCommand() *ledger.Command {
	reversal := f.Kind == PaymentReversed
	request := &ledger.RefundRequest{
		Payment: f.Payment, PaymentAmount: f.Amount, Reversal: reversal, Everything: reversal, KeepWallets: f.Wallets == WalletsKeep,
	}

	c := f.orderCommand(ledger.OpRefundOrder)
	c.Order.Refund = request
	return c
}

// planGivingBack passes f on to its order.
func (p *planner) planGivingBack(f *Row) Verdict {
	c := f.refundCommand()
	known := p.view.History.Refund(f.Ref)
	hasAmount := known != nil && (known.Request.PaymentAmount != nil || f.Amount == nil)

	var st step
	switch rej := p.view.refusal(c); {
	case known != nil && known.Cancelled(), hasAmount && len(known.Request.Differing(c.Order.Refund)) == 0:
		st = step{reason: "the order has recorded it as " + excerpt(f.Ref)}
	case p.inOtherCurrency(f):
		st = step{permanent: true, code: ledger.CurrencyMismatch, reason: "its payment is not in " + f.Currency}
	case rej != nil:
		st = refusedStep(rej.Code, rejectionText(rej))
	default:
		st = step{send: c}
	}
	return p.conclude(f, st)
}

func (p *planner) inOtherCurrency(f *Row) bool {
	payment := p.view.History.Payment(f.Payment)
	if payment == nil || f.Currency == "" {
		return false
	}

	currency := p.view.History.Funding().CurrencyOf(payment)
	return currency != "" && currency != f.Currency
}
