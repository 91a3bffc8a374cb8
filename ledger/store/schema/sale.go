package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
)

const (
	// stubSale tags the account of an order in the stub of one of its benefits (format 7), or in an entry of its log.
	stubSale tag = 1
	// loggedChange tags the change of that account in such an entry.
	loggedChange tag = 2
	// stubOrderStays marks a stub whose order stays in the store (format 11).
	stubOrderStays tag = 3
)

// EncodeSale encodes an order's account, which may be nil, to follow the result of [EncodeArchived].
func EncodeSale(s *order.Sale) []byte {
	var e enc
	e.sale(stubSale, s)
	return e
}

// EncodeOrderStays encodes [ledger.Reservation.OrderStays], to follow the result of [EncodeSale].
func EncodeOrderStays(stays bool) []byte {
	var e enc
	e.mark(stubOrderStays, stays)
	return e
}

func (e *enc) sale(t tag, s *order.Sale) {
	e.tagged(t, s != nil, func() {
		e.uvarint(uint64(s.Verdict))
		e.str(s.Currency)
		for _, amount := range s.Amounts() {
			e.svarint(*amount)
		}
	})
}

func (d *dec) sale(t tag) (s *order.Sale) {
	d.tagged(t, func() {
		s = &order.Sale{Verdict: ledger.Verdict(d.bounded(uint64(ledger.VerdictReview))), Currency: d.str()}
		for _, amount := range s.Amounts() {
			*amount = d.svarint()
		}
	})
	return s
}

// SaleInStub returns the account in a reservation's value, or nil unless that is a stub with one.
func SaleInStub(v []byte) (*order.Sale, error) {
	d := dec{b: v}
	if d.uvarint() != reservationArchived {
		return nil, nil
	}

	d.uvarint() // the file
	sale := d.sale(stubSale)
	d.mark(stubOrderStays)
	return sale, CorruptIf("stub of a reservation", d.end())
}

// saleReceipt returns the index of the receipt with which an attempt has recorded a sale, or -1.
func saleReceipt(a *ledger.Attempt) int {
	for i := range a.Receipts {
		if a.Receipts[i].Sale != nil {
			return i
		}
	}
	return -1
}

// receiptSales writes the sale of each attempt, which has at most one (format 8).
func (e *enc) receiptSales(r *ledger.Reservation) {
	present := slices.ContainsFunc(r.Attempts, func(a ledger.Attempt) bool { return saleReceipt(&a) >= 0 })

	e.tagged(reservationSales, present, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			at := saleReceipt(a)
			e.uvarint(uint64(at + 1))
			if at >= 0 {
				e.svarint(a.Receipts[at].Sale.Amount)
				e.str(a.Receipts[at].Sale.Currency)
			}
		}
	})
}

func (d *dec) receiptSales(r *ledger.Reservation) {
	d.tagged(reservationSales, func() {
		for i := range r.Attempts {
			receipts := r.Attempts[i].Receipts
			if n := d.bounded(uint64(len(receipts))); n > 0 {
				receipts[n-1].Sale = &ledger.OrderTotal{Amount: d.svarint(), Currency: d.internedStr()}
			}
		}
	})
}

// sharedSales writes whether each sale is shared (format 9).
func (e *enc) sharedSales(r *ledger.Reservation) {
	isShared := func(a ledger.Attempt) bool {
		at := saleReceipt(&a)
		return at >= 0 && a.Receipts[at].Sale.Shared
	}

	e.tagged(reservationSharedSales, slices.ContainsFunc(r.Attempts, isShared), func() {
		for i := range r.Attempts {
			if saleReceipt(&r.Attempts[i]) >= 0 {
				e.flag(isShared(r.Attempts[i]))
			}
		}
	})
}

func (d *dec) sharedSales(r *ledger.Reservation) {
	d.tagged(reservationSharedSales, func() {
		for i := range r.Attempts {
			if at := saleReceipt(&r.Attempts[i]); at >= 0 {
				r.Attempts[i].Receipts[at].Sale.Shared = d.flag()
			}
		}
	})
}
