package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// RefusalKey identifies either one rejection of a customer's order, or the count of a budget's rejections for one
// reason.
type RefusalKey struct {
	// Budget is the budget that rejected the order. If the order gave only a coupon code and that code does not exist,
	// the budget is unknown and only Budget.Tenant is set.
	Budget ledger.BudgetID
	Reason ledger.Code
	// Cause adds detail to Reason. For LIMIT_REACHED it is the name of the limit. For CODE_REFUSED it says why the code
	// was refused, which some callers are not told.
	Cause string
	// Customer, Order and Benefit are empty if the key identifies a count.
	Customer, Order, Benefit string
}

// RefusalsOf returns the key prefix of a customer's rejections, in one generation of the call log.
func (s *Keys) RefusalsOf(g uint64, tenant, customer string) Key {
	return s.Table(TableCalls).Uint(g).Uint(callRefusals).Str(tenant).Str(customer)
}

// Refusal returns the key of a customer's rejection in one generation. The value is a [Calls] record.
func (s *Keys) Refusal(g uint64, k *RefusalKey, at time.Time) Key {
	return s.RefusalsOf(g, k.Budget.Tenant, k.Customer).Since(at).Str(k.Order).Str(k.Benefit).
		Str(k.Budget.Funder).Str(k.Budget.Key).Str(string(k.Reason)).Str(k.Cause)
}

// ReadRefusal parses a key built by Refusal.
func (s *Keys) ReadRefusal(key []byte) (k RefusalKey, err error) {
	r := s.Read(key, TableCalls)
	r.Uint() // generation
	r.expect(callRefusals)
	k.Budget.Tenant, k.Customer = r.Str(), r.Str()
	r.Uint() // time
	k.Order, k.Benefit, k.Budget.Funder, k.Budget.Key = r.Str(), r.Str(), r.Str(), r.Str()
	k.Reason, k.Cause = ledger.Code(r.Str()), r.Str()
	return k, r.End()
}

// RefusalCounts returns the key prefix of a budget's rejection counts. The counts belong to no generation of the call
// log, so they never expire.
func (s *Keys) RefusalCounts(b ledger.BudgetID) Key {
	return s.Table(TableCalls).Uint(CallGenerations).Budget(b)
}

// RefusalCount returns the key of a rejection count. The value is a [Calls] record.
func (s *Keys) RefusalCount(k *RefusalKey) Key {
	return s.RefusalCounts(k.Budget).Str(string(k.Reason)).Str(k.Cause)
}

// ReadRefusalCount parses a key built by RefusalCount.
func (s *Keys) ReadRefusalCount(key []byte) (k RefusalKey, err error) {
	r := s.Read(key, TableCalls)
	r.expect(CallGenerations)
	k.Budget, k.Reason, k.Cause = r.Budget(), ledger.Code(r.Str()), r.Str()
	return k, r.End()
}
