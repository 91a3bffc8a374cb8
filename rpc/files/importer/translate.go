package importer

import (
	"fmt"
	"maps"
	"math"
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

var (
	// restrictionWords matches a heading, in separate lower-case words, whose column may narrow a discount.
	restrictionWords = regexp.MustCompile(`product|categor|collection|brand|variant|\bskus?\b|minimum|maximum|\bmin\b|` +
		`exclu|restrict|appl(y|ies)|eligib|prerequisite|countr|role|segment|method|\b(group|channel|spend|subtotal|only|first order|new customer)s?\b`)
	// noRestriction matches the ways in which exports write a rule that is not set. Spreadsheets translate "false".
	noRestriction = regexp.MustCompile(`(?i)^(no|false|falsch|faux|falso|none|0+([.,]0+)?|\[]|a:0:\{})$`)
)

// isSet reports whether a cell sets its rule.
func isSet(text string) bool { return text != "" && !noRestriction.MatchString(text) }

// rules reads the cells of a row that describe its discount. A value that cannot be read is a problem of the row, which
// stops the import. A rule that is read, but that no payload can express, is an obstacle. The methods note either and go on.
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
		if cell := in.cells[key]; isSet(cell.text) {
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

	// The code had its own minimum and no cap in the old system, whatever its campaign has here.
	discount.SetMinimum(discount.Minimum)
	discount.SetCap(0)
	c.Terms.Payload = discount.Payload()

	mayBeRedeemed := c.GetState() == paused || canBeSpent(&cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Code{Code: c}})
	if mayBeRedeemed {
		r.requireConsent(in, discount)
	}
	return true
}

