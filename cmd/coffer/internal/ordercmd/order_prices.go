package ordercmd

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// lineFlag is a parsed --item or --shipping of a hold. Its price is in major units.
type lineFlag struct {
	flag, id, price string
	units           int64
}

// parseLineFlags parses the cart's priced lines.
func parseLineFlags(items, shipping []string) (lines []lineFlag, _ error) {
	for i, text := range slices.Concat(items, shipping) {
		l := lineFlag{flag: "--item"}
		if i >= len(items) {
			l.flag = "--shipping"
		}

		if !l.parse(text) {
			return nil, cli.Usagef("%s is %.80q (allowed: LINE=PRICE or LINE=PRICE/UNITS, such as socks=60.00/3)", l.flag, text)
		}
		lines = append(lines, l)
	}
	return lines, nil
}

func (l *lineFlag) parse(text string) (valid bool) {
	id, value, _ := cutLast(text)
	price, units, hasUnits := strings.Cut(value, "/")
	l.id, l.price, l.units = id, price, 1

	if hasUnits {
		l.units, _ = strconv.ParseInt(units, 10, 64)
	}
	return id != "" && price != "" && l.units > 0
}

// checkLineIDs rejects an ID that another flag names, unless the cart has that line.
func checkLineIDs(lines []lineFlag, ids []string) error {
	for _, id := range ids {
		if !slices.ContainsFunc(lines, func(l lineFlag) bool { return l.id == id }) {
			return cli.Usagef("the cart has no line %.40q; add it with --item or --shipping", id)
		}
	}
	return nil
}

// addPrices gives a request its total and its priced lines, as far as the flags state them.
func (o *orderHold) addPrices(ctx context.Context, s *cli.Server, benefits []benefitFlag, req *cofferv1.HoldOrderRequest) error {
	lines, err := parseLineFlags(o.Item, o.Shipping)
	if err != nil {
		return err
	}
	if err := checkLineIDs(lines, o.GiftCardLine); err != nil {
		return err
	}

	// The most precise price stands in for an omitted total, so that a provisional currency has enough decimals.
	flag := amountOfOrder{order: o.Order, flag: "--total", major: o.Total, currency: o.Currency}
	for _, l := range lines {
		if flag.major == "" || decimals(l.price) > decimals(flag.major) {
			flag.flag, flag.major = l.flag, l.price
		}
	}
	if flag.major == "" {
		return nil
	}

	flag.currency = cmp.Or(flag.currency, currencyOfBenefits(benefits, flag.major))
	if isProvisional(flag.currency) {
		known, _ := s.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: o.Order}) // the hold reports any failure
		flag.currency = cmp.Or(known.GetOrder().GetCurrency(), flag.currency)
	}
	if req.Currency, err = flag.findCurrency(ctx, s); err != nil {
		return err
	}

	for _, l := range lines {
		price, err := terminal.ParseMajor(l.flag+" "+l.id+": the price", l.price, req.GetCurrency())
		if err != nil {
			return cli.Usage(err)
		}
		req.Lines = append(req.Lines, &cofferv1.PricedLine{
			LineId: l.id, Quantity: l.units, PriceMinor: new(price), Shipping: l.flag == "--shipping", GiftCard: slices.Contains(o.GiftCardLine, l.id),
		})
	}

	req.TotalMinor, _, err = amountOfOrder{flag: "--total", major: o.Total, currency: req.GetCurrency()}.parse(ctx, s)
	return err
}

// defaultToOrderCurrency asks for money in the currency of the total, as the API does by default, so that the server refuses
// a payer in any other. A gift card of 40 EUR would be spent, and pay nothing of 60 USD. Points keep their unit.
func defaultToOrderCurrency(req *cofferv1.HoldOrderRequest, benefits []benefitFlag) {
	for i, b := range req.GetBenefits() {
		if !benefits[i].statesCurrency && ledger.IsCurrency(b.GetCurrency()) {
			b.Currency = cmp.Or(req.GetCurrency(), b.GetCurrency())
		}
	}
}

func decimals(major string) int {
	_, fraction, _ := strings.Cut(major, ".")
	return len(fraction)
}

// currencyOfBenefits returns the default currency of a price, or "" unless the benefits agree on one.
func currencyOfBenefits(benefits []benefitFlag, price string) string {
	var known []string
	for _, b := range benefits {
		if currency := b.options["currency"]; !isProvisional(currency) && !slices.Contains(known, currency) {
			known = append(known, currency)
		}
	}

	onlyUnknownCodes := len(known) == 0 && len(benefits) > 0
	switch {
	case len(known) == 1:
		return known[0]
	case onlyUnknownCodes && strings.Trim(price, "0.") != "": // the server will refuse them
		return unknownCurrency(price)
	}
	return ""
}
