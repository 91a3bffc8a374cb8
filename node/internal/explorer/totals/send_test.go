//go:build long

package totals

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// call sends a request, and records its answer and its command line. It does nothing after a refusal.
func call[Q, R any](p *product, method func(context.Context, Q) (R, error), request Q, line ...any) (response R) {
	if p.at.got.refusal != "" {
		return response
	}
	p.print(line...)
	sendCarelessly(p, method, request)

	response, err := method(p.callContext(), request)
	p.at.got = answer{refusal: reasonOf(err)}
	if p.at.got.refusal != "" {
		return response
	}
	p.must(err)

	if r, ok := any(response).(interface{ GetOrder() *cofferv1.Order }); ok {
		o := r.GetOrder()

		// The model has the notes about money. That about free goods comes last.
		refundNote, _, _ := strings.Cut(o.GetRefund().GetNote(), "only free goods are left")
		p.at.got = answer{figures: figuresOf(o), note: o.GetNote() != "", refundNote: refundNote != ""}
		returned := o.GetRefund().GetReturned()
		p.at.got.price, p.at.got.adds = int(returned.GetPriceMinor()), int(returned.GetOwedMinor())
		for _, s := range o.GetRefund().GetShares() {
			p.at.got.shares[benefitOf(s.GetBenefitKey())] += int(s.GetAmountMinor())
		}
	}
	return response
}

// benefitOf returns the benefit of a key, which the shop or HoldCart has chosen.
func benefitOf(key string) int {
	if strings.HasPrefix(key, keys[coupon]) || strings.HasPrefix(key, "discount:") {
		return coupon
	}
	return gift
}

// reasonOf returns the code of a rejection, or "".
func reasonOf(err error) string {
	rejection, ok := errors.AsType[*connect.Error](err)
	if !ok || rejection.Code() == connect.CodeInternal || rejection.Code() == connect.CodeUnavailable {
		return ""
	}

	for _, raw := range rejection.Details() {
		m, _ := connectproto.UnmarshalErrorDetail(raw)
		if detail, ok := m.(*cofferv1.ErrorDetail); ok {
			return detail.GetReason()
		}
	}
	return ""
}

// print adds a line to the position's script.
func (p *product) print(words ...any) {
	p.at.lines = append(p.at.lines, strings.Join(strings.Fields(fmt.Sprintln(words...)), " "))
}

// when returns part of a command line if it applies.
func when(applies bool, words ...any) string {
	if !applies {
		return ""
	}
	return strings.TrimSpace(fmt.Sprintln(words...))
}

func (p *product) createWorld() {
	campaign, card := budgets[coupon], budgets[gift]
	inCampaign, onCard := int64(p.world.funds()[coupon]), int64(p.world.funds()[gift])
	policy := &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}
	if p.world.strict {
		policy.LateCommit = cofferv1.LateCommit_LATE_COMMIT_REJECT
	}

	p.print("replay format=newest")
	call(p, p.budgets.CreateBudget, &cofferv1.CreateBudgetRequest{Budget: campaign, Currency: currency, Policy: policy},
		"campaign create", campaign, "--currency", currency, when(!p.world.strict, "--late-commit reclaim"), when(p.world.strict, "--late-commit reject"))
	call(p, p.budgets.FundBudget, &cofferv1.FundBudgetRequest{Budget: campaign, AmountMinor: inCampaign, Currency: currency, IdempotencyKey: "a"},
		"campaign fund", campaign, "--key a --amount", inCampaign)
	call(p, p.credits.CreateWallet, &cofferv1.CreateWalletRequest{Wallet: card, Currency: currency},
		"wallet create", card, "--currency", currency)
	call(p, p.credits.Grant, &cofferv1.GrantRequest{Wallet: card, AmountMinor: onCard, Currency: currency, IdempotencyKey: "b"},
		"wallet grant", card, "--key b --amount", onCard)

	// Carts also spend the wallet as store credit, which it stays only if it gets its code later.
	if p.world.carts {
		p.at.now = p.at.now.Add(time.Hour)
		p.print("wait 1h")
	}

	for k, code := range codes {
		payload := when(p.world.carts && k == coupon, `{"percent":10}`)
		call(p, p.coupons.CreateCode, &cofferv1.CreateCodeRequest{Budget: budgets[k], Code: code, Terms: &cofferv1.CodeTerms{Payload: payload}},
			"code create", budgets[k], code, when(payload != "", "--payload '"+payload+"'"))
	}

	if refusal := p.at.got.refusal; refusal != "" {
		p.t.Fatalf("%s\n%s", refusal, p.at.script())
	}
	p.print("# The history.")
}

