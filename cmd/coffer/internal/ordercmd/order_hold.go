package ordercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type orderHold struct {
	Order               string        `arg:"" help:"Order ID."`
	Benefit             []string      `help:"A benefit of the cart; repeatable, up to 16." placeholder:"KEY,budget=BUDGET,amount=12.34" sep:"none" xor:"cart"`
	Empty               bool          `help:"The cart has no benefits; remove all that the order holds." xor:"cart"`
	Revision            uint64        `help:"Version of the cart; must increase with each change. Required." placeholder:"N" range:"1 or more"`
	Item                []string      `help:"A line of goods, with the price of all its units; repeatable." placeholder:"LINE=PRICE[/UNITS]" sep:"none"`
	Shipping            []string      `help:"A line for shipping; repeatable." placeholder:"LINE=PRICE" sep:"none"`
	GiftCardLine        []string      `help:"A line that is a gift card; repeatable." placeholder:"LINE" sep:"none"`
	LineTax             []string      `help:"The part of a line's price that is tax; repeatable (default: what was paid, if the price is the same)." placeholder:"LINE=AMOUNT" sep:"none"`
	Replaces            []string      `help:"On a paid order, a line and the paid line whose units it replaces; repeatable." placeholder:"NEW=OLD" sep:"none"`
	Total               string        `help:"Price of the order before its benefits (default: the sum of its lines). Required without --item or --shipping." placeholder:"100.00"`
	Currency            string        `help:"Currency of the total and of the codes (default: that of the benefits)." placeholder:"BRL"`
	Net                 bool          `help:"Confirm that the amounts exclude what was refunded."`
	UpToTotal           string        `help:"The most that the up-to benefits take together, in the order given." placeholder:"70.00"`
	TTL                 time.Duration `help:"How long the holds last." default:"15m" name:"ttl" range:"1ms to 9600h"`
	attributeFlag       `embed:""`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderHold) Help() string {
	return `List the whole cart each time. Afterwards the order holds exactly these benefits or, if one
is rejected, exactly what it held before. What a payment in flight needs stays held as well.
Repeating a revision has no effect, and a lower revision is rejected.

On a paid order, an amount includes what is paid and excludes what was refunded. List all
lines that the customer keeps. If a paid line loses units, --replaces must name the line that
takes their place, which inherits their discounts.

A benefit is its key, followed by options that are separated by commas:

  budget=NAME or wallet=NAME   who pays
  code=CODE                    a coupon code or gift card, which implies who pays; with
                               budget or wallet, any other payer's code is refused
  type=coupon or gift-card     what the code must be; required with code
  amount=12.34 or minor=1234   the amount, in major or minor units
  up-to=12.34                  as much of the amount as is available
  zero-cost                    no money, but one use in limits
  currency=BRL                 default: that of the total; for points, that of the budget
                               or wallet
  lines=shoes+socks            the only lines that it pays for
  quote=FILE                   its funders, or your own division over the lines

Coffer divides the benefits over the lines, so that a return can say who gets what. --total
alone makes the one line "order". A quote needs lines only for your own division, which
requires --item. Its amounts are in minor units, and add up to the benefit:

  {"quote_id": "q-7", "rounding": "ROUNDING_HALF_UP",
   "lines": [{"line_id": "A", "quantity": 3, "amount_minor": 1000},
             {"line_id": "B", "quantity": 1, "amount_minor": 250}],
   "funders": [{"funder_id": "brand", "weight": 60}, {"funder_id": "shop", "weight": 40}]}

Examples:
  coffer order hold o-1001 --revision 1 --item shoes=100.00 --item socks=60.00/3 \
    --shipping post=5.00 --benefit coupon:SPRING,budget=SPRING,amount=12.50
  coffer order hold o-1001 --revision 2 --item shoes=100.00 --attribute customer=c-17 \
    --benefit coupon:SPRING,budget=SPRING,amount=8.00 --benefit credit,wallet=c-17,up-to=70.00
  coffer order hold o-1002 --revision 1 --total 90.00 --up-to-total 70.00 \
    --benefit card,wallet=gift-1,up-to=70.00 --benefit credit,wallet=c-17,up-to=70.00`
}

