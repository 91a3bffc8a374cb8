package schema

import "github.com/coffer-ledger/coffer/ledger"

// EncodeAllocation encodes an allocation.
func EncodeAllocation(a *ledger.Allocation) []byte {
	e := enc(make([]byte, 0, 32+32*len(a.Lines)))
	e.uvarint(CodecVersion)
	q := &a.Quote
	e.str(q.ID)
	e.uvarint(uint64(q.Rounding))
	e.funders(q.Funders)
	e.svarint(a.Total)
	e.uvarint(uint64(len(q.Lines)))
	for i := range q.Lines {
		l := &q.Lines[i]
		e.str(l.ID)
		e.svarint(l.Quantity)
		e.svarint(l.Amount)
		e.svarint(a.Lines[i].Returned)
		for _, c := range a.Lines[i].Cells {
			e.svarint(c.Paid)
			e.svarint(c.Reversed)
		}
	}
	e.tagged(allocationEarlier, len(a.Earlier) > 0, func() {
		e.uvarint(uint64(len(a.Earlier)))
		for i := range a.Earlier {
			e.svarint(a.Earlier[i].Returned)
			for _, c := range a.Earlier[i].Cells {
				e.svarint(c.Reversed)
			}
		}
	})
	e.tagged(allocationFormer, len(a.Former) > 0, func() {
		e.uvarint(uint64(len(a.Former)))
		for _, f := range a.Former {
			e.uvarint(f.Until)
			e.funders(f.Paid)
		}
	})
	return e
}

// Tags of an allocation.
const (
	allocationEarlier tag = iota + 1 // the refunds that preceded its quote
	allocationFormer
)

func (e *enc) funders(funders []ledger.Funder) {
	e.uvarint(uint64(len(funders)))
	for i := range funders {
		e.str(funders[i].ID)
		e.svarint(funders[i].Weight)
	}
}

func (d *dec) funders() (funders []ledger.Funder) {
	for range d.bounded(ledger.MaxFunders) {
		funders = append(funders, ledger.Funder{ID: d.str(), Weight: d.svarint()})
	}
	return funders
}

// DecodeAllocation decodes an allocation.
func DecodeAllocation(v []byte) (*ledger.Allocation, error) {
	d := newDec(v)
	a := &ledger.Allocation{}
	q := &a.Quote
	q.ID = d.str()
	q.Rounding = ledger.Rounding(d.bounded(uint64(ledger.RoundUp)))
	q.Funders = d.funders()
	cellsPerLine := max(1, len(q.Funders))
	a.Total = d.svarint()
	for range d.bounded(ledger.MaxQuoteLines) {
		q.Lines = append(q.Lines, ledger.QuoteLine{ID: d.str(), Quantity: d.svarint(), Amount: d.svarint()})
		l := ledger.LineAllocation{Returned: d.svarint(), Cells: make([]ledger.Cell, cellsPerLine)}
		for f := range l.Cells {
			l.Cells[f] = ledger.Cell{Paid: d.svarint(), Reversed: d.svarint()}
		}
		a.Lines = append(a.Lines, l)
		if d.err != nil {
			break
		}
	}
	d.tagged(allocationEarlier, func() {
		for range d.bounded(uint64(len(a.Lines))) {
			l := ledger.LineAllocation{Returned: d.svarint(), Cells: make([]ledger.Cell, cellsPerLine)}
			for f := range l.Cells {
				l.Cells[f].Reversed = d.svarint()
			}
			a.Earlier = append(a.Earlier, l)
		}
	})
	d.tagged(allocationFormer, func() {
		for range d.bounded(ledger.MaxRowReceipts) {
			a.Former = append(a.Former, ledger.FormerFunders{Until: d.uvarint(), Paid: d.funders()})
		}
	})
	return a, d.end()
}

// EncodeSplit encodes a refund's split across lines and funders.
func EncodeSplit(s *ledger.Split) []byte {
	e := enc(make([]byte, 0, 8+16*len(s.Lines)))
	e.uvarint(CodecVersion)
	e.uvarint(uint64(len(s.Lines)))
	for i := range s.Lines {
		l := &s.Lines[i]
		e.uvarint(uint64(l.Index))
		e.svarint(l.Quantity)
		for _, v := range l.Amounts {
			e.svarint(v)
		}
	}
	return e
}

// DecodeSplit decodes a refund's split. The split's lines and funders are those of the given allocation.
func DecodeSplit(v []byte, a *ledger.Allocation) (*ledger.Split, error) {
	d := newDec(v)
	s := &ledger.Split{}
	n := d.bounded(uint64(len(a.Lines)))
	for range n {
		l := ledger.SplitLine{Index: int(d.bounded(ledger.MaxQuoteLines)), Quantity: d.svarint(), Amounts: make([]int64, max(1, len(a.Quote.Funders)))}
		for f := range l.Amounts {
			l.Amounts[f] = d.svarint()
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
