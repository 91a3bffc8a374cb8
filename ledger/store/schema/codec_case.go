package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// caseWithBudget is the encoding version that adds a case's budget and dismissed flag.
const caseWithBudget = CodecVersion + 1

// Tags of a case's optional fields.
const (
	caseRefund   tag = 1
	caseClosings tag = 2 // format 10
)

// EncodeCaseFile encodes a case.
func EncodeCaseFile(c *casefile.Case) []byte {
	var e enc
	e.uvarint(caseWithBudget)
	e.uvarint(uint64(c.Kind))
	e.str(c.Subject)
	e.str(c.Order)
	e.svarint(c.Amount)
	e.str(c.Currency)
	e.str(c.Evidence)
	e.uvarint(uint64(c.State))
	e.time(c.Closed)
	e.str(c.Resolution)
	e.str(c.Budget.Funder)
	e.str(c.Budget.Key)
	e.flag(c.Dismissed)
	e.tagged(caseRefund, c.Refund != "", func() { e.str(c.Refund) })
	e.tagged(caseClosings, len(c.Closings()) > 0, func() {
		e.uvarint(uint64(len(c.Closings())))
		for _, closing := range c.Closings() {
			e.time(closing.Closed)
			e.str(closing.Resolution)
			e.time(closing.Reopened)
		}
	})
	return e
}

// DecodeCaseFile decodes a case from a row's key and value.
func (s *Keys) DecodeCaseFile(row kv.KeyValue) (casefile.Case, error) {
	r := s.Read(row.Key, TableCase)
	c := casefile.Case{Tenant: r.Str(), Opened: time.UnixMilli(int64(r.Uint())).UTC()}
	// Skip the empty string that stands where legacy keys have the order ID.
	r.Str()
	id := r.Str()
	if err := r.End(); err != nil {
		return c, err
	}
	d, version := newVersionedDec(row.Value, caseWithBudget)
	c.Kind = casefile.Kind(d.bounded(255))
	c.Subject, c.Order, c.Amount, c.Currency, c.Evidence = d.str(), d.str(), d.svarint(), d.str(), d.str()
	c.State, c.Closed, c.Resolution = casefile.State(d.bounded(255)), d.time(), d.str()
	if version == caseWithBudget {
		c.Budget = ledger.BudgetID{Funder: d.str(), Key: d.str()}
		c.Dismissed = d.flag()
		d.tagged(caseRefund, func() { c.Refund = d.str() })
		d.tagged(caseClosings, func() { c.Earlier = new(d.closings()) })
	}
	if !c.Budget.IsZero() {
		c.Budget.Tenant = c.Tenant
	}
	if !c.Kind.Valid() || !c.State.Valid() || c.ID() != id {
		d.fail(ErrValue)
	}
	return c, d.end()
}

func (d *dec) closings() (all []casefile.Closing) {
	for range d.bounded(casefile.MaxClosings) {
		all = append(all, casefile.Closing{Closed: d.time(), Resolution: d.str(), Reopened: d.time()})
	}
	return all
}

// EncodeOpened encodes the time at which a case was opened.
func EncodeOpened(t time.Time) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.time(t)
	return e
}

// DecodeOpened decodes the time at which a case was opened.
func DecodeOpened(v []byte) (time.Time, error) {
	d := newDec(v)
	t := d.time()
	return t, d.end()
}