// Check requires lines, --benefit or --empty, so that a forgotten flag does not empty the cart.
func (o *orderHold) Check(given map[string]bool) error {
	hasLines := given["item"] || given["shipping"]
	if hasLines && !given["total"] {
		return nil
	}

	if !hasLines && !given["benefit"] && !given["empty"] {
		return errors.New("a cart is required; pass --benefit KEY,budget=BUDGET,amount=12.34 for each benefit, or --empty")
	}
	return checkAmountFlag(given, "total", o.Total)
}

func (o *orderHold) Run(c *cli.Context) error {
	benefits := make([]benefitFlag, len(o.Benefit))
	for i, text := range o.Benefit {
		if err := benefits[i].parse(text); err != nil {
			return cli.Usagef("--benefit %.40q: %w", benefits[i].key, err)
		}
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if err := o.resolveCurrencies(ctx, s, benefits); err != nil {
			return err
		}
		total, err := o.upToTotal(benefits)
		if err != nil {
			return err
		}
		req, err := o.request(benefits)
		if err != nil {
			return err
		}
		req.UpToTotalMinor = total
		if err := o.addPrices(ctx, s, benefits, req); err != nil {
			return err
		}
		if err := o.describeLines(req); err != nil {
			return err
		}

		defaultToOrderCurrency(req, benefits)
		return runOnOrder(ctx, c, s, o.DryRun, s.HoldOrder, req)
	})
}

// upToTotal returns --up-to-total in minor units. The up-to benefits share its currency, so it also gives that currency
// to those whose own is still provisional.
func (o *orderHold) upToTotal(benefits []benefitFlag) (int64, error) {
	if o.UpToTotal == "" {
		return 0, nil
	}
	upTo := slices.DeleteFunc(slices.Clone(benefits), func(b benefitFlag) bool { return b.options["up-to"] == "" })
	if len(upTo) == 0 {
		return 0, cli.Usagef("--up-to-total requires a --benefit with up-to")
	}
	currency := unknownCurrency(o.UpToTotal)
	known := slices.IndexFunc(upTo, func(b benefitFlag) bool { return !isProvisional(b.options["currency"]) })
	if known >= 0 {
		currency = upTo[known].options["currency"]
	}
	for _, b := range upTo {
		if isProvisional(b.options["currency"]) {
			b.options["currency"] = currency
		}
	}
	total, err := terminal.ParseMajor("--up-to-total", o.UpToTotal, currency)
	if err != nil {
		return 0, cli.Usage(err)
	}
	if total <= 0 { // the API would read 0 as no total
		return 0, cli.Usagef("--up-to-total is %.40q (allowed: more than 0)", o.UpToTotal)
	}
	return total, nil
}

// request builds the HoldOrderRequest, apart from its totals. Each benefit must have a currency.
func (o *orderHold) request(benefits []benefitFlag) (*cofferv1.HoldOrderRequest, error) {
	req := &cofferv1.HoldOrderRequest{
		OrderId: o.Order, Revision: o.Revision, Ttl: durationpb.New(o.TTL), Attributes: o.Attribute, Net: o.Net,
		CorrelationId: o.Correlation,
	}
	for i := range benefits {
		b, err := benefits[i].message()
		if err != nil {
			return nil, err
		}
		req.Benefits = append(req.Benefits, b)
	}
	return req, nil
}

// runOnOrder sends or previews a command on a whole order, and prints the result.
func runOnOrder[Req proto.Message](ctx context.Context, c *cli.Context, s *cli.Server, dryRun bool, send func(context.Context, Req) (*cofferv1.Order, error), req Req) error {
	if dryRun {
		return display.Preview(ctx, c, s, req)
	}
	res, err := send(ctx, req)
	if err != nil {
		return s.ExplainError(benefitsInMajor(s, err))
	}
	return display.Order(c, res)
}

