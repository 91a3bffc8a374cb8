package access

import (
	"fmt"
	"slices"
	"strings"
)

// Roles is a set of roles. The zero value is the empty set.
type Roles uint16

// Roles. The permissions table in package rpc/server defines what each may call.
const (
	// Service is for applications that process orders.
	Service Roles = 1 << iota
	// Operator administers one tenant or all tenants and may call everything.
	Operator
	// Auditor has read-only access to all data.
	Auditor
	// Monitor sees node status but no tenant data.
	Monitor
	// Approver approves other people's requests and reads the data needed to do so.
	Approver
	// Proposer requests case repairs and budget changes, which always require another person's approval.
	Proposer
	// Region is for the nodes of another region, which deliver transfers of shared budgets.
	Region
	// Checkout is for a shop's checkout: whole orders, payments, facts and claims.
	Checkout
	// Marketing manages campaigns with their codes and limits, and sees no orders or wallets.
	Marketing
	// Support finds customers and orders, refunds, releases holds, stops gift cards and grants goodwill credit. It sees
	// no whole codes.
	Support
	// Finance reads reports and exports, handles statements and cases, and proposes repairs. It sees no whole codes.
	Finance
	// Limiter reads limits and sets their exceptions, such as the cap of a team's member. It changes nothing else.
	Limiter
	// Resender may mark calls as resent, so that a restored store accepts them while it waits. It permits no call itself.
	Resender
	// Gateway is for a service that meters usage: it holds, settles and charges credits, and cannot grant any.
	Gateway
)

// AllRoles returns the set of all roles.
func AllRoles() Roles { return 1<<len(roleNames) - 1 }

// roleNames are the roles' names in the order of their bits.
var roleNames = []string{
	"service", "operator", "auditor", "monitor", "approver", "proposer", "region",
	"checkout", "marketing", "support", "finance", "limiter", "resender", "gateway",
}

// ParseRole parses a role name. The error lists the valid names.
func ParseRole(name string) (Roles, error) {
	i := slices.Index(roleNames, name)
	if i < 0 {
		return 0, fmt.Errorf("role is %s (allowed: %s)", redacted(name), strings.Join(roleNames, ", "))
	}
	return 1 << i, nil
}

// Names lists the roles of the set.
func (r Roles) Names() []string {
	var out []string
	for i, name := range roleNames {
		if r&(1<<i) != 0 {
			out = append(out, name)
		}
	}
	return out
}

// String returns the role names, separated by commas.
func (r Roles) String() string { return strings.Join(r.Names(), ", ") }
