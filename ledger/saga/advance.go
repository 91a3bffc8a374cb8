package saga

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// retention is how long a finished saga is kept. A duplicate Start is recognized only during that time.
const retention = 30 * 24 * time.Hour

// Advance runs the saga until it has to wait for a response, and returns the calls to send now. It marks them as
// sent, so a concurrent caller does not get them again.
func (s *Saga) Advance(now time.Time) (calls []Call) {
	if s.Finished() {
		return nil
	}
	for i := range s.Steps {
		p := &s.Steps[i]
		if d := &s.Definition.Steps[i]; p.Sent && d.Queue == "" && !p.Due.After(now) {
			s.ApplyReply(now, Reply{
				Step: d.Name, Message: transitions[p.State].message, Attempt: p.Tries, Answer: NoResponse, Text: "no response within " + time.Duration(d.Timeout).String(),
			})
		}
	}
	if !s.Stopped {
		for changed := true; changed; {
			changed = s.advancePhase(now) || s.advanceSteps(now)
		}
		calls = s.send(now)
	}
	s.Due = s.nextDue()
	return calls
}

// advancePhase starts the next phase if the current one is over, and reports whether it did.
func (s *Saga) advancePhase(now time.Time) bool {
	failed := slices.IndexFunc(s.Steps, func(p Progress) bool { return p.State == Refused || p.State == Uncertain })
	switch {
	case s.Finished():
		return false
	case s.Phase == PhaseTry && failed >= 0:
		s.startCompensation(now, "step "+s.Definition.Steps[failed].Name+" failed", "")
	case s.Phase == PhaseTry && s.Definition.Timeout > 0 && !now.Before(s.deadline()):
		s.startCompensation(now, fmt.Sprintf("it did not finish within %s", time.Duration(s.Definition.Timeout)), "")
	case s.Phase == PhaseTry && s.allSteps(func(i int) bool { return s.Steps[i].State == Done }):
		s.Phase = PhaseConfirm
	case s.Phase == PhaseConfirm && s.allSteps(func(i int) bool { return s.Steps[i].State == Confirmed || !s.Definition.Steps[i].Confirm }):
		s.end(now)
	case s.Phase == PhaseCompensate && s.allSteps(func(i int) bool { return s.Steps[i].State != Stuck && s.nothingToUndo(i) }):
		s.end(now)
	default:
		return false
	}
	return true
}

func (s *Saga) startCompensation(now time.Time, reason, by string) {
	s.Phase, s.Reason, s.By = PhaseCompensate, reason, by
	s.appendHistory(now, Line{Status: Compensating, Text: reason})
}

// end marks the saga as finished and erases its signing key.
func (s *Saga) end(now time.Time) {
	s.Ended, s.Signer = now, Signer{}
	line := Line{Status: s.Status()}
	var finalSteps []string
	for i := range s.Steps {
		if s.Phase == PhaseCompensate && s.Steps[i].State == Done {
			finalSteps = append(finalSteps, s.Definition.Steps[i].Name)
		}
	}
	if finalSteps != nil {
		line.Text = ledger.Truncate("except for final steps ("+strings.Join(finalSteps, ", ")+")", maxText)
	}
	s.appendHistory(now, line)
}

func (s *Saga) deadline() time.Time { return s.Created.Add(time.Duration(s.Definition.Timeout)) }

func (s *Saga) allSteps(match func(i int) bool) bool {
	for i := range s.Steps {
		if !match(i) {
			return false
		}
	}
	return true
}

// advanceSteps applies the transitions that need no response, and reports whether there were any.
func (s *Saga) advanceSteps(now time.Time) (changed bool) {
	for i := range s.Steps {
		if to := s.nextState(i); to != s.Steps[i].State {
			s.setState(now, i, to)
			changed = true
		}
	}
	return changed
}

