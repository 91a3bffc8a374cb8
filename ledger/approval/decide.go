package approval

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// Admit decides whether the requested action may take effect now, and returns a rejection if not.
//
// The incoming request describes the action, its sender and the version of the object that it affects. cur is the
// stored request with the same ID, or nil. If Admit returns a request, the caller must store it in place of cur.
// Repeating a pending request changes nothing.
func Admit(now time.Time, p *Policy, cur *Request, incoming Request) (next *Request, rejection *ledger.Rejection) {
	return AdmitValue(now, p, cur, incoming, Value{})
}

// AdmitValue is like [Admit] for a command that may create value.
func AdmitValue(now time.Time, p *Policy, cur *Request, incoming Request, v Value) (*Request, *ledger.Rejection) {
	if r := p.checkCeiling(v, incoming.Currency); r != nil {
		return nil, r
	}
	rule := p.ruleForValue(&incoming, v)

	changesCurrent := cur != nil && (rule != nil || cur.IsWaiting(now))
	if changesCurrent && cur.isForeignTo(&incoming.Command) {
		return nil, keyTaken(incoming.Command.ID)
	}

	if rule == nil {
		if cur == nil || cur.State != Open {
			return nil, nil
		}
		// A user who needs no approval has run the command directly, which completes the open request.
		return cur.markDone(now, incoming.Command.By.Person), nil
	}
	if cur != nil {
		if next, r := cur.checkOverwrite(now, &incoming); r != nil {
			return next, r
		}
	}

	incoming.Rule = *rule
	incoming.Rule.DailyCap, incoming.Rule.Ceiling = 0, 0 // a request stores only who must approve
	incoming.Amount, incoming.Total = max(incoming.Amount, v.Created), max(incoming.Total, v.InBudget)
	incoming.Digest = incoming.digest()
	if cur != nil && cur.Digest == incoming.Digest {
		switch cur.Status(now) {
		case Approved:
			return cur.markDone(now, ""), nil
		case Open:
			return nil, cur.approvalRequired()
		case Rejected:
			if cur.Expires.After(now) && !cur.isAskedAnew(incoming.Command.By.Person) {
				return nil, cur.approvalRejected()
			}
		}
	}
	return incoming.submit(now, cur)
}

// isAskedAnew reports whether a sender who repeats the rejected request r asks again, rather than retries. That is a person
// who has not proposed it, and who could not have chosen another key.
func (r *Request) isAskedAnew(sender string) bool {
	isPerson := sender != "" && !strings.Contains(sender, "/") // an API key acts as PERSON/KEY
	return isPerson && !slices.Contains(r.Proposers, sender) && r.hasDerivedKey()
}

// hasDerivedKey reports whether Coffer has chosen the key of the request, as for a repair, a write-off or an import's row.
func (r *Request) hasDerivedKey() bool {
	c := &r.Command
	return r.Policy != nil || c.Op.Administrative() || casefile.IsRepair(c) || ledger.IsOpeningKey(c.ID)
}

// isForeignTo reports whether somebody else has used the key of c for another budget. A tenant's brands share its keys.
func (r *Request) isForeignTo(c *ledger.Command) bool {
	sameKeySpace := c.Op.OnBudget() && r.Command.Op.OnBudget()
	return sameKeySpace && c.Budget != r.Command.Budget && c.By.Person != "" && !slices.Contains(r.Proposers, c.By.Person)
}

// keyTaken says nothing of the request, which the caller may not be allowed to read.
func keyTaken(key string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: "idempotency_key", Value: ledger.Excerpt(key), Fields: []string{"budget"},
		Message: "was first used for another budget", Instead: "send the command with another key",
	}
}

// submit opens r as a new request, or as a new version of cur.
func (r *Request) submit(now time.Time, cur *Request) (*Request, *ledger.Rejection) {
	r.State, r.Version, r.Expires = Open, 1, now.Add(r.Rule.Valid)
	act, person := ActSubmitted, r.Command.By.Person
	if cur != nil {
		r.Version, r.Story = cur.Version+1, cur.Story
		if cur.IsWaiting(now) {
			act, r.Proposers = ActChanged, slices.Clone(cur.Proposers)
		}
	}
	if person != "" && !slices.Contains(r.Proposers, person) {
		if len(r.Proposers) == MaxProposers {
			return nil, &ledger.Rejection{
				Code: ledger.ApprovalIllegalState, Field: "approval_id", Value: r.ID, Limit: fmt.Sprintf("%d people", MaxProposers), State: Open.String(),
				Message: "has the maximum number of proposers", Approval: r.ID, Instead: "send the command with a different id",
			}
		}
		r.Proposers = append(r.Proposers, person)
	}
	r.appendHistory(now, act, person, "")
	return r, r.approvalRequired()
}

