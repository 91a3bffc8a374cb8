package console

import (
	"cmp"
	"fmt"

	"github.com/bojanz/currency"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// The ledger previews only commands on what exists. These checks apply its rules to a new campaign, wallet or limit.

// checkNewBudget checks the currency and the name of a new campaign or wallet.
func (v *visit) checkNewBudget(unit, name string) error {
	if invalid := cmp.Or(ledger.CheckUnit("currency", unit), ledger.CheckOptionalID("name", name)); invalid != nil {
		return v.storeError(invalid)
	}

	if ledger.IsCurrency(unit) && !currency.IsValid(unit) {
		return formError(fmt.Sprintf("%q is not a known currency (allowed: a code such as USD, or a unit of 4 to 12 characters).", unit))
	}
	return nil
}

// previewFirstFunds applies the approval policy to the funds of a new campaign or wallet.
func (v *visit) previewFirstFunds(form *confirmation, m *cofferv1.PreviewRequest) error {
	m.FirstFunds = true
	res, err := v.reservations.Preview(v.ctx, m)
	form.announceApprovals(int(res.GetApprovalsRequired()))
	return err
}

// previewFirstGrant checks a grant whose wallet does not exist yet.
func (v *visit) previewFirstGrant(form *confirmation, g *cofferv1.GrantRequest) error {
	if err := v.checkNewBudget(g.GetCurrency(), ""); err != nil {
		return err
	}

	grant, invalid := convert.GrantOf(v.Tenant, g)
	grant.Budget = ledger.ParseBudget(v.Tenant, "new") // the server chooses the name
	if invalid = cmp.Or(invalid, grant.Validate()); invalid != nil {
		return v.storeError(invalid)
	}
	if err := v.checkLastDay(g.GetExpireTime()); err != nil {
		return err
	}
	return v.previewFirstFunds(form, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Grant{
		Grant: &cofferv1.GrantRequest{Wallet: grant.Budget.String(), Currency: g.GetCurrency(), AmountMinor: g.GetAmountMinor(), IdempotencyKey: v.key},
	}})
}

// checkLastDay rejects an end that has passed. end may be nil.
func (v *visit) checkLastDay(end *timestamppb.Timestamp) error {
	if v.hasPassed(end) {
		return formError("The last valid day is in the past.")
	}
	return nil
}

func (v *visit) checkLimitTerms(m *cofferv1.Limit) error {
	l, invalid := convert.LimitOf(v.Tenant, m)
	if invalid = cmp.Or(invalid, l.Check()); invalid != nil {
		return v.storeError(invalid)
	}
	return nil
}
