package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// RegisteredRefund is a successful refund or chargeback of a registered payment. It requires store format 6.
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
	return changed && h.hasOneCase()
}

func (r RegisteredRefund) same(other RegisteredRefund) bool {
	return r.Payment == other.Payment && r.ID == other.ID && r.Amount == other.Amount && r.Kind == other.Kind
}

// countRegistered fixes how much of each new registered refund has paid back an excess.
func (h *History) countRegistered(benefits Benefits) {
	for i := range h.Registered {
		if r := &h.Registered[i]; r.Kind == OfMoney && !r.Counted {
			r.Excess = min(r.Amount, h.compare(benefits).Excess())
			r.Counted = true
		}
	}
}

// registeredRefund returns the registered refund with the given ID, or nil.
func (h *History) registeredRefund(id string) *RegisteredRefund {
	hash := ledger.Hash64(0, id)
	if i := slices.IndexFunc(h.Registered, func(r RegisteredRefund) bool { return r.ID == hash }); i >= 0 {
		return &h.Registered[i]
	}
	return nil
}

// ExcessBefore returns by how much the order was overpaid before a refund of the given amount. A registered payment or a
// statement may have reported that refund already.
func (h *History) ExcessBefore(id string, amount int64, benefits Benefits) int64 {
	without := *h
	without.Registered = slices.DeleteFunc(slices.Clone(h.Registered), func(r RegisteredRefund) bool { return r.ID == ledger.Hash64(0, id) })
	without.Rows = slices.DeleteFunc(slices.Clone(h.Rows), func(r account.Row) bool { return r.Amount == -amount })
	return without.compare(benefits).Excess()
}

// ExplainsRefunds reports whether the order's verdict accounts for the money that has gone back, so that reconciliation
// need not compare the benefits with the registered payments. It does not if those name the benefits that return, which
// may be too few. h may be nil.
func (h *History) ExplainsRefunds() bool {
	if !h.Started() || !h.hasOneCase() {
		return false
	}

	if h.HasLines() {
		return true
	}

	// A dispute takes no goods back, so the verdict shows what is missing.
	disputed := slices.ContainsFunc(h.Registered, func(r RegisteredRefund) bool { return r.Kind == OfPayment })
	if len(h.Rows) > 0 || disputed && h.Format7 && h.HasTotal() {
		return true
	}

	namesBenefits := slices.ContainsFunc(h.Registered, func(r RegisteredRefund) bool { return r.Kind == OfGoods })
	toldToOrder := h.findRefund((*Refund).statesMoney) != nil
	toldToPayment := h.HasTotal() && len(h.Registered) > 0
	return !namesBenefits && (toldToOrder || toldToPayment)
}

// statesMoney reports whether r says what a payment has given back.
func (r *Refund) statesMoney() bool {
	statesAmount := r.inEffect() && r.Request.PaymentAmount != nil
	statesAll := r.Whole() && (r.Request.Payment != "" || r.Repair != nil)
	return r.reversesNow() || statesAmount || statesAll
}
