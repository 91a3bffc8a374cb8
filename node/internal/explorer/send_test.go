//go:build long

package explorer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

var (
	results = map[model.Result]payment.Result{
		model.Succeeded: payment.ResultSucceeded, model.Failed: payment.ResultFailed, model.Declined: payment.ResultDeclined,
		model.Accepted: payment.ResultAccepted, model.Unknown: payment.ResultUnknown,
	}
	factKinds = map[model.Result]fact.Kind{
		model.Succeeded: fact.PaymentSucceeded, model.Failed: fact.PaymentFailed, model.Declined: fact.PaymentDeclined,
	}
)

// send sends a message to the product, which is at the given position.
func (p *product) send(at *position, m message) response {
	ctx := p.t.Context()
	key := payments.Key{Tenant: tenant, ID: paymentIDs[m.Payment]}
	switch m.Kind {
	case model.Hold, model.Commit, model.CommitPaid, model.Release:
		r := p.do(orderCommand(m))
		return response{err: r.Err, replayed: r.Result.Replayed, order: r.Result.Order}
	case model.Start:
		return paymentResponse(p.payments.Start(ctx, startRequest(at, m)))
	case model.Report:
		return paymentResponse(p.payments.Report(ctx, key, payment.Report{Result: results[m.Result], Source: payment.ByCaller}))
	case model.Fact:
		stored, err := p.facts.Submit(ctx, []fact.Fact{{
			ID: fact.ID{Tenant: tenant, Source: "shop", Event: m.name("evt")}, Kind: factKinds[m.Result], Order: orderID,
			Ref: key.ID, Revision: uint64(m.Revision),
		}})
		p.must(err)
		return response{err: stored[0].Err}
	case model.Refund:
		c := p.refundCommand(m)
		return response{err: p.do(c).Err, refund: &c}
	case model.RefundOrder, model.Undo:
		r := p.do(orderRefundCommand(m))
		isNew := r.Err == nil && m.Kind == model.RefundOrder && !at.repeats(m)
		return response{err: r.Err, noted: isNew && namesBenefit(r.Result.Order.Refund.Note)}
	case model.Chargeback:
		return paymentResponse(p.payments.Refund(ctx, key, payment.Return{ID: m.name("r"), Taken: true}))
	case model.RefundPayment:
		if _, err := p.payments.Refund(ctx, key, payment.Return{ID: m.name("r"), Lines: refundLines(m)}); err != nil {
			return response{err: err}
		}
		report := payment.Report{Refund: m.name("r"), Result: payment.ResultSucceeded, Source: payment.ByCaller}
		return paymentResponse(p.payments.Report(ctx, key, report))
	case model.Revoke:
		_, _, err := p.store.RevokeCode(ctx, tenant, p.codeIDs[m.Source], "stolen")
		return response{err: err}
	case model.Take, model.Return:
		return response{err: p.rival(at, m)}
	case model.Check:
		return response{err: p.checkCode(m)}
	case model.Repair:
		return p.repair()
	default:
		return response{err: p.expiry.Pass(ctx)}
	}
}

// namesBenefit tells a refund's notes about lost value from those about its payment.
func namesBenefit(note string) bool {
	return slices.ContainsFunc(keyNames[:extraKey+1], func(key string) bool { return strings.Contains(note, `"`+key+`"`) })
}

func (m message) name(prefix string) string { return fmt.Sprint(prefix, "-", m.id) }

func paymentResponse(c payment.Change, err error) response {
	return response{err: err, replayed: c.Replayed, payment: &c.Payment}
}

func orderCommand(m message) ledger.Command {
	c := ledger.Command{
		Op: ledger.OpCommitOrder, Key: ledger.OrderKey{Tenant: tenant, Order: orderID}, ID: paymentIDs[m.Payment],
		Order: &ledger.OrderCommand{Revision: uint64(m.Revision), Paid: m.Kind == model.CommitPaid, Net: m.Cart.Net, UpToTotal: int64(m.Cart.Total)},
	}
	switch m.Kind {
	case model.Hold:
		c.Op, c.TTL, c.Attributes = ledger.OpHoldOrder, ttl, attributes(m.Cart)
	case model.Release:
		c.Op = ledger.OpReleaseOrder
	}
	for k, item := range m.Cart.Items {
		if item.Source != model.None {
			c.Order.Benefits = append(c.Order.Benefits, cartBenefit(k, item))
		}
	}
	return c
}

func cartBenefit(key int, item model.Item) ledger.CartBenefit {
	b := ledger.CartBenefit{Key: keyNames[key], Code: codes[item.Source], Amount: int64(item.Amount), Currency: currency, UpTo: item.UpTo}
	if key == extraKey { // another spelling of the same code
		b.Code = strings.ToLower(b.Code)
	}
	if b.Code == "" {
		b.Budget = budgetID(item.Source.Budget())
	}
	if item.Source == model.Shipping {
		b.Amount, b.ZeroCost = 0, true
	}
	if item.Lines != 0 {
		b.Quote = &ledger.Quote{}
	}
	for _, id := range lineIDs(item.Lines) {
		b.Quote.Lines = append(b.Quote.Lines, ledger.QuoteLine{ID: id, Quantity: 1, Amount: 1})
	}
	return b
}

