package console

import (
	"cmp"
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// checkoutNotes says what the checkout must send for a discount to work. d may be nil.
func checkoutNotes(d *cofferv1.Discount) (notes []string) {
	if tags := d.GetGiftTags(); len(tags) > 0 {
		notes = append(notes, "Your checkout must tag the gift with “"+strings.Join(tags, "” or “")+"”, and send its normal price. Coffer adds nothing to a cart.")
	}
	if tags := d.GetOnly(); len(tags) > 0 {
		notes = append(notes, "Your checkout must tag the goods with “"+strings.Join(tags, "” or “")+"”. Without tags, no goods get this discount.")
	}
	if tags := d.GetExcept(); len(tags) > 0 {
		notes = append(notes, "Your checkout must tag the excluded goods with “"+strings.Join(tags, "” or “")+"”. Without tags, nothing is excluded.")
	}
	if tags := d.GetRequires(); len(tags) > 0 {
		notes = append(notes, "Your checkout must tag the cart with “"+strings.Join(tags, "” and “")+"”. Without tags, no cart gets this discount.")
	}
	return notes
}

// unpricedNotes warns if HoldCart finds no discount for a code with the given payload. d is its campaign's discount.
func unpricedNotes(payload string, d *cofferv1.Discount) []string {
	if warning := launch.Unpriced(payload, d); warning != "" {
		reason, _, _ := strings.Cut(warning, ", so ") // the rest names calls of the API
		return []string{capitalize(reason) + ", so a cart refuses the code, unless your checkout prices it itself."}
	}
	return nil
}

// The fields in which a campaign's history and an approval request have a discount.
const (
	storedDiscount  = "discount"
	storedAutomatic = "discount.automatic"
)

// storedOfferText describes the value of the field storedDiscount.
func storedOfferText(value, currency string) string {
	return cmp.Or(discount.Describe(discount.Parse(value), currency), value, "none")
}

// changesDiscount reports whether an approval request sets or removes a campaign's discount.
func changesDiscount(r *cofferv1.Approval) bool {
	return slices.ContainsFunc(r.GetValues(), func(f *cofferv1.ApprovalValue) bool { return f.GetField() == storedDiscount })
}
