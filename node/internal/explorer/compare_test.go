//go:build long

package explorer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

// message is an event with the number from which its IDs are made.
type message struct {
	model.Event
	id int
}

// hasOwnID reports whether the product recognizes a repeat of m by an ID that the model does not have.
func (m message) hasOwnID() bool {
	return slices.Contains([]model.Kind{model.Fact, model.Refund, model.Chargeback}, m.Kind)
}

// position is the model and the product after a sequence of messages.
type position struct {
	previous *position
	last     message
	refused  bool
	length   int
	// got and want are the responses of the product and the model to last.
	got  response
	want model.Response

	state model.State
	rows  []kv.KeyValue
	seen  observation
	// now is the product's time, and calm the time since which holds may have been extended.
	now, calm time.Duration
}

func (at *position) messages() []message {
	if at.previous == nil {
		return nil
	}
	return append(at.previous.messages(), at.last)
}

// find returns the latest accepted message that matches.
func (at *position) find(matches func(message) bool) (message, bool) {
	for ; at.previous != nil; at = at.previous {
		if !at.refused && matches(at.last) {
			return at.last, true
		}
	}
	return message{}, false
}

// repeats reports whether m must have no effect, because its ID was accepted before.
func (at *position) repeats(m message) bool {
	_, found := at.find(func(o message) bool { return o == m })
	return found && m.hasOwnID()
}

// step sends a message to the model and to the product. It returns either their next position or their difference.
func (p *product) step(from *position, m message) (*position, *difference) {
	to := &position{previous: from, last: m, length: from.length + 1, state: from.state, seen: from.seen}
	var want model.Response
	if !from.repeats(m) {
		to.state, want = from.state.Step(m.Event)
	}
	to.refused = want.Refused != 0
	to.now, to.calm = from.after(m.Kind)
	p.engine.restore(from.rows)
	p.now.Store(int64(to.now))
	got := p.send(from, m)
	to.got, to.want = got, want
	if d := compareResponse(to, got, want); d != nil {
		return nil, d
	}
	if p.engine.written.Load() || to.now > from.now+time.Second {
		p.catchUp()
		to.seen = p.observe()
	}
	if d := compareView(to); d != nil {
		return nil, d
	}
	to.rows = p.engine.dump()
	return to, nil
}

// after returns the times of the position that follows by an event of the given kind.
func (at *position) after(kind model.Kind) (now, calm time.Duration) {
	switch kind {
	case model.ExpireGrant:
		return at.now + grantLife, at.calm
	case model.Expire: // an extension for a payment lasts as long as the hold already has
		return at.now + ttl + time.Minute + (at.now - at.calm), at.calm
	case model.Outlive:
		now = at.now + lifetime + time.Minute
		return now, now
	default:
		return at.now + time.Second, at.calm
	}
}

// catchUp does what a node does in the background: it evaluates open facts again, and reconciles the order.
func (p *product) catchUp() {
	ctx := p.t.Context()
	view, err := p.store.Due.OrderFacts(ctx, tenant, orderID)
	p.must(err)
	if slices.ContainsFunc(view.Facts, func(f fact.Row) bool { return f.State.Open() }) {
		p.must(p.facts.Settle(ctx, tenant, orderID))
	}
	results, _, err := p.store.Reconciler.Orders(ctx, []reconciler.Key{{Tenant: tenant, Order: orderID}}, reconciler.Look{})
	p.must(errors.Join(err, results[0].Err))
}

// observation is the product's counterpart of model.View.
type observation struct {
	model.View
	// orderCases counts the cases that are not those of a registered payment, and evidence describes all cases.
	orderCases int8
	evidence   string
}

func (p *product) observe() (o observation) {
	ctx := p.t.Context()
	for b := range model.Budgets {
		budget, err := p.store.Budget(ctx, budgetID(b))
		p.must(err)
		sum := budget.Total
		o.Available[b], o.Held[b], o.Spent[b] = int8(sum.Available), int8(sum.Reserved), int8(sum.Committed-sum.Reversed)
	}
	code, err := p.store.Coupons.Get(ctx, tenant, p.codeIDs[model.Single])
	p.must(err)
	o.CodeUses = int8(code.Used)
	for c := range int8(model.Customers) {
		usage, err := p.store.Limits.Usage(ctx, tenant, limitName, attributes(model.Cart{Customer: c}), time.Time{})
		p.must(err)
		o.LimitUses[c] = int8(usage.Taken)
	}
	for _, c := range p.openCases() {
		*o.counter(c.Kind)++
		o.evidence += fmt.Sprintf("\n  %s: %s", c.ID(), c.Evidence)
	}
	return o
}