func attributes(c model.Cart) (all []ledger.Attribute) {
	if c.Address != 0 {
		all = append(all, ledger.Attribute{Name: "address", Value: fmt.Sprint("a-", c.Address)})
	}
	return append(all, ledger.Attribute{Name: ledger.CustomerAttribute, Value: fmt.Sprint("c-", c.Customer)})
}

func startRequest(at *position, m message) payment.Request {
	r := payment.Request{
		Tenant: tenant, ID: paymentIDs[m.Payment], Order: orderID, Amount: int64(m.Amount), Currency: currency, Channel: "acme",
		Revision: uint64(m.Revision), Waits: m.Waits,
	}
	if at.state.Split {
		r.Part, r.Parts = r.ID, 2
	}
	if at.state.Supersedes(m.Payment) {
		r.Supersedes = paymentIDs[p1]
	}
	return r
}

// refundCommand returns the refund for the attempt that has its receipt, or else for the one that was paid last.
func (p *product) refundCommand(m message) ledger.Command {
	key := ledger.OrderKey{Tenant: tenant, Order: orderID, Benefit: keyNames[m.Key]}
	c := ledger.Command{Op: ledger.OpReverse, Key: key, ID: m.name("r"), Amount: 1}
	res, err := p.store.Reservation(p.t.Context(), key)
	p.must(err)
	for _, a := range res.Attempts {
		if a.Paid() {
			c.Attempt = a.Number
		}
		if slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return r.ID == c.ID }) {
			break
		}
	}
	for _, id := range lineIDs(m.Line) {
		c.Amount, c.Lines = 0, []ledger.RefundLine{{ID: id, Quantity: 1}}
	}
	if c.ZeroCost = res.Attempt(c.Attempt).ZeroCost(); c.ZeroCost {
		c.Amount = 0
	}
	return c
}

func orderRefundCommand(m message) ledger.Command {
	c := ledger.Command{
		Op: ledger.OpUndoRefund, Key: ledger.OrderKey{Tenant: tenant, Order: orderID}, ID: fmt.Sprint("re-", m.Refund), Order: &ledger.OrderCommand{},
	}
	if m.Kind == model.Undo {
		return c
	}

	r := ledger.RefundRequest{Payment: paymentIDs[m.Payment]}
	switch m.Extent {
	case model.ByLine:
		r.Lines = []ledger.RefundLine{{ID: lineIDs(m.Line)[0], Quantity: 1}}
	case model.ByAmount:
		r.Amounts = map[string]int64{keyNames[m.Key]: 1}
	default:
		r.Everything, r.KeepWallets = true, m.Extent == model.Reversal
	}

	c.Op, c.Order.Refund = ledger.OpRefundOrder, &r
	return c
}

func refundLines(m message) (lines []fact.Line) {
	for k, item := range m.Cart.Items {
		if item.Amount > 0 {
			lines = append(lines, fact.Line{Benefit: keyNames[k], Amount: int64(item.Amount)})
		}
	}
	return lines
}

// taking returns the message by which the rival took what m returns, or m itself if it takes.
func (at *position) taking(m message) message {
	if m.Kind == model.Return {
		m, _ = at.find(func(o message) bool { return o.Kind == model.Take && o.Source == m.Source })
	}
	return m
}

// rival lets another order spend a benefit, so that it never expires, or refunds that benefit.
func (p *product) rival(at *position, m message) error {
	taken := at.taking(m)
	b := cartBenefit(couponKey, model.Item{Source: m.Source, Amount: taken.Amount})
	key := ledger.OrderKey{Tenant: tenant, Order: taken.name("rival"), Benefit: b.Key}
	if m.Kind == model.Return {
		return p.do(ledger.Command{Op: ledger.OpReverse, Key: key, ID: "r", Amount: b.Amount, ZeroCost: b.ZeroCost}).Err
	}
	if err := p.do(b.Reserve(&ledger.Command{Key: key, TTL: ttl, Attributes: attributes(model.Cart{})})).Err; err != nil {
		return err
	}
	return p.do(ledger.Command{Op: ledger.OpCommit, Key: key}).Err
}

func (p *product) checkCode(m message) error {
	query := store.CodeQuery{Tenant: tenant, Code: codes[m.Source], Order: orderID, Attributes: attributes(m.Cart)}
	check, err := p.store.CheckCode(p.t.Context(), query)
	if check.Refusal != nil {
		return check.Refusal
	}
	return err
}

// maxRepairs is more than the number of repairs that any state needs.
const maxRepairs = 12

// repair applies suggested repairs until the ledger accepts none.
func (p *product) repair() (r response) {
	for range maxRepairs {
		id, accepted := p.repairOne()
		if !accepted {
			return r
		}
		r.repaired = append(r.repaired, id)
		p.catchUp()
	}

	r.err = errors.New("the repairs do not end")
	return r
}

func (p *product) repairOne() (caseID string, accepted bool) {
	for _, c := range p.openCases() {
		explanation, err := p.store.Explain(p.t.Context(), tenant, orderID, "")
		p.must(err)
		command, _, suggested := explanation.Repair(&c)
		if suggested && p.do(command).Err == nil {
			return c.ID(), true
		}
	}
	return "", false
}
