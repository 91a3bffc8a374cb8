package fact

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// subject is a fact together with one attempt, whose receipts show what the ledger has done for the fact.
type subject struct {
	fact    *Row
	benefit string
	number  uint32
	attempt *ledger.Attempt // nil if absent
}

func subjectOf(f *Row, benefit string, a *ledger.Attempt) *subject {
	return &subject{fact: f, benefit: benefit, number: a.Number, attempt: a}
}

// name describes the benefit and its attempt for messages.
func (s *subject) name() string {
	return fmt.Sprintf("benefit %.40q attempt %d", s.benefit, s.number)
}

// doneStep returns the step for a command that was already accepted, or false if there is none.
func (s *subject) doneStep(op ledger.Op, id string) (step, bool) {
	rc := revision.Receipt(s.attempt, op, id)
	if rc == nil || !isAccepted(rc) {
		return step{}, false
	}

	e := Effect{Op: op, Benefit: s.benefit, Attempt: s.number, Outcome: rc.Outcome}
	st := step{effects: []Effect{e}}
	if s.fact.AlreadyApplied(&e) {
		const format = "%s: %s was already applied at %s, before this fact arrived; no money moved"
		st.reason = fmt.Sprintf(format, s.name(), op, formatTime(rc.Outcome.At))
	}
	return st, true
}

// findCommit finds the commit or reclaim of the fact's payment.
func (s *subject) findCommit() (step, bool) {
	id := s.fact.paymentID()
	if st, ok := s.doneStep(ledger.OpCommit, id); ok {
		return st, true
	}
	return s.doneStep(ledger.OpReclaim, id)
}

// findRelease finds the release that a failure has led to.
func (s *subject) findRelease() (step, bool) {
	return s.doneStep(ledger.OpRelease, CommandID(s.fact.ID))
}

// findInAll returns the steps that find yields for the attempts of all benefits.
func findInAll(f *Row, benefits revision.Benefits, find func(*subject) (step, bool)) (steps []step) {
	for _, res := range benefits {
		for i := range res.Attempts {
			if st, found := find(subjectOf(f, res.Key.Benefit, &res.Attempts[i])); found {
				steps = append(steps, st)
			}
		}
	}
	return steps
}

func isAccepted(rc *ledger.Receipt) bool { return !rc.Void && rc.Rejection == "" }
