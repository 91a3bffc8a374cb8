package approval

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of a policy.
const (
	// MaxRules is the maximum number of rules in a policy.
	MaxRules = 64
	// MaxPeople is the maximum number of approvals that a rule may require.
	MaxPeople = 8
	// MaxValid and DefaultValid are the maximum and default validity period of a request.
	MaxValid     = 90 * 24 * time.Hour
	DefaultValid = 3 * 24 * time.Hour
)

// approverRoles lists the roles that may approve. A rule may allow only some of them.
var approverRoles = []string{"approver", "operator"}

// Policy selects the commands of a tenant that require approval. An empty policy requires none.
type Policy struct {
	Tenant string
	Rules  []Rule
	// Version increases with each change.
	Version uint64
}

// Rule specifies when an operation requires approval, and by whom.
type Rule struct {
	Op ledger.Op
	// Above is the largest amount, in minor units, that needs no approval. Currency, if set, restricts the rule to
	// that currency.
	Above    int64
	Currency string
	// People is the number of approvals required.
	People int
	// Valid is how long a request and its approvals remain valid.
	Valid time.Duration
	// Roles lists the roles that may approve. Empty means all approver roles.
	Roles []string
	// DailyCap is the most value that one person may create without approval within a day, over all budgets. A command
	// that creates more than Ceiling is rejected. Both apply only to FUND in one currency; 0 means none.
	DailyCap, Ceiling int64
}

// defaultRule applies if no other rule matches and the caller may only propose commands (Caller.Proposes).
var defaultRule = Rule{People: 1, Valid: DefaultValid}

// hasAmount reports whether a kind of command moves money.
func hasAmount(op ledger.Op) bool {
	switch op {
	case ledger.OpReshard, ledger.OpUpdate, ledger.OpClose, ledger.OpUnfreeze, ledger.OpNote, ledger.OpLimit, ledger.OpChannel:
		return false
	default:
		return true
	}
}

// Normalize returns the policy with defaults filled in.
func (p Policy) Normalize() Policy {
	p.Rules = slices.Clone(p.Rules)
	for i := range p.Rules {
		r := &p.Rules[i]
		if r.People == 0 {
			r.People = defaultRule.People
		}
		if r.Valid = r.Valid.Truncate(time.Millisecond); r.Valid == 0 {
			r.Valid = defaultRule.Valid
		}
		r.Roles = slices.Compact(slices.Sorted(slices.Values(r.Roles)))
	}
	return p
}

// Check validates the policy's rules.
func (p *Policy) Check() *ledger.Rejection {
	if len(p.Rules) > MaxRules {
		return invalid("rules", len(p.Rules), fmt.Sprint(MaxRules), "exceeds the maximum count")
	}
	for i := range p.Rules {
		if r := p.Rules[i].check(); r != nil {
			r.Field = fmt.Sprintf("rules[%d].%s", i, r.Field)
			return r
		}
	}
	return nil
}

func (r *Rule) check() *ledger.Rejection {
	switch {
	case !r.Op.Approvable():
		return invalid("operation", r.Op, "refunds, reclaims, and changes to a budget or its rules", "cannot require approval")
	case r.Above < 0:
		return invalid("above_minor", r.Above, "0 or more", "is negative")
	case r.Above > 0 && !hasAmount(r.Op):
		return invalid("above_minor", r.Above, "0", "applies only to operations that move money")
	case r.DailyCap < 0:
		return invalid("daily_cap_minor", r.DailyCap, "0 or more", "is negative")
	case r.Ceiling != 0 && r.Ceiling < r.Above:
		return invalid("ceiling_minor", r.Ceiling, fmt.Sprintf("0, or %d or more", r.Above), "is below the threshold")
	case r.capped() && (r.Op != ledger.OpFund || r.Currency == ""):
		return invalid("operation", r.Op, "FUND, with a currency", "cannot have a daily cap or a ceiling")
	case r.People < 1 || r.People > MaxPeople:
		return invalid("people", r.People, fmt.Sprintf("1 to %d", MaxPeople), "is out of range")
	case r.Valid < time.Minute || r.Valid > MaxValid:
		return invalid("valid", r.Valid, fmt.Sprintf("1m to %s", MaxValid), "is out of range")
	}
	for _, role := range r.Roles {
		if !slices.Contains(approverRoles, role) {
			return invalid("roles", fmt.Sprintf("%.40q", role), strings.Join(approverRoles, ", "), "may not approve")
		}
	}
	if r.Currency == "" {
		return nil
	}
	return ledger.CheckUnit("currency", r.Currency)
}

