package saga

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// Line is an entry in a saga's history: a state change of a step or of the saga.
type Line struct {
	At time.Time
	// Step and State are the name and the new state of a step. Step is empty if the line is about the whole saga.
	Step  string
	State State
	// Status is the saga's new status, or 0 if the line does not record one.
	Status Status
	// Text is an error, a reason or another detail, if any.
	Text string
}

// appendHistory adds a line. If the history is full, it drops the second line, so that the first line is always kept.
func (s *Saga) appendHistory(now time.Time, l Line) {
	l.At = now
	if len(s.Story) >= MaxStory {
		s.Story = slices.Delete(s.Story, 1, 2)
	}
	s.Story = append(s.Story, l)
}

// LastStep describes the most recent state change of any step.
func (s *Saga) LastStep() string {
	for _, l := range slices.Backward(s.Story) {
		if l.Step != "" {
			return l.Describe()
		}
	}
	return ""
}

// Cases returns a case for each stuck step.
func (s *Saga) Cases() (cases []casefile.Case) {
	for i := range s.Steps {
		if p := &s.Steps[i]; p.State == Stuck {
			evidence := fmt.Sprintf("the %s was abandoned", s.stuckMessage())
			if s.outcomeUnknown(i) {
				evidence = "the final step may have taken effect and cannot be undone; check it, then run coffer saga settle"
			}
			cases = append(cases, casefile.Case{
				Tenant: s.Tenant, Kind: casefile.SagaStuck, Subject: s.ID + "/" + s.Definition.Steps[i].Name, Order: s.ID,
				Evidence: strings.TrimSuffix(evidence+": "+p.Error, ": "),
			})
		}
	}
	return cases
}

// outcomeUnknown reports whether a step is stuck because it is final and its try has no known outcome.
func (s *Saga) outcomeUnknown(i int) bool {
	return s.Phase == PhaseCompensate && s.Steps[i].State == Stuck && s.Definition.Steps[i].Final
}

// stuckMessage returns the message whose failure makes a step stuck in the current phase.
func (s *Saga) stuckMessage() Message {
	if s.Phase == PhaseCompensate {
		return Cancel
	}
	return Confirm
}

var stepDescriptions = [...]string{
	Trying: " begins", Done: " is done", Refused: " has no effect", Uncertain: " did not respond and may have taken effect",
	Confirming: " is being confirmed", Confirmed: " is confirmed", Cancelling: " is being undone", Cancelled: " is undone",
	Skipped: " had not started, so there is nothing to undo", Stuck: " is stuck and needs manual review",
}

var statusDescriptions = [...]string{
	Running: "the saga begins", Compensating: "compensation begins", Stopped: "the saga was stopped", Completed: "all steps are done", Compensated: "all steps are undone",
}

// Describe returns a human-readable description of the line.
func (l *Line) Describe() string {
	if l.Step == "" && l.Status == 0 {
		return l.Text
	}
	text := statusDescriptions[min(int(l.Status), len(statusDescriptions)-1)]
	if l.Step != "" {
		text = l.Step + stepDescriptions[min(int(l.State), len(stepDescriptions)-1)]
	}
	switch {
	case l.Text == "":
		return text
	case l.Status == Compensated:
		return text + ", " + l.Text
	}
	return text + ": " + l.Text
}
