package reference

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

var rolePurposes = map[string]string{
	"service":  "Applications that process orders, charges, payments, tasks and sagas. They spend from budgets but cannot change them.",
	"operator": "Administrators of one tenant or of all tenants. They may make every call.",
	"auditor":  "Has read-only access to all data.",
	"monitor":  "Reads node status and metrics, but no tenant data.",
	"approver": "Approves or rejects other people's requests, and reads the data required to do so.",
	"proposer": "Requests repairs and budget changes, which always require another person's approval.",
	"region":   "The nodes of another region, which deliver transfers of shared budgets.",

	"checkout": "A shop's checkout: whole orders, payments, facts and claims. It cannot create value, list or export.",
	"marketing": "Manages campaigns, their codes and limits. It sees no orders, wallets, gift cards or subjects of exceptions, " +
		"and exports only codes.",
	"support": "Finds customers, and orders with their cases. It refunds, releases holds, grants credit and sets exceptions to limits. " +
		"It pauses, revokes and freezes only gift cards and wallets, and sees no whole codes.",
	"finance":  "Reads reports and exports, handles statements and cases, and proposes repairs. It sees no whole codes.",
	"resender": "A service that resends lost calls after a restore. It may mark the calls of its other roles as resent, and permits none of its own.",
	"gateway":  "A service that meters usage. It holds, settles and charges credits, and reads a wallet by its name. It cannot grant credits, list or export, and its totals lower only charges of the last seven days.",
	"limiter":  "An application that gives members or keys their own caps. It reads limits and sets their exceptions, and changes nothing else.",
}

func writeRoles(p *page) {
	p.paragraph("# Roles")
	p.paragraph("If a server has a tokens file, each call requires a token with one of the call's roles. `coffer token new` creates a token. " +
		"Several roles together permit what each of them does.")
	p.paragraph("The last column says which API keys may make a call; a restricted key must name its own budgets. " +
		"In `Execute` and `Preview`, checkout, gateway, marketing and support may send only the commands that they may send alone. " +
		"In `PriceCart`, approver and marketing must send `what_if`, and service and checkout may not.")
	p.table("Role", "Purpose")
	for _, name := range access.AllRoles().Names() {
		p.row(code(name), p.describe("the role "+name, rolePurposes[name]))
	}
	methodByPath, currentService := methods(), ""
	for _, path := range slices.Sorted(maps.Keys(methodByPath)) {
		if name := string(methodByPath[path].Parent().Name()); name != currentService {
			currentService = name
			p.paragraph("## " + currentService)
			p.table("Call", "Roles", "API keys")
		}
		roles, allTenants := server.PermittedRoles(path)
		if roles == 0 {
			p.fail(fmt.Errorf("%s has no permission", path))
		}
		text := strings.Join(roles.Names(), ", ")
		if allTenants {
			text += "; the token must be for all tenants"
		}
		keys := "unrestricted"
		if permitted, restricted := server.PermittedKeys(path); restricted {
			keys = "all"
		} else if !permitted || allTenants {
			keys = "none"
		}
		p.row(code(string(methodByPath[path].Name())), text, keys)
	}
}
