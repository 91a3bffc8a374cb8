package schema

import (
	"math"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
)

// command writes a command of any type for an approval request.
func (e *enc) command(c *ledger.Command) {
	e.uvarint(uint64(c.Op))
	e.str(c.Key.Order)
	e.str(c.Key.Benefit)
	e.uvarint(uint64(c.Attempt))
	e.str(c.ID)
	e.str(c.Budget.Funder)
	e.str(c.Budget.Key)
	e.svarint(c.Amount)
	e.str(c.Currency)
	e.uvarint(uint64(len(c.Lines)))
	for _, l := range c.Lines {
		e.str(l.ID)
		e.svarint(l.Quantity)
	}
	e.duration(c.TTL)
	e.uvarint(uint64(c.Priority))
	e.strs(c.Kinds)
	e.uvarint(uint64(c.Buckets))
	e.policy(&c.Policy)
	e.extendedPolicy(&c.Policy)
	e.strs(c.Limits)
	e.uvarint(uint64(c.Changes))
	e.uvarint(c.Version)
	e.str(c.Correlation)
	e.str(c.By.Person)
	e.flag(c.By.Proposes)
}

func (d *dec) command(tenant string) ledger.Command {
	op := ledger.Op(d.bounded(255))
	if !op.Valid() && !op.Administrative() {
		d.fail(ErrValue)
	}
	c := ledger.Command{Op: op, Key: ledger.OrderKey{Order: d.str(), Benefit: d.str()}, Attempt: d.u32(), ID: d.str()}
	if c.Budget = (ledger.BudgetID{Funder: d.str(), Key: d.str()}); !c.Budget.IsZero() {
		c.Budget.Tenant = tenant
	}
	if !c.Op.OnBudget() {
		c.Key.Tenant = tenant
	}
	if c.Op == ledger.OpCreate { // only a wallet's creation can need approval
		c.Kind = ledger.KindWallet
	}
	c.Amount, c.Currency = d.svarint(), d.str()
	for range d.bounded(ledger.MaxRefundLines) {
		if c.Lines = append(c.Lines, ledger.RefundLine{ID: d.str(), Quantity: d.svarint()}); d.err != nil {
			return c
		}
	}
	c.ZeroCost = c.Op == ledger.OpReverse && c.Amount == 0 && len(c.Lines) == 0 // only a zero-cost refund has neither an amount nor lines
	c.TTL, c.Priority, c.Kinds = d.duration(), uint16(d.bounded(1<<16-1)), d.strs(ledger.MaxKinds)
	c.Buckets = int(d.bounded(ledger.MaxBuckets))
	d.policy(tenant, &c.Policy)
	d.extendedPolicy(&c.Policy)
	c.Limits, c.Changes, c.Version = d.strs(ledger.MaxLimits), ledger.Changes(d.bounded(1<<32-1)), d.uvarint()
	c.Correlation, c.By = d.str(), ledger.Caller{Person: d.str(), Proposes: d.flag()}
	return c
}

func (e *enc) rule(r *approval.Rule) {
	e.uvarint(uint64(r.Op))
	e.svarint(r.Above)
	e.str(r.Currency)
	e.uvarint(uint64(r.People))
	e.duration(r.Valid)
	e.strs(r.Roles)
}

func (d *dec) rule() approval.Rule {
	return approval.Rule{
		Op: ledger.Op(d.bounded(255)), Above: d.svarint(), Currency: d.str(), People: int(d.bounded(approval.MaxPeople)),
		Valid: d.duration(), Roles: d.strs(approval.MaxPeople),
	}
}

func (e *enc) rules(p *approval.Policy) {
	e.uvarint(p.Version)
	e.uvarint(uint64(len(p.Rules)))
	for i := range p.Rules {
		e.rule(&p.Rules[i])
	}
}

func (d *dec) rules(tenant string) *approval.Policy {
	p := &approval.Policy{Tenant: tenant, Version: d.uvarint()}
	for range d.bounded(approval.MaxRules) {
		if p.Rules = append(p.Rules, d.rule()); d.err != nil {
			break
		}
	}
	return p
}

