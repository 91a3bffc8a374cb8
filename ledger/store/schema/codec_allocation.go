package schema

import "github.com/coffer-ledger/coffer/ledger"

// EncodeAllocation encodes an allocation.
func EncodeAllocation(a *ledger.Allocation) []byte {
	e := enc(make([]byte, 0, 32+32*len(a.Lines)))
	e.u(CodecVersion)
	q := &a.Quote
	e.str(q.ID)
	e.u(uint64(q.Rounding))
	e.u(uint64(len(q.Funders)))
	for i := range q.Funders {
		e.str(q.Funders[i].ID)
		e.i(q.Funders[i].Weight)
	}
	e.i(a.Total)
	e.u(uint64(len(q.Lines)))
	for i := range q.Lines {
		l := &q.Lines[i]
		e.str(l.ID)
		e.i(l.Quantity)
		e.i(l.Amount)
		e.i(a.Lines[i].Returned)
		for _, c := range a.Lines[i].Cells {
			e.i(c.Paid)
			e.i(c.Reversed)
		}
	}
	return e
}

// DecodeAllocation decodes an allocation.
func DecodeAllocation(v []byte) (*ledger.Allocation, error) {
	d := newDec(v)
	a := &ledger.Allocation{}
	q := &a.Quote
	q.ID = d.str()
	q.Rounding = ledger.Rounding(d.bounded(uint64(ledger.RoundUp)))
	for range d.bounded(ledger.MaxFunders) {
		q.Funders = append(q.Funders, ledger.Funder{ID: d.str(), Weight: d.i()})
	}
	cells := max(1, len(q.Funders))
	a.Total = d.i()
	for range d.bounded(ledger.MaxQuoteLines) {
		q.Lines = append(q.Lines, ledger.QuoteLine{ID: d.str(), Quantity: d.i(), Amount: d.i()})
		l := ledger.LineAllocation{Returned: d.i(), Cells: make([]ledger.Cell, cells)}
		for f := range l.Cells {
			l.Cells[f] = ledger.Cell{Paid: d.i(), Reversed: d.i()}
		}
		a.Lines = append(a.Lines, l)
		if d.err != nil {
			break
		}
	}
	return a, d.end()
}

// EncodeSplit encodes a refund's split across lines and funders.
func EncodeSplit(s *ledger.Split) []byte {
	e := enc(make([]byte, 0, 8+16*len(s.Lines)))
	e.u(CodecVersion)
	e.u(uint64(len(s.Lines)))
	for i := range s.Lines {
		l := &s.Lines[i]
		e.u(uint64(l.Index))
		e.i(l.Quantity)
		for _, v := range l.Amounts {
			e.i(v)
		}
	}
	return e
}

// DecodeSplit decodes a refund's split, whose lines and funders refer to a.
func DecodeSplit(v []byte, a *ledger.Allocation) (*ledger.Split, error) {
	d := newDec(v)
	s := &ledger.Split{}
	n := d.bounded(uint64(len(a.Lines)))
	for range n {
		l := ledger.SplitLine{Index: int(d.bounded(ledger.MaxQuoteLines)), Quantity: d.i(), Amounts: make([]int64, max(1, len(a.Quote.Funders)))}
		for f := range l.Amounts {
			l.Amounts[f] = d.i()
		}
		if l.Index >= len(a.Lines) {
			d.fail(ErrValue)
		}
		if d.err != nil {
			break
		}
		s.Lines = append(s.Lines, l)
	}
	return s, d.end()
}
