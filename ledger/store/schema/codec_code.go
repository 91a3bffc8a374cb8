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

// codeOrigin is the tag of Code.Origin (format 4).
const codeOrigin tag = 1

// Tags of the fields that let a code change (format 4).
const (
	codeOptions tag = iota + 10
	codeExceptions
	codeChanges
	codeSuccessor
	codeOriginState // Origin.Implied and Origin.Paused (format 5)
	codeAllRegions  // format 6
	codeCopied      // format 6
)

func (e *enc) codeChanges(c *coupon.Code) {
	e.tagged(codeOptions, c.Fold || c.NoClaims || c.Suspended(), func() {
		e.flag(c.Fold)
		e.flag(c.NoClaims)
		e.flag(c.Paused)
		e.flag(c.BatchPaused)
	})
	e.tagged(codeExceptions, c.Exceptions != nil, func() {
		e.uvarint(uint64(len(*c.Exceptions)))
		for _, x := range *c.Exceptions {
			e.str(ledger.AttributeValue(x.Subject, ledger.CustomerAttribute))
			e.svarint(x.Max)
		}
	})
	e.tagged(codeChanges, c.Changes > 0, func() {
		e.uvarint(c.Changes)
		e.uvarint(c.FirstTerms)
	})
	e.tagged(codeSuccessor, c.Successor != "", func() { e.str(c.Successor) })
	e.tagged(codeOriginState, c.Origin.Implied != 0 || c.Origin.Paused, func() {
		e.svarint(c.Origin.Implied)
		e.flag(c.Origin.Paused)
	})
	e.mark(codeAllRegions, c.AllRegions)
	e.mark(codeCopied, c.Copied)
}

func (d *dec) codeChanges(c *coupon.Code) {
	d.tagged(codeOptions, func() { c.Fold, c.NoClaims, c.Paused, c.BatchPaused = d.flag(), d.flag(), d.flag(), d.flag() })
	d.tagged(codeExceptions, func() {
		all := make([]ledger.Exception, d.bounded(ledger.MaxExceptions))
		for i := range all {
			all[i].Subject = []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: d.str()}}
			all[i].Max = d.svarint()
		}
		c.Exceptions = &all
	})
	d.tagged(codeChanges, func() { c.Changes, c.FirstTerms = d.uvarint(), d.uvarint() })
	d.tagged(codeSuccessor, func() { c.Successor = d.str() })
	d.tagged(codeOriginState, func() { c.Origin.Implied, c.Origin.Paused = d.svarint(), d.flag() })
	c.AllRegions, c.Copied = d.mark(codeAllRegions), d.mark(codeCopied)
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
	e.tagged(codeOrigin, c.Origin != coupon.Origin{}, func() {
		e.uvarint(c.Origin.Digest)
		e.svarint(c.Origin.Uses)
	})
	e.codeChanges(c)
	return e
}

// DecodeCodeBudget decodes only the budget, kind and state of a coupon code, which are enough to route a command.
func DecodeCodeBudget(tenant, id string, v []byte, interned Names) (coupon.Code, error) {
	d := newInterningDec(v, interned)
	c, _ := d.codeHead(tenant, id)
	return c, d.err
}

// codeHead decodes the fields that begin a code's row. The text aliases the row, so that routing need not copy it.
func (d *dec) codeHead(tenant, id string) (c coupon.Code, text []byte) {
	c = coupon.Code{Budget: ledger.BudgetID{Tenant: tenant, Funder: d.internedStr(), Key: d.internedStr()}, ID: id}
	text = d.take(d.uvarint())
	c.Kind, c.State = coupon.Kind(d.bounded(uint64(coupon.GiftCard))), coupon.State(d.bounded(uint64(coupon.Revoked)))
	return c, text
}

// DecodeCode decodes a coupon code.
func DecodeCode(tenant, id string, v []byte) (*coupon.Code, error) {
	d := newDec(v)
	c, text := d.codeHead(tenant, id)
	c.Text, c.Terms = string(text), d.codeTerms()
	c.Holder, c.Assigned = d.str(), d.time()
	c.Claim = coupon.Claim{Key: d.str(), RuleVersion: d.str(), Inputs: d.str()}
	c.Batch, c.Line = d.str(), uint32(d.bounded(math.MaxUint32))
	c.Created, c.Noticed, c.Reason, c.Version = d.time(), d.flag(), d.str(), d.uvarint()
	d.tagged(codeOrigin, func() { c.Origin = coupon.Origin{Digest: d.uvarint(), Uses: d.svarint()} })
	d.codeChanges(&c)
	return &c, d.end()
}
