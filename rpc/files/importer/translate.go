package importer

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// translators has a function for each layout whose discounts can become payloads. It takes the cells that it understands.
var translators = map[string]func(*rules) coupon.Discount{"shopify": shopifyDiscount, "woocommerce": wooDiscount}

// discountMembers lists the members that a translated payload may have.
var discountMembers = []string{"percent", "amount_minor", "free_shipping", "minimum_minor", "cap_minor"}

var (
	// restrictionWords matches a heading, in separate lower-case words, whose column may narrow a discount.
	restrictionWords = regexp.MustCompile(`product|categor|collection|brand|variant|\bskus?\b|minimum|maximum|\bmin\b|` +
		`exclu|restrict|appl(y|ies)|eligib|prerequisite|countr|role|segment|method|\b(group|channel|spend|subtotal|only|first order|new customer)s?\b`)
	// noRestriction matches the ways in which exports write a rule that is not set.
	noRestriction = regexp.MustCompile(`(?i)^(no|false|none|0+([.,]0+)?|\[]|a:0:\{})$`)
)

// rules reads the cells of a row that describe its discount. Its methods note the first obstacle and go on.
type rules struct {
	row *row
	// budget is the code's campaign, in whose currency the amounts are.
	budget    string
	budgetErr error
	// cells has the filled cells that no method has taken yet, by their folded headings.
	cells    map[string]ruleCell
	obstacle error
	// combining is the heading of a column that lets the code combine with other discounts, or empty.
	combining string
}

type ruleCell struct{ heading, text string }

func (f *File) translator() func(*rules) coupon.Discount {
	if len(f.payload) == 0 {
		return nil
	}
	return translators[strings.ToLower(f.opt.Layout)]
}

// translate replaces the payload of a code with its row's discount, and reports whether it could.
func (r *row) translate(c *cofferv1.CodeRecord) bool {
	in := r.rulesOf(c.GetBudget())
	discount := r.translator()(in)
	if in.budgetErr != nil {
		r.failf("the currency of budget %.60q is needed for the discount: %w", in.budget, in.budgetErr)
	}

	// A rule that is left out would widen the discount: 50 % off socks must not become 50 % off everything.
	for _, key := range slices.Sorted(maps.Keys(in.cells)) {
		if cell := in.cells[key]; !noRestriction.MatchString(cell.text) {
			in.refusef("it has a restriction in column %q", cell.heading)
		}
	}
	if err := discount.Check(); err != nil {
		in.refusef("%w", err)
	}

	if in.obstacle != nil {
		r.obstacle = in.obstacle
		if c.Terms.Payload == "" { // the code would get its campaign's discount
			c.Terms.Payload = "{}"
		}
		return false
	}

	payload, _ := json.Marshal(discount) // Check has excluded NaN
	c.Terms.Payload = string(payload)

	mayBeRedeemed := c.GetState() == paused || canBeSpent(&cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Code{Code: c}})
	if mayBeRedeemed {
		r.requireConsent(in, discount)
	}
	return true
}

// requireConsent rejects a translation that changes what a code does, unless the options accept that.
func (r *row) requireConsent(in *rules, d coupon.Discount) {
	if in.combining != "" && !r.opt.NoCombining {
		r.failf("column %q lets the code combine with other discounts, but a cart takes only one code with a payload; "+
			"pass --no-combining to accept that, or remove the row and give the code a campaign of its own with --combines", in.combining)
	}
	if d.FreeShipping && !r.opt.AllShipping {
		r.failf("the export does not say to which countries and rates the code's free shipping is limited; " +
			"pass --all-shipping if all shipping may be free, or remove the row and give the code a campaign of its own")
	}
}

// rulesOf collects the columns of the payload, and those that are not read although they may restrict the discount.
func (r *row) rulesOf(budget string) *rules {
	in := &rules{row: r, budget: budget, cells: map[string]ruleCell{}}
	for _, i := range slices.Concat(r.payload, r.restrictions) {
		heading, text := r.Mapping[i].Name, r.in.At(i).Unrounded()
		if !table.IsNull(text) {
			in.cells[table.Fold(heading)] = ruleCell{heading, text}
		}
	}
	return in
}

func (in *rules) refusef(format string, args ...any) {
	if in.obstacle == nil {
		in.obstacle = fmt.Errorf(format, args...)
	}
}