// markDone returns a copy of the request in state DONE. If a user who needs no approval ran the command directly,
// person names that user; otherwise it is empty.
func (r *Request) markDone(now time.Time, person string) *Request {
	next := *r
	next.State = Done
	next.appendHistory(now, ActExecuted, person, "")
	return &next
}

// Voided is the reason that is recorded when a request ends because Resolve voided its command.
const Voided = "the command was voided, and can never take effect"

// TerminalReason returns the reason why a command with this rejection can never take effect, or "" if it still can.
func TerminalReason(r *ledger.Rejection) string {
	switch {
	case r.Code == ledger.Voided:
		return Voided
	case r.Code == ledger.BudgetChanged:
		return outdated
	case r.Code == ledger.Gone:
		return "the order is archived"
	case r.Code == ledger.BudgetIllegalState && r.State == ledger.BudgetClosed.String():
		return "the budget is closed"
	case r.Code == ledger.IllegalState && (r.State == ledger.StateCommitted.String() || r.State == ledger.StatePartlyReversed.String()):
		return "the benefit is already spent"
	}
	return ""
}

// End returns a copy of the request, closed automatically because its command can never take effect. It is stored as
// rejected, with no user.
func (r *Request) End(now time.Time, reason string) *Request {
	next := *r
	next.State, next.Expires = Rejected, now
	next.appendHistory(now, ActRejected, "", reason)
	return &next
}

// approvalRequired returns the rejection for a request that still needs approvals.
func (r *Request) approvalRequired() *ledger.Rejection {
	people := "another person"
	if missing := r.Needs() - len(r.Approvers()); missing > 1 {
		people = fmt.Sprintf("%d other people", missing)
	}
	return &ledger.Rejection{
		Code: ledger.ApprovalRequired, Approval: r.ID,
		Message: fmt.Sprintf("request %s is pending until %s and requires the approval of %s", r.ID, r.Expires.UTC().Format(time.RFC3339), people),
		Instead: fmt.Sprintf("have %s approve it (coffer approval get %s); it then takes effect immediately", people, r.ID),
	}
}

// approvalRejected returns the rejection for a command whose request was rejected.
func (r *Request) approvalRejected() *ledger.Rejection {
	last := r.Story[len(r.Story)-1]
	rejection := &ledger.Rejection{
		Code: ledger.ApprovalRejected, Approval: r.ID, State: Rejected.String(),
		Message: fmt.Sprintf("request %s was rejected by %s: %s", r.ID, last.Person, last.Text),
	}

	if len(r.Proposers) > 0 {
		person, _, _ := strings.Cut(r.Proposers[len(r.Proposers)-1], "/")
		const advice = "to ask again, have %s withdraw the request (coffer approval reject %s --seen %d --reason TEXT), and then repeat this"
		rejection.Instead = fmt.Sprintf(advice, person, r.ID, r.Version)
	}
	return rejection
}

// Moved returns the rejection for a request whose subject, such as a reservation or budget, has changed since the
// request was submitted. Such a change voids the request's approvals.
func Moved(r *Request) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.ApprovalChanged, Approval: r.ID, Message: fmt.Sprintf("the subject of request %s has changed since it was submitted, so all approvals are void", r.ID),
	}
}

// Vote is a user's approval or rejection of a request.
type Vote struct {
	Person string
	Roles  []string
	// Version is the version of the request that the user reviewed.
	Version uint64
	Rejects bool
	Reason  string
	// Aliases covers the voter, and the request's proposers and approvers. The store sets it.
	Aliases Aliases
}

