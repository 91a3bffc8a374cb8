//go:build long

package explorer

import (
	"errors"
	"fmt"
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
		r := p.do(orderCommand(at, m))
		return response{err: r.Err, replayed: r.Result.Replayed, order: r.Result.Order}
	case model.Start:
		return paymentResponse(p.payments.Start(ctx, startRequest(at, m)))
	case model.Report:
		return paymentResponse(p.payments.Report(ctx, key, payment.Report{Result: results[m.Result], Source: payment.ByCaller}))
	case model.Fact:
		f := fact.Fact{
			ID: fact.ID{Tenant: tenant, Source: "shop", Event: m.name("evt")}, Kind: factKinds[m.Result], Order: orderID,
			Ref: key.ID, Revision: uint64(m.Revision),
		}
		if m.Result == model.Succeeded {
			f.Amount, f.Currency = new(int64(model.Price)), currency
		}
		stored, err := p.facts.Submit(ctx, []fact.Fact{f})
		p.must(err)
		return response{err: stored[0].Err}
	case model.Refund:
		return response{err: p.do(refundCommand(m)).Err}
	case model.Chargeback:
		return paymentResponse(p.payments.Refund(ctx, key, payment.Return{ID: m.name("r"), Taken: true}))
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

func (m message) name(prefix string) string { return fmt.Sprint(prefix, "-", m.id) }

func paymentResponse(c payment.Change, err error) response {
	return response{err: err, replayed: c.Replayed, payment: &c.Payment}
}

func orderCommand(at *position, m message) ledger.Command {
	c := ledger.Command{
		Op: ledger.OpCommitOrder, Key: ledger.OrderKey{Tenant: tenant, Order: orderID}, ID: paymentIDs[m.Payment],
		Order: &ledger.OrderCommand{Revision: uint64(m.Revision), Paid: m.Kind == model.CommitPaid, Net: m.Cart.Net, UpToTotal: int64(m.Cart.Total)},
	}
	switch m.Kind {
	case model.Hold:
		c.Op, c.TTL, c.Attributes = ledger.OpHoldOrder, ttl, attributes(m.Cart)
		total := int64(at.state.Total(m.Event))
		c.Order.Total, c.Order.Currency = &total, currency
		c.Order.Lines = []ledger.PricedLine{{ID: "goods", Quantity: 1, Price: total}}
	case model.Release:
		c.Op = ledger.OpReleaseOrder
	default:
		c.Order.Amount = new(int64(model.Price))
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
		Tenant: tenant, ID: paymentIDs[m.Payment], Order: orderID, Amount: model.Price, Currency: currency, Channel: "acme",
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

func refundCommand(m message) ledger.Command {
	return ledger.Command{
		Op: ledger.OpRefundOrder, Key: ledger.OrderKey{Tenant: tenant, Order: orderID}, ID: m.name("r"),
		Order: &ledger.OrderCommand{Refund: &ledger.RefundRequest{Amounts: map[string]int64{keyNames[m.Key]: 1}}},
	}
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

// repair applies the suggested commit, which takes what it can.
func (p *product) repair() response {
	for _, c := range p.openCases() {
		explanation, err := p.store.Explain(p.t.Context(), tenant, orderID, "")
		p.must(err)
		if command, _, suggested := explanation.Repair(&c); suggested && command.Op == ledger.OpCommitOrder {
			return response{err: p.do(command).Err, repaired: c.ID()}
		}
	}
	return response{err: errors.New("no case suggests a commit")}
}
