package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
)

func (e *enc) strs(all []string) {
	e.uvarint(uint64(len(all)))
	for _, s := range all {
		e.str(s)
	}
}

func (d *dec) strs(limit uint64) []string {
	var out []string
	for range d.bounded(limit) {
		out = append(out, d.internedStr())
	}
	return out
}

// uses writes an attempt's attributes and limit usage.
func (e *enc) uses(a *ledger.Attempt) {
	e.uvarint(uint64(len(a.Attributes)))
	for _, at := range a.Attributes {
		e.str(at.Name)
		e.str(at.Value)
	}
	e.uvarint(uint64(len(a.Uses)))
	for i := range a.Uses {
		u := &a.Uses[i]
		e.str(u.Limit)
		e.timeFrom(a.Created, u.Created)
		e.timeFrom(a.Created, u.Window)
		e.uvarint(uint64(u.Of))
		e.flag(u.Money)
	}
}

func (d *dec) uses(a *ledger.Attempt) {
	a.Attributes = make([]ledger.Attribute, d.bounded(ledger.MaxAttributes))
	for i := range a.Attributes {
		a.Attributes[i] = ledger.Attribute{Name: d.internedStr(), Value: d.str()}
	}
	a.Uses = make([]ledger.Use, d.bounded(ledger.MaxUses))
	for i := range a.Uses {
		a.Uses[i] = ledger.Use{Limit: d.internedStr(), Created: d.timeFrom(a.Created), Window: d.timeFrom(a.Created), Of: uint8(d.bounded(255)), Money: d.flag()}
	}
}

// limitsReached writes the limits that a rejection reported.
func (e *enc) limitsReached(all []ledger.LimitReached) {
	e.uvarint(uint64(len(all)))
	for i := range all {
		r := &all[i]
		e.str(r.Limit)
		e.uvarint(uint64(len(r.Subject)))
		for _, a := range r.Subject {
			e.str(a.Name)
			e.str(a.Value)
		}
		e.svarint(r.Left)
		e.svarint(r.Max)
		e.str(r.Currency)
		e.time(r.Renews)
	}
}

func (d *dec) limitsReached() []ledger.LimitReached {
	all := make([]ledger.LimitReached, d.bounded(ledger.MaxLimits))
	for i := range all {
		r := &all[i]
		r.Limit = d.str()
		for range d.bounded(ledger.MaxAttributes) {
			r.Subject = append(r.Subject, ledger.Attribute{Name: d.str(), Value: d.str()})
		}
		r.Left, r.Max, r.Currency, r.Renews = d.svarint(), d.svarint(), d.str(), d.time()
	}
	return all
}

// EncodeLimit encodes a limit.
func EncodeLimit(l *ledger.Limit) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.time(l.Created)
	e.uvarint(l.Version)
	e.str(l.Currency)
	e.strs(l.By)
	e.svarint(l.Max)
	e.uvarint(uint64(len(l.Exceptions)))
	for _, x := range l.Exceptions {
		e.uvarint(uint64(len(x.Subject)))
		for _, a := range x.Subject { // the names are in l.By
			e.str(a.Value)
		}
		e.svarint(x.Max)
	}
	e.uvarint(uint64(l.Per))
	e.str(l.Zone)
	e.time(l.Starts)
	e.time(l.Ends)
	e.flag(l.Paused)
	return e
}

// DecodeLimit decodes a limit.
func DecodeLimit(tenant, name string, v []byte) (*ledger.Limit, error) {
	d := newDec(v)
	l := &ledger.Limit{Tenant: tenant, Name: name, Created: d.time(), Version: d.uvarint(), Currency: d.str(), By: d.strs(ledger.MaxAttributes), Max: d.svarint()}
	l.Exceptions = make([]ledger.Exception, d.bounded(ledger.MaxExceptions))
	for i := range l.Exceptions {
		x := &l.Exceptions[i]
		for j := range d.bounded(uint64(len(l.By))) {
			x.Subject = append(x.Subject, ledger.Attribute{Name: l.By[j], Value: d.str()})
		}
		x.Max = d.svarint()
	}
	l.Per = ledger.Period(d.bounded(uint64(ledger.PerYear)))
	l.Zone, l.Starts, l.Ends, l.Paused = d.str(), d.time(), d.time(), d.flag()
	if err := d.end(); err != nil {
		return nil, Corrupt("limit "+name, err)
	}
	return l, nil
}
