package store

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// IdentifyCode replaces the text of a command's code, or of the codes in its cart, with the code's ID. Call it on every
// command before Apply. The error is a *ledger.Rejection.
func (s *Store) IdentifyCode(ctx context.Context, c *ledger.Command) error {
	if c.Order == nil || !slices.ContainsFunc(c.Order.Benefits, func(b ledger.CartBenefit) bool { return b.Code != "" }) {
		return s.identify(ctx, c.Key.Tenant, "code", &c.Code, &c.CodeID)
	}
	for i, b := range cloneBenefits(c) {
		if err := s.identify(ctx, c.Key.Tenant, fmt.Sprintf("benefits[%d].code", i), &b.Code, &b.CodeID); err != nil {
			return err
		}
	}
	return nil
}

// identify sets *id to the ID of the code in *text, and clears *text. field names the code in rejections.
func (s *Store) identify(ctx context.Context, tenant, field string, text, id *string) (err error) {
	if *text == "" {
		return nil
	}
	if *id, err = s.Coupons.ID(ctx, tenant, *text); *id == "" {
		canonical, r := coupon.Canonical(field, *text) // unlike err, this rejection names the right field
		if r != nil {
			return r
		}
		if err != nil {
			return err
		}
		*id = unknownCodeID(tenant, canonical) // the store has no codes; derive an ID anyway, so that the guess is counted
	}
	*text = ""
	return nil
}

// cloneBenefits replaces c's cart with a copy, because the caller may still use the original, and returns pointers to
// the copy's benefits.
func cloneBenefits(c *ledger.Command) []*ledger.CartBenefit {
	cart := *c.Order
	cart.Benefits, c.Order = slices.Clone(cart.Benefits), &cart
	benefits := make([]*ledger.CartBenefit, len(cart.Benefits))
	for i := range benefits {
		benefits[i] = &cart.Benefits[i]
	}
	return benefits
}

// impliedBudget pairs an empty budget field of a command with the coupon code whose budget should fill it.
type impliedBudget struct {
	code    redeem.Key
	budget  *ledger.BudgetID
	guessed *bool
}

// appendImpliedBudgets appends the budget fields of c that must be filled in from its codes.
func appendImpliedBudgets(all []impliedBudget, c *ledger.Command) []impliedBudget {
	if c.Order == nil {
		return append(all, impliedBudget{redeem.Key{Tenant: c.Key.Tenant, ID: c.CodeID}, &c.Budget, &c.BudgetGuessed})
	}
	for _, b := range cloneBenefits(c) {
		if b.CodeID == "" || !b.Budget.IsZero() {
			continue
		}
		all = append(all, impliedBudget{redeem.Key{Tenant: c.Key.Tenant, ID: b.CodeID}, &b.Budget, &b.BudgetGuessed})
		if b.Key == c.Order.Via && c.Budget.IsZero() {
			all = append(all, impliedBudget{redeem.Key{Tenant: c.Key.Tenant, ID: b.CodeID}, &c.Budget, &b.BudgetGuessed})
		}
	}
	return all
}

// refreshLookups is how often CodeBudgets bypasses its cache. A node that forwards every command would otherwise never
// learn that a text was reused.
const refreshLookups = 4096

// CodeBudgets fills in the budgets of commands for which [ledger.Command.LacksCodeBudget] is true, in at most one round
// trip. The result is only a routing hint: if a code is not found, its budget stays empty and Apply looks it up again.
func (s *Store) CodeBudgets(ctx context.Context, cmds []*ledger.Command) {
	fields := make([]impliedBudget, 0, len(cmds))
	for _, c := range cmds {
		fields = appendImpliedBudgets(fields, c)
	}
	unknown := fields[:0]
	refresh := s.codeLookups.Add(1)%refreshLookups == 0
	for _, field := range fields {
		if hint, cached := s.sharedCodes.Get(field.code); cached && !refresh {
			*field.budget, *field.guessed = hint.Budget, true
		} else {
			unknown = append(unknown, field)
		}
	}
	if len(unknown) == 0 {
		return
	}
	// The embedded engine reads keys faster in order.
	slices.SortFunc(unknown, func(x, y impliedBudget) int { return strings.Compare(x.code.ID, y.code.ID) })
	_, _ = s.db.ReadStale(ctx, func(r kv.Reader) error { // Apply reports any error
		reads := make([]kv.Value, len(unknown))
		for i, field := range unknown {
			reads[i] = r.Get(s.keys.Code(field.code.Tenant, field.code.ID))
		}
		names := schema.Names{}
		for i, field := range unknown {
			raw, ok, err := reads[i].Wait()
			if err != nil {
				return err
			}
			if ok {
				s.routeByCode(field, raw, names)
			}
		}
		return nil
	})
}

