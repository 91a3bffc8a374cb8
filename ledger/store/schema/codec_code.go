package schema

import (
	"math"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

func (e *enc) codeTerms(t *coupon.Terms) {
	e.svarint(t.Uses)
	e.svarint(t.PerCustomer)
	e.time(t.Starts)
	e.time(t.Ends)
	e.duration(t.ValidFor)
	e.duration(t.Notice)
	e.svarint(t.ClaimLimit)
	e.flag(t.Events)
	e.str(t.Payload)
}

func (d *dec) codeTerms() coupon.Terms {
	return coupon.Terms{
		Uses: d.svarint(), PerCustomer: d.svarint(), Starts: d.time(), Ends: d.time(), ValidFor: d.duration(), Notice: d.duration(),
		ClaimLimit: d.svarint(), Events: d.flag(), Payload: d.str(),
	}
}

// EncodeCode encodes a coupon code.
func EncodeCode(c *coupon.Code) []byte {
	e := enc(make([]byte, 0, 160+len(c.Payload)+len(c.Claim.Inputs)))
	e.uvarint(CodecVersion)
	e.str(c.Budget.Funder)
	e.str(c.Budget.Key)
	e.str(c.Text)
	e.uvarint(uint64(c.Kind))
	e.uvarint(uint64(c.State))
	e.codeTerms(&c.Terms)
	e.str(c.Holder)
	e.time(c.Assigned)
	e.str(c.Claim.Key)
	e.str(c.Claim.RuleVersion)
	e.str(c.Claim.Inputs)
	e.str(c.Batch)
	e.uvarint(uint64(c.Line))
	e.time(c.Created)
	e.flag(c.Noticed)
	e.str(c.Reason)
	e.uvarint(c.Version)
	return e
}

// DecodeCodeBudget decodes only the budget, kind and state of a coupon code, which are enough to route a command.
func DecodeCodeBudget(tenant, id string, v []byte, interned Names) (coupon.Code, error) {
	d := newInterningDec(v, interned)
	c := coupon.Code{Budget: ledger.BudgetID{Tenant: tenant, Funder: d.internedStr(), Key: d.internedStr()}, ID: id}
	d.raw() // the code's text
	c.Kind, c.State = coupon.Kind(d.bounded(uint64(coupon.GiftCard))), coupon.State(d.bounded(uint64(coupon.Revoked)))
	return c, d.err
}

// DecodeCode decodes a coupon code.
func DecodeCode(tenant, id string, v []byte) (*coupon.Code, error) {
	d := newDec(v)
	c := &coupon.Code{
		Budget: ledger.BudgetID{Tenant: tenant, Funder: d.str(), Key: d.str()}, ID: id, Text: d.str(),
		Kind: coupon.Kind(d.bounded(uint64(coupon.GiftCard))), State: coupon.State(d.bounded(uint64(coupon.Revoked))), Terms: d.codeTerms(),
		Holder: d.str(), Assigned: d.time(), Claim: coupon.Claim{Key: d.str(), RuleVersion: d.str(), Inputs: d.str()},
		Batch: d.str(), Line: uint32(d.bounded(math.MaxUint32)), Created: d.time(), Noticed: d.flag(), Reason: d.str(), Version: d.uvarint(),
	}
	return c, d.end()
}