// benefitsInMajor converts the amounts of each rejected benefit in err to major units of that benefit's
// currency.
func benefitsInMajor(s *cli.Server, err error) error {
	var e *client.Error
	if s.KeepMinor || !errors.As(err, &e) {
		return err
	}
	text := err.Error()
	for _, f := range e.Detail.GetBenefits() {
		d := f.GetDetail()
		text = strings.Replace(text, terminal.Rejection(d, d.GetField()), terminal.RejectionInMajor(d), 1)
	}
	return cli.Reworded(err, text)
}

// benefitFlag is a parsed --benefit.
type benefitFlag struct {
	key     string
	options map[string]string
	quote   *cofferv1.Quote
	// statesCurrency is set if the option currency was given, and not looked up.
	statesCurrency bool
}

// Options of --benefit. A benefit has exactly one of amountOptions.
var (
	amountOptions  = []string{"amount", "minor", "up-to", "zero-cost"}
	benefitOptions = slices.Concat([]string{"budget", "wallet", "code"}, amountOptions, []string{"currency", "quote", "type", "lines"})
)

func (b *benefitFlag) parse(text string) (err error) {
	parts := strings.Split(text, ",")
	b.key, b.options = parts[0], map[string]string{}
	if name, _, isOption := strings.Cut(b.key, "="); b.key == "" || isOption && slices.Contains(benefitOptions, name) {
		return errors.New("it must begin with the benefit key, as in coupon:SPRING,budget=SPRING,amount=12.50")
	}
	for _, part := range parts[1:] {
		name, value, _ := strings.Cut(part, "=")
		switch _, repeated := b.options[name]; {
		case !slices.Contains(benefitOptions, name):
			return fmt.Errorf("option %.40q is unknown (allowed: %s; amounts have a decimal point)", name, strings.Join(benefitOptions, ", "))
		case repeated:
			return fmt.Errorf("%s is repeated", name)
		case name == "zero-cost" && part != name:
			return errors.New("zero-cost takes no value")
		case name != "zero-cost" && value == "":
			return fmt.Errorf("%s requires a value", name)
		}
		b.options[name] = value
	}
	switch {
	case b.count("budget", "wallet") > 1:
		return errors.New("budget cannot be combined with wallet")
	case b.count("budget", "wallet", "code") == 0:
		return errors.New("it requires one of budget, wallet, code")
	case b.count("type") > 0 && cli.CodeType(b.options["type"]) == 0:
		return fmt.Errorf("type is %.40q (allowed: coupon, gift-card)", b.options["type"])
	case b.count(amountOptions...) != 1:
		return fmt.Errorf("it requires exactly one of %s", strings.Join(amountOptions, ", "))
	}
	b.quote, err = readQuote(b.options["quote"])
	return err
}

// count returns how many of the named options were given.
func (b *benefitFlag) count(names ...string) (n int) {
	for _, name := range names {
		if _, given := b.options[name]; given {
			n++
		}
	}
	return n
}

// major returns the amount in major units, or "" if the benefit has none.
func (b *benefitFlag) major() string { return cmp.Or(b.options["amount"], b.options["up-to"]) }

// message converts the benefit to its API message. The benefit must have a currency.
func (b *benefitFlag) message() (m *cofferv1.CartBenefit, err error) {
	_, zeroCost := b.options["zero-cost"]
	m = &cofferv1.CartBenefit{
		BenefitKey: b.key, Budget: b.options["budget"], Wallet: b.options["wallet"], Code: b.options["code"], Currency: b.options["currency"],
		UpTo: b.options["up-to"] != "", ZeroCost: zeroCost, Quote: b.quote, CodeType: cli.CodeType(b.options["type"]),
	}
	if lines := b.options["lines"]; lines != "" {
		m.LineIds = strings.Split(lines, "+")
	}

	if minor := b.options["minor"]; minor != "" {
		if m.AmountMinor, err = strconv.ParseInt(minor, 10, 64); err != nil {
			return nil, cli.Usagef("--benefit %s: minor is %.40q (allowed: a whole number of minor units)", b.key, minor)
		}
	} else if !zeroCost {
		if m.AmountMinor, err = terminal.ParseMajor("--benefit "+b.key+": the amount", b.major(), m.GetCurrency()); err != nil {
			return nil, cli.Usage(err)
		}
	}
	m.AmountMinor = provisionalAmount(m.GetAmountMinor(), m.GetCurrency(), b.quote)
	return m, nil
}