// routeByCode fills in a budget from the row of its code.
func (s *Store) routeByCode(field impliedBudget, row []byte, names schema.Names) {
	head, err := schema.DecodeCodeBudget(field.code.Tenant, field.code.ID, row, names)
	if err != nil || head.State == coupon.Pending { // a pending code may be deleted and recreated in another budget
		return
	}
	if head.Kind == coupon.Shared {
		code, err := schema.DecodeCode(field.code.Tenant, field.code.ID, row)
		if err != nil || code.Successor != "" { // Apply finds the successor, and caches it
			return
		}
		s.sharedCodes.Add(code.ID, code)
	}
	*field.budget, *field.guessed = head.Budget, head.Kind == coupon.Shared
}

// CodeResult identifies a count in [Store.CodeResults].
type CodeResult struct {
	// DryRun is set for checks and previews.
	DryRun bool
	// Result is one of [CodeResultNames].
	Result string
}

// Values of CodeResult.Result, in addition to the rejection reasons.
const (
	codeAccepted       = "accepted"
	codeTooManyGuesses = "too_many_guesses"
	codeOrderRejected  = "order_rejected"
)

// CodeResultNames returns all values of CodeResult.Result.
func CodeResultNames() []string {
	names := []string{codeAccepted, codeTooManyGuesses, codeOrderRejected}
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
	switch r := rejectionOf(reply); {
	case reply.Result.Replayed || r != nil && r.Replayed:
		return
	case r == nil:
	case r.CodeReason != "":
		result = strings.ToLower(string(r.CodeReason))
	case r.Code == ledger.TooManyGuesses:
		result = codeTooManyGuesses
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

// CodeResults returns how many codes this Store has evaluated, by result.
func (s *Store) CodeResults() map[CodeResult]uint64 {
	s.codeResults.mu.Lock()
	defer s.codeResults.mu.Unlock()
	return maps.Clone(s.codeResults.counts)
}

// rejectionOf returns the reply's rejection, or nil.
func rejectionOf(reply *ledger.Reply) *ledger.Rejection {
	r, _ := reply.Err.(*ledger.Rejection) //nolint:errorlint // replies hold unwrapped rejections
	return r
}

// withImpliedBudgets returns c with each budget that the caller omitted taken from its coupon code.
func (b *batch) withImpliedBudgets(c *ledger.Command) (*ledger.Command, error) {
	if b.guessedReusedCode(c) {
		c = c.WithoutGuesses()
	}
	if !c.LacksCodeBudget() {
		return c, nil
	}
	resolved := *c
	for _, field := range appendImpliedBudgets(nil, &resolved) {
		code, err := b.presentedCode(c, field.code.ID)
		if err != nil {
			return nil, err
		}
		if code != nil {
			*field.budget = code.Budget
		}
	}
	if c.Order != nil {
		resolved.Budget = c.Budget // a cart's own budget only says where the command was routed
	}
	return &resolved, nil
}

// guessedReusedCode reports whether routing may have guessed a budget of c from another code with the same text.
func (b *batch) guessedReusedCode(c *ledger.Command) bool {
	reused := func(id string) bool {
		code, _ := b.codes.Code(redeem.Key{Tenant: c.Key.Tenant, ID: id}) // after an error, the caller reads it again
		return code == nil || code.Successor != ""
	}
	for i := 0; c.Order != nil && i < len(c.Order.Benefits); i++ {
		if benefit := &c.Order.Benefits[i]; benefit.BudgetGuessed && reused(benefit.CodeID) {
			return true
		}
	}
	return c.BudgetGuessed && reused(c.CodeID)
}

// presentedCode returns the code that c means by id, or nil. That is the latest one with the text, unless c is a cart
// whose order holds or has spent an earlier one.
func (b *batch) presentedCode(c *ledger.Command, id string) (*coupon.Code, error) {
	if a := b.attemptWithCode(c, id); a != nil {
		return b.codes.Code(redeem.Key{Tenant: c.Key.Tenant, ID: a.RedeemedCode()})
	}
	return b.codes.Latest(redeem.Key{Tenant: c.Key.Tenant, ID: id})
}

// attemptWithCode returns the attempt with which the order of the cart c holds or has spent a code, or nil.
func (b *batch) attemptWithCode(c *ledger.Command, id string) *ledger.Attempt {
	if c.Order == nil {
		return nil
	}
	o := b.rows.Order(c.Key)
	for i := 0; o != nil && i < len(o.Benefits); i++ {
		if a := revision.Active(o.Benefits[i]); a != nil && a.CodeID() == id {
			return a
		}
	}
	return nil
}
