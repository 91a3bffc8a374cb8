package schema

import "github.com/coffer-ledger/coffer/ledger/coupon"

// TableGuess holds the failed guesses of coupon codes, for rate limiting. Subjects (the customers or clients that
// guess) are hashed into a fixed number of rows, and each write drops the row's expired guesses, so the table is
// bounded and needs no cleanup:
//
//	u, slot, tenant        the failed guesses of the slot's subjects
const TableGuess = "u"

// guessSlots is the number of rows per tenant.
const guessSlots = 1 << 16

// Guesses returns the key of the row that holds a subject's failed guesses.
func (s *Keys) Guesses(tenant string, subject uint64) Key {
	return s.Table(TableGuess).Uint(GuessSlot(subject)).Str(tenant)
}

// EncodeGuesses encodes a row of failed guesses.
func EncodeGuesses(guesses []coupon.Guess) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(len(guesses)))
	for _, g := range guesses {
		e.uvarint(g.Subject)
		e.uvarint(g.Code)
		e.time(g.At)
	}
	return e
}

// DecodeGuesses decodes a row of failed guesses.
func DecodeGuesses(v []byte) ([]coupon.Guess, error) {
	d := newDec(v)
	guesses := make([]coupon.Guess, d.bounded(coupon.MaxGuesses))
	for i := range guesses {
		guesses[i] = coupon.Guess{Subject: d.uvarint(), Code: d.uvarint(), At: d.time()}
	}
	return guesses, d.end()
}

// GuessSlot returns the number of the row that holds a subject's failed guesses.
func GuessSlot(subject uint64) uint64 { return subject % guessSlots }