// take removes a cell and returns its text, which is empty if the row or the file lacks it.
func (in *rules) take(heading string) string {
	key := table.Fold(heading)
	text := in.cells[key].text
	delete(in.cells, key)
	return text
}

func (in *rules) hasColumn(heading string) bool {
	return slices.ContainsFunc(in.row.payload, func(i int) bool { return table.Fold(in.row.Mapping[i].Name) == table.Fold(heading) })
}

func (in *rules) percent(text string) float64 {
	number := strings.TrimSpace(strings.TrimSuffix(text, "%"))
	percent, err := strconv.ParseFloat(strings.Replace(number, ",", ".", 1), 64)
	if err != nil {
		in.refusef("%.40q is not a percentage", text)
	}
	return percent
}

// amount returns an amount in the minor units of the campaign: 7 is 700 in EUR, and 7 in JPY.
func (in *rules) amount(text string) int64 {
	if text == "" || noRestriction.MatchString(text) {
		return 0
	}

	campaign, err := in.row.campaign(in.budget)
	if err != nil {
		in.budgetErr = err
		return 0
	}

	minor, negative, err := new(table.Numbers).Amount("the amount", text, campaign.GetCurrency())
	switch {
	case errors.Is(err, table.ErrAmbiguous):
		in.refusef("the amount %.40q has three decimals or a thousands separator", text)
	case err != nil:
		in.refusef("%w", err)
	case negative:
		return -minor
	}
	return minor
}

// wooDiscount translates a coupon of WooCommerce.
func wooDiscount(in *rules) (d coupon.Discount) {
	// A coupon combines unless its owner has ticked this box.
	isIndividual, _ := boolean(in.take("individual_use"))
	if !isIndividual && in.hasColumn("individual_use") {
		in.combining = "individual_use"
	}

	value := in.take("coupon_amount")
	if value == "" {
		value = in.take("amount")
	}

	switch kind := in.take("discount_type"); {
	case value == "", noRestriction.MatchString(value): // a coupon for free shipping has a type, too
	case table.Among(kind, []string{"percent", "Percentage discount", "Cart % Discount"}):
		d.Percent = in.percent(value)
	case table.Among(kind, []string{"fixed_cart", "Fixed cart discount", "Fixed basket discount", "Cart Discount"}):
		d.Amount = in.amount(value)
	default:
		in.refusef("%.40q is not a discount on the order", kind)
	}

	shipping := in.take("free_shipping")
	isFree, isKnown := boolean(shipping)
	if !isKnown && shipping != "" {
		in.refusef("free_shipping %.40q is neither yes nor no", shipping)
	}

	d.FreeShipping, d.Minimum = isFree, in.amount(in.take("minimum_amount"))
	return d
}

// shopifyDiscount translates a discount of Shopify, whose export writes 10 % as -10.0, and free shipping as -100.0.
func shopifyDiscount(in *rules) (d coupon.Discount) {
	for _, class := range []string{"Order", "Product", "Shipping"} {
		heading := "Combines with " + class + " Discounts"
		if text := in.take(heading); text != "" && !noRestriction.MatchString(text) {
			in.combining = heading
		}
	}

	kind, class, unit := table.Fold(in.take("Type")), table.Fold(in.take("Discount Class")), table.Fold(in.take("Value Type"))
	value := strings.TrimPrefix(strings.TrimPrefix(in.take("Value"), "'"), "-")

	isShipping := kind == "freeshipping" || kind == "" && class == "shipping"
	isAmountOff := kind == "" || kind == "amountoff"
	isOffOrder := kind == "amountofforder" || isAmountOff && class == "order"

	switch {
	case isShipping && (kind != "" || unit == "percentage" && in.percent(value) == 100):
		d.FreeShipping = true
	case isOffOrder && unit == "percentage":
		d.Percent = in.percent(value)
	case isOffOrder && unit == "fixedamount":
		d.Amount = in.amount(value)
	default:
		in.refusef("its Type and Discount Class name neither an amount off the order nor free shipping")
	}

	// One column has both kinds of minimum: 3.0 is an amount, and 3 is a number of items.
	minimum := in.take("Minimum Purchase Requirements")
	if count, err := strconv.Atoi(minimum); err == nil && count > 0 {
		in.refusef("its minimum %d is a number of items; write an amount as %[1]d.0", count)
	}

	d.Minimum = in.amount(minimum)
	return d
}