// nextState returns the state that a step moves to without a response.
func (s *Saga) nextState(i int) State {
	p, d := &s.Steps[i], &s.Definition.Steps[i]
	ready := func(name string) bool { return s.Steps[s.Definition.Index(name)].State == Done }
	switch {
	case s.Finished():
	case s.Phase == PhaseTry && p.State == Waiting && !slices.ContainsFunc(d.After, func(name string) bool { return !ready(name) }):
		return Trying
	case s.Phase == PhaseConfirm && p.State == Done && d.Confirm:
		return Confirming
	case s.Phase != PhaseCompensate:
	case p.State == Waiting, p.State == Trying && !p.Sent && p.Tries == 0:
		return Skipped
	case p.State == Trying && !p.Sent && p.Doubt:
		return Uncertain
	case p.State == Trying && !p.Sent:
		return Refused
	case p.State == Uncertain && d.Final: // cannot be cancelled, so an operator must check the outcome
		return Stuck
	case (p.State == Done || p.State == Uncertain) && !d.Final && s.allSteps(func(j int) bool {
		return s.nothingToUndo(j) || !slices.Contains(s.Definition.predecessors(&s.Definition.Steps[j]), d.Name)
	}):
		return Cancelling // all steps that depend on this one have been undone
	}
	return p.State
}

// nothingToUndo reports whether compensation has nothing more to do for step i: the step had no effect, was cancelled,
// is stuck, or is final and cannot be cancelled.
func (s *Saga) nothingToUndo(i int) bool {
	switch s.Steps[i].State {
	case Refused, Cancelled, Skipped, Stuck:
		return true
	case Done:
		return s.Definition.Steps[i].Final
	default:
		return false
	}
}

// send returns the calls that are due and marks them as sent.
func (s *Saga) send(now time.Time) (calls []Call) {
	for i := range s.Steps {
		p, d := &s.Steps[i], &s.Definition.Steps[i]
		m, awaiting := transitions[p.State]
		if !awaiting || p.Sent || p.Due.After(now) {
			continue
		}
		p.Sent, p.Tries = true, p.Tries+1
		p.Due = now.Add(time.Duration(d.Timeout) + responseGrace)
		if d.Queue != "" && m.message != Try {
			p.Due = time.Time{} // the task's own retry policy applies
		}
		with, err := s.expand(d.With)
		if err != nil { // for example, an earlier step's response lacks a field that this step refers to
			s.ApplyReply(now, Reply{Step: d.Name, Message: m.message, Answer: Rejected, Text: err.Error()})
			return append(calls, s.Advance(now)...)
		}
		if len(with) == 0 {
			with = []byte("{}")
		}
		calls = append(calls, Call{Key: s.Key, Step: d, Message: m.message, Attempt: p.Tries, Signer: s.Signer, By: s.By, With: with})
	}
	return calls
}

// nextDue returns when the saga next needs processing.
func (s *Saga) nextDue() (due time.Time) {
	if s.Finished() {
		return s.Ended.Add(retention)
	}
	consider := func(t time.Time) {
		if !t.IsZero() && (due.IsZero() || t.Before(due)) {
			due = t
		}
	}
	for i := range s.Steps {
		if s.Steps[i].Sent || !s.Stopped {
			consider(s.Steps[i].Due)
		}
	}
	if s.Phase == PhaseTry && s.Definition.Timeout > 0 && !s.Stopped {
		consider(s.deadline())
	}
	return due
}

// ResetDue brings forward due times that are too far in the future, as they are after a clock ran ahead. A step becomes
// due no later than its timeout, or its longest backoff, from now.
func (s *Saga) ResetDue(now time.Time) {
	for i := range s.Steps {
		p, d := &s.Steps[i], &s.Definition.Steps[i]
		longest := d.policy(transitions[p.State].message).Max
		if p.Sent {
			longest = time.Duration(d.Timeout) + responseGrace
		}
		if latest := now.Add(longest); p.Due.After(latest) {
			p.Due = latest
		}
	}
}
