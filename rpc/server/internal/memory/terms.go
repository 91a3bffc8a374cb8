package memory

import (
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// This file remembers the terms of shared codes. It serves only carts that have one code: a second one needs a check, which
// takes no longer for two. Results never depend on it, because each hold confirms the terms.

// codeText is the canonical text of a tenant's code.
type codeText struct{ tenant, text string }

// canonical returns the text under which a well-formed code is remembered, or "" for "".
func canonical(code string) string {
	if code == "" {
		return ""
	}

	text, _ := coupon.Canonical("", code)
	return text
}

// onlyCode returns the code of a cart, or false unless the cart has exactly one.
func onlyCode(tenant string, cart *pricing.Cart) (codeText, bool) {
	if len(cart.Codes) != 1 {
		return codeText{}, false
	}
	return codeText{tenant, canonical(cart.Codes[0].Code)}, true
}

// Terms returns the terms of a cart's only code.
func (m *Memory) Terms(tenant string, cart *pricing.Cart) (terms pricing.Checked, remembered bool) {
	k, ok := onlyCode(tenant, cart)
	if !ok {
		return terms, false
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	terms, remembered = m.terms[k]
	return terms, remembered
}

// RememberTerms takes the check of the first code of a cart that has been held. It leaves out a code that the hold has
// rejected, or a campaign that is sold out would cost each later cart a further transaction.
func (m *Memory) RememberTerms(tenant string, cart *pricing.Cart, checked pricing.Checked) {
	k, ok := onlyCode(tenant, cart)
	if !ok || cart.Codes[0].IsRefused() || checked.Code.Kind != coupon.Shared {
		return
	}
	checked = checked.Parsed()

	m.mu.Lock()
	defer m.mu.Unlock()
	m.terms.Put(k, checked, maxEntries)
}

// ForgetTerms drops the terms of a cart's only code.
func (m *Memory) ForgetTerms(tenant string, cart *pricing.Cart) {
	k, _ := onlyCode(tenant, cart)

	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.terms, k)
}
