package schema

import "github.com/coffer-ledger/coffer/ledger/coupon"

// TableGuess holds the failed guesses of coupon codes, for rate limiting. Subjects (the customers or clients that
// guess) are hashed into a fixed number of rows, and each write drops the row's expired guesses, so the table is
// bounded and needs no cleanup:
//
//	u, slot, tenant                 the failed guesses of the slot's subjects
//	u, guessSlots, tenant, group    one guess without subject and code: the last that has locked out a subject of the group
const TableGuess = "u"

const (
	// guessSlots is the number of a tenant's rows of guesses.
	guessSlots = 1 << 16
	// guessGroups is the number of a tenant's rows of locks, which one read returns.
	guessGroups = 256
)

// GuessLocks returns the key prefix of a tenant's locks.
func (s *Keys) GuessLocks(tenant string) Key { return s.Table(TableGuess).Uint(guessSlots).Str(tenant) }

// GuessLock returns the key of the row that says when a subject, or another of its group, was last locked out.
func (s *Keys) GuessLock(tenant string, subject uint64) Key {
	return s.GuessLocks(tenant).Uint(subject % guessGroups)
}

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
