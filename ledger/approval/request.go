package approval

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// Bounds of a request.
const (
	// MaxProposers is the maximum number of users who may create or change one request.
	MaxProposers = 32
	// MaxStory is the maximum number of lines in a request's history (Request.Story). Older lines are dropped.
	MaxStory = 64
	// MaxReason bounds the reason of an approval or a rejection, in bytes.
	MaxReason = 200
)

// PolicyID is the ID of the approval request for a policy change.
const PolicyID = "policy"

// What a waiver does. One of these is stored as the Change of its request.
const (
	WriteOff        = "write off the rest"
	AcceptShortfall = "accept the shortfall"
)

// State is the state of a request.
type State uint8

// States. Their numbers are stored, except that Approved and Expired are derived from the votes and the time.
const (
	Open State = iota + 1
	Rejected
	Done
	Approved // has enough approvals but has not taken effect yet
	Expired
)

var stateNames = [...]string{"", "OPEN", "REJECTED", "DONE", "APPROVED", "EXPIRED"}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Request is an action that requires approval, together with its votes.
type Request struct {
	Tenant, ID string
	// Command is the latest version of the requested command. For a policy change, Policy is the new policy and only
	// Command.By is set. For an administrative operation, Change is the encoded new value of the object, such as a
	// limit, or nil if the object is to be removed.
	Command ledger.Command
	Policy  *Policy
	Change  []byte
	// Subject is the version of the object that the request affects.
	Subject uint64
	// Budget is the budget whose ledger gets notes about the request. It is zero for a policy change.
	Budget ledger.BudgetID
	// Amount is the amount moved, in minor units of Currency. Total is the cumulative amount compared with the rule,
	// which includes the benefit's earlier refunds or reclaims.
	Amount, Total int64
	Currency      string
	// Rule is the rule that requires the approval.
	Rule Rule
	// Digest is a hash of everything that approvers agree to. Version increases whenever Digest changes.
	Digest  [sha256.Size]byte
	Version uint64
	// Proposers lists the users who created or changed the request. They may not approve it.
	Proposers []string
	State     State
	Expires   time.Time
	// Story is the request's history, oldest first.
	Story []Line
}

// Act is an action on a request.
type Act uint8

// Actions in a request's history: submitted, changed, approved, rejected and executed. Their numbers are stored.
const (
	ActSubmitted Act = iota + 1
	ActChanged
	ActApproved
	ActRejected
	ActExecuted // the request took effect
)

// Proposes reports whether the action begins a version of its request.
func (a Act) Proposes() bool { return a == ActSubmitted || a == ActChanged }

// Line is an entry in a request's history.
type Line struct {
	At     time.Time
	Act    Act
	Person string // empty if unknown or automatic
	Amount int64  // the request's amount at that time
	Text   string // the reason
}

// NewAdministrative returns the approval request for an administrative operation (see [ledger.Op.Administrative]) on
// the object with the given ID. subject is the object's version.
func NewAdministrative(op ledger.Op, tenant, order, id string, by ledger.Caller, subject uint64, change []byte) *Request {
	r := &Request{Tenant: tenant, Subject: subject, Change: change, Command: ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: tenant, Order: order}, ID: id, By: by}}
	r.ID = IDOf(&r.Command)
	return r
}

// IDOf returns the ID of a command's approval request. It depends only on the command's key, so a different amount
// maps to the same request.
func IDOf(c *ledger.Command) string {
	sum := sha256.Sum256(appendKey(nil, c))
	return hex.EncodeToString(sum[:8])
}

func appendKey(b []byte, c *ledger.Command) []byte {
	if c.Op == ledger.OpCreate {
		return appendStrings(b, "create", c.Budget.String())
	}
	if c.Op.OnBudget() {
		return appendStrings(b, "budget", c.ID)
	}
	if c.RepairsOrder() { // approvers agree to the repair of the order as it is
		b = appendStrings(b, "repair", strconv.FormatUint(c.Order.Repair.Version, 10))
	}
	return appendStrings(b, c.Op.String(), c.Key.Order, c.Key.Benefit, strconv.Itoa(int(max(c.Attempt, 1))), c.ID)
}

