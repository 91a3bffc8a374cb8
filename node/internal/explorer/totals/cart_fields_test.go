//go:build long

package totals

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	briefTTL                        = ttl / 3
	shopperAddress, shopperTracedBy = "203.0.113.17", "trace-1"
)

// onlyForViews lists the fields that HoldCart refuses.
var onlyForViews = []protoreflect.FullName{"coffer.v1.HoldCartRequest.each_line", "coffer.v1.HoldCartRequest.what_if"}

// A new field needs a visit that sets it, and a rule in cartModel.price or compareTraces.
func TestCartScenariosSendEveryField(t *testing.T) {
	var requests []protoreflect.Message
	for _, sc := range cartScenarios {
		for _, e := range slices.Concat(sc.start, sc.alphabet) {
			if e.kind == shows {
				request, _ := e.visit.request()
				requests = append(requests, request.ProtoReflect())
			}
		}
	}

	for _, name := range unsetFields(requests) {
		if !slices.Contains(onlyForViews, name) {
			t.Errorf("no scenario sends %s", name)
		}
	}
}

func TestUnsetFieldsIncludeNestedOnes(t *testing.T) {
	request, _ := smallTab.visit.request()
	unset := unsetFields([]protoreflect.Message{request.ProtoReflect()})

	for name, want := range map[protoreflect.FullName]bool{
		"coffer.v1.HoldCartRequest.codes": false, "coffer.v1.HoldCartRequest.discounts": true,
		"coffer.v1.CartLine.price_minor": false, "coffer.v1.CartLine.tax_percent": true,
	} {
		if got := slices.Contains(unset, name); got != want {
			t.Errorf("%s is unset: %t, want %t", name, got, want)
		}
	}
}

// unsetFields returns the fields that none of some messages has, also within Coffer's messages in those fields.
func unsetFields(messages []protoreflect.Message) (unset []protoreflect.FullName) {
	descriptor := messages[0].Descriptor()
	for i := range descriptor.Fields().Len() {
		f := descriptor.Fields().Get(i)
		having := slices.DeleteFunc(slices.Clone(messages), func(m protoreflect.Message) bool { return !m.Has(f) })
		isNested := f.Message() != nil && !f.IsMap() && f.Message().ParentFile().Package() == descriptor.ParentFile().Package()

		switch {
		case len(having) == 0:
			unset = append(unset, f.FullName())
		case isNested:
			unset = append(unset, unsetFields(valuesOf(f, having))...)
		}
	}
	return unset
}

// valuesOf returns the messages in a field, which may be repeated.
func valuesOf(f protoreflect.FieldDescriptor, messages []protoreflect.Message) (values []protoreflect.Message) {
	for _, m := range messages {
		if !f.IsList() {
			values = append(values, m.Get(f).Message())
			continue
		}

		for i := range m.Get(f).List().Len() {
			values = append(values, m.Get(f).List().Get(i).Message())
		}
	}
	return values
}

func (w wares) lines() (lines []*cofferv1.CartLine, flags string) {
	for _, a := range catalog {
		if w&a.wares == 0 {
			continue
		}

		lines = append(lines, &cofferv1.CartLine{
			LineId: a.id, Quantity: int64(a.units), PriceMinor: new(int64(a.price)), TaxPercent: float64(a.taxPercent),
			Shipping: a.shipping, NoDiscount: a.noDiscount, GiftCard: a.isCard,
		})

		flag := "--item"
		if a.shipping {
			flag = "--shipping"
		}
		flags += fmt.Sprintln("", flag, fmt.Sprint(a.id, "=", a.price, when(a.units > 0, fmt.Sprint("/", a.units))),
			when(a.taxPercent > 0, "--tax", fmt.Sprint(a.id, "=", a.taxPercent)), when(a.isCard, "--gift-card-line", a.id))
	}
	return lines, flags
}

