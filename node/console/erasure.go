package console

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// The options for a customer who still has money.
const (
	awaitBalances  = "Wait"
	ignoreBalances = "Erase anyway"
)

func (v *visit) confirmErase() (*confirmation, error) {
	id := v.arg("id")
	if id == "" {
		return nil, formError("Look up a customer first.")
	}

	subjects, err := v.findSubjects(id)
	if err != nil {
		return nil, err
	}
	subject := subjects[0]

	// A member spends the team's wallet, which may never be empty.
	balances := awaitBalances
	if subject.Name == memberAttribute {
		balances = ignoreBalances
	}

	form := &confirmation{
		Title: "Erase " + id, Area: "Customers", Button: "Erase for good", Danger: true,
		Back: v.To("customer", "id", id),
		Text: "This cannot be undone. All orders and charges with this attribute and value lose their personal details, " +
			"in every team. The customer's coupons stop working, and limits start from zero. Balances stay the same, " +
			"and orders can still be refunded.",
		Notes: otherSubjectNotes(subject, subjects[1:]),
		Fields: []field{
			{
				Name: "by", Label: "Attribute", Hint: "Such as customer, email for a guest, or member for a team's member",
				Value: v.argOr("by", subject.Name), Suggestions: personAttributes, Max: 64,
			},
			{Name: "value", Label: "Value", Value: v.argOr("value", subject.Value), Max: maxIDBytes},
			{Name: "reference", Label: "Reference", Hint: "Such as a ticket number; no names", Value: v.arg("reference"), Max: 64},
			{
				Name: "balances", Label: "If a wallet has money",
				Value: v.argOr("balances", balances), Options: []string{awaitBalances, ignoreBalances},
			},
		},
	}

	res, err := v.customers.GetErasure(v.ctx, &cofferv1.GetErasureRequest{Unfinished: true})
	if err != nil {
		return nil, err
	}
	if regions := res.GetOtherRegions(); len(regions) > 0 {
		hint := "Repeat the erasure in " + strings.Join(regions, ", and in ")
		form.Fields = append(form.Fields, checkbox("this_region", "Erase only in this region", hint, v.arg("this_region") == checkedValue))
	}
	return form, nil
}

// otherSubjectNotes names the subjects that the erasure of the chosen one does not cover.
func otherSubjectNotes(chosen ledger.Attribute, others []ledger.Attribute) (notes []string) {
	for _, other := range others {
		if !privacy.NamesSame(chosen, other) {
			notes = append(notes, fmt.Sprintf("Other records have %s=%s. If that is the same person, erase them too.", other.Name, other.Value))
		}
	}
	return notes
}

func (v *visit) erase() (string, error) {
	res, err := v.customers.EraseCustomer(v.ctx, &cofferv1.EraseCustomerRequest{
		ErasureId: v.arg("reference"), Attribute: v.arg("by"), Customer: v.arg("value"),
		IgnoreBalances: v.arg("balances") == ignoreBalances, ThisRegion: v.arg("this_region") == checkedValue,
	})
	return v.successURL(err, "erasure", "id", res.GetErasure().GetErasureId())
}

// erasureList holds unfinished erasures, oldest first. More is set if there are others.
type erasureList struct {
	Rows []*cofferv1.Erasure
	More bool
}

// unfinishedErasures returns nil if the user may not read erasures.
func (v *visit) unfinishedErasures() (*erasureList, error) {
	if !v.May(cofferv1connect.CustomerServiceGetErasureProcedure) {
		return nil, nil // the page has no list
	}

	res, err := v.customers.GetErasure(v.ctx, &cofferv1.GetErasureRequest{Unfinished: true})
	return &erasureList{Rows: res.GetUnfinished(), More: res.GetMoreUnfinished()}, err
}

func (v *visit) erasure() (*page, error) {
	id := v.arg("id")
	res, err := v.customers.GetErasure(v.ctx, &cofferv1.GetErasureRequest{ErasureId: id})
	if err != nil {
		return nil, err
	}
	return &page{
		Title: "Erasure " + id, Area: "Customers", Name: "erasure", Data: res.GetErasure(),
		CLI: "coffer customer erasure " + shellQuote(id),
	}, nil
}
