package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableCalls logs duplicate and rejected calls in a ring of generations. The oldest generation is cleared
// when a new one begins:
//
//	J                                                                        current generation and its size
//	J, generation, 0, tenant, order, benefit, attempt, op, id, reason        duplicate or rejected calls
//	J, generation, 1, tenant, id, order, benefit                             index from a call's payment, refund or operation ID to its order
//	J, generation, 2, tenant, customer, time, order, benefit, funder, key, reason, cause    refused orders (format 3)
//	J, 8, budget, reason, cause                                              number of refused orders (format 3)
const TableCalls = "J"

// CallGenerations is the number of generations in the call log. They are numbered from 0.
const CallGenerations = 8

// Sub-tables of a generation.
const (
	callRows     = 0
	callIDs      = 1
	callRefusals = 2
)

// CallRing returns the key of the [CallRing] row.
func (s *Keys) CallRing() Key { return s.Table(TableCalls) }

// CallGeneration returns the range of a generation's rows.
func (s *Keys) CallGeneration(g uint64) kv.Range { return s.Table(TableCalls).Uint(g).All() }

// CallsOf returns the key prefix of the calls for an order, in one generation.
func (s *Keys) CallsOf(g uint64, tenant, order string) Key {
	return s.Table(TableCalls).Uint(g).Uint(callRows).Str(tenant).Str(order)
}

// Call returns the key of a [Calls] record in one generation.
func (s *Keys) Call(g uint64, k *CallKey) Key {
	return s.CallsOf(g, k.Tenant, k.Order).Str(k.Benefit).Uint(uint64(k.Attempt)).Uint(uint64(k.Op)).Str(k.ID).Str(string(k.Reason))
}

// ReadCall parses a key built by Call.
func (s *Keys) ReadCall(key []byte) (k CallKey, err error) {
	r := s.Read(key, TableCalls)
	r.Uint() // generation
	r.Uint() // sub-table
	k.OrderKey = ledger.OrderKey{Tenant: r.Str(), Order: r.Str(), Benefit: r.Str()}
	k.Attempt, k.Op = uint32(r.Uint()), ledger.Op(r.Uint())
	k.ID, k.Reason = r.Str(), ledger.Code(r.Str())
	return k, r.End()
}

// CallsWithID returns the key prefix of the orders associated with an ID, in one generation.
func (s *Keys) CallsWithID(g uint64, tenant, id string) Key {
	return s.Table(TableCalls).Uint(g).Uint(callIDs).Str(tenant).Str(id)
}

// ReadCallWithID returns the reservation in a key under CallsWithID.
func (s *Keys) ReadCallWithID(key []byte) (k ledger.OrderKey, err error) {
	r := s.Read(key, TableCalls)
	r.Uint() // generation
	r.Uint() // sub-table
	k.Tenant = r.Str()
	r.Str() // ID
	k.Order, k.Benefit = r.Str(), r.Str()
	return k, r.End()
}