// Vote returns the request with the vote applied. It returns no request and no rejection if nothing changes, because
// the vote is a duplicate or the request already has enough approvals.
func (r *Request) Vote(now time.Time, v *Vote) (next *Request, rejection *ledger.Rejection) {
	// An API key proposes as PERSON/KEY.
	isVoter := func(proposer string) bool { return proposer == v.Person || strings.HasPrefix(proposer, v.Person+"/") }

	// People can choose some of their aliases, so an alias bars an approval but gives no right to withdraw a request.
	withdraws := v.Rejects && slices.ContainsFunc(r.Proposers, isVoter)
	isProposer := v.Aliases.among(v.Person, r.Proposers)
	countedTwice := v.Aliases.countedTwice(r)
	status := r.Status(now)
	liftsRejection := withdraws && status == Rejected && v.Version == r.Version && r.Expires.After(now)

	switch {
	case v.Person == "":
		return nil, AnonymousCaller()
	case liftsRejection:
	case status == Done && !v.Rejects:
		return nil, nil
	case status == Rejected && v.Rejects && v.Version == r.Version:
		return nil, nil
	case !r.IsWaiting(now):
		return nil, &ledger.Rejection{Code: ledger.ApprovalIllegalState, State: status.String(), Approval: r.ID, Message: fmt.Sprintf("request %s is %s", r.ID, r.describeEnd(status))}
	case v.Version != r.Version:
		return nil, &ledger.Rejection{
			Code: ledger.ApprovalChanged, Field: "version", Value: fmt.Sprint(v.Version), Limit: fmt.Sprint(r.Version), Approval: r.ID,
			Message: fmt.Sprintf("is out of date: request %s has changed", r.ID),
		}
	case isProposer && !v.Rejects:
		rej := denied(v, "a person other than "+strings.Join(r.Proposers, ", "), "submitted or changed this request and cannot approve it")
		rej.Instead = "ask someone else to approve it"
		return nil, rej
	case !withdraws && !r.Rule.May(v.Roles):
		return nil, denied(v, "a token with role "+strings.Join(r.Rule.Approvers(), " or "), "has none of the roles that the policy requires")
	case !v.Rejects && countedTwice != "":
		return nil, &ledger.Rejection{
			Code: ledger.ApprovalIllegalState, State: status.String(), Approval: r.ID,
			Message: fmt.Sprintf("request %s counts %s as two people", r.ID, countedTwice),
			Instead: "have its proposer reject it and submit it again",
		}
	case !v.Rejects && (status == Approved || v.Aliases.among(v.Person, r.Approvers())):
		return nil, nil
	}
	voted := *r
	act := ActApproved
	if v.Rejects {
		act, voted.State = ActRejected, Rejected
	}
	if withdraws {
		voted.Expires = now // expire a request that its proposer withdraws, so that it can be resubmitted immediately
	}
	voted.appendHistory(now, act, v.Person, v.Reason)
	return &voted, nil
}

// describeEnd describes when and by whom the request was ended.
func (r *Request) describeEnd(s State) string {
	if s == Expired {
		return "EXPIRED since " + r.Expires.UTC().Format(time.RFC3339)
	}
	last := r.Story[len(r.Story)-1]
	if s == Rejected && last.Person == "" {
		return fmt.Sprintf("%s since %s: %s", s, last.At.UTC().Format(time.RFC3339), last.Text)
	}
	by := cmp.Or(last.Person, strings.Join(r.Approvers(), ", "))
	return fmt.Sprintf("%s since %s, by %s", s, last.At.UTC().Format(time.RFC3339), by)
}

func denied(v *Vote, limit, message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.PermissionDenied, Field: "person", Value: v.Person, Limit: limit, Message: message}
}

// AnonymousCaller returns the rejection for an action that requires an identified user on a server without
// authentication.
func AnonymousCaller() *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.PermissionDenied, Field: "person", Value: `""`, Limit: "a server with tokens that identify users",
		Message: "is anonymous: this server does not require tokens, so it cannot identify approvers", Instead: "create tokens (coffer token new), and start the server with --tokens",
	}
}

// SetPolicy decides whether to replace the policy cur with p. The change applies immediately if cur has no rules, and
// otherwise requires approval. req is the stored approval request for policy changes, or nil. The caller must store the
// returned policy and request unless they are nil.
func SetPolicy(now time.Time, cur *Policy, req *Request, p Policy, by ledger.Caller) (next *Policy, request *Request, rejection *ledger.Rejection) {
	if by.Person == "" {
		return nil, nil, AnonymousCaller()
	}
	p = p.Normalize()
	if r := p.Check(); r != nil {
		return nil, nil, r
	}
	if p.canonical() == cur.canonical() {
		return nil, nil, nil
	}
	p.Version = cur.Version + 1
	incoming := Request{Tenant: p.Tenant, ID: PolicyID, Policy: &p, Subject: cur.Version, Command: ledger.Command{By: by}}
	if request, rejection = Admit(now, cur, req, incoming); rejection != nil {
		return nil, request, rejection
	}
	return &p, request, nil
}
