package saga

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
)

// Request starts a saga. A duplicate must match in all fields except Signer.
type Request struct {
	Key
	Definition *Definition
	Input      map[string]string
	Signer     Signer
	// By is the user who starts the saga, if known.
	By string
}

// Start validates r and returns a new saga. Values that depend on step results are checked later. The argument cur is
// the stored saga with the same key, or nil. The bool result reports whether the saga already exists.
func Start(now time.Time, cur *Saga, r Request) (*Saga, bool, *ledger.Rejection) {
	if cur != nil {
		return cur, true, r.checkDuplicate(cur)
	}
	s := &Saga{Key: r.Key, Definition: r.Definition, Input: r.Input, Signer: r.Signer, By: r.By, Created: now, Steps: make([]Progress, len(r.Definition.Steps))}
	size := 0
	for k, v := range r.Input {
		size += len(k) + len(v)
	}
	if size > MaxInput {
		return nil, false, tooLarge("input", size, MaxInput)
	}
	for i := range r.Definition.Steps {
		if rej := s.checkStart(&r.Definition.Steps[i]); rej != nil {
			return nil, false, rej
		}
	}
	s.appendHistory(now, Line{Status: Running})
	return s, false, nil
}

// checkStart validates a step with the values known at the start, including its ledger command.
func (s *Saga) checkStart(d *Step) *ledger.Rejection {
	if d.URL != "" && s.Signer.Secret == "" {
		return invalid("signing_key", "missing", "the id and the secret of a key that the participants know", "is required: step "+d.Name+" has a url")
	}
	if redact.Redacted(d.URL) {
		return invalid("definition.step "+d.Name+".url", "given", redact.Advice, "is redacted")
	}
	needsResults := false
	for _, ref := range references(d.With) {
		name, field, _ := strings.Cut(ref, ".")
		if _, ok := s.Input[field]; name == "input" && !ok {
			return invalid("input", "given", "a value for each input that the definition uses", fmt.Sprintf("has no %.40q, which step %s refers to", field, d.Name))
		}
		needsResults = needsResults || name != "input" && name != "id"
	}
	if needsResults {
		return nil
	}
	with, err := s.expand(d.With)
	if err != nil {
		return invalid("definition.step "+d.Name+".with", "given", "a valid message", "cannot be expanded: "+err.Error())
	}
	if d.Command == "" {
		return nil
	}
	if len(with) == 0 {
		with = []byte("{}")
	}
	c := Call{Key: s.Key, Step: d, Message: Try, With: with}
	cmd, r := c.Command()
	if r == nil {
		r = cmd.Validate()
	}
	if r != nil {
		r.Field = "definition.step " + d.Name + "." + r.Field
	}
	return r
}

// checkDuplicate returns a conflict if r differs from the request that started s.
func (r *Request) checkDuplicate(s *Saga) *ledger.Rejection {
	var fields []string
	if s.Definition.text != r.Definition.text && s.Definition.RedactedText() != r.Definition.text {
		fields = append(fields, "definition")
	}
	if !maps.Equal(s.Input, r.Input) {
		fields = append(fields, "input")
	}
	if fields == nil {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Fields: fields, State: s.Status().String(),
		Message: fmt.Sprintf("saga %.40q was started with another %s", s.ID, strings.Join(fields, " and ")),
	}
}

// Compensate starts undoing the saga at a caller's request. A stopped saga is undone once it is resumed.
func (s *Saga) Compensate(now time.Time, reason, by string) *ledger.Rejection {
	switch s.Phase {
	case PhaseConfirm:
		return s.illegalState("be undone: all its steps are done")
	case PhaseTry:
		s.startCompensation(now, ledger.Truncate(reason, maxText), by)
	case PhaseCompensate: // already compensating
	}
	return nil
}

// Retry makes stuck steps and steps in backoff due now. It does not resend a final step with an unknown outcome,
// because the steps before that one have already been compensated. An operator must end such a step with Settle.
func (s *Saga) Retry(now time.Time) *ledger.Rejection {
	if s.Finished() {
		return s.illegalState("be retried: it has finished")
	}
	var rejection *ledger.Rejection
	retried := false
	for i := range s.Steps {
		p := &s.Steps[i]
		switch _, awaiting := transitions[p.State]; {
		case s.outcomeUnknown(i):
			rejection = s.illegalState("be retried: final step " + s.Definition.Steps[i].Name + " has an unknown outcome")
			rejection.Instead = "check whether the step took effect, then settle it (coffer saga settle)"
		case p.State == Stuck && s.Phase == PhaseCompensate:
			s.setState(now, i, Cancelling)
		case p.State == Stuck:
			s.setState(now, i, Confirming)
		case awaiting && !p.Sent:
			p.Due = now
		}
		if _, awaiting := transitions[p.State]; awaiting {
			retried = true
		}
	}
	if retried {
		return nil
	}
	return rejection
}

// Settle ends a stuck step that an operator has completed manually.
func (s *Saga) Settle(now time.Time, step, reason string) *ledger.Rejection {
	i := s.Definition.Index(step)
	if i < 0 {
		return invalid("step", quote(step), "a step of the saga's definition", "does not exist")
	}
	p, to := &s.Steps[i], Confirmed
	if s.Phase == PhaseCompensate {
		to = Cancelled
	}
	if p.State == to {
		return nil
	}
	if p.State != Stuck {
		return s.illegalState(fmt.Sprintf("have step %s settled manually: it is %s, not STUCK", step, p.State))
	}
	p.Error = ledger.Truncate(reason, maxText)
	s.setState(now, i, to)
	return nil
}

// Stop suspends sending until Resume. Responses to in-flight calls are still applied.
func (s *Saga) Stop(now time.Time, reason string) *ledger.Rejection {
	if s.Finished() {
		return s.illegalState("be stopped: it has finished")
	}
	if !s.Stopped {
		s.Stopped = true
		s.appendHistory(now, Line{Status: Stopped, Text: ledger.Truncate(reason, maxText)})
	}
	return nil
}

// Resume continues a stopped saga.
func (s *Saga) Resume(now time.Time) *ledger.Rejection {
	if s.Stopped {
		s.Stopped = false
		s.appendHistory(now, Line{Text: "the saga was resumed"})
	}
	return nil
}

// Missing returns the rejection for a saga that does not exist or belongs to another tenant.
func Missing(k Key) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.SagaNotFound, Field: "saga_id", Value: fmt.Sprintf("%.40q", k.ID), Message: "was never started"}
}

func (s *Saga) illegalState(action string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.SagaIllegalState, State: s.Status().String(), Message: fmt.Sprintf("saga %.40q cannot %s", s.ID, action),
	}
}
