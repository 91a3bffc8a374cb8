package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Return is a successful refund or chargeback of a registered payment. It requires store format 6.
type Return struct {
	// Payment and ID are hashes, because an order can have two thousand returns.
	Payment, ID uint64
	Amount      int64
	Kind        ReturnKind
	// Excess is as in [Refund]. It is fixed once Counted is set.
	Excess  int64
	Counted bool
}

// ReturnKind says what has gone back.
type ReturnKind uint8

// Kinds of returns. Their numbers are stored.
const (
	OfGoods   ReturnKind = iota // benefits return with it
	OfMoney                     // a part of the payment alone
	OfPayment                   // it counts as a reversal
)

// NewReturn returns the record of a refund or chargeback.
func NewReturn(payment, id string, amount int64, kind ReturnKind) Return {
	return Return{Payment: ledger.Hash64(0, payment), ID: ledger.Hash64(0, id), Amount: amount, Kind: kind}
}

// HearReturns replaces the returns of a registered payment. work reports whether the verdict may have changed.
func (h *History) HearReturns(payment string, returns []Return) (work bool) {
	hash := ledger.Hash64(0, payment)
	before := len(h.Returns)
	h.Returns = slices.DeleteFunc(h.Returns, func(old Return) bool {
		return old.Payment == hash && !slices.ContainsFunc(returns, old.same)
	})
	changed := len(h.Returns) < before

	for _, r := range returns {
		if !slices.ContainsFunc(h.Returns, r.same) {
			h.Returns = append(h.Returns, r)
			changed = true
		}
	}
	return changed && h.hasOneCase()
}

func (r Return) same(other Return) bool {
	return r.Payment == other.Payment && r.ID == other.ID && r.Amount == other.Amount && r.Kind == other.Kind
}

// countReturns fixes how much of each new return has paid back an excess.
func (h *History) countReturns(benefits Benefits) {
	for i := range h.Returns {
		if r := &h.Returns[i]; r.Kind == OfMoney && !r.Counted {
			r.Excess = min(r.Amount, h.compare(benefits).Excess())
			r.Counted = true
		}
	}
}

// registeredReturn returns the return with the given refund ID, or nil.
func (h *History) registeredReturn(id string) *Return {
	hash := ledger.Hash64(0, id)
	if i := slices.IndexFunc(h.Returns, func(r Return) bool { return r.ID == hash }); i >= 0 {
		return &h.Returns[i]
	}
	return nil
}

// ExcessBefore returns by how much the order was overpaid before a refund of the given amount. A registered payment or a
// statement may have reported that refund already.
func (h *History) ExcessBefore(id string, amount int64, benefits Benefits) int64 {
	without := *h
	without.Returns = slices.DeleteFunc(slices.Clone(h.Returns), func(r Return) bool { return r.ID == ledger.Hash64(0, id) })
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
	disputed := slices.ContainsFunc(h.Returns, func(r Return) bool { return r.Kind == OfPayment })
	if len(h.Rows) > 0 || disputed && h.Format7 && h.HasTotal() {
		return true
	}

	namesBenefits := slices.ContainsFunc(h.Returns, func(r Return) bool { return r.Kind == OfGoods })
	toldToOrder := h.findRefund((*Refund).statesMoney) != nil
	toldToPayment := h.HasTotal() && len(h.Returns) > 0
	return !namesBenefits && (toldToOrder || toldToPayment)
}

// statesMoney reports whether r says what a payment has given back.
func (r *Refund) statesMoney() bool {
	statesAmount := r.inEffect() && r.Request.PaymentAmount != nil
	statesAll := r.Whole() && (r.Request.Payment != "" || r.Repair != nil)
	return r.reversesNow() || statesAmount || statesAll
}
