package redeem

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Reserves returns the commands that have a coupon code, plus a reserve for each cart benefit that has one and whose
// budget is unknown or local. They are sorted by code, because the embedded engine reads keys faster in order.
func Reserves(cmds []*ledger.Command, local func(ledger.BudgetID) bool) (reserves []*ledger.Command) {
	for _, c := range cmds {
		if c.CodeID != "" {
			reserves = append(reserves, c)
		}
		for i := 0; c.Order != nil && i < len(c.Order.Benefits); i++ {
			if b := &c.Order.Benefits[i]; b.CodeID != "" && (b.Budget.IsZero() || local(b.Budget)) {
				reserves = append(reserves, new(b.Reserve(c)))
			}
		}
	}
	slices.SortFunc(reserves, func(x, y *ledger.Command) int { return strings.Compare(x.CodeID, y.CodeID) })
	return reserves
}

// PrefetchCodes issues the reads of the codes of reserves.
func (s *Codes) PrefetchCodes(reserves []*ledger.Command) {
	if n := len(reserves); n > 0 && s.codes == nil && s.guesses == nil { // size the maps once
		s.codes, s.guesses = make(cell.Map[Key, codeRow], n), make(cell.Map[guessKey, guessRow], n)
	}
	for _, c := range reserves {
		s.row(Key{c.Key.Tenant, c.CodeID})
	}
}

// PrefetchGuesses issues the reads of the failed guesses of reserves.
func (s *Codes) PrefetchGuesses(reserves []*ledger.Command, shared *SharedCodes) {
	for _, c := range reserves {
		for _, subject := range s.accountable(s.policy.Subjects(c)) {
			s.guessesOf(c.Key.Tenant, subject)
		}

		// A valid shared code does not need this row, whose changes would make a whole sale retry.
		if anonymous, isAnonymous := s.anonymousOf(c); isAnonymous {
			if _, isShared := shared.Get(Key{c.Key.Tenant, c.CodeID}); !isShared {
				s.guessesOf(c.Key.Tenant, anonymous)
			}
		}
	}
}

// PredictCounters issues the reads of the counters that the codes will probably need, without waiting for the codes.
func (s *Codes) PredictCounters(reserves []*ledger.Command, buckets []ledger.BucketID, shared *SharedCodes) {
	for _, c := range reserves {
		k := Key{c.Key.Tenant, c.CodeID}
		hint, isShared := shared.Get(k)
		k.ID = cmp.Or(hint.ID, k.ID)
		uses := []ledger.Use{ledger.CodeUse(k.ID, isShared)}
		mayCountCustomers := !isShared || hint.perCustomer
		if u, ok := ledger.CustomerCodeUse(k.ID, c.Attributes); ok && mayCountCustomers {
			u.Fold = hint.fold
			uses = append(uses, u)
		}
		s.prefetchUses(c, s.row(k), uses, hint.Budget, buckets)
	}
}

// PrefetchCounters waits for the codes and issues the reads of their counters. It adds shared codes to the cache.
func (s *Codes) PrefetchCounters(reserves []*ledger.Command, buckets []ledger.BucketID, shared *SharedCodes) error {
	for _, c := range reserves {
		row, err := s.loadLatest(Key{c.Key.Tenant, c.CodeID})
		if err != nil && !schema.IsCorrupt(err) { // corruption fails only the command, when it runs
			return err
		}
		if row.Exists {
			s.prefetchUses(c, row, row.counters(c.Attributes), row.Value.Budget, buckets)
			shared.Add(c.CodeID, row.Value)
		}
	}
	return nil
}

// prefetchUses issues the reads of a code's counters. For a shared code's total, it reads the shares of those buckets
// that belong to its budget.
func (s *Codes) prefetchUses(c *ledger.Command, row *codeRow, uses []ledger.Use, budget ledger.BudgetID, buckets []ledger.BucketID) {
	for i := range uses {
		switch u := &uses[i]; {
		case !u.Pooled():
			s.usage.PrefetchCounter(c.Key.Tenant, u, c.Attributes)
		case !row.sharesRead:
			for _, id := range buckets {
				if id.Budget == budget {
					row.sharesRead = true
					s.usage.PrefetchShare(u, id)
				}
			}
		}
	}
}

// maxSharedCodes is the maximum size of a SharedCodes, which is cleared when it is full.
const maxSharedCodes = 16384

// SharedCodes caches a Hint for each shared code across transactions. The zero value is empty, and is safe for
// concurrent use.
type SharedCodes struct {
	mu    sync.RWMutex
	hints capped.Map[Key, Hint]
}

// Hint describes the code that last had a text. It is outdated once the text is reused.
type Hint struct {
	ID     string
	Budget ledger.BudgetID
	// Unlimited is set if the code has no maximum number of uses.
	Unlimited bool
	// perCustomer is set if the code has a maximum for each customer.
	perCustomer, fold bool
}

// Get returns the hint for the ID in a command, or false if the code is not known to be shared.
func (s *SharedCodes) Get(k Key) (Hint, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	hint, ok := s.hints[k]
	return hint, ok
}

// Add caches code, which commands present under id, if it is a shared code.
func (s *SharedCodes) Add(id string, code *coupon.Code) {
	if code.Kind != coupon.Shared || code.State == coupon.Pending {
		return
	}
	k, hint := Key{code.Budget.Tenant, id}, Hint{code.ID, code.Budget, code.Uses == coupon.Unlimited, code.PerCustomer > 0, code.Fold}
	if known, _ := s.Get(k); known == hint {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hints.Put(k, hint, maxSharedCodes)
}