func (p *product) send(e event) {
	card := budgets[gift]
	switch e.kind {
	case holds, reloads:
		p.hold(e)
	case checks:
		code := e.code(gift)
		res := call(p, p.coupons.CheckCode, &cofferv1.CheckCodeRequest{Code: code, OrderId: orderID, CodeType: codeTypes[gift]},
			"code check", code, "--order o --type", typeNames[gift])
		p.at.got.refusal = res.GetRejection().GetReason()
	case registers:
		p.register(e)
	case pays, commits:
		p.pay(e)
	case refunds, refundsAll:
		p.refund(e)
	case reverses:
		p.reverse(e)
	case undoes:
		p.undo(e)
	case accepts:
		p.resolve(isDifference)
	case releases:
		call(p, p.orders.ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: orderID}, "order release o")
	case expires:
		p.sleep(ttl + time.Minute)
	case waits:
		p.sleep(payoutDeadline + time.Minute)
	case freezes:
		call(p, p.budgets.FreezeBudget, &cofferv1.FreezeBudgetRequest{Budget: card, IdempotencyKey: "c"}, "campaign freeze", card)
	case voids:
		call(p, p.credits.VoidGrant, &cofferv1.VoidGrantRequest{Wallet: card, Grant: "b", IdempotencyKey: "d"}, "wallet void", card, "b")
	}
}

func (p *product) sleep(d time.Duration) {
	p.print("clock advance", d)
	p.at.now = p.at.now.Add(d)
	p.must(p.expiry.Pass(p.t.Context()))
}

var (
	codeTypes = [benefits]cofferv1.CodeType{cofferv1.CodeType_CODE_TYPE_COUPON, cofferv1.CodeType_CODE_TYPE_GIFT_CARD}
	typeNames = [benefits]string{"coupon", "gift-card"}
)

// code returns what the customer has typed into the field of benefit k.
func (e event) code(k int) string {
	if e.misplaced {
		return codes[coupon+gift-k]
	}
	return codes[k]
}

// stated returns the event's amount as an optional field.
func (e event) stated() *int64 {
	if e.amount == 0 {
		return nil
	}
	return new(int64(e.amount))
}

func (p *product) hold(e event) {
	request := &cofferv1.HoldOrderRequest{
		OrderId: orderID, Revision: uint64(e.revision), TotalMinor: e.stated(), Currency: currency, Ttl: durationpb.New(ttl), Net: true,
	}

	flags := when(e.benefits.sum() == 0, "--empty")
	for k, amount := range e.benefits {
		if amount == 0 {
			continue
		}
		b := &cofferv1.CartBenefit{
			BenefitKey: keys[k], Code: e.code(k), CodeType: codeTypes[k], AmountMinor: int64(amount), UpTo: e.upTo && k == gift,
		}
		request.Benefits = append(request.Benefits, b)

		measure := "amount"
		if b.GetUpTo() {
			measure = "up-to"
		}
		flags += fmt.Sprintf(" --benefit %s,code=%s,type=%s,%s=%d", keys[k], b.GetCode(), typeNames[k], measure, amount)
	}

	lines, lineFlags := pricedLines(e)
	request.Lines = lines
	call(p, p.orders.HoldOrder, request, "order hold o --net --currency", currency, "--revision", e.revision,
		when(e.amount != 0, "--total", e.amount), lineFlags, flags)
}

// resolve resolves the fact that is the subject of an open case.
func (p *product) resolve(selected func(*cofferv1.Case) bool) {
	open := p.openCases()
	subject := open[slices.IndexFunc(open, selected)].GetSubject()

	for _, f := range p.storedFacts() {
		if f.Source+"/"+f.Event == subject {
			call(p, p.facts.ResolveFact, &cofferv1.ResolveFactRequest{Source: f.Source, EventId: f.Event, Reason: "agreed"},
				"fact resolve", f.Source, f.Event, "--reason agreed")
		}
	}
}
