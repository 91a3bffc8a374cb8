package fact

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of facts.
const (
	// MaxLines is the maximum number of reservations that a plan reads, and of the lines of a stored fact.
	MaxLines = 128
	// MaxPerOrder is the maximum number of facts per order.
	MaxPerOrder = 256
	// MaxBatch is the maximum number of facts per call.
	MaxBatch = 100
)

// Kind is the type of event that a fact reports.
type Kind uint8

// Kinds of facts.
const (
	PaymentSucceeded Kind = iota + 1
	PaymentFailed
	OrderCancelled
	RefundSucceeded
	RefundCancelled
	ChargeSucceeded
	ChargeFailed
	OrderCompleted
	PaymentDeclined // the payment may be tried again under the same ID
	PaymentReversed // the payment has gone back
	OrderUnbalanced // only the ledger reports it; see OfGap
	OrderOwes       // likewise; see OfDebt
	OrderToCollect  // likewise; see OfCollection
)

var kindNames = [...]string{
	"", "PAYMENT_SUCCEEDED", "PAYMENT_FAILED", "ORDER_CANCELLED", "REFUND_SUCCEEDED", "REFUND_CANCELLED", "JOB_SUCCEEDED", "JOB_FAILED",
	"ORDER_COMPLETED", "PAYMENT_DECLINED", "PAYMENT_REVERSED", "ORDER_UNBALANCED", "ORDER_OWES", "ORDER_TO_COLLECT",
}

func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "UNKNOWN"
}

// AwaitsDate reports whether such a fact stands for money that an order has yet to pay out or collect. Its order reports each
// change itself, and it is normal for it to be pending until its deadline.
func (k Kind) AwaitsDate() bool { return k == OrderOwes || k == OrderToCollect }

// Valid reports whether k is a known kind.
func (k Kind) Valid() bool { return k > 0 && int(k) < len(kindNames) }

// isCharge reports whether facts of this kind concern a wallet charge.
func (k Kind) isCharge() bool { return k == ChargeSucceeded || k == ChargeFailed }

// needsReference reports whether facts of this kind must name their refund or reversal.
func (k Kind) needsReference() bool {
	return k == RefundSucceeded || k == RefundCancelled || k == PaymentReversed
}

// ID identifies a fact.
type ID struct{ Tenant, Source, Event string }

// String returns "source/event", without the tenant.
func (id ID) String() string { return id.Source + "/" + id.Event }

// Line is a benefit with an amount. Only facts and registered refunds that were stored before format 11 have lines.
type Line struct {
	Benefit string
	// Attempt defaults to the fact's attempt.
	Attempt uint32
	// Amount is in minor units, or 0 if none was stated.
	Amount int64
}

// key returns the line without its amount, which identifies it within a fact.
func (l Line) key() Line { return Line{Benefit: l.Benefit, Attempt: l.Attempt} }

// Fact is an event reported by a source. A duplicate must match in all fields except Correlation and By.
type Fact struct {
	ID
	Kind Kind
	// Order is the order ID, or the job ID of a charge.
	Order string
	// Ref is the payment or refund ID. It is required for a refund.
	Ref string
	// Attempt is the attempt of the charge; 0 means 1.
	Attempt uint32
	// Revision is the revision of the order that a payment is for, or 0 if the fact does not say.
	Revision uint64
	// Lines must be empty in a new fact; see [Fact.CheckNew].
	Lines []Line
	// Currency, if set, must match that of the payment or charge.
	Currency    string
	Correlation string
	// By is the user who submitted the fact, if known.
	By string
	// Resent is the [ledger.Caller.Resent] of that call.
	Resent bool

	// Amount is that of a successful payment, or what a refund or a reversal gives back of Payment. It may be nil.
	Amount  *int64
	Payment string
	// Wallets is set for a reversal.
	Wallets Wallets
}

// Normalize fills in defaults.
func (f Fact) Normalize() Fact {
	f.Attempt = max(f.Attempt, 1)
	if len(f.Lines) == 0 {
		f.Lines = nil
		return f
	}
	f.Lines = slices.Clone(f.Lines)
	for i := range f.Lines {
		if f.Lines[i].Attempt == 0 {
			f.Lines[i].Attempt = f.Attempt
		}
	}
	return f
}

// Differing returns the names of the fields in which two facts with the same ID differ.
func Differing(a, b *Fact) []string {
	var d ledger.Diff
	d.Add("kind", a.Kind == b.Kind)
	d.Add("order_id", a.Order == b.Order)
	d.Add("reference_id", a.Ref == b.Ref)
	d.Add("attempt", a.Attempt == b.Attempt)
	d.Add("currency", a.Currency == b.Currency)
	d.Add("revision", a.Revision == b.Revision)
	d.Add("amount_minor", a.Amount == b.Amount || a.Amount != nil && b.Amount != nil && *a.Amount == *b.Amount)
	d.Add("payment_id", a.Payment == b.Payment)
	d.Add("wallets", a.Wallets == b.Wallets)

	// The order of the lines does not matter.
	index := make(map[Line]int, len(a.Lines))
	for i, l := range a.Lines {
		index[l.key()] = i
	}

	sameBenefits := len(a.Lines) == len(b.Lines)
	for _, l := range b.Lines {
		i, found := index[l.key()]
		if !found {
			sameBenefits = false
			continue
		}
		d.Add(fmt.Sprintf("lines[%d].amount_minor", i), a.Lines[i].Amount == l.Amount)
	}
	d.Add("lines", sameBenefits)
	return d
}