// appliesTo reports whether the rule requires approval for the request.
func (r *Rule) appliesTo(req *Request) bool {
	return req.Policy != nil ||
		r.governs(&req.Command) && (r.Currency == "" || r.Currency == req.Currency) && (req.Total > r.Above || !hasAmount(r.Op))
}

// governs reports whether the rule is for the command's operation.
func (r *Rule) governs(c *ledger.Command) bool {
	// 10 % become 90 % by an update of the campaign, or of a code's payload. A rule for either operation guards both ways.
	isUpdate := c.Op == ledger.OpUpdate || c.Op == ledger.OpLimit
	changesDiscount := isUpdate && c.Changes&ledger.ChangeDiscount != 0
	guardsDiscounts := r.Op == ledger.OpUpdate || r.Op == ledger.OpLimit

	lowersTotal := r.Op == ledger.OpRefund && c.Stage != 0 // a total asks for approval only if it refunds
	return r.Op == c.Op || r.Op == c.ApprovedAs() || lowersTotal || changesDiscount && guardsDiscounts
}

// GuardsDiscounts reports whether a change of a discount in a currency needs approval, whoever makes it.
func (p *Policy) GuardsDiscounts(currency string) bool {
	update := ledger.Command{Op: ledger.OpUpdate, Changes: ledger.ChangeDiscount}
	return p.Approvals(&Request{Command: update, Currency: currency}) > 0
}

// ruleFor returns the combination of all rules that apply to the request, or nil if it needs no approval.
func (p *Policy) ruleFor(req *Request) *Rule { return p.ruleForValue(req, Value{}) }

// ruleForValue is like ruleFor for a request that creates value.
func (p *Policy) ruleForValue(req *Request, v Value) (combined *Rule) {
	for i := range p.Rules {
		if r := &p.Rules[i]; r.appliesTo(req) || r.covers(req.Currency) && r.exceededBy(v) {
			combined = r.merge(combined)
		}
	}
	if combined == nil && req.Command.By.Proposes {
		return &defaultRule
	}
	return combined
}

// Approvals returns the number of approvals that the policy requires for a request.
func (p *Policy) Approvals(req *Request) int {
	if rule := p.ruleFor(req); rule != nil {
		return rule.People
	}
	return 0
}

// Strictest returns the combination of all rules, which governs changes to the policy. It returns nil for an empty
// policy.
func (p *Policy) Strictest() *Rule { return p.ruleFor(&Request{Policy: p}) }

// May reports whether a user with these roles may approve or reject under the rule.
func (r *Rule) May(roles []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(r.Approvers(), role) })
}

// Approvers returns the roles that may approve under the rule.
func (r *Rule) Approvers() []string {
	if len(r.Roles) == 0 {
		return approverRoles
	}
	return r.Roles
}

// merge returns a rule that is at least as strict as both rules. The argument may be nil. If one rule requires the role
// "approver" and the other the role "operator", the result requires "operator", which is more privileged.
func (r *Rule) merge(other *Rule) *Rule {
	if other == nil {
		return r
	}
	merged := *r
	merged.People, merged.Valid = max(r.People, other.People), min(r.Valid, other.Valid)
	if len(r.Roles) != 1 || slices.Equal(other.Roles, []string{"operator"}) {
		merged.Roles = other.Roles
	}
	return &merged
}

// canonical returns a canonical encoding of the rules.
func (p *Policy) canonical() string {
	var b strings.Builder
	for _, r := range p.Rules {
		fmt.Fprintf(&b, "%s above %d %s: %d of %q, %d ms\n", r.Op, r.Above, r.Currency, r.People, r.Roles, r.Valid.Milliseconds())
		if r.capped() {
			fmt.Fprintf(&b, "daily %d, ceiling %d\n", r.DailyCap, r.Ceiling)
		}
	}
	return b.String()
}

func invalid(field string, value any, limit, message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.InvalidArgument, Field: field, Value: fmt.Sprint(value), Limit: limit, Message: message}
}
