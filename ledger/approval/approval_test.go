package approval

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

var t0 = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// refund returns a request to refund amount from a reservation at version subject.
func refund(person string, amount int64, subject uint64) Request {
	c := ledger.Command{Op: ledger.OpReverse, Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "c"}, Attempt: 1, ID: "r", Amount: amount, By: ledger.Caller{Person: person}}
	return Request{Tenant: "t", ID: IDOf(&c), Command: c, Subject: subject, Amount: amount, Total: amount, Currency: "BRL"}
}

// consent records the request that a user approved.
type consent struct {
	person  string
	amount  int64
	subject uint64
	at      time.Time
}

// A refund takes effect only after enough users approved exactly that refund and reservation in time, none of whom
// created or changed the request.
func TestNothingWithoutOthers(t *testing.T) {
	names := []string{"", "ana", "ben", "carla", "dora"}
	seeded.Check(t, func(t *rapid.T) {
		p := Policy{Rules: []Rule{{Op: ledger.OpReverse, Above: 10, People: rapid.IntRange(1, 2).Draw(t, "people")}}}.Normalize()
		now, subject := t0, uint64(1)
		var cur *Request
		var agreed []consent
		makers := map[string]bool{}   // known authors of the current version
		known := false                // whether the last author is known
		shown := map[uint64]Request{} // requests shown to users, by version
		for range 40 {
			now = now.Add(rapid.SampledFrom([]time.Duration{0, time.Minute, time.Hour, 40 * time.Hour}).Draw(t, "later"))
			who := rapid.SampledFrom(names).Draw(t, "who")
			if rapid.IntRange(0, 9).Draw(t, "the reservation changes") == 0 {
				subject++
			}
			if cur != nil && rapid.Bool().Draw(t, "votes") {
				v := Vote{Person: who, Roles: approverRoles, Version: cur.Version - uint64(rapid.IntRange(0, 1).Draw(t, "has seen the one before")), Rejects: rapid.IntRange(0, 9).Draw(t, "no") == 0, Reason: "so"}
				next, r := cur.Vote(now, &v)
				if r == nil && next != nil && !v.Rejects {
					agreed = append(agreed, consent{who, shown[v.Version].Amount, shown[v.Version].Subject, now})
				}
				if next != nil {
					cur = next
				}
				continue
			}
			want := refund(who, rapid.SampledFrom([]int64{20, 30}).Draw(t, "amount"), subject)
			anew := cur == nil || cur.State != Open || !cur.Expires.After(now)
			next, r := Admit(now, &p, cur, want)
			if r != nil {
				if next != nil {
					if anew {
						clear(makers)
					}
					makers[who], known, cur, shown[next.Version] = true, who != "", next, *next
				}
				continue
			}
			if next == nil || next.State != Done {
				t.Fatalf("a refund takes effect without a request: %+v", next)
			}
			others := map[string]bool{}
			for _, a := range agreed {
				if a.amount == want.Amount && a.subject == subject && !makers[a.person] && now.Sub(a.at) < DefaultValid {
					others[a.person] = true
				}
			}
			if need := p.Rules[0].People; len(others) < need || !known && len(others) < need+1 {
				t.Fatalf("a refund of %d in version %d takes effect with the approval of %v, made by %v: %+v", want.Amount, subject, others, makers, agreed)
			}
			cur, agreed = nil, nil
			clear(makers)
		}
	})
}

func TestProposerCannotApprove(t *testing.T) {
	p := Policy{Rules: []Rule{{Op: ledger.OpReverse}}}.Normalize()
	request, _ := Admit(t0, &p, nil, refund("ana", 20, 1))
	next, r := request.Vote(t0, &Vote{Person: "ana", Roles: approverRoles, Version: request.Version})
	if next != nil || r == nil || r.Code != ledger.PermissionDenied {
		t.Errorf("the proposer's approval gives %+v and %v, want PERMISSION_DENIED", next, r)
	}
}

