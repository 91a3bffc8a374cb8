package store

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// IdentifyCode replaces the text of a command's code, if it has one, with the code's ID. Commands must pass through it
// before Apply. The error is a *ledger.Rejection.
func (s *Store) IdentifyCode(ctx context.Context, c *ledger.Command) error {
	if c.Code == "" {
		return nil
	}
	id, err := s.Coupons.ID(ctx, c.Key.Tenant, c.Code)
	if err != nil {
		return err
	}
	if id == "" { // the store has no codes, but the guess still counts
		canonical, _ := coupon.Canonical("code", c.Code)
		id = new(coupon.Secret).ID(c.Key.Tenant, canonical)
	}
	c.Code, c.CodeID = "", id
	return nil
}

// CodeBudgets sets the budget of each command to that of its code, with at most one round of reads. It only saves a
// reroute: a command whose code it does not find keeps its empty budget, and Apply looks again.
func (s *Store) CodeBudgets(ctx context.Context, cmds []*ledger.Command) {
	cmds = slices.DeleteFunc(slices.Clone(cmds), func(c *ledger.Command) bool {
		budget, known := s.sharedCodes.budget(codeKey{c.Key.Tenant, c.CodeID})
		if known {
			c.Budget = budget
		}
		return known
	})
	if len(cmds) == 0 {
		return
	}
	_, _ = s.db.Peek(ctx, func(r kv.Reader) error { // Apply reports any error
		rows := make([]kv.Value, len(cmds))
		for i, c := range cmds {
			rows[i] = r.Get(s.keys.Code(c.Key.Tenant, c.CodeID))
		}
		for i, c := range cmds {
			code, err := codeIn(rows[i], codeKey{c.Key.Tenant, c.CodeID})
			if err != nil {
				return err
			}
			if code != nil && code.State != coupon.Pending { // a pending code may be deleted and created elsewhere
				c.Budget = code.Budget
				s.sharedCodes.remember(code)
			}
		}
		return nil
	})
}

// sharedCodes caches the budgets of shared codes, which never change. It is cleared when it has maxHints entries.
type sharedCodes struct {
	mu      sync.RWMutex
	budgets map[codeKey]ledger.BudgetID
}

func (s *sharedCodes) budget(k codeKey) (ledger.BudgetID, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	id, ok := s.budgets[k]
	return id, ok
}

func (s *sharedCodes) remember(code *coupon.Code) {
	if code.Kind != coupon.Shared || code.State == coupon.Pending {
		return
	}
	k := codeKey{code.Budget.Tenant, code.ID}
	if _, known := s.budget(k); known {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.budgets == nil || len(s.budgets) >= maxHints {
		s.budgets = map[codeKey]ledger.BudgetID{}
	}
	s.budgets[k] = code.Budget
}

// CodeResult identifies a count in [Store.CodeResults].
type CodeResult struct {
	// DryRun is set for checks and previews.
	DryRun bool
	// Result is one of [CodeResultNames].
	Result string
}

// Results of presenting a code, besides the reasons for refusing it.
const (
	codeAccepted      = "accepted"
	codeTooManyTries  = "too_many_guesses"
	codeOrderRejected = "order_rejected"
)

// CodeResultNames returns all values of CodeResult.Result.
func CodeResultNames() []string {
	names := []string{codeAccepted, codeTooManyTries, codeOrderRejected}
	for _, r := range ledger.CodeReasons() {
		names = append(names, strings.ToLower(string(r)))
	}
	return names
}

type codeResults struct {
	mu     sync.Mutex
	counts map[CodeResult]uint64
}

// add counts the reply to a command with a code, unless it is a replay.
func (s *codeResults) add(reply *ledger.Reply, dryRun bool) {
	result := codeAccepted
	switch r := rejectionIn(reply); {
	case reply.Result.Replayed || r != nil && r.Replayed:
		return
	case r == nil:
	case r.CodeReason != "":
		result = strings.ToLower(string(r.CodeReason))
	case r.Code == ledger.TooManyGuesses:
		result = codeTooManyTries
	default:
		result = codeOrderRejected
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts == nil {
		s.counts = map[CodeResult]uint64{}
	}
	s.counts[CodeResult{dryRun, result}]++
}

// CodeResults returns how many codes this Store has judged, by result.
func (s *Store) CodeResults() map[CodeResult]uint64 {
	s.codeResults.mu.Lock()
	defer s.codeResults.mu.Unlock()
	return maps.Clone(s.codeResults.counts)
}

// rejectionIn returns the reply's rejection, or nil.
func rejectionIn(reply *ledger.Reply) *ledger.Rejection {
	r, _ := reply.Err.(*ledger.Rejection) //nolint:errorlint // replies hold rejections as they are
	return r
}
