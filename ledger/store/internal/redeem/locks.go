package redeem

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Locks says when a subject of each group has last used up its wrong guesses, by the key of the group's row. One read shows
// for nearly all shoppers of a tenant that they are not locked out.
type Locks map[string]time.Time

// ReadLocks returns the locks of a tenant.
func ReadLocks(r kv.Reader, keys *schema.Keys, tenant string) (Locks, error) {
	rows, _, err := r.Range(keys.GuessLocks(tenant).All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return nil, err
	}

	locks := make(Locks, len(rows))
	for _, row := range rows {
		if last, _ := decodeGuesses(row.Value); len(last) > 0 {
			locks[string(row.Key)] = last[0].At
		}
	}
	return locks, nil
}

// MayBeLocked reports whether one of the subjects of c shares its group with one that is locked out.
func (s *Codes) MayBeLocked(c *ledger.Command, locks Locks) bool {
	if len(locks) == 0 {
		return false
	}

	isLocked := func(subject coupon.Subject) bool {
		at, found := locks[string(s.keys.GuessLock(c.Key.Tenant, subject.Hash))]
		return found && s.now.Sub(at) < s.policy.Window
	}
	return slices.ContainsFunc(s.policy.Subjects(c), isLocked)
}

// HasLocked reports whether a guess of the transaction has used up the limit of one of its subjects.
func (s *Codes) HasLocked() bool { return len(s.locks) > 0 }
