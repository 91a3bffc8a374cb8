package convert

import (
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// forwardOrderFields adds the internal fields of a command on a whole order, or of one of its steps, to m.
func forwardOrderFields(c *ledger.Command, m *cofferv1.ForwardedCommand) {
	if cart := c.Order; cart != nil {
		m.Progress = &cofferv1.OrderProgress{
			Resume: cart.Resume, Done: cart.Done, Errors: refusalMessages(cart.Refusals), Budget: c.Budget.String(), Via: cart.Via,
			CodeIds: map[string]string{}, Outdated: c.RepairsOrder() && cart.Repair.Outdated,
			RenewsLazily: cart.RenewsLazily, PaysDue: cart.PaysDue, Terms: map[string]string{},
		}
		for _, id := range cart.Buckets {
			bucket := &cofferv1.OrderBucket{Budget: id.Budget.String(), Index: uint32(id.Index)}
			m.Progress.Buckets = append(m.Progress.Buckets, bucket)
		}
		for i := range cart.Benefits {
			b := &cart.Benefits[i]
			if b.CodeID != "" {
				m.Progress.CodeIds[b.Key] = b.CodeID
			}
			if b.Terms != "" {
				m.Progress.Terms[b.Key] = b.Terms
			}
		}
	}
	s := c.Step
	if s == nil {
		return
	}
	m.Step = &cofferv1.OrderStep{
		Fence: s.Fence, Revision: s.Revision, Adjust: c.Op == ledger.OpAdjust, ExpireTime: Timestamp(s.Expires), Undo: s.Undo, Discard: s.Discard,
		Retake: s.Retake, Reported: s.Reported, Exact: s.Exact, RefundedMinor: s.Refunded, Relabel: s.Relabel, Reclaim: s.Reclaim,
		FromCart: s.FromCart,
	}
	if s.Sale != nil {
		m.Step.SaleMinor, m.Step.SaleCurrency, m.Step.SaleShared = s.Sale.Amount, s.Sale.Currency, s.Sale.Shared
	}
	for _, credit := range s.Credits {
		m.Step.Credits = append(m.Step.Credits, &cofferv1.OrderStepCredit{
			Limit: credit.Limit, Subject: credit.Subject, WindowTime: Timestamp(credit.Window), Amount: credit.Amount,
		})
	}
}

// readOrderFields is the inverse of forwardOrderFields.
func readOrderFields(m *cofferv1.ForwardedCommand, c *ledger.Command) {
	if p := m.GetProgress(); p != nil && c.Order != nil {
		c.Budget = optionalBudget(m.GetTenant(), p.GetBudget())
		c.Order.Resume, c.Order.Done, c.Order.Refusals, c.Order.Via = p.GetResume(), p.GetDone(), readRefusals(m.GetTenant(), p.GetErrors()), p.GetVia()
		c.Order.RenewsLazily, c.Order.PaysDue = p.GetRenewsLazily(), p.GetPaysDue()
		if c.RepairsOrder() {
			c.Order.Repair.Outdated = p.GetOutdated()
		}
		for _, b := range p.GetBuckets() {
			id := ledger.BucketID{Budget: optionalBudget(m.GetTenant(), b.GetBudget()), Index: uint16(b.GetIndex())}
			c.Order.Buckets = append(c.Order.Buckets, id)
		}
		for i := range c.Order.Benefits {
			b := &c.Order.Benefits[i]
			b.CodeID, b.Terms = p.GetCodeIds()[b.Key], p.GetTerms()[b.Key]
		}
	}
	s := m.GetStep()
	if s == nil {
		return
	}
	if s.GetAdjust() {
		c.Op = ledger.OpAdjust
	}
	c.Step = &ledger.Step{
		Fence: s.GetFence(), Revision: s.GetRevision(), Undo: s.GetUndo(), Discard: s.GetDiscard(),
		Retake: s.GetRetake(), Reported: s.GetReported(), Exact: s.GetExact(), Refunded: s.GetRefundedMinor(), Relabel: s.GetRelabel(),
		Reclaim: s.GetReclaim(), FromCart: s.GetFromCart(),
	}
	if s.GetSaleCurrency() != "" {
		c.Step.Sale = &ledger.OrderTotal{Amount: s.GetSaleMinor(), Currency: s.GetSaleCurrency(), Shared: s.GetSaleShared()}
	}
	c.Step.Expires, _ = TimeOf("expire_time", s.GetExpireTime())
	for _, credit := range s.GetCredits() {
		window, _ := TimeOf("window_time", credit.GetWindowTime())
		c.Step.Credits = append(c.Step.Credits, ledger.LimitCredit{Limit: credit.GetLimit(), Subject: credit.GetSubject(), Window: window, Amount: credit.GetAmount()})
	}
}

// PendingStepsOf encodes, for each reply to a forwarded whole-order command, the steps that must still run on other
// buckets.
func PendingStepsOf(replies []ledger.Reply) (out []*cofferv1.PendingSteps) {
	for i := range replies {
		o := replies[i].Result.Order
		if o == nil || o.Pending == nil {
			continue
		}
		p := o.Pending
		m := &cofferv1.PendingSteps{Index: uint32(i), Fence: p.Fence, Budget: p.Budget.String(), Via: p.Via, Own: p.Own}
		for j := range p.Steps {
			m.Steps = append(m.Steps, ForwardedOf(&p.Steps[j]))
		}
		out = append(out, m)
	}
	return out
}

// ReadPendingSteps adds the steps that PendingStepsOf encoded to their replies.
func ReadPendingSteps(messages []*cofferv1.PendingSteps, replies []ledger.Reply) error {
	for _, m := range messages {
		if int(m.GetIndex()) >= len(replies) || replies[m.GetIndex()].Result.Order == nil {
			return errUnsupportedContent
		}
		res := &replies[m.GetIndex()].Result
		p := &ledger.PendingSteps{Fence: m.GetFence(), Budget: optionalBudget(res.Key.Tenant, m.GetBudget()), Via: m.GetVia(), Own: m.GetOwn()}
		for _, step := range m.GetSteps() {
			c, err := ReadCommand(step)
			if err != nil {
				return err
			}
			p.Steps = append(p.Steps, c)
		}
		res.Order.Pending = p
	}
	if len(messages) > 0 && !proto.Equal(&cofferv1.ForwardCommandsResponse{Pending: messages}, &cofferv1.ForwardCommandsResponse{Pending: PendingStepsOf(replies)}) {
		return errUnsupportedContent
	}
	return nil
}