// policyCaps is the tag of a policy's daily caps and ceilings (format 4).
const policyCaps tag = 1

// caps writes the daily caps and ceilings of p, which may be nil.
func (e *enc) caps(t tag, p *approval.Policy) {
	e.tagged(t, p != nil && p.Capped(), func() {
		for _, r := range p.Rules {
			e.svarint(r.DailyCap)
			e.svarint(r.Ceiling)
		}
	})
}

func (d *dec) caps(t tag, p *approval.Policy) {
	d.tagged(t, func() {
		for i := 0; p != nil && i < len(p.Rules); i++ {
			p.Rules[i].DailyCap, p.Rules[i].Ceiling = d.svarint(), d.svarint()
		}
	})
}

// EncodeApprovalPolicy encodes a policy.
func EncodeApprovalPolicy(p *approval.Policy) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.rules(p)
	e.caps(policyCaps, p)
	return e
}

// DecodeApprovalPolicy decodes a policy.
func DecodeApprovalPolicy(tenant string, v []byte) (*approval.Policy, error) {
	d := newDec(v)
	p := d.rules(tenant)
	d.caps(policyCaps, p)
	return p, d.end()
}

// EncodeRecent encodes the amounts that a user has moved recently.
func EncodeRecent(r approval.Recent) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(len(r)))
	for _, m := range r {
		e.time(m.At)
		e.svarint(m.Amount)
	}
	return e
}

// DecodeRecent decodes a value written by EncodeRecent.
func DecodeRecent(v []byte) (r approval.Recent, err error) {
	d := newDec(v)
	for range d.bounded(approval.MaxRecent) {
		if r = append(r, approval.Movement{At: d.time(), Amount: d.svarint()}); d.err != nil {
			break
		}
	}
	return r, d.end()
}

// Encoding versions of an approval request, after version 1.
const (
	// approvalWithRegion adds a budget's retention and region.
	approvalWithRegion = CodecVersion + 1
	// approvalPartialCommit marks a commit that keeps the remainder reserved. It has the fields of version 1.
	approvalPartialCommit = CodecVersion + 2
	// approvalWithWallet has the fields of approvalWithRegion, plus a wallet's policy and the terms of a grant or plan.
	approvalWithWallet = CodecVersion + 3
)

// Tags of an approval request.
const (
	approvalQuote    tag = iota + 1 // the quote of a proposed commit (format 4)
	approvalRefund                  // the request of a RefundOrder (format 4)
	approvalCaps                    // the caps of a proposed policy (format 4)
	approvalAlert                   // a wallet's alert (format 4)
	approvalTerms                   // Terms.Free and Terms.Replaced (format 4)
	approvalSettle                  // Policy.SettleIntoDebt (format 5)
	approvalInto                    // Terms.Into (format 5)
	approvalNotice                  // Terms.Notice (format 5)
	approvalPaidBy                  // Terms.PaidBy (format 5)
	approvalPayment                 // what a refund or a reversal says about its payment (format 6)
	approvalIntoDebt                // ledger.OweSpent (format 6)
	approvalUpTo                    // ledger.UpTo (format 6)
	approvalRepair                  // the repair of a whole order (format 7)
	approvalFee                     // the fee or the goodwill of a return (format 7)
	approvalOrder                   // Terms.Order (format 7)
	approvalPrice                   // Command.Price (format 7)
	approvalLine                    // the line that goodwill names (format 8)
	approvalForfeit                 // Terms.Forfeit (format 8)
	approvalDiscount                // Policy.Discount and Policy.Automatic (format 9)
	approvalAmends                  // Terms.Amends and Terms.Cleared (format 10)
	approvalCards                   // the gift cards of a return (format 10)
	approvalBilling                 // Policy.Zeros and Policy.MoreAlerts (format 10)
	approvalRenewal                 // Terms.Renewal (format 10)
	approvalOverage                 // Terms.Overage (format 10)
	approvalForgive                 // ledger.ForgiveSpent (format 10)
	approvalTotal                   // Terms.Total (format 10)
	approvalMistake                 // RefundRequest.NeverReceived (format 10)
	approvalEntered                 // RefundRequest.Provisional (format 11)
	approvalStage                   // Command.Stage and Usage (format 11)
	approvalPurchase                // Terms.Payment (format 11)
)