// request returns the HoldCart of a visit, and the flags of "coffer order cart".
func (v visit) request() (_ *cofferv1.HoldCartRequest, flags string) {
	lines, flags := v.wares.lines()
	m := &cofferv1.HoldCartRequest{
		OrderId: orderID, Currency: currency, Lines: lines, UseWallet: v.useWallet, MinimumChargeMinor: int64(v.minimumCharge),
	}
	flags += fmt.Sprintln("", when(v.useWallet, "--use-wallet"), when(v.minimumCharge > 0, "--minimum-charge", v.minimumCharge))

	for k, code := range codes {
		if v.uses[k] {
			m.Codes = append(m.Codes, code)
			flags += " --code " + code
		}
	}

	if v.discounted {
		named, _ := v.named.lines()
		d := &cofferv1.CartDiscount{Campaign: budgets[coupon], AmountMinor: ownDiscount, Exclusive: v.exclusive}
		for _, l := range named {
			d.LineIds = append(d.LineIds, l.GetLineId())
		}

		m.Discounts = append(m.Discounts, d)
		flags += fmt.Sprintf(" --discount %s=%d", budgets[coupon], ownDiscount)
		flags += " " + when(v.exclusive, "--exclusive", budgets[coupon])
	}

	if v.known {
		m.Customer, m.Address, m.CorrelationId = budgets[gift], shopperAddress, shopperTracedBy
		m.Attributes = map[string]string{"store": "rio"}
		flags += fmt.Sprintf(" --customer %s --attribute address=%s --attribute store=rio --correlation %s", budgets[gift], shopperAddress, shopperTracedBy)
	}

	if v.tagged {
		m.Automatic, m.Tags, lines[0].Tags = new(true), []string{"first-order"}, []string{"sale"}
		flags += fmt.Sprintf(" --automatic --tag first-order --line-tag %s=sale", lines[0].GetLineId())
	}

	if v.brief {
		m.Ttl = durationpb.New(briefTTL)
		flags += fmt.Sprint(" --ttl ", briefTTL)
	}
	return m, flags
}

func (p *product) holdCart(v visit) {
	request, flags := v.request()
	if v.wares&book != 0 || v.named != 0 {
		p.print("# The command line lacks no_discount and line_ids. The request is", request)
	}

	if v.outdated {
		p.teachOtherTerms()
	}

	res := call(p, p.orders.HoldCart, request, "order cart o --currency", currency, flags)
	if p.at.got.refusal != "" {
		return
	}

	p.at.page, p.at.traces = pageOf(res, v.wares), p.readTraces(res)
	if !v.unanswered {
		p.at.resend = func() { call(p, p.orders.HoldOrder, res.GetHold(), "# The hold of revision", res.GetRevision()) }
	}
}

// teachOtherTerms makes the node remember terms that the coupon does not have, and leaves the store as it was.
func (p *product) teachOtherTerms() {
	p.print("# The node remembers that the coupon takes off 7.")
	ctx, rows := p.t.Context(), p.engine.Save()
	defer p.restore(rows)

	_, err := p.budgets.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: budgets[coupon], Currency: currency, AmountMinor: 7, IdempotencyKey: "other"})
	p.must(err)
	_, err = p.coupons.UpdateCode(ctx, &cofferv1.UpdateCodeRequest{Code: codes[coupon], Payload: new(`{"amount_minor":7}`)})
	p.must(err)

	lines, _ := boots.lines()
	cart, err := p.orders.HoldCart(ctx, &cofferv1.HoldCartRequest{OrderId: "other", Currency: currency, Lines: lines, Codes: codes[coupon : coupon+1]})
	p.must(err)
	if cart.GetDiscountMinor() != 7 {
		p.t.Fatalf("the other cart has a discount of %d, want 7", cart.GetDiscountMinor())
	}
}

