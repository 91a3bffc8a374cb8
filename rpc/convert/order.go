package convert

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// wholeOrderRequest is implemented by all requests for a whole order.
type wholeOrderRequest interface {
	GetOrderId() string
	GetRevision() uint64
	GetCorrelationId() string
}

func wholeOrderCommand(op ledger.Op, tenant string, m wholeOrderRequest) ledger.Command {
	return ledger.Command{
		Op: op, Key: ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId()}, Correlation: m.GetCorrelationId(), Cart: &ledger.Cart{Revision: m.GetRevision()},
	}
}

// HoldOrderOf converts a HoldOrder request to a command.
func HoldOrderOf(tenant string, m *cofferv1.HoldOrderRequest) (ledger.Command, *ledger.Rejection) {
	c := wholeOrderCommand(ledger.OpHoldOrder, tenant, m)
	c.Attributes = AttributesOf(m.GetAttributes())
	c.Cart.Net, c.Cart.UpToTotal = m.GetNet(), m.GetUpToTotalMinor()
	c.Cart.MinimumCharge, c.Cart.FromCart = m.GetMinimumChargeMinor(), m.GetFromCart()
	if m != nil && m.TotalMinor != nil {
		c.Cart.Total, c.Cart.Currency = new(m.GetTotalMinor()), m.GetCurrency()
	}
	addLines(c.Cart, m)

	for _, b := range m.GetBenefits() {
		benefit := ledger.CartBenefit{
			Key: b.GetBenefitKey(), Budget: optionalBudget(tenant, b.GetBudget()), Amount: b.GetAmountMinor(),
			Currency: cmp.Or(b.GetCurrency(), m.GetCurrency()), UpTo: b.GetUpTo(), ZeroCost: b.GetZeroCost(), Quote: quoteOf(b.GetQuote()), Code: b.GetCode(),
			CodeType: CodeTypes.From(b.GetCodeType()), Scope: ledger.ScopeOf(b.GetLineIds()),
		}
		if b.GetWallet() != "" {
			if b.GetBudget() != "" {
				return c, ledger.Invalid("benefits.wallet", ledger.Excerpt(b.GetWallet()), "either a budget or a wallet", "cannot be combined with budget")
			}
			benefit.Budget, benefit.Wallet = optionalBudget(tenant, b.GetWallet()), true
		}
		benefit.Budget.Tenant = tenant // set even without a budget, so that validation reports the budget as missing
		c.Cart.Benefits = append(c.Cart.Benefits, benefit)
	}
	var r *ledger.Rejection
	c.TTL, r = DurationOf("ttl", m.GetTtl())
	return c, r
}

// CommitOrderOf converts a CommitOrder request to a command.
func CommitOrderOf(tenant string, m *cofferv1.CommitOrderRequest) ledger.Command {
	c := wholeOrderCommand(ledger.OpCommitOrder, tenant, m)
	c.ID, c.Cart.Paid = m.GetPaymentId(), m.GetPaid()
	c.Cart.Currency, c.Cart.Channel = m.GetCurrency(), m.GetChannel()
	if m != nil {
		c.Cart.Amount = m.AmountMinor
	}
	for _, key := range slices.Sorted(maps.Keys(m.GetQuotes())) {
		c.Cart.Benefits = append(c.Cart.Benefits, ledger.CartBenefit{Key: key, Quote: quoteOf(m.GetQuotes()[key])})
	}
	return c
}

// ReleaseOrderOf converts a ReleaseOrder request to a command.
func ReleaseOrderOf(tenant string, m *cofferv1.ReleaseOrderRequest) ledger.Command {
	return wholeOrderCommand(ledger.OpReleaseOrder, tenant, m)
}