// The strictest matching rule applies, and a rule with a currency matches only that currency.
func TestRules(t *testing.T) {
	p := Policy{Rules: []Rule{
		{Op: ledger.OpReverse, Above: 100, Currency: "BRL", People: 1}, {Op: ledger.OpReverse, Above: 1000, Currency: "BRL", People: 2}, {Op: ledger.OpClose, People: 3},
	}}
	for _, tc := range []struct {
		op       ledger.Op
		total    int64
		currency string
		proposes bool
		people   int
	}{
		{ledger.OpReverse, 100, "BRL", false, 0},
		{ledger.OpReverse, 101, "BRL", false, 1},
		{ledger.OpReverse, 1001, "BRL", false, 2},
		{ledger.OpReverse, 5000, "JPY", false, 0},
		{ledger.OpReverse, 1, "BRL", true, 1},
		{ledger.OpReverse, 1001, "BRL", true, 2},
		{ledger.OpClose, 0, "JPY", false, 3},
		{ledger.OpFund, 1, "BRL", false, 0},
	} {
		r := p.ruleFor(&Request{Command: ledger.Command{Op: tc.op, By: ledger.Caller{Proposes: tc.proposes}}, Total: tc.total, Currency: tc.currency})
		if (r == nil) != (tc.people == 0) || r != nil && r.People != tc.people {
			t.Errorf("%+v: %+v", tc, r)
		}
	}
	if r := p.ruleFor(&Request{Policy: &Policy{}}); r == nil || r.People != 3 {
		t.Errorf("a new policy needs %+v", r)
	}
}

// A command or a new policy must satisfy every matching rule, regardless of their order.
func TestRulesTogether(t *testing.T) {
	rules := []Rule{
		{Op: ledger.OpReverse, People: 2, Valid: time.Hour},
		{Op: ledger.OpReverse, Above: 100, People: 1, Valid: time.Minute, Roles: []string{"operator"}},
		{Op: ledger.OpReverse, Above: 1000, People: 1, Valid: time.Hour, Roles: []string{"approver"}},
	}
	for range 2 {
		p := Policy{Rules: rules}
		for total, want := range map[int64]string{100: "2 [] 1h0m0s", 101: "2 [operator] 1m0s", 1001: "2 [operator] 1m0s"} {
			r := p.ruleFor(&Request{Command: ledger.Command{Op: ledger.OpReverse}, Total: total})
			if got := fmt.Sprint(r.People, r.Roles, r.Valid); got != want {
				t.Errorf("a refund of %d needs %s, want %s", total, got, want)
			}
		}
		if r := p.ruleFor(&Request{Policy: &Policy{}}); r.People != 2 || fmt.Sprint(r.Roles) != "[operator]" {
			t.Errorf("a new policy needs %+v", r)
		}
		slices.Reverse(rules)
	}
}

// No movement is dropped early, however many there are.
func TestRecentForgetsNothing(t *testing.T) {
	var r Recent
	for i := range 5 * MaxRecent {
		at := t0.Add(time.Duration(i) * time.Minute)
		if r = r.With(Movement{at, 1}, at.Add(-3*time.Hour)); len(r) > MaxRecent || r.Since(at.Add(-3*time.Hour)) < int64(min(i+1, 180)) {
			t.Fatalf("after %d: %d in %d", i+1, r.Since(at.Add(-3*time.Hour)), len(r))
		}
	}
	later := t0.Add(24 * time.Hour)
	if r = r.With(Movement{later, 5}, later.Add(-3*time.Hour)); len(r) != 1 || r.Since(t0) != 5 {
		t.Errorf("a day later: %v", r)
	}
}

// An invalid rule is rejected with the name of the field.
func TestFaultsOfPolicies(t *testing.T) {
	for want, r := range map[string]Rule{
		"rules[0].operation RESERVE":         {Op: ledger.OpReserve},
		"rules[0].above_minor -1":            {Op: ledger.OpFund, Above: -1},
		"rules[0].above_minor 5":             {Op: ledger.OpClose, Above: 5},
		"rules[0].people 9":                  {Op: ledger.OpFund, People: 9},
		"rules[0].valid 1s":                  {Op: ledger.OpFund, Valid: time.Second},
		`rules[0].roles "boss"`:              {Op: ledger.OpFund, Roles: []string{"boss"}},
		`rules[0].currency "reais`:           {Op: ledger.OpFund, Currency: "reais"},
		"rules 65 exceeds the maximum count": {},
		"person \"\" is anonymous: this ser": {Op: ledger.OpFund},
	} {
		p, by := Policy{Rules: []Rule{r}}, ledger.Caller{Person: "ana"}
		if strings.HasPrefix(want, "person") {
			by.Person = ""
		}
		if r.Op == 0 {
			p.Rules = make([]Rule, MaxRules+1)
		}
		if _, _, rej := SetPolicy(t0, &Policy{}, nil, p, by); rej == nil || !strings.HasPrefix(rej.Reason(), want) {
			t.Errorf("%+v: %v, want %s", r, rej, want)
		}
	}
}