// EncodeApproval encodes an approval request.
func EncodeApproval(r *approval.Request) []byte {
	e := enc(make([]byte, 0, 256+64*len(r.Story)))
	p, version := &r.Command.Policy, uint64(CodecVersion)
	if hasWalletFields(&r.Command) {
		version = approvalWithWallet
	} else if p.Retention != 0 || p.Region != "" {
		version = approvalWithRegion
	} else if r.Command.Partial {
		version = approvalPartialCommit
	}
	e.uvarint(version)
	e.flag(r.Policy != nil)
	if r.Policy != nil {
		e.rules(r.Policy)
		e.str(r.Command.By.Person)
	} else {
		e.command(&r.Command)
		if r.Command.Op.Administrative() {
			e.flag(r.Change != nil)
			e.str(string(r.Change))
		}
	}
	e.uvarint(r.Subject)
	e.str(r.Budget.Funder)
	e.str(r.Budget.Key)
	e.svarint(r.Amount)
	e.svarint(r.Total)
	e.str(r.Currency)
	e.rule(&r.Rule)
	e = append(e, r.Digest[:]...)
	e.uvarint(r.Version)
	e.strs(r.Proposers)
	e.uvarint(uint64(r.State))
	e.time(r.Expires)
	e.uvarint(uint64(len(r.Story)))
	for i := range r.Story {
		l := &r.Story[i]
		e.time(l.At)
		e.uvarint(uint64(l.Act))
		e.str(l.Person)
		e.svarint(l.Amount)
		e.str(l.Text)
	}
	if version == approvalWithRegion || version == approvalWithWallet {
		e.duration(p.Retention)
		e.str(p.Region)
	}
	if version == approvalWithWallet {
		e.walletFields(&r.Command)
	}
	e.tagged(approvalQuote, r.Command.Quote != nil, func() { e.quote(r.Command.Quote) })
	cart := r.Command.Order
	e.tagged(approvalRefund, cart != nil && cart.Refund != nil, func() { e.refundRequest(cart.Refund) })
	e.caps(approvalCaps, r.Policy)
	e.alert(approvalAlert, p)
	terms := r.Command.Terms
	e.tagged(approvalTerms, terms != nil && (terms.Free || terms.Replaced), func() {
		e.flag(terms.Free)
		e.flag(terms.Replaced)
	})
	e.mark(approvalSettle, p.SettleIntoDebt)
	if terms != nil {
		e.tagged(approvalInto, terms.Into != "", func() { e.str(terms.Into) })
		e.tagged(approvalNotice, terms.Notice != 0, func() { e.duration(terms.Notice) })
		e.tagged(approvalPaidBy, terms.PaidBy != "", func() { e.str(terms.PaidBy) })
	}
	if cart != nil && cart.Refund != nil {
		e.refundedPayment(approvalPayment, cart.Refund)
	}
	e.mark(approvalIntoDebt, terms != nil && terms.Spent&ledger.OweSpent != 0)
	e.mark(approvalUpTo, terms != nil && terms.Size&ledger.UpTo != 0)
	e.proposedRepair(&r.Command)
	e.proposedReturn(&r.Command)
	e.tagged(approvalPrice, r.Command.Price.Stated(), func() { e.salePrice(r.Command.Price) })
	if cart := r.Command.Order; cart != nil && cart.Refund != nil {
		e.goodwillLine(approvalLine, cart.Refund)
	}
	e.mark(approvalForfeit, terms != nil && terms.Forfeit)
	e.discount(approvalDiscount, p)
	e.tagged(approvalAmends, terms != nil && (terms.Amends || terms.Cleared != 0), func() {
		e.flag(terms.Amends)
		e.uvarint(uint64(terms.Cleared))
	})
	if cart != nil && cart.Refund != nil {
		e.namedCards(approvalCards, &cart.Refund.Cards)
	}
	e.proposedBilling(&r.Command)
	e.proposedMarks(&r.Command)
	return e
}