// wholeOrderMessage implements MessageOf for the commands on a whole order.
func wholeOrderMessage(c *ledger.Command) *cofferv1.Command {
	switch c.Op {
	case ledger.OpHoldOrder:
		m := &cofferv1.HoldOrderRequest{
			OrderId: c.Key.Order, Revision: c.Cart.Revision, Ttl: durationpb.New(c.TTL), Attributes: attributesMessage(c.Attributes), CorrelationId: c.Correlation,
			Net: c.Cart.Net, UpToTotalMinor: c.Cart.UpToTotal, TotalMinor: c.Cart.Total, Currency: c.Cart.Currency,
			MinimumChargeMinor: c.Cart.MinimumCharge, FromCart: c.Cart.FromCart,
		}
		for i := range c.Cart.Benefits {
			b := &c.Cart.Benefits[i]
			benefit := &cofferv1.CartBenefit{
				BenefitKey: b.Key, Budget: b.Budget.String(), AmountMinor: b.Amount, Currency: b.Currency, UpTo: b.UpTo, ZeroCost: b.ZeroCost, Quote: quoteMessage(b.Quote), Code: b.Code,
				CodeType: CodeTypes.To(b.CodeType), LineIds: b.Scope.IDs(),
			}
			if b.Wallet {
				benefit.Budget, benefit.Wallet = "", benefit.GetBudget()
			}
			m.Benefits = append(m.Benefits, benefit)
		}
		for _, l := range c.Cart.Lines {
			m.Lines = append(m.Lines, pricedLineMessage(l))
		}
		return &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: m}}
	case ledger.OpCommitOrder:
		m := &cofferv1.CommitOrderRequest{
			OrderId: c.Key.Order, Revision: c.Cart.Revision, PaymentId: c.ID, Quotes: map[string]*cofferv1.Quote{}, CorrelationId: c.Correlation,
			Paid: c.Cart.Paid, AmountMinor: c.Cart.Amount, Currency: c.Cart.Currency, Channel: c.Cart.Channel,
		}
		for i := range c.Cart.Benefits {
			m.Quotes[c.Cart.Benefits[i].Key] = quoteMessage(c.Cart.Benefits[i].Quote)
		}
		return &cofferv1.Command{Command: &cofferv1.Command_CommitOrder{CommitOrder: m}}
	default:
		return &cofferv1.Command{Command: &cofferv1.Command_ReleaseOrder{ReleaseOrder: &cofferv1.ReleaseOrderRequest{
			OrderId: c.Key.Order, Revision: c.Cart.Revision, CorrelationId: c.Correlation,
		}}}
	}
}

// OrderOf converts the result of a command on a whole order.
func OrderOf(r *ledger.Result) *cofferv1.Order {
	m := &cofferv1.Order{OrderId: r.Key.Order, Revision: r.Order.Revision, Replayed: r.Replayed, Note: Text(r.Order.Note), Region: r.Region}
	m.Refund = orderRefundMessage(r.Order.Refund)

	bill := &r.Order.Bill
	m.TotalMinor, m.DueMinor, m.Currency, m.HoldsEnded = bill.Total, bill.Due, bill.Currency, bill.HoldsEnded
	m.Verdict, m.VerdictRevision, m.DifferenceMinor = orderVerdicts.To(bill.Verdict), bill.Revision, bill.Difference
	m.OwedMinor = bill.Owed

	for i := range r.Order.Benefits {
		b := &r.Order.Benefits[i]
		m.Benefits = append(m.Benefits, &cofferv1.BenefitState{
			BenefitKey: b.Key, Budget: b.Leg.Bucket.Budget.String(), State: states.To(b.State), Currency: b.Leg.Currency, AmountMinor: b.Leg.Amount,
			HeldMinor: b.Leg.Held, CommittedMinor: b.Leg.Committed, ReversedMinor: b.Leg.Reversed, ExpireTime: Timestamp(b.Expires), Attempt: b.Attempt,
		})
	}
	return m
}

// readOrder is the inverse of OrderOf.
func readOrder(tenant string, m *cofferv1.Order) ledger.Result {
	r := ledger.Result{
		Key: ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId()}, Replayed: m.GetReplayed(),
		Order: &ledger.Order{Revision: m.GetRevision(), Note: m.GetNote(), Refund: readOrderRefund(tenant, m.GetRefund())},
	}
	if m != nil {
		r.Order.Bill = ledger.Bill{
			Total: m.TotalMinor, Due: m.DueMinor, Currency: m.GetCurrency(), HoldsEnded: m.GetHoldsEnded(),
			Verdict: orderVerdicts.From(m.GetVerdict()), Revision: m.GetVerdictRevision(), Difference: m.GetDifferenceMinor(), Owed: m.GetOwedMinor(),
		}
	}

	for _, b := range m.GetBenefits() {
		expires, _ := TimeOf("expire_time", b.GetExpireTime())
		r.Order.Benefits = append(r.Order.Benefits, ledger.OrderBenefit{
			Key: b.GetBenefitKey(), Attempt: b.GetAttempt(), State: states.From(b.GetState()), Expires: expires,
			Leg: ledger.Leg{
				Bucket: ledger.BucketID{Budget: optionalBudget(tenant, b.GetBudget())}, Currency: b.GetCurrency(),
				Amount: b.GetAmountMinor(), Held: b.GetHeldMinor(), Committed: b.GetCommittedMinor(), Reversed: b.GetReversedMinor(),
			},
		})
	}
	return r
}

func refusalMessages(all []ledger.Refusal) (out []*cofferv1.BenefitError) {
	for _, f := range all {
		out = append(out, &cofferv1.BenefitError{BenefitKey: f.Benefit, Detail: DetailOf(f.Rejection)})
	}
	return out
}

func readRefusals(tenant string, all []*cofferv1.BenefitError) (out []ledger.Refusal) {
	for _, f := range all {
		out = append(out, ledger.Refusal{Benefit: f.GetBenefitKey(), Rejection: readRejection(tenant, f.GetDetail())})
	}
	return out
}
