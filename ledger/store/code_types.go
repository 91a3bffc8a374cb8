package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// A code of the wrong type gets an ID that no code has. Everything then treats it as unknown, including the limit on
// guesses, and no response can reveal that it exists.

// withoutMistypedCodes returns the cart c, or a copy in which the codes of the wrong type are unknown.
func (b *batch) withoutMistypedCodes(c *ledger.Command) (*ledger.Command, error) {
	for i, benefit := range c.Order.Benefits {
		if benefit.CodeType == 0 {
			continue
		}

		code, err := b.presentedCode(c, benefit.CodeID) // prefetched with the batch
		if err != nil {
			return nil, err
		}
		if isMistyped(code, benefit.CodeType) {
			c = new(*c)
			cloneBenefits(c)[i].CodeID = unknownCodeID(c.Key.Tenant, benefit.CodeID)
		}
	}
	return c, nil
}

// withoutMistypedCode is like withoutMistypedCodes, for a command on one benefit.
func (b *batch) withoutMistypedCode(c *ledger.Command) (*ledger.Command, error) {
	if c.CodeType == 0 || c.CodeID == "" {
		return c, nil
	}

	code, err := b.presentedCode(c, c.CodeID)
	if isMistyped(code, c.CodeType) {
		c = new(*c)
		c.CodeID = unknownCodeID(c.Key.Tenant, c.CodeID)
	}
	return c, err
}

// isMistyped reports whether a code, which may be nil, is not of the type that its caller expects.
func isMistyped(code *coupon.Code, want ledger.CodeType) bool {
	return code != nil && want != 0 && (code.Kind == coupon.GiftCard) != (want == ledger.CodeTypeGiftCard)
}

// unknownCodeID derives an ID that no code has. It is the same for each try, so that a retry counts as one guess.
func unknownCodeID(tenant, text string) string { return new(coupon.Secret).ID(tenant, text) }