// requireConsent rejects a translation that changes what a code does, unless the options accept that.
func (r *row) requireConsent(in *rules, d coupon.Discount) {
	campaign, _ := r.campaign(in.budget) // the check of the records reports a missing budget
	combined, combines := in.combining != "", campaign.GetDiscount().GetCombines()

	switch {
	case combined && !combines && !r.opt.NoCombining:
		r.failf("column %q lets the code combine with other discounts, but the discount of its campaign does not; "+
			"pass --no-combining to accept that, or remove the row and import it into a campaign with --combines", in.combining)
	case !combined && combines:
		r.failf("the code did not combine with other discounts, but the discount of its campaign does; " +
			"remove the row, and import it into a campaign without --combines")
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

// take removes a cell and returns it. Its text is empty if the row or the file lacks it.
func (in *rules) take(heading string) ruleCell {
	key := table.Fold(heading)
	cell := ruleCell{heading, in.cells[key].text}
	delete(in.cells, key)
	return cell
}

// reject notes a value that cannot be read.
func (in *rules) reject(cell ruleCell, reason string) {
	in.row.failf("%s %.40q %s; correct the cell, or remove the row", cell.heading, cell.text, reason)
}

// word takes a cell that is empty or has one of the known words, and returns it folded.
func (in *rules) word(heading string, known ...string) string {
	cell := in.take(heading)
	if cell.text != "" && !table.Among(cell.text, known) {
		in.reject(cell, "is unknown (allowed: "+strings.Join(known, ", ")+")")
	}
	return table.Fold(cell.text)
}

// flag takes a cell that says yes or no. An empty one says no.
func (in *rules) flag(heading string) bool {
	cell := in.take(heading)
	isYes, isKnown := boolean(cell.text)
	if !isKnown && isSet(cell.text) {
		in.reject(cell, "is neither yes nor no")
	}
	return isYes
}

func (in *rules) hasColumn(heading string) bool {
	return slices.ContainsFunc(in.row.payload, func(i int) bool { return table.Fold(in.row.Mapping[i].Name) == table.Fold(heading) })
}

// sign says what a minus sign means in a cell.
type sign int

const (
	positive   sign = iota // the value must have none
	eitherSign             // -10 is 10 off, and so is 10
)

func (in *rules) percent(cell ruleCell, allowed sign) float64 {
	percent, err := table.Percent(strings.TrimPrefix(cell.text, "'"))
	_, isValid := coupon.PartsPerMillion(math.Abs(percent))

	switch {
	case err != nil:
		in.reject(cell, err.Error())
	case percent < 0 && allowed == positive:
		in.reject(cell, "is negative")
	case !isValid:
		in.reject(cell, "is not from 0 to 100, with up to four decimals")
	}
	return math.Abs(percent)
}

// amount returns an amount in the minor units of the campaign: 7 is 700 in EUR, and 7 in JPY.
func (in *rules) amount(cell ruleCell, allowed sign) int64 {
	campaign, err := in.row.campaign(in.budget)
	if err != nil {
		in.budgetErr = err
		return 0
	}

	numbers := in.row.opt.Numbers // a copy, because a shop keeps each amount with the decimal mark that was typed
	minor, negative, err := numbers.Amount(cell.heading, strings.TrimPrefix(cell.text, "'"), campaign.GetCurrency())
	switch {
	case err != nil:
		in.row.failf("%w", err)
	case negative && allowed == positive:
		in.reject(cell, "is negative")
	}
	return minor
}

// minimum returns the amount of a cell, or 0 if it sets none.
func (in *rules) minimum(cell ruleCell) int64 {
	if !isSet(cell.text) {
		return 0
	}
	return in.amount(cell, positive)
}

// rejectZero stops at a discount that takes nothing off, such as -0. An export that has lost its values looks like that.
func (in *rules) rejectZero(d coupon.Discount, value ruleCell) {
	wasRead := in.obstacle == nil && in.budgetErr == nil && len(in.row.problems) == 0
	if wasRead && d.Percent == 0 && d.Amount == 0 && !d.FreeShipping {
		in.reject(value, "is no discount")
	}
}

// wooDiscount translates a coupon of WooCommerce.
func wooDiscount(in *rules) (d coupon.Discount) {
	// A coupon combines unless its owner has ticked this box.
	if !in.flag("individual_use") && in.hasColumn("individual_use") {
		in.combining = "individual_use"
	}

	d.FreeShipping, d.Minimum = in.flag("free_shipping"), in.minimum(in.take("minimum_amount"))

	value := in.take("coupon_amount")
	if value.text == "" && in.hasColumn("amount") {
		value = in.take("amount")
	}

	switch kind := in.take("discount_type").text; {
	case value.text == "" && !d.FreeShipping:
		in.row.failf("%s has no number, and the coupon has no free shipping; enter its value, or remove the row", value.heading)
	case !isSet(value.text) && d.FreeShipping: // a coupon for free shipping has a type, too
	case table.Among(kind, []string{"percent", "Percentage discount", "Cart % Discount"}):
		d.Percent = in.percent(value, positive)
	case table.Among(kind, []string{"fixed_cart", "Fixed cart discount", "Fixed basket discount", "Cart Discount"}):
		d.Amount = in.amount(value, positive)
	default:
		in.refusef("%.40q is not a discount on the order", kind)
	}

	in.rejectZero(d, value)
	return d
}

// shopifyDiscount translates a discount of Shopify, whose export writes 10 % as -10.0, and free shipping as -100.0.
func shopifyDiscount(in *rules) (d coupon.Discount) {
	for _, class := range []string{"Order", "Product", "Shipping"} {
		if cell := in.take("Combines with " + class + " Discounts"); isSet(cell.text) {
			in.combining = cell.heading
		}
	}

	kind := in.word("Type", "Amount Off", "Amount Off Order", "Amount Off Products", "Buy X Get Y", "Free Shipping", "App")
	class := in.word("Discount Class", "order", "product", "shipping")
	unit, value := in.take("Value Type"), in.take("Value")

	isPercent := table.Fold(unit.text) == "percentage"
	isShipping := kind == "freeshipping" || kind == "" && class == "shipping"
	isAmountOff := kind == "" || kind == "amountoff"
	isOffOrder := kind == "amountofforder" || isAmountOff && class == "order"

	switch {
	case isShipping && (kind != "" || isPercent && in.percent(value, eitherSign) == 100):
		d.FreeShipping = true
	case !isOffOrder:
		in.refusef("its Type and Discount Class name neither an amount off the order nor free shipping")
	case isPercent:
		d.Percent = in.percent(value, eitherSign)
	case table.Fold(unit.text) == "fixedamount":
		d.Amount = in.amount(value, eitherSign)
	default:
		in.reject(unit, "is unknown (allowed: percentage, fixed_amount)")
	}

	in.rejectZero(d, value)

	// One column has both kinds of minimum: 3.0 is an amount, and 3 is a number of items.
	minimum := in.take("Minimum Purchase Requirements")
	if count, err := strconv.Atoi(minimum.text); err == nil && count > 0 {
		in.refusef("its minimum %d is a number of items; write an amount as %[1]d.0", count)
	}

	d.Minimum = in.minimum(minimum)
	return d
}
