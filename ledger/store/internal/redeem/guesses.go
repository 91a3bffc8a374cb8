package redeem

import (
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// guessRow is one row of failed coupon code guesses. A transaction that evaluates a code reads the rows of its subjects
// (such as the customer) with a read conflict, so concurrent guesses on any number of nodes cannot exceed the limit.
type guessRow = cell.Cell[[]coupon.Guess]

// guessKey identifies a row of failed guesses, which several subjects may share.
type guessKey struct {
	tenant string
	slot   uint64
}

// guessesOf returns the row that holds a subject's failed guesses, issuing the read on first use.
func (s *Codes) guessesOf(tenant string, subject coupon.Subject) *guessRow {
	return s.guesses.Get(guessKey{tenant, schema.GuessSlot(subject.Hash)}, func() *guessRow {
		row := &guessRow{Key: s.keys.Guesses(tenant, subject.Hash)}
		row.Prefetch(s.tx, cell.Serializable)
		return row
	})
}

// accountable returns the subjects whose guesses a command counts as, given those that it names.
func (s *Codes) accountable(named []coupon.Subject) []coupon.Subject {
	if s.Guesser == "" || len(named) == 0 {
		return named
	}
	named[0] = coupon.Subject{Name: "caller", Hash: ledger.Hash64(2, s.Guesser)}
	return named[:1]
}

// decodeGuesses treats an unreadable row as empty, which is safe because it holds no money and the next guess replaces
// it.
func decodeGuesses(raw []byte) ([]coupon.Guess, error) {
	if guesses, err := schema.DecodeGuesses(raw); err == nil {
		return guesses, nil
	}
	return nil, nil
}

// checkGuesses returns TOO_MANY_GUESSES if one of the command's subjects is rate limited, unless its customer has made
// no wrong guess.
func (s *Codes) checkGuesses(c *ledger.Command) error {
	if s.Unlocked {
		return nil
	}

	var longest *ledger.Rejection // the rejection with the longest wait
	blameless := false
	for _, subject := range s.accountable(s.policy.Subjects(c)) {
		row := s.guessesOf(c.Key.Tenant, subject)
		if err := row.Load(s.tx, cell.Serializable, decodeGuesses); err != nil {
			return err
		}
		blameless = blameless || s.policy.Blameless(row.Value, subject, s.now)
		wait := s.policy.Wait(row.Value, subject.Hash, s.now)
		if wait > 0 && (longest == nil || wait > longest.RetryAfter) {
			longest = ledger.RefuseGuess(subject.Name, wait)
		}
	}
	if longest == nil || blameless {
		return nil
	}
	return longest
}

// anonymousOf returns the subject that c shares with all commands that identify no shopper, or false if c does not count
// as one of them. A command that is resent after a restore was accepted before, so it is no guess.
func (s *Codes) anonymousOf(c *ledger.Command) (coupon.Subject, bool) {
	if s.Guesser != "" || c.By.Resent {
		return coupon.Subject{}, false
	}
	return s.policy.Anonymous(c)
}

// checkAnonymous returns TOO_MANY_GUESSES if c identifies no shopper, and such commands have used up their guesses.
func (s *Codes) checkAnonymous(c *ledger.Command) error {
	subject, isAnonymous := s.anonymousOf(c)
	if !isAnonymous {
		return nil
	}

	row := s.guessesOf(c.Key.Tenant, subject)
	if err := row.Load(s.tx, cell.Serializable, decodeGuesses); err != nil {
		return err
	}
	if wait := s.policy.ForAnonymous().Wait(row.Value, subject.Hash, s.now); wait > 0 {
		return ledger.RefuseAnonymousGuess(strings.Split(s.policy.Attributes, ","), wait)
	}
	return nil
}

// addGuess counts a code as a failed guess of each of the command's subjects, whose rows checkGuesses and checkAnonymous
// have loaded.
func (s *Codes) addGuess(c *ledger.Command, codeID string) {
	named := s.accountable(s.policy.Subjects(c))
	subjects := named
	if anonymous, isAnonymous := s.anonymousOf(c); isAnonymous {
		subjects = append(subjects, anonymous)
	}

	for _, subject := range subjects {
		row := s.guessesOf(c.Key.Tenant, subject)
		if guesses, changed := s.policy.Add(row.Value, subject.Hash, codeID, s.now); changed {
			row.Set(guesses)
		}
	}

	for _, subject := range named {
		if s.policy.Wait(s.guessesOf(c.Key.Tenant, subject).Value, subject.Hash, s.now) > 0 {
			s.locks = append(s.locks, s.keys.GuessLock(c.Key.Tenant, subject.Hash))
		}
	}
}

// RecordDryRun applies the rate limit on guesses to a dry run of c, and counts the codes that the dry run refused. It
// returns TOO_MANY_GUESSES if the caller must not learn the result.
//
// A correct guess must commit a transaction too. Otherwise, in a burst of concurrent guesses, the correct guess would
// be answered before the wrong guesses were counted, and so would evade the limit.
func (s *Codes) RecordDryRun(c *ledger.Command, tried Tried) error {
	for _, subject := range s.accountable(s.policy.Subjects(c)) {
		// Nobody reads this key. A conflict on the row itself would make the batch of the customer's next hold retry.
		s.tx.AddWriteConflict(kv.KeyRange(kv.After(s.guessesOf(c.Key.Tenant, subject).Key)))
	}
	if err := s.checkGuesses(c); err != nil {
		return err
	}
	if tried.Secret {
		if err := s.checkAnonymous(c); err != nil {
			return err
		}
	}

	for _, id := range tried.Refused {
		s.addGuess(c, id)
	}
	return nil
}

// Flush writes the failed guesses, and the locks that they have caused.
func (s *Codes) Flush() {
	for _, row := range s.guesses {
		row.Flush(s.tx, schema.EncodeGuesses)
	}
	for _, key := range s.locks {
		s.tx.Set(key, schema.EncodeGuesses([]coupon.Guess{{At: s.now}}))
	}
}
