package ordercmd

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// cartFlags describe a cart, to price it or to hold it.
type cartFlags struct {
	Currency            string             `help:"Currency of all amounts." placeholder:"BRL" required:""`
	Item                []string           `help:"A line of goods, with the price of all its units; repeatable." placeholder:"LINE=PRICE[/UNITS]" sep:"none" required:""`
	Shipping            []string           `help:"A line for shipping; repeatable." placeholder:"LINE=PRICE" sep:"none"`
	Tax                 map[string]float64 `help:"Tax on top of a line's discounted price; repeatable." placeholder:"LINE=PERCENT" mapsep:"none" percent:""`
	GiftCardLine        []string           `help:"A line that is a gift card, for which only money can pay; repeatable." placeholder:"LINE" sep:"none"`
	LineTag             []string           `help:"A tag of a line, such as its category; repeatable." placeholder:"LINE=TAG" sep:"none"`
	Tag                 []string           `help:"A tag of the cart, such as first-order; repeatable." placeholder:"TAG"`
	Automatic           *bool              `help:"Apply the discounts of automatic campaigns (default: true). To record a payment of the full price, pass --automatic=false." placeholder:"false"`
	Code                []string           `help:"A coupon code or gift card; repeatable, up to 5." placeholder:"CODE" sep:"none"`
	Discount            []string           `help:"The shop's own discount on the goods; repeatable." placeholder:"CAMPAIGN=AMOUNT" sep:"none"`
	DiscountLine        []string           `help:"Limit the shop's own discount from a campaign to a line; repeatable." placeholder:"CAMPAIGN=LINE" sep:"none"`
	Exclusive           []string           `help:"Keep all campaigns off the lines of the shop's own discount from this campaign; repeatable." placeholder:"CAMPAIGN" sep:"none"`
	Customer            string             `help:"The customer (default: a guest)." placeholder:"ID"`
	UseWallet           bool               `help:"Pay with the customer's store credit, after the gift cards."`
	MinimumCharge       string             `help:"The least that gift cards and store credit leave due, unless they pay everything." default:"0"`
	TTL                 *time.Duration     `help:"How long the holds last (default: 14 to 15 minutes)." name:"ttl" range:"1ms to 9600h"`
	attributeFlag       `embed:""`
	cli.CorrelationFlag `embed:""`
}

type orderPrice struct {
	Order       string `arg:"" optional:"" help:"Order ID. What that order holds counts as available."`
	EachLine    bool   `help:"Price each line as a cart of its own, as for a list of products."`
	cartFlags   `embed:""`
	whatIfFlags `embed:""`
}

// whatIfFlags are the circumstances in which staff try a cart.
type whatIfFlags struct {
	WhatIf   bool      `help:"Ignore funds, limits and freezes, and say why each campaign gives nothing. Marketing and approvers must pass it."`
	At       time.Time `help:"Price the cart at this time in the future. Implies --what-if." placeholder:"TIME"`
	Draft    string    `help:"Add an automatic discount, given as the API's JSON. Implies --what-if." placeholder:"JSON"`
	Replaces string    `help:"The campaign whose discount --draft replaces." placeholder:"CAMPAIGN"`
}

// whatIf returns nil if none of the flags is given.
func (f *whatIfFlags) whatIf() (*cofferv1.WhatIf, error) {
	if *f == (whatIfFlags{}) {
		return nil, nil
	}

	w := &cofferv1.WhatIf{Campaign: f.Replaces}
	if !f.At.IsZero() {
		w.Time = timestamppb.New(f.At)
	}

	if f.Draft != "" {
		w.Draft = &cofferv1.Discount{}
		if err := protojson.Unmarshal([]byte(f.Draft), w.Draft); err != nil {
			return nil, cli.Usagef(`--draft is not a discount such as {"percent":20,"minimum_minor":5000}: %v`, err)
		}
	}
	return w, nil
}

func (orderPrice) Help() string {
	return `Shows what "coffer order cart" would charge now, and holds nothing. A shop does this whenever
it shows a cart or a product. A code that cannot be used is left out, and shown with the reason.

Examples:
  coffer order price --currency BRL --item shoes=100.00
  coffer order price o-1003 --currency BRL --item shoes=100.00 --customer c-17 --code SPRING10
  coffer order price --currency BRL --each-line --item shoes=100.00 --item hat=20.00
  coffer order price --currency BRL --item shoes=100.00 --at 2030-11-29T00:00:00Z --draft '{"percent":30}'`
}

func (o *orderPrice) Run(c *cli.Context) error {
	req, err := o.request(o.Order)
	if err != nil {
		return err
	}
	req.EachLine = o.EachLine
	if req.WhatIf, err = o.whatIf(); err != nil {
		return err
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.HoldCartResponse, error) {
		return s.PriceCart(ctx, req)
	})
	if err != nil {
		return err
	}

	if o.EachLine {
		return display.Listing(c, req, res)
	}
	return display.PricedCart(c, res)
}

type orderCart struct {
	Order     string `arg:"" help:"Order ID."`
	cartFlags `embed:""`
}