// orderOrBenefitArgs identifies a whole order, or one attempt of a reservation.
type orderOrBenefitArgs struct {
	Order    string `arg:"" help:"Order ID."`
	Benefit  string `arg:"" optional:"" help:"Benefit key of a reservation, such as coupon:SPRING (default: the whole order)."`
	Attempt  uint32 `help:"Attempt number of the benefit, 1 to 16." default:"1" range:"1 to 16"`
	Revision uint64 `help:"Revision that the whole order is expected to have (default: its current one). The commit of an order requires it." placeholder:"N" range:"1 or more"`
}

func (a orderOrBenefitArgs) benefit() benefitArgs {
	return benefitArgs{Order: a.Order, Benefit: a.Benefit, Attempt: a.Attempt}
}

// checkScope rejects flags that do not fit the command's scope. With a benefit argument, it rejects --revision. Without
// one, it rejects --attempt and the flags named in benefitFlags. It also rejects an empty benefit argument, such as an
// unset shell variable, which would otherwise select the whole order.
func (a orderOrBenefitArgs) checkScope(given map[string]bool, benefitFlags ...string) error {
	if a.Benefit == "" && given["<benefit>"] {
		return errors.New("the benefit is empty; name one, or omit it for the whole order")
	}
	if a.Benefit != "" && given["revision"] {
		return errors.New("--revision applies to the whole order; omit the benefit")
	}
	for _, flag := range append(benefitFlags, "attempt") {
		if a.Benefit == "" && given[flag] {
			return fmt.Errorf("--%s requires a benefit after the order ID", flag)
		}
	}
	return nil
}

// commitOrder executes "coffer order commit" without a benefit.
func (o *orderCommit) commitOrder(c *cli.Context) error {
	// --amount requires a benefit, so an error must not suggest it.
	delete(c.Flags, "amount")

	req := &cofferv1.CommitOrderRequest{
		OrderId: o.Order, Revision: o.Revision, PaymentId: o.Payment, Paid: o.Paid, Channel: o.Channel, CorrelationId: o.Correlation,
		Quotes: map[string]*cofferv1.Quote{},
	}
	for key, file := range o.BenefitQuote {
		quote, err := readQuote(file)
		if err != nil {
			return err
		}
		req.Quotes[key] = quote
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) (err error) {
		flag := amountOfOrder{order: o.Order, payment: o.Payment, flag: "--payment-amount", major: o.PaymentAmount, currency: o.Currency}
		req.AmountMinor, req.Currency, err = flag.parse(ctx, s)
		if err != nil {
			return err
		}
		if err := o.addDate(req); err != nil {
			return err
		}
		return runOnOrder(ctx, c, s, o.DryRun, commitAndWarn(c, s), req)
	})
}

// Check rejects flags that do not apply to the selected scope: the whole order or one benefit.
func (o *orderRelease) Check(given map[string]bool) error { return o.checkScope(given, "operation") }

// releaseOrder executes "coffer order release" without a benefit.
func (o *orderRelease) releaseOrder(c *cli.Context) error {
	req := &cofferv1.ReleaseOrderRequest{OrderId: o.Order, Revision: o.Revision, CorrelationId: o.Correlation}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		return runOnOrder(ctx, c, s, o.DryRun, s.ReleaseOrder, req)
	})
}