func pageOf(res *cofferv1.HoldCartResponse, w wares) page {
	p := page{revision: int(res.GetRevision()), due: int(res.GetDueMinor()), wares: w}
	for _, b := range res.GetApplied() {
		amount := int(b.GetAmountMinor())
		p.benefits[benefitOf(b.GetBenefitKey())] += amount

		switch b.GetKind() {
		case cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT:
			p.own += amount
		case cofferv1.BenefitKind_BENEFIT_KIND_WALLET:
			p.credit += amount
		}
	}

	for _, l := range res.GetLines() {
		i := slices.IndexFunc(catalog[:], func(a article) bool { return a.id == l.GetLineId() })
		p.discounts[i], p.taxes[i] = int(l.GetDiscountMinor()), int(l.GetTaxMinor())
	}
	return p
}

// traces is what a HoldCart leaves besides its prices. None of it makes a new revision, except for the lines.
type traces struct {
	// lasts is the time until the first hold ends, or 0.
	lasts time.Duration
	// correlation is that of the hold which the shop would resend.
	correlation string
	// attributes and lines are those of the stored order.
	attributes map[string]string
	lines      []string
}

func describeLine(id string, units, price int, shipping bool) string {
	return fmt.Sprint(units, " ", id, " for ", price, when(shipping, "(shipping)"))
}

func (p *product) readTraces(res *cofferv1.HoldCartResponse) traces {
	order, err := p.orders.GetOrder(p.t.Context(), &cofferv1.GetOrderRequest{OrderId: orderID})
	p.must(err)
	explained, err := p.ledger.ExplainOrder(p.t.Context(), &cofferv1.ExplainOrderRequest{OrderId: orderID})
	p.must(err)

	t := traces{correlation: res.GetHold().GetCorrelationId(), attributes: explained.GetAttributes()}
	if res.GetExpireTime() != nil {
		t.lasts = res.GetExpireTime().AsTime().Sub(p.at.now)
	}
	for _, shares := range order.GetLines() {
		l := shares.GetLine()
		t.lines = append(t.lines, describeLine(l.GetLineId(), int(l.GetQuantity()), int(l.GetPriceMinor()), l.GetShipping()))
	}

	slices.Sort(t.lines)
	return t
}

// traces returns what a visit must leave, given its page.
func (v visit) traces(p page) (t traces) {
	switch {
	case p.benefits.sum() == 0:
	case v.brief:
		t.lasts = briefTTL
	default:
		t.lasts = ttl
	}

	if v.known {
		t.correlation = shopperTracedBy
		t.attributes = map[string]string{"customer": budgets[gift], "address": shopperAddress, "store": "rio"}
	}

	for i, a := range catalog {
		if v.wares&a.wares != 0 {
			t.lines = append(t.lines, describeLine(a.id, max(1, a.units), a.price+p.taxes[i], a.shipping))
		}
	}

	slices.Sort(t.lines)
	return t
}

// compareTraces checks the effects of a HoldCart that its page p does not show.
func compareTraces(at *position, p page) *fault {
	v, wasSold := at.last.visit, at.cart.sold > 0
	got, want := at.traces, v.traces(p)

	// Without a stated ttl, a hold is renewed only if that gains a minute.
	lacks := want.lasts - got.lasts
	awaitsRenewal := !v.brief && got.lasts > 0 && lacks > 0 && lacks < time.Minute

	// A guest's visit leaves the earlier attributes, and a reversed purchase still shows its own lines.
	switch {
	case lacks != 0 && !awaitsRenewal:
		return at.fault("the lifetime of the holds", "it is %v, and the model has %v", got.lasts, want.lasts)
	case got.correlation != want.correlation:
		return at.fault("the correlation ID", "it is %q, and the model has %q", got.correlation, want.correlation)
	case v.known && fmt.Sprint(got.attributes) != fmt.Sprint(want.attributes):
		return at.fault("the list of attributes", "it is %v, and the model has %v", got.attributes, want.attributes)
	case !wasSold && !slices.Equal(got.lines, want.lines):
		return at.fault("the list of lines", "it is %q, and the model has %q", got.lines, want.lines)
	}
	return nil
}
