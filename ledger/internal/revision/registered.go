package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// RegisteredRefunds lists what an order's registered payments have given back.
type RegisteredRefunds []RegisteredRefund

// RegisteredRefund is a successful refund or chargeback of a registered payment.
type RegisteredRefund struct {
	// Payment and ID are hashes, because an order can have two thousand of these.
	Payment, ID uint64
	Amount      int64
	Kind        RegisteredKind
	// Excess is as in [Refund]. It is fixed once Counted is set.
	Excess  int64
	Counted bool
}

// RegisteredKind says what has gone back.
type RegisteredKind uint8

// Kinds of registered refunds. Their numbers are stored.
const (
	OfGoods   RegisteredKind = iota // benefits return with it
	OfMoney                         // a part of the payment alone
	OfPayment                       // it counts as a reversal
)

// NewRegisteredRefund returns the record of a refund or chargeback.
func NewRegisteredRefund(payment, id string, amount int64, kind RegisteredKind) RegisteredRefund {
	return RegisteredRefund{Payment: ledger.Hash64(0, payment), ID: ledger.Hash64(0, id), Amount: amount, Kind: kind}
}

// RecordRegistered replaces the refunds of a registered payment. work reports whether the verdict may have changed.
func (h *History) RecordRegistered(payment string, refunds []RegisteredRefund) (work bool) {
	hash := ledger.Hash64(0, payment)
	before := len(h.Registered)
	h.Registered = slices.DeleteFunc(h.Registered, func(old RegisteredRefund) bool {
		return old.Payment == hash && !slices.ContainsFunc(refunds, old.same)
	})
	changed := len(h.Registered) < before

	for _, r := range refunds {
		if !slices.ContainsFunc(h.Registered, r.same) {
			h.Registered = append(h.Registered, r)
			changed = true
		}
	}
	return changed && h.Funding().hasOneCase()
}

func (r RegisteredRefund) same(other RegisteredRefund) bool {
	return r.Payment == other.Payment && r.ID == other.ID && r.Amount == other.Amount && r.Kind == other.Kind
}

// countRegistered fixes how much of each new registered refund has paid back an excess.
func (st Settlement) countRegistered() {
	for r := range each(st.Registered) {
		if r.Kind == OfMoney && !r.Counted {
			r.Excess = min(r.Amount, st.standing().Gap.Excess())
			r.Counted = true
		}
	}
}

// get returns the refund with the given ID, or nil.
func (rs RegisteredRefunds) get(id string) *RegisteredRefund {
	hash := ledger.Hash64(0, id)
	return first(rs, func(r *RegisteredRefund) bool { return r.ID == hash })
}
