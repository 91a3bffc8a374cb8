package convert

import (
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// wholeOrderMessage implements MessageOf for the commands on a whole order.
func wholeOrderMessage(c *ledger.Command) *cofferv1.Command {
	switch c.Op {
	case ledger.OpHoldOrder:
		return &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: holdOrderMessage(c)}}
	case ledger.OpCommitOrder:
		return &cofferv1.Command{Command: &cofferv1.Command_CommitOrder{CommitOrder: commitOrderMessage(c)}}
	default:
		return &cofferv1.Command{Command: &cofferv1.Command_ReleaseOrder{ReleaseOrder: releaseOrderMessage(c)}}
	}
}

// holdOrderMessage is the inverse of HoldOrderOf.
func holdOrderMessage(c *ledger.Command) *cofferv1.HoldOrderRequest {
	cart := c.Order
	m := &cofferv1.HoldOrderRequest{
		OrderId:            c.Key.Order,
		Revision:           cart.Revision,
		CorrelationId:      c.Correlation,
		Ttl:                durationpb.New(c.TTL),
		Attributes:         attributesMessage(c.Attributes),
		Net:                cart.Net,
		UpToTotalMinor:     cart.UpToTotal,
		MinimumChargeMinor: cart.MinimumCharge,
		FromCart:           cart.FromCart,
		TotalMinor:         cart.Total,
		Currency:           cart.Currency,
	}

	for i := range cart.Benefits {
		m.Benefits = append(m.Benefits, cartBenefitMessage(&cart.Benefits[i]))
	}
	for _, line := range cart.Lines {
		m.Lines = append(m.Lines, pricedLineMessage(line))
	}
	return m
}

// cartBenefitMessage is the inverse of cartBenefitOf.
func cartBenefitMessage(b *ledger.CartBenefit) *cofferv1.CartBenefit {
	m := &cofferv1.CartBenefit{
		BenefitKey:  b.Key,
		AmountMinor: b.Amount,
		Currency:    b.Currency,
		UpTo:        b.UpTo,
		ZeroCost:    b.ZeroCost,
		Quote:       quoteMessage(b.Quote),
		Code:        b.Code,
		CodeType:    CodeTypes.To(b.CodeType),
		LineIds:     b.Scope.IDs(),
	}

	if b.Wallet {
		m.Wallet = b.Budget.String()
	} else {
		m.Budget = b.Budget.String()
	}
	return m
}

// commitOrderMessage is the inverse of CommitOrderOf.
func commitOrderMessage(c *ledger.Command) *cofferv1.CommitOrderRequest {
	cart := c.Order

	quotes := map[string]*cofferv1.Quote{}
	for i := range cart.Benefits {
		b := &cart.Benefits[i]
		quotes[b.Key] = quoteMessage(b.Quote)
	}

	return &cofferv1.CommitOrderRequest{
		OrderId:       c.Key.Order,
		Revision:      cart.Revision,
		CorrelationId: c.Correlation,
		PaymentId:     c.ID,
		Paid:          cart.Paid,
		AmountMinor:   cart.Amount,
		Currency:      cart.Currency,
		Channel:       cart.Channel,
		CollectByTime: Timestamp(cart.CollectBy),
		Quotes:        quotes,

		ExpectedDueMinor: cart.ExpectedDue,
	}
}

// releaseOrderMessage is the inverse of ReleaseOrderOf.
func releaseOrderMessage(c *ledger.Command) *cofferv1.ReleaseOrderRequest {
	return &cofferv1.ReleaseOrderRequest{OrderId: c.Key.Order, Revision: c.Order.Revision, CorrelationId: c.Correlation}
}