func (o *observation) counter(kind casefile.Kind) *int8 {
	switch kind {
	case casefile.PartPaidTwice:
		return &o.Cases.PartPaidTwice
	case casefile.PaidAfterAll:
		return &o.Cases.PaidAfterAll
	case casefile.StateDiffers:
		return &o.Cases.StateDiffers
	default:
		return &o.orderCases
	}
}

func (p *product) openCases() []casefile.Case {
	query := cases.Query{Tenant: tenant, Order: orderID, State: casefile.Open}
	open, _, err := p.store.Cases.List(p.t.Context(), query, db.Page{})
	p.must(err)
	return open
}

func compareView(at *position) *difference {
	got, want := at.seen, at.state.View()
	isMissing, isNeedless := got.orderCases == 0 && at.state.NeedsCase(), got.orderCases > 0 && at.state.IsInOrder()
	if got.View == want && !isMissing && !isNeedless {
		return nil
	}
	what := "the use of a code or limit"
	switch {
	case got.Spent != want.Spent:
		what = "the spent amount"
	case got.Held != want.Held || got.Available != want.Available:
		what = "the held or available amount"
	case isMissing:
		what = "the lack of a case"
	case got.Cases != want.Cases || isNeedless:
		what = "the list of cases"
	}
	return &difference{at, what, describeView(got.View) + got.evidence, describeView(want)}
}

func describeView(v model.View) string {
	var b strings.Builder
	for i, name := range budgetNames[:model.Unfunded] {
		fmt.Fprintf(&b, "%s %d/%d/%d, ", name, v.Available[i], v.Held[i], v.Spent[i])
	}
	fmt.Fprintf(&b, "(available/held/spent); code uses %d; limit uses %v; cases %+v", v.CodeUses, v.LimitUses, v.Cases)
	return b.String()
}

// response is the product's answer to a message.
type response struct {
	err      error
	replayed bool
	order    *ledger.Order
	payment  *payment.Payment
	// repaired is the case of a model.Repair.
	repaired string
}

var statuses = map[payment.State]model.Status{
	payment.Created: model.Waiting, payment.Processing: model.InFlight, payment.Unknown: model.InFlight,
	payment.Succeeded: model.Paid, payment.Refunded: model.Refunded, payment.Revoked: model.Refunded, payment.Failed: model.NotPaid,
}

func compareResponse(at *position, r response, want model.Response) *difference {
	if r.err != nil || want.Refused != 0 {
		return compareRefusal(at, r.err, want.Refused)
	}
	m := at.last
	var got model.Response
	got.Replayed = r.replayed && (m.Kind == model.Hold || m.Kind == model.Commit || m.Kind == model.Start)
	got.Warned = r.order != nil && r.order.Note != ""
	if m.Kind == model.Hold && !r.replayed {
		for _, b := range r.order.Benefits {
			k := slices.Index(keyNames[:], b.Key)
			if got.Held[k] = int8(b.Leg.Held); m.Cart.Items[k].Source != model.None && b.State != ledger.StateReversed {
				got.Amount[k] = int8(b.Leg.Amount)
			}
		}
	}
	if got != want {
		return &difference{at, "the response", fmt.Sprintf("%+v %+v", got, r.order), fmt.Sprintf("%+v", want)}
	}
	if status := at.state.Payment(m.Payment); r.payment != nil && statuses[r.payment.Status()] != status {
		return &difference{at, "the payment", r.payment.Status().String(), fmt.Sprint("status ", status)}
	}
	return nil
}

func reasonNames(reasons model.Reasons) (names []string) {
	for bit, name := range model.ReasonNames {
		if reasons&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return names
}

func compareRefusal(at *position, err error, reasons model.Reasons) *difference {
	names := reasonNames(reasons)
	var r *ledger.Rejection
	if errors.As(err, &r) && slices.Contains(names, string(r.Code)) {
		return nil
	}
	d := &difference{at: at, product: "accepted", model: "accepted"}
	if err != nil {
		d.product = storetest.Causes(err)
	}
	if names != nil {
		d.model = strings.Join(names, " or ")
	}
	d.what = fmt.Sprintf("the outcome (%s)", d.model)
	return d
}

// audit audits the store at a position.
func (p *product) audit(at *position) *difference {
	p.engine.restore(at.rows)
	p.now.Store(int64(at.now))
	report, err := p.store.Auditor().Audit(p.t.Context(), nil)
	p.must(err)
	if report.OK() {
		return nil
	}
	return &difference{at, "the audit", storetest.Failures(report), "ok"}
}
