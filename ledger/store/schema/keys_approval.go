package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// TableApproval holds approval requests and policies:
//
//	v, tenant, 0, request                    request
//	v, tenant, 1, state, expires, request    requests by stored state
//	v, tenant, 2                             policy
//	v, tenant, 3, order, request             requests for an order
//	v, tenant, 4, op, funder, key, person    amounts that a user recently moved into or out of a budget
const TableApproval = "v"

// Sub-tables of v.
const (
	ApprovalRows    = 0
	approvalByState = 1
	approvalPolicy  = 2
	approvalByOrder = 3
	ApprovalRecents = 4
)

func (s *Keys) approvals(tenant string, sub uint64) Key {
	return s.Table(TableApproval).Str(tenant).Uint(sub)
}

// ApprovalPolicy returns the key of a tenant's policy.
func (s *Keys) ApprovalPolicy(tenant string) Key { return s.approvals(tenant, approvalPolicy) }

// Approvals returns the key prefix of a tenant's requests.
func (s *Keys) Approvals(tenant string) Key { return s.approvals(tenant, ApprovalRows) }

// Approval returns the key of a request.
func (s *Keys) Approval(tenant, id string) Key { return s.Approvals(tenant).Str(id) }

// ApprovalsIn returns the key prefix of the requests in a state, sorted by expiry time.
func (s *Keys) ApprovalsIn(tenant string, st approval.State) Key {
	return s.approvals(tenant, approvalByState).Uint(uint64(st))
}

// ApprovalsOf returns the key prefix of the requests for an order.
func (s *Keys) ApprovalsOf(tenant, order string) Key {
	return s.approvals(tenant, approvalByOrder).Str(order)
}

// ApprovalPlaces returns a request's index keys.
func (s *Keys) ApprovalPlaces(r *approval.Request) []Key {
	keys := []Key{s.ApprovalsIn(r.Tenant, r.State).Uint(ms(r.Expires)).Str(r.ID)}
	if order := r.Command.Key.Order; order != "" {
		keys = append(keys, s.ApprovalsOf(r.Tenant, order).Str(r.ID))
	}
	return keys
}

// ApprovalDue returns the key of an open request in the due index.
func (s *Keys) ApprovalDue(r *approval.Request) Key {
	return s.LanePlace(LaneAsked, work.Place{Tenant: r.Tenant}).Uint(ms(r.Expires)).Str(r.ID)
}

// ReadApprovalDue returns the request ID in a key built by ApprovalDue.
func (s *Keys) ReadApprovalDue(k []byte) (id string, err error) {
	_, _, r := s.ReadDue(LaneAsked, k)
	return r.Str(), r.End()
}

// OpenApprovals returns the range of open requests that expire after now or, if expired is set, at or before now.
func (s *Keys) OpenApprovals(tenant string, now time.Time, expired bool) kv.Range {
	open := s.ApprovalsIn(tenant, approval.Open)
	all, at := open.All(), open.Uint(ms(now)+1)
	if expired {
		return kv.Range{Begin: all.Begin, End: at}
	}
	return kv.Range{Begin: at, End: all.End}
}

// Recent returns the key of the amounts that a user recently moved with op on a budget.
func (s *Keys) Recent(op ledger.Op, b ledger.BudgetID, person string) Key {
	return s.approvals(b.Tenant, ApprovalRecents).Uint(uint64(op)).Str(b.Funder).Str(b.Key).Str(person)
}

// ReadApproval parses any key of the approval table. id is empty for policy and Recent rows, and sub is ApprovalRows
// for a request's own row.
func (s *Keys) ReadApproval(k []byte) (tenant, id string, sub uint64, err error) {
	r := s.Read(k, TableApproval)
	tenant, sub = r.Str(), r.Uint()
	switch sub {
	case approvalPolicy:
		return tenant, "", sub, r.End()
	case approvalByState:
		r.Uint() // state
		r.Uint() // expires
	case approvalByOrder:
		r.Str()
	case ApprovalRecents:
		r.Uint() // op
		_, _, _ = r.Str(), r.Str(), r.Str()
		return tenant, "", sub, r.End()
	}
	id = r.Str()
	return tenant, id, sub, r.End()
}
