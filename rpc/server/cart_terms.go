package server

import (
	"sync"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// maxRememberedCodes bounds a termsMemory, which is cleared when it is full.
const maxRememberedCodes = 4096

// termsMemory remembers the terms of the shared codes that carts have held. It serves only carts that have one code: a
// second one needs a check, which takes no longer for two. Results never depend on it, because the transaction of each hold
// confirms the terms. The zero value is empty, and is safe for concurrent use.
type termsMemory struct {
	mu    sync.RWMutex
	terms capped.Map[codeText, pricing.Checked]
}

// codeText is the canonical text of a tenant's code.
type codeText struct{ tenant, text string }

// onlyCode returns the code of a cart, or false unless the cart has exactly one.
func onlyCode(tenant string, cart *pricing.Cart) (codeText, bool) {
	if len(cart.Codes) != 1 {
		return codeText{}, false
	}

	text, _ := coupon.Canonical("", cart.Codes[0].Code) // Codes has no malformed text
	return codeText{tenant, text}, true
}

// of returns the terms of a cart's only code.
func (s *termsMemory) of(tenant string, cart *pricing.Cart) (terms pricing.Checked, remembered bool) {
	key, ok := onlyCode(tenant, cart)
	if !ok {
		return terms, false
	}

	s.mu.RLock()
	defer s.mu.RUnlock()
	terms, remembered = s.terms[key]
	return terms, remembered
}

// remember takes the terms from the checks of a cart that has been held. It leaves out a code that the hold has rejected, or
// a campaign that is sold out would cost each later cart a further transaction.
func (s *termsMemory) remember(tenant string, cart *pricing.Cart, checks []store.CodeCheck) {
	key, ok := onlyCode(tenant, cart)
	if !ok || cart.Codes[0].IsRefused() || checks[0].Code.Kind != coupon.Shared {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.terms.Put(key, checkedOf(&checks[0]), maxRememberedCodes)
}

// forget drops the terms of a cart's only code.
func (s *termsMemory) forget(tenant string, cart *pricing.Cart) {
	key, _ := onlyCode(tenant, cart)

	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.terms, key)
}
