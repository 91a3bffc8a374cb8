package convert

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// OrderOf converts the result of a command on a whole order.
func OrderOf(r *ledger.Result) *cofferv1.Order {
	o, bill := r.Order, &r.Order.Bill
	m := &cofferv1.Order{
		OrderId:  r.Key.Order,
		Revision: o.Revision,
		Replayed: r.Replayed,
		Note:     Text(o.Note),
		Region:   r.Region,
		Refund:   orderRefundMessage(o.Refund),

		TotalMinor: bill.Total,
		DueMinor:   bill.Due,
		OwedMinor:  bill.Owed,
		Currency:   bill.Currency,
		HoldsEnded: bill.HoldsEnded,

		ToCollectMinor:  bill.ToCollect,
		CollectByTime:   Timestamp(bill.CollectBy),
		WrittenOffMinor: unlessZero(bill.WrittenOff),

		Verdict:         orderVerdicts.To(bill.Verdict),
		VerdictRevision: bill.Revision,
		DifferenceMinor: bill.Difference,
	}

	m.Benefits = slices.Grow(m.Benefits, len(o.Benefits))
	for i := range o.Benefits {
		m.Benefits = append(m.Benefits, benefitStateMessage(&o.Benefits[i]))
	}
	return m
}

func benefitStateMessage(b *ledger.OrderBenefit) *cofferv1.BenefitState {
	return &cofferv1.BenefitState{
		BenefitKey: b.Key,
		Attempt:    b.Attempt,
		State:      states.To(b.State),
		ExpireTime: Timestamp(b.Expires),

		Budget:         b.Leg.Bucket.Budget.String(),
		Currency:       b.Leg.Currency,
		AmountMinor:    b.Leg.Amount,
		HeldMinor:      b.Leg.Held,
		CommittedMinor: b.Leg.Committed,
		ReversedMinor:  b.Leg.Reversed,
	}
}

// readOrder is the inverse of OrderOf.
func readOrder(tenant string, m *cofferv1.Order) ledger.Result {
	o := &ledger.Order{
		Revision: m.GetRevision(),
		Note:     m.GetNote(),
		Refund:   readOrderRefund(tenant, m.GetRefund()),
		Bill:     readBill(m),
	}
	for _, b := range m.GetBenefits() {
		o.Benefits = append(o.Benefits, readBenefitState(tenant, b))
	}

	return ledger.Result{
		Key:      ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId()},
		Replayed: m.GetReplayed(),
		Order:    o,
	}
}

// readBill returns the figures and the verdict of an order, which may be nil.
func readBill(m *cofferv1.Order) ledger.Bill {
	if m == nil {
		return ledger.Bill{}
	}

	collectBy, _ := TimeOf("collect_by_time", m.GetCollectByTime())
	return ledger.Bill{
		Total:      m.TotalMinor,
		Due:        m.DueMinor,
		Owed:       m.GetOwedMinor(),
		Currency:   m.GetCurrency(),
		HoldsEnded: m.GetHoldsEnded(),

		ToCollect:  m.GetToCollectMinor(),
		CollectBy:  collectBy,
		WrittenOff: m.GetWrittenOffMinor(),

		Verdict:    orderVerdicts.From(m.GetVerdict()),
		Revision:   m.GetVerdictRevision(),
		Difference: m.GetDifferenceMinor(),
	}
}

// readBenefitState is the inverse of benefitStateMessage.
func readBenefitState(tenant string, m *cofferv1.BenefitState) ledger.OrderBenefit {
	expires, _ := TimeOf("expire_time", m.GetExpireTime()) // a node has written it, so it is valid

	return ledger.OrderBenefit{
		Key:     m.GetBenefitKey(),
		Attempt: m.GetAttempt(),
		State:   states.From(m.GetState()),
		Expires: expires,
		Leg: ledger.Leg{
			Bucket:    ledger.BucketID{Budget: optionalBudget(tenant, m.GetBudget())},
			Currency:  m.GetCurrency(),
			Amount:    m.GetAmountMinor(),
			Held:      m.GetHeldMinor(),
			Committed: m.GetCommittedMinor(),
			Reversed:  m.GetReversedMinor(),
		},
	}
}

// refusalMessages converts the reasons why an order has rejected some of its benefits.
func refusalMessages(refusals []ledger.Refusal) (messages []*cofferv1.BenefitError) {
	for _, refusal := range refusals {
		messages = append(messages, &cofferv1.BenefitError{BenefitKey: refusal.Benefit, Detail: DetailOf(refusal.Rejection)})
	}
	return messages
}

// readRefusals is the inverse of refusalMessages.
func readRefusals(tenant string, messages []*cofferv1.BenefitError) (refusals []ledger.Refusal) {
	for _, m := range messages {
		refusals = append(refusals, ledger.Refusal{Benefit: m.GetBenefitKey(), Rejection: readRejection(tenant, m.GetDetail())})
	}
	return refusals
}

// unlessZero leaves a field unset if its value is 0.
func unlessZero(amount int64) *int64 {
	if amount == 0 {
		return nil
	}
	return &amount
}