func (orderCart) Help() string {
	return `Run this when the shopper goes to pay, and list the whole cart each time. Coffer computes the
discounts, holds them with the gift cards, and says what is due. A code that cannot be used is
left out, and shown with the reason. To hold nothing, use "coffer order price".

Commit the order with --revision, --paid, --payment and --payment-amount.

Examples:
  coffer order cart o-1003 --currency BRL --item shoes=100.00 --customer c-17 --code SPRING10
  coffer order cart o-1004 --currency BRL --item socks=20.00/2 --line-tag socks=sale`
}

func (o *orderCart) Run(c *cli.Context) error {
	req, err := o.request(o.Order)
	if err != nil {
		return err
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.HoldCartResponse, error) {
		return s.HoldCart(ctx, req)
	})
	if err != nil {
		return err
	}

	res.Hold = nil // it has the text of the codes
	return display.Cart(c, res)
}

func (o *cartFlags) request(order string) (*cofferv1.HoldCartRequest, error) {
	lines, err := o.lines()
	if err != nil {
		return nil, err
	}
	discounts, err := o.discounts()
	if err != nil {
		return nil, err
	}
	minimum, err := terminal.ParseMajor("--minimum-charge", o.MinimumCharge, o.Currency)
	if err != nil {
		return nil, cli.Usage(err)
	}

	var ttl *durationpb.Duration
	if o.TTL != nil {
		ttl = durationpb.New(*o.TTL)
	}

	return &cofferv1.HoldCartRequest{
		OrderId: order, Currency: o.Currency, Lines: lines, Codes: o.Code, Discounts: discounts, Automatic: o.Automatic, Tags: o.Tag,
		Customer: o.Customer, UseWallet: o.UseWallet, MinimumChargeMinor: minimum,
		Ttl: ttl, Attributes: o.Attribute, CorrelationId: o.Correlation,
	}, nil
}

func (o *cartFlags) lines() (lines []*cofferv1.CartLine, _ error) {
	flags, err := parseLineFlags(o.Item, o.Shipping)
	if err != nil {
		return nil, err
	}

	tags, err := o.lineTags()
	if err != nil {
		return nil, err
	}

	named := slices.Concat(slices.Sorted(maps.Keys(o.Tax)), o.GiftCardLine, slices.Sorted(maps.Keys(tags)))
	if err := checkLineIDs(flags, named); err != nil {
		return nil, err
	}

	for _, l := range flags {
		price, err := terminal.ParseMajor(l.flag+" "+l.id+": the price", l.price, o.Currency)
		if err != nil {
			return nil, cli.Usage(err)
		}

		lines = append(lines, &cofferv1.CartLine{
			LineId: l.id, Quantity: l.units, PriceMinor: new(price), Shipping: l.flag == "--shipping",
			TaxPercent: o.Tax[l.id], GiftCard: slices.Contains(o.GiftCardLine, l.id), Tags: tags[l.id],
		})
	}
	return lines, nil
}

// lineTags returns the tags by line.
func (o *cartFlags) lineTags() (map[string][]string, error) {
	tags := map[string][]string{}
	for _, text := range o.LineTag {
		id, list, _ := cutLast(text)
		if id == "" || list == "" {
			return nil, cli.Usagef("--line-tag is %.80q (allowed: LINE=TAG, such as socks=sale)", text)
		}
		tags[id] = append(tags[id], strings.Split(list, ",")...)
	}
	return tags, nil
}

func (o *cartFlags) discounts() (discounts []*cofferv1.CartDiscount, _ error) {
	for _, text := range o.Discount {
		campaign, major, _ := cutLast(text)
		if campaign == "" || major == "" {
			return nil, cli.Usagef("--discount is %.80q (allowed: CAMPAIGN=AMOUNT, such as SPRING=12.50)", text)
		}

		amount, err := terminal.ParseMajor("--discount "+campaign+": the amount", major, o.Currency)
		if err != nil {
			return nil, cli.Usage(err)
		}
		discounts = append(discounts, &cofferv1.CartDiscount{Campaign: campaign, AmountMinor: amount})
	}
	return discounts, o.refineDiscounts(discounts)
}

// refineDiscounts applies the flags that name one of the shop's own discounts by its campaign.
func (o *cartFlags) refineDiscounts(discounts []*cofferv1.CartDiscount) error {
	named := slices.Clone(o.Exclusive)
	lines := map[string][]string{}
	for _, text := range o.DiscountLine {
		campaign, line, _ := strings.Cut(text, "=")
		if campaign == "" || line == "" {
			return cli.Usagef("--discount-line is %.80q (allowed: CAMPAIGN=LINE, such as OUTLET=boots)", text)
		}
		named, lines[campaign] = append(named, campaign), append(lines[campaign], line)
	}

	for _, campaign := range named {
		if !slices.ContainsFunc(discounts, func(d *cofferv1.CartDiscount) bool { return d.GetCampaign() == campaign }) {
			return cli.Usagef("--exclusive or --discount-line names the campaign %.80q, which no --discount has", campaign)
		}
	}

	for _, d := range discounts {
		d.LineIds, d.Exclusive = lines[d.GetCampaign()], slices.Contains(o.Exclusive, d.GetCampaign())
	}
	return nil
}