// DecodeApproval decodes an approval request.
func DecodeApproval(tenant, id string, v []byte) (*approval.Request, error) {
	d, version := newVersionedDec(v, approvalWithWallet)
	r := &approval.Request{Tenant: tenant, ID: id}
	if d.flag() {
		r.Policy = d.rules(tenant)
		r.Command.By.Person = d.str()
	} else {
		r.Command = d.command(tenant)
		r.Command.Partial = version == approvalPartialCommit
		if r.Command.Op.Administrative() {
			hasChange, change := d.flag(), d.str()
			if hasChange {
				r.Change = []byte(change)
			}
		}
	}
	r.Subject = d.uvarint()
	if r.Budget = (ledger.BudgetID{Funder: d.str(), Key: d.str()}); !r.Budget.IsZero() {
		r.Budget.Tenant = tenant
	}
	r.Amount, r.Total, r.Currency, r.Rule, r.Digest, r.Version = d.svarint(), d.svarint(), d.str(), d.rule(), d.hash(), d.uvarint()
	r.Proposers, r.State, r.Expires = d.strs(approval.MaxProposers), approval.State(d.bounded(uint64(approval.Done))), d.time()
	for range d.bounded(approval.MaxStory) {
		l := approval.Line{At: d.time(), Act: approval.Act(d.bounded(uint64(approval.ActExecuted))), Person: d.str(), Amount: d.svarint(), Text: d.str()}
		if r.Story = append(r.Story, l); d.err != nil {
			break
		}
	}
	if version == approvalWithRegion || version == approvalWithWallet {
		r.Command.Policy.Retention, r.Command.Policy.Region = d.duration(), d.str()
	}
	if version == approvalWithWallet {
		d.walletFields(&r.Command)
	}
	d.tagged(approvalQuote, func() { r.Command.Quote = d.quote() })
	d.tagged(approvalRefund, func() { r.Command.Order = &ledger.OrderCommand{Refund: new(d.refundRequest())} })
	d.caps(approvalCaps, r.Policy)
	d.alert(approvalAlert, &r.Command.Policy)
	if terms := r.Command.Terms; terms != nil {
		d.tagged(approvalTerms, func() { terms.Free, terms.Replaced = d.flag(), d.flag() })
	}
	r.Command.Policy.SettleIntoDebt = d.mark(approvalSettle)
	if terms := r.Command.Terms; terms != nil {
		d.tagged(approvalInto, func() { terms.Into = d.str() })
		d.tagged(approvalNotice, func() { terms.Notice = d.duration() })
		d.tagged(approvalPaidBy, func() { terms.PaidBy = d.str() })
	}
	if cart := r.Command.Order; cart != nil && cart.Refund != nil {
		d.refundedPayment(approvalPayment, cart.Refund)
	}
	if terms := r.Command.Terms; terms != nil {
		terms.Spent |= bitIf(d.mark(approvalIntoDebt), ledger.OweSpent)
		terms.Size |= bitIf(d.mark(approvalUpTo), ledger.UpTo)
	}
	d.proposedRepair(&r.Command)
	d.proposedReturn(&r.Command)
	d.tagged(approvalPrice, func() { r.Command.Price = d.salePrice() })
	if cart := r.Command.Order; cart != nil && cart.Refund != nil {
		d.goodwillLine(approvalLine, cart.Refund)
	}
	if terms := r.Command.Terms; terms != nil {
		terms.Forfeit = d.mark(approvalForfeit)
	}
	d.discount(approvalDiscount, &r.Command.Policy)
	if terms := r.Command.Terms; terms != nil {
		d.tagged(approvalAmends, func() { terms.Amends, terms.Cleared = d.flag(), ledger.PlanTerms(d.bounded(math.MaxUint8)) })
	}
	if cart := r.Command.Order; cart != nil && cart.Refund != nil {
		d.namedCards(approvalCards, &cart.Refund.Cards)
	}
	d.proposedBilling(&r.Command)
	d.proposedMarks(&r.Command)
	if r.State == 0 || len(r.Story) == 0 {
		d.fail(ErrValue)
	}
	return r, d.end()
}
