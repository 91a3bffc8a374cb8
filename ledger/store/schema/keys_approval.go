package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableApproval holds the table [Approvals] and:
//
//	v, tenant, 2                             policy
//	v, tenant, 4, op, funder, key, person    amounts that a user recently moved into or out of a budget
//	v, tenant, 4, op, currency, "", person   value that a user created in the last day (format 4)
const TableApproval = "v"

// Sub-tables of TableApproval.
const (
	ApprovalRows    = 0
	approvalByState = 1
	approvalPolicy  = 2
	approvalByOrder = 3
	// ApprovalRecents holds the amounts that each user recently moved.
	ApprovalRecents = 4
)

// Approvals is the table of approval requests.
var Approvals = &Table[approval.Request]{
	Name: "request", Layout: layout[approval.Request](TableApproval, requestTenant, ApprovalRows, requestID),
	Identify: func(r *approval.Request) (string, string) { return r.Tenant, r.ID },
	Encode:   EncodeApproval,
	decode: func(_ *Keys, r *approval.Request, row kv.KeyValue) (*approval.Request, error) {
		return DecodeApproval(r.Tenant, r.ID, row.Value)
	},
}

// Indexes of approval requests.
var (
	approvalsByState = Approvals.index(Index[approval.Request]{
		Name: "state index", Layout: layout[approval.Request](TableApproval, requestTenant, approvalByState, requestState, requestExpires, requestID),
	})
	approvalsByOrder = Approvals.index(Index[approval.Request]{
		Name: "order index", Layout: layout[approval.Request](TableApproval, requestTenant, approvalByOrder, requestOrder, requestID),
		When: func(r *approval.Request) bool { return r.Command.Key.Order != "" },
	})
	// approvalsDue indexes the open requests by expiry. An entry may be missing: when a request expires, its entry is
	// removed but its stored state remains open.
	approvalsDue = Approvals.index(Index[approval.Request]{
		Name: dueIndex, AllowMissing: true, AllowStale: true,
		Layout: lane[approval.Request](LaneApproval, requestTenant, "", requestExpires, requestID),
		When:   func(r *approval.Request) bool { return r.State == approval.Open },
	})
)

func requestTenant(r *approval.Request) *string     { return &r.Tenant }
func requestID(r *approval.Request) *string         { return &r.ID }
func requestOrder(r *approval.Request) *string      { return &r.Command.Key.Order }
func requestExpires(r *approval.Request) *time.Time { return &r.Expires }
func requestState(r *approval.Request) uint64       { return uint64(r.State) }

func (s *Keys) approvals(tenant string, sub uint64) Key {
	return s.Table(TableApproval).Str(tenant).Uint(sub)
}

// ApprovalPolicy returns the key of a tenant's policy.
func (s *Keys) ApprovalPolicy(tenant string) Key { return s.approvals(tenant, approvalPolicy) }

// Approvals returns the key prefix of a tenant's requests.
func (s *Keys) Approvals(tenant string) Key { return Approvals.Prefix(s, tenant) }

// Approval returns the key of a request.
func (s *Keys) Approval(tenant, id string) Key { return s.Approvals(tenant).Str(id) }

// ApprovalsIn returns the key prefix of the requests in a state, sorted by expiry time.
func (s *Keys) ApprovalsIn(tenant string, st approval.State) Key {
	return approvalsByState.Prefix(s, tenant, uint64(st))
}

// ApprovalsOf returns the key prefix of the requests for an order.
func (s *Keys) ApprovalsOf(tenant, order string) Key {
	return approvalsByOrder.Prefix(s, tenant, order)
}

// ApprovalDue returns the key of an open request in the due index.
func (s *Keys) ApprovalDue(r *approval.Request) Key { return approvalsDue.Key(s, r) }

// OpenApprovals returns a range of the requests whose stored state is open. The expired flag selects either those that
// have expired by now or those that have not.
func (s *Keys) OpenApprovals(tenant string, now time.Time, expired bool) kv.Range {
	prefix := s.ApprovalsIn(tenant, approval.Open)
	all, boundary := prefix.All(), prefix.Uint(keyMillis(now)+1)
	if expired {
		return kv.Range{Begin: all.Begin, End: boundary}
	}
	return kv.Range{Begin: boundary, End: all.End}
}

// Recent returns the key of the amounts that a user recently moved with op on a budget.
func (s *Keys) Recent(op ledger.Op, b ledger.BudgetID, person string) Key {
	return s.approvals(b.Tenant, ApprovalRecents).Uint(uint64(op)).Str(b.Funder).Str(b.Key).Str(person)
}

// ReadApproval parses any key of the approval table. It returns the key's tenant, request ID and sub-table. The ID is
// empty for policy and Recent rows, which belong to no request.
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
		r.Str() // order
	case ApprovalRecents:
		r.Uint()                            // op
		_, _, _ = r.Str(), r.Str(), r.Str() // funder, budget key, user
		return tenant, "", sub, r.End()
	}
	id = r.Str()
	return tenant, id, sub, r.End()
}
