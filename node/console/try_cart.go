package console

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// The form of "Try a cart" is posted to its own page, because its codes must reach no URL. A link may fill in all else.

const (
	tryCartPath = "try-cart"
	// The form has at least minTriedRows rows of goods, and one to spare up to maxTriedRows.
	minTriedRows, maxTriedRows = 3, 20
)

// triedCart is the data of the page "Try a cart".
type triedCart struct {
	Rows []triedRow
	// Cart has the other fields of the cart, and Draft those of the draft's kind.
	Cart, Draft *confirmation
	Kinds       []choice
	Kind        string
	Error       *userError

	// Priced is nil until the form has a cart. Receipt has the lines of that cart.
	Priced  *cofferv1.HoldCartResponse
	Receipt []triedLine
	WhatIf  *cofferv1.WhatIf
}

// triedRow is a row of goods as it was typed.
type triedRow struct {
	Number                   int
	Item, Price, Units, Tags string
}

func (r triedRow) isEmpty() bool { return r.Item+r.Price+r.Tags == "" }

// triedLine is a line of the receipt.
type triedLine struct {
	*cofferv1.CartLine
	Name string
}

// CanTryCarts reports whether the user may send what_if.
func (v *visit) CanTryCarts() bool {
	launchesOrApproves := v.May(cofferv1connect.BudgetServiceCreateBudgetProcedure) || v.May(cofferv1connect.ApprovalServiceApproveProcedure)
	return v.May(cofferv1connect.ReservationServicePriceCartProcedure) && launchesOrApproves
}

// TryURL returns the link that tries a cart once a campaign has started.
func (v *visit) TryURL(currency string, start *timestamppb.Timestamp, pairs ...string) string {
	pairs = append(pairs, "currency", currency)
	if start.AsTime().After(v.now) {
		pairs = append(pairs, "time", inputTime(start, v.zone), "zone", v.Zone())
	}
	return v.To(tryCartPath, pairs...)
}

// draftURL is TryURL for the discount that b is to have, or "" if there is nothing to try. replaced names an existing
// campaign, or is empty.
func (v *visit) draftURL(b *cofferv1.Budget, replaced string) string {
	d := b.GetDiscount()
	if discount.IsEmpty(d) || !v.CanTryCarts() {
		return ""
	}

	kind := offerKindOf(d)
	pairs := []string{"offer", kind, "shown", kind, "campaign", replaced}
	for _, f := range offerFields(kind, d, b.GetCurrency()) {
		pairs = append(pairs, f.Name, f.Value)
	}
	return v.TryURL(b.GetCurrency(), b.GetStartTime(), pairs...)
}

func (v *visit) tryCart() (*page, error) {
	if !v.May(cofferv1connect.ReservationServicePriceCartProcedure) {
		v.renderForbidden()
		return nil, nil
	}

	d := v.triedCartForm()
	p := &page{Title: "Try a cart", Area: "Campaigns", Name: tryCartPath, Data: d}

	// Without JavaScript, the fields of another kind of draft appear only once the form is sent.
	asksForDraft := d.Kind != "" && d.Kind != v.arg("shown")
	hasGoods := slices.ContainsFunc(d.Rows, func(r triedRow) bool { return !r.isEmpty() })
	if asksForDraft || !hasGoods && v.r.Method != http.MethodPost {
		return p, nil
	}

	if err := v.priceTriedCart(d); err != nil {
		d.Error = new(userErrorOf(err))
		p.Status = d.Error.status
	}
	return p, nil
}