// A withdrawn request does not block other users. A rejected one stays rejected until it expires.
func TestRejections(t *testing.T) {
	p := Policy{Rules: []Rule{{Op: ledger.OpReverse}}}.Normalize()
	for person, want := range map[string]ledger.Code{"ana": ledger.ApprovalRequired, "ben": ledger.ApprovalRejected} {
		q, _ := Admit(t0, &p, nil, refund("ana", 20, 1))
		q, r := q.Vote(t0, &Vote{Person: person, Roles: approverRoles, Version: 1, Rejects: true, Reason: "a mistake"})
		if r != nil {
			t.Fatal(r)
		}
		next, r := Admit(t0.Add(time.Hour), &p, q, refund("shop", 20, 1))
		if r.Code != want || (want == ledger.ApprovalRequired) != (next != nil) {
			t.Errorf("rejected by %s: %v", person, r)
		}
		if _, r = Admit(t0.Add(DefaultValid), &p, q, refund("shop", 20, 1)); r.Code != ledger.ApprovalRequired {
			t.Errorf("rejected by %s, later: %v", person, r)
		}
	}
}

// A propose-only user can end only their own requests.
func TestProposersRejectNothingOfOthers(t *testing.T) {
	p := Policy{Rules: []Rule{{Op: ledger.OpReverse}}}.Normalize()
	q, _ := Admit(t0, &p, nil, refund("ana", 20, 1))
	for person, want := range map[string]ledger.Code{"ana": "", "assistant": ledger.PermissionDenied} {
		var got ledger.Code
		if _, r := q.Vote(t0, &Vote{Person: person, Roles: []string{"proposer"}, Version: 1, Rejects: true, Reason: "no"}); r != nil {
			got = r.Code
		}
		if got != want {
			t.Errorf("%s rejects what ana asks for: %q, want %q", person, got, want)
		}
	}
}

// The history keeps only its latest lines, and the number of proposers is bounded.
func TestRequestsAreBounded(t *testing.T) {
	p := Policy{Rules: []Rule{{Op: ledger.OpReverse}}}.Normalize()
	var q *Request
	for i := range 200 {
		next, r := Admit(t0, &p, q, refund(fmt.Sprint("p", i), int64(i+1), 1))
		if next == nil {
			if i != MaxProposers || r.Code != ledger.ApprovalIllegalState {
				t.Errorf("the change of person %d: %v", i, r)
			}
			break
		}
		q = next
	}
	for i := range 200 {
		q, _ = Admit(t0, &p, q, refund("p1", int64(i+1), 1))
	}
	if len(q.Story) != MaxStory || len(q.Proposers) != MaxProposers {
		t.Errorf("%d lines, %d proposers", len(q.Story), len(q.Proposers))
	}
}

// Ben rejects Ana's request. Only a person's own act asks again.
func TestAskAgain(t *testing.T) {
	p := Policy{Rules: []Rule{{Op: ledger.OpReverse}}}.Normalize()
	repair := func(person string) Request {
		r := refund(person, 20, 1)
		r.Command.Correlation, r.Command.ID = "REFUND_NOT_REVERSED/o/b", casefile.RepairPrefix+"REFUND_NOT_REVERSED/o/b"
		return r
	}
	keyed := func(person string) Request { return refund(person, 20, 1) }

	for _, c := range []struct {
		name            string
		request         func(person string) Request
		rejects, sender string
		want            ledger.Code
	}{
		{"a retry", repair, "ben", "ana", ledger.ApprovalRejected},
		{"a second approver's rejection", repair, "cy", "ana", ledger.ApprovalRejected},
		{"a withdrawal", repair, "ana", "ana", ledger.ApprovalRequired},
		{"another person", repair, "ben", "cy", ledger.ApprovalRequired},
		{"an API key", repair, "ben", "cy/nightly", ledger.ApprovalRejected},
		{"an unknown sender", repair, "ben", "", ledger.ApprovalRejected},
		{"another sender of a refund", keyed, "ben", "cy", ledger.ApprovalRejected},
		{"a withdrawn refund", keyed, "ana", "ana", ledger.ApprovalRequired},
	} {
		q, _ := Admit(t0, &p, nil, c.request("ana"))
		for _, person := range []string{"ben", c.rejects} {
			next, r := q.Vote(t0, &Vote{Person: person, Roles: approverRoles, Version: 1, Rejects: true})
			if r != nil {
				t.Fatal(r)
			}
			q = cmp.Or(next, q)
		}

		if _, r := Admit(t0.Add(time.Hour), &p, q, c.request(c.sender)); r.Code != c.want {
			t.Errorf("%s: %v, want %s", c.name, r, c.want)
		}
	}
}
