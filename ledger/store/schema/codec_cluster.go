package schema

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Leader identifies the node that runs the cluster's singleton tasks.
type Leader struct {
	// Term increases with each claim. It is 0 before the first claim.
	Term uint64
	Node string
	// Since is the time of the claim, by the claimant's clock.
	Since time.Time
	// Beats counts the leader's heartbeats. Observers only check whether it changes.
	Beats uint64
}

// StaleTerm returns the FENCED rejection for work that was started in a term other than the leader's.
func (l Leader) StaleTerm(term uint64) *ledger.Rejection {
	return l.Refuse(term, "is not the current one", fmt.Sprint(l.Term))
}

// Refuse returns a FENCED rejection for work that was started in the given term. reason says what is wrong with that
// term, and allowed says which terms are accepted. The message names the leader, because the term alone is ambiguous:
// processes that take part in separate elections can hold the same term.
func (l Leader) Refuse(term uint64, reason, allowed string) *ledger.Rejection {
	leader := "nobody"
	if l.Node != "" {
		leader = fmt.Sprintf("%q", l.Node)
	}
	return &ledger.Rejection{
		Code: ledger.Fenced, Field: "term", Value: fmt.Sprint(term), Limit: allowed,
		Message: fmt.Sprintf("%s, in which %s leads", reason, leader),
	}
}

// EncodeLeader encodes the leader's row.
func EncodeLeader(l Leader) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(l.Term)
	e.str(l.Node)
	e.time(l.Since)
	return e
}

// DecodeLeader decodes the leader's row.
func DecodeLeader(v []byte) (Leader, error) {
	d := newDec(v)
	l := Leader{Term: d.uvarint(), Node: d.str(), Since: d.time()}
	return l, d.end()
}

// Cluster limits.
const (
	MaxMembers = 64
	// MaxAddress is the maximum length of a node's address.
	MaxAddress = 512
)

// Member is a node's latest heartbeat. It has no timestamp: an observer considers the node alive if Beat changed
// recently by the observer's own clock.
type Member struct {
	Node string
	// Address is the base URL that the node advertises to other nodes.
	Address string
	// Run identifies the node's current process and changes when the node restarts. Beat increases with each heartbeat.
	Run, Beat uint64
	// Draining is set while the node hands its buckets over to other nodes.
	Draining bool
	// Sees lists the nodes that this node routes commands to, including itself. The list is empty while the node runs
	// all commands locally.
	Sees []string
	// Buckets is the number of buckets that the node has served recently.
	Buckets uint64
	// Term is the node's leadership term, or 0 if it is not the leader.
	Term uint64
	// Health is the node's report on itself, if any. It has a row of its own, which releases before 0.6.0 ignore.
	Health string
}

// EncodeMember encodes a node's heartbeat.
func EncodeMember(m *Member) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(m.Address)
	e.uvarint(m.Run)
	e.uvarint(m.Beat)
	e.flag(m.Draining)
	e.uvarint(m.Buckets)
	e.uvarint(m.Term)
	e.uvarint(uint64(len(m.Sees)))
	for _, n := range m.Sees {
		e.str(n)
	}
	return e
}

// DecodeMember decodes a node's heartbeat.
func DecodeMember(node string, v []byte) (Member, error) {
	d := newDec(v)
	m := Member{Node: node, Address: d.str(), Run: d.uvarint(), Beat: d.uvarint(), Draining: d.flag(), Buckets: d.uvarint(), Term: d.uvarint()}
	for range d.bounded(MaxMembers) {
		m.Sees = append(m.Sees, d.str())
	}
	return m, d.end()
}

// Session is a console login, tied to the token that the user logged in with.
type Session struct {
	// Token is the token's ID. Sum is the hash of the token's secret, so the session is not valid for a new token with
	// the same ID.
	Token string
	Sum   [32]byte
	Ends  time.Time // when the session expires
	// Person is set instead of Token after a login at the identity provider (format 4). Groups lists the person's groups,
	// separated by commas.
	Person, Groups string
}

const sessionPerson tag = 1

// EncodeSession encodes a session.
func EncodeSession(s *Session) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(s.Token)
	e = append(e, s.Sum[:]...)
	e.time(s.Ends)
	e.tagged(sessionPerson, s.Person != "", func() {
		e.str(s.Person)
		e.str(s.Groups)
	})
	return e
}

// DecodeSession decodes a session.
func DecodeSession(v []byte) (Session, error) {
	d := newDec(v)
	s := Session{Token: d.str(), Sum: d.hash(), Ends: d.time()}
	d.tagged(sessionPerson, func() { s.Person, s.Groups = d.str(), d.str() })
	return s, d.end()
}