func appendStrings(b []byte, texts ...string) []byte {
	for _, s := range texts {
		b = fmt.Appendf(b, "%d:%s", len(s), s)
	}
	return b
}

// digest returns the fingerprint that approvals cover. It is stored, so its encoding must never change.
func (r *Request) digest() [sha256.Size]byte {
	b := appendKey(nil, &r.Command)
	b = appendStrings(b, string(r.Command.Canonical()))
	if r.Policy != nil {
		b = appendStrings(b, r.Policy.canonical())
	}
	if r.Command.Op.Administrative() {
		b = appendStrings(b, string(r.Change))
	}
	return sha256.Sum256(fmt.Appendf(b, "%d %d %q", r.Subject, r.Rule.People, r.Rule.Roles))
}

// Status returns the request's state at the given time.
func (r *Request) Status(now time.Time) State {
	switch {
	case r.State != Open:
		return r.State
	case !r.Expires.After(now):
		return Expired
	case len(r.Approvers()) >= r.Needs():
		return Approved
	}
	return Open
}

// Needs returns the number of approvals required.
func (r *Request) Needs() int {
	if r.Command.By.Person == "" {
		return r.Rule.People + 1 // one more, because the unknown sender could be one of the approvers
	}
	return r.Rule.People
}

// Approvers returns the users who have approved the current version.
func (r *Request) Approvers() (people []string) {
	for _, l := range slices.Backward(r.Story) {
		switch l.Act {
		case ActSubmitted, ActChanged:
			slices.Reverse(people)
			return people
		case ActApproved:
			people = append(people, l.Person)
		}
	}
	return nil
}

// Reason returns the reason with which the current version was proposed, or "".
func (r *Request) Reason() string {
	for _, l := range slices.Backward(r.Story) {
		if l.Act.Proposes() {
			return l.Text
		}
	}
	return ""
}

// Cases returns the review case that shows an open request to operators. It returns nil if the request's stored state
// is not Open.
func (r *Request) Cases() []casefile.Case {
	if r == nil || r.State != Open {
		return nil
	}
	proposers, action := strings.Join(r.Proposers, ", "), r.Command.Op.String()
	if proposers == "" {
		proposers = "somebody"
	}
	switch {
	case r.Policy != nil:
		action = "a change of the approval policy"
	case r.Command.Op.Administrative():
		action += " " + r.Command.ID
	}
	return []casefile.Case{{
		Tenant: r.Tenant, Kind: casefile.ApprovalAsked, Subject: r.ID, Order: r.Command.Key.Order, Budget: r.Budget, Amount: r.Amount, Currency: r.Currency,
		Evidence: ledger.Truncate(fmt.Sprintf("%s requested %s (approvals required: %d)", proposers, action, r.Needs()), casefile.MaxText),
	}}
}

// appendHistory adds a line to the history. It modifies r, so r must be a copy of the stored request.
func (r *Request) appendHistory(now time.Time, act Act, person, text string) {
	r.Story = append(slices.Clone(r.Story), Line{At: now, Act: act, Person: person, Amount: r.Amount, Text: ledger.Truncate(text, MaxReason)})
	r.Story = r.Story[max(0, len(r.Story)-MaxStory):]
}

// Check returns an error if the stored request violates an invariant.
func (r *Request) Check() error {
	switch {
	case r.Policy == nil && r.ID != IDOf(&r.Command), r.Policy != nil && r.ID != PolicyID:
		return fmt.Errorf("its id does not match its command")
	case r.Digest != r.digest():
		return fmt.Errorf("its content does not match the digest shown to approvers")
	case slices.ContainsFunc(r.Approvers(), func(p string) bool { return slices.Contains(r.Proposers, p) }):
		return fmt.Errorf("one of %s has approved their own request", strings.Join(r.Proposers, ", "))
	}
	return nil
}

// IsWaiting reports whether the request is open, and has not expired at now.
func (r *Request) IsWaiting(now time.Time) bool { return r.State == Open && r.Expires.After(now) }
