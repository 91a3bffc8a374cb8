package approval

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

var directory = Aliases{
	"00uAbC":           {"00uAbC", "ana@shop.example"},
	"00uabc":           {"00uabc", "ben@shop.example"},
	"ana@shop.example": {"00uAbC", "ana@shop.example"},
	"ana@new.example":  {"00uAbC", "ana@new.example"},
	"google|7":         {"google|7", "ana@shop.example"},
	"eve":              {"00uEve", "eve", "ana@shop.example", "ben@shop.example"},
}

// needingTwo returns a request that needs two approvals.
func needingTwo(proposer string) *Request {
	p := Policy{Rules: []Rule{{Op: ledger.OpReverse, People: 2}}}.Normalize()
	r, _ := Admit(t0, &p, nil, refund(proposer, 20, 1))
	return r
}

func approvalBy(person string) *Vote {
	return &Vote{Person: person, Roles: approverRoles, Version: 1, Aliases: directory}
}

func TestOnePersonUnderTwoNames(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"Ana.Silva", "ana.silva", true},
		{"Ana.Silva/web", "ana.silva", true},
		{"Jos\u00e9", "jose\u0301", true},
		{"José", "jose", true},
		{"İpek", "ipek", true},
		{"Işık", "IŞIK", true},
		{"Weiß", "WEISS", true},
		{"ａｎａ", "a\u200bna ", true},
		{"a%25b", "a%b", true},
		{"00uAbC", "ANA@shop.example", true},
		{"00uAbC", "00UABC", true},
		{"00uAbC", "google|7", true},
		{"ana@shop.example", "ana@new.example", true},
		{"00uAbC", "00uabc", false},
		{"ana@shop.example", "ben@shop.example", false},
		{"ana", "ana%2Fweb", false},
		{"ana", "anabel", false},
		{"कमल", "कुमल", false},
	} {
		for _, pair := range [][2]string{{c.a, c.b}, {c.b, c.a}} {
			_, rejection := needingTwo(pair[0]).Vote(t0, approvalBy(pair[1]))
			if denied := rejection != nil; denied != c.same {
				t.Errorf("%q approves the request of %q: %v", pair[1], pair[0], rejection)
			}

			once, _ := needingTwo("dora").Vote(t0, approvalBy(pair[0]))
			twice, _ := once.Vote(t0, approvalBy(pair[1]))
			if ignored := twice == nil; ignored != c.same {
				t.Errorf("%q approves after %q: ignored is %t", pair[1], pair[0], ignored)
			}
		}
	}
}

// Release 0.4.0 stored such approvals.
func TestStoredSelfApprovalDoesNotCount(t *testing.T) {
	r := needingTwo("ana.silva")
	r.appendHistory(t0, ActApproved, "Ana.Silva", "")
	if err := r.Check(); err != nil {
		t.Errorf("the audit fails: %v", err)
	}

	_, rejection := r.Vote(t0, approvalBy("dora"))
	if rejection == nil || rejection.Code != ledger.ApprovalIllegalState {
		t.Errorf("the second approval: %v", rejection)
	}

	_, rejection = r.Vote(t0, &Vote{Person: "ana.silva", Version: 1, Rejects: true})
	if rejection != nil {
		t.Errorf("the withdrawal: %v", rejection)
	}
}

func TestAliasCannotWithdraw(t *testing.T) {
	_, rejection := needingTwo("ana@shop.example").Vote(t0, &Vote{Person: "eve", Version: 1, Rejects: true, Aliases: directory})
	if rejection == nil {
		t.Error("eve withdrew ana's request")
	}
}
