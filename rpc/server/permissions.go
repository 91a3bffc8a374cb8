package server

import (
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// The roles of the checks that depend on a request or a response. Package procedures has the roles of each call.
const (
	serviceRole   = access.Service
	proposerRole  = access.Proposer
	auditorRole   = access.Auditor
	checkoutRole  = access.Checkout
	gatewayRole   = access.Gateway
	marketingRole = access.Marketing
	supportRole   = access.Support
	financeRole   = access.Finance
	limiterRole   = access.Limiter

	operatorOnly = access.Roles(0) // empty, because operators are always permitted
	// jobRoles have only the calls that their work needs.
	jobRoles = checkoutRole | gatewayRole | limiterRole | marketingRole | supportRole | financeRole

	// codeReaders see the whole text of the codes that they may read.
	codeReaders = marketingRole
	// codeFinders may look up a code by its text, which is not throttled.
	codeFinders = proposerRole | marketingRole | supportRole
)

// PermittedRoles returns the roles that may call a procedure, and whether the call requires a token for all tenants.
// It returns no roles for an unknown procedure.
func PermittedRoles(procedure string) (roles access.Roles, allTenants bool) {
	row, known := procedures.Find(procedure)
	if !known {
		return 0, false
	}
	return row.Permitted(), row.AllTenants
}

// PermittedKeys reports whether an API key with the right role may call a procedure, and whether it also may if it is
// restricted to some budgets.
func PermittedKeys(procedure string) (keys, restricted bool) {
	permitted := procedures.Of(procedure).Keys
	return permitted != procedures.NoKey, permitted == procedures.AnyKey
}