// triedCartForm returns the form with the values of the request.
func (v *visit) triedCartForm() *triedCart {
	cart := []field{
		v.unitField("Currency"),
		amountInput("postage", "Shipping", "Such as 5.00", 0, ""),
		tagsInput("cart_tags", "Tags of the cart", "Such as first-order", nil),
		{Name: "codes", Label: "Codes", Hint: "Up to five, with commas between them", Optional: true, Max: 400},
		{Name: "time", Label: "Time", Hint: "In the future. Empty: now", Kind: "datetime-local", Optional: true},
		v.zoneField("For that time"),
	}

	d := &triedCart{Rows: v.triedRows(), Kinds: slices.DeleteFunc(slices.Clone(offerKinds), func(c choice) bool { return c.Value == offerByShop })}
	var draft []field
	if hasChoice(d.Kinds, v.arg("offer")) {
		d.Kind = v.arg("offer")
		replaces := field{Name: "campaign", Label: "Replaces the discount of", Hint: "A campaign's ID. Empty: a new campaign", Optional: true, Max: maxIDBytes}
		draft = append([]field{replaces}, offerFields(d.Kind, nil, "")...)
		draft[1].Group = ""
	}

	v.restoreValues(cart)
	v.restoreValues(draft)
	d.Cart, d.Draft = &confirmation{Fields: cart}, &confirmation{Fields: draft}
	return d
}

func (v *visit) triedRows() []triedRow {
	rows, shown := make([]triedRow, maxTriedRows), minTriedRows
	for i := range rows {
		n := i + 1
		arg := func(name string) string { return v.arg(fmt.Sprint(name, n)) }

		rows[i] = triedRow{Number: n, Item: arg("item"), Price: arg("each"), Units: arg("count"), Tags: arg("tags")}
		if !rows[i].isEmpty() {
			shown = max(shown, n+1)
		}
	}
	return rows[:min(shown, maxTriedRows)]
}

// priceTriedCart adds the receipt to d.
func (v *visit) priceTriedCart(d *triedCart) (err error) {
	currency := strings.ToUpper(v.arg("currency"))
	if d.Receipt, err = v.triedLines(d.Rows, currency); err != nil {
		return err
	}
	if d.WhatIf, err = v.whatIfArg(d.Kind, currency); err != nil {
		return err
	}

	m := &cofferv1.HoldCartRequest{Currency: currency, Codes: splitList(v.arg("codes")), Tags: splitList(v.arg("cart_tags")), WhatIf: d.WhatIf}
	for _, l := range d.Receipt {
		m.Lines = append(m.Lines, l.CartLine)
	}

	d.Priced, err = v.reservations.PriceCart(v.ctx, m)
	return err
}

// triedLines returns the goods, and then the shipping.
func (v *visit) triedLines(rows []triedRow, currency string) (lines []triedLine, _ error) {
	for _, r := range rows {
		if r.isEmpty() {
			continue
		}

		id := fmt.Sprint("item ", r.Number)
		each, priceErr := parseAmount("The price of "+id, r.Price, currency)
		units, unitsErr := v.countArg(fmt.Sprint("count", r.Number), "The number of units of "+id, ledger.MaxQuantity)
		if err := cmp.Or(priceErr, unitsErr); err != nil {
			return nil, err
		}

		units = max(1, units)
		if each > math.MaxInt64/units {
			return nil, formError("The price of " + id + " is too large.")
		}

		line := &cofferv1.CartLine{LineId: fmt.Sprint("item-", r.Number), Quantity: units, PriceMinor: new(each * units), Tags: splitList(r.Tags)}
		lines = append(lines, triedLine{line, cmp.Or(r.Item, id)})
	}
	if len(lines) == 0 {
		return nil, formError("Enter the price of at least one item.")
	}

	postage, isEntered, err := v.enteredAmount("postage", "The shipping", currency)
	if isEntered {
		lines = append(lines, triedLine{&cofferv1.CartLine{LineId: "shipping", PriceMinor: &postage, Shipping: true}, "Shipping"})
	}
	return lines, err
}

// whatIfArg returns the time and the draft of the form. kind is empty if there is no draft.
func (v *visit) whatIfArg(kind, currency string) (*cofferv1.WhatIf, error) {
	at, err := v.timeArg("time")
	if err != nil {
		return nil, err
	}
	if at != nil && at.AsTime().Before(v.now) {
		return nil, formError("The time has passed. Enter a later one, or none for now.")
	}

	if kind == "" {
		return &cofferv1.WhatIf{Time: at}, nil
	}
	draft, err := v.offerArg(kind, currency)
	return &cofferv1.WhatIf{Time: at, Draft: draft, Campaign: v.arg("campaign")}, err
}
