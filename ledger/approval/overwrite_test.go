package approval

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestWaitingChangeIsNotReplaced(t *testing.T) {
	for _, op := range []ledger.Op{ledger.OpLimit, ledger.OpChannel} {
		p := Policy{Rules: []Rule{{Op: op}}}.Normalize()
		change := func(person, value string) Request {
			return *NewAdministrative(op, "t", "", "daily", ledger.Caller{Person: person}, 1, []byte(value))
		}
		waiting, _ := Admit(t0, &p, nil, change("ana", "an exception for Ann"))

		for name, c := range map[string]struct {
			at       time.Time
			incoming Request
			want     ledger.Code
			isStored bool
		}{
			"the same change":      {t0, change("cem", "an exception for Ann"), ledger.ApprovalRequired, false},
			"another's change":     {t0, change("cem", "an exception for Bob"), ledger.ApprovalIllegalState, false},
			"her own next change":  {t0, change("ana", "an exception for Bob"), ledger.ApprovalIllegalState, false},
			"after it has expired": {waiting.Expires, change("cem", "an exception for Bob"), ledger.ApprovalRequired, true},
		} {
			next, r := Admit(c.at, &p, waiting, c.incoming)
			if r.Code != c.want || (next != nil) != c.isStored {
				t.Errorf("%s, %s: got %v and the request %v, want %s", op, name, r, next, c.want)
			}
		}
	}
}

func TestWaitingPolicyIsNotReplaced(t *testing.T) {
	ana := ledger.Caller{Person: "ana"}
	withRule := func(rule Rule) Policy { return Policy{Tenant: "t", Rules: []Rule{rule}} }
	current := withRule(Rule{Op: ledger.OpFund}).Normalize()

	_, waiting, _ := SetPolicy(t0, &current, nil, withRule(Rule{Op: ledger.OpFund, People: 2}), ana)
	_, next, r := SetPolicy(t0, &current, waiting, withRule(Rule{Op: ledger.OpLimit}), ana)
	if r.Code != ledger.ApprovalIllegalState || next != nil {
		t.Errorf("got %v and the request %v", r, next)
	}
}

func TestOutdatedUpdateEnds(t *testing.T) {
	p := Policy{Rules: []Rule{{Op: ledger.OpUpdate}}}.Normalize()

	for changes, want := range map[ledger.Changes]State{
		ledger.ChangeLimits: Rejected, ledger.ChangeDiscount: Rejected, ledger.ChangeOverCommit: Rejected, ledger.ChangeAlertSpent: Rejected,
		ledger.ChangeEnds: Open,
	} {
		update := func(version uint64) Request {
			c := ledger.Command{Op: ledger.OpUpdate, Budget: ledger.BudgetID{Tenant: "t", Key: "spring"}, ID: "k", Changes: changes, By: ledger.Caller{Person: "ana"}}
			return Request{Tenant: "t", ID: IDOf(&c), Command: c, Subject: version}
		}

		waiting, _ := Admit(t0, &p, nil, update(1))
		next, r := Admit(t0, &p, waiting, update(2))
		if next.State != want || (r.Code == ledger.BudgetChanged) != (want == Rejected) {
			t.Errorf("changes %b: the request is %s after %v, want %s", changes, next.State, r, want)
		}

		if again, _ := Admit(t0, &p, next, update(2)); want == Rejected && again.State != Open {
			t.Errorf("changes %b: asking again leaves the request %s", changes, again.State)
		}
	}
}
