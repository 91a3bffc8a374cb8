package saga

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// Message is the type of a message to a participant.
type Message string

// Message types.
const (
	Try     Message = "try"
	Confirm Message = "confirm"
	Cancel  Message = "cancel"
)

// transition describes a state in which a step awaits a response: the message that is sent, and the next state if the
// message is accepted, is rejected or runs out of retries.
type transition struct {
	message                       Message
	accepted, rejected, exhausted State
}

// transitions has an entry for each state in which a step awaits a response.
var transitions = map[State]transition{
	Trying:     {Try, Done, Refused, Uncertain},
	Confirming: {Confirm, Confirmed, Stuck, Stuck},
	Cancelling: {Cancel, Cancelled, Stuck, Stuck},
}

// Answer is the outcome of sending a message.
type Answer uint8

// Answers.
const (
	Accepted         Answer = iota + 1 // took effect
	Rejected                           // permanently rejected
	NotSent                            // definitely not delivered
	AwaitingApproval                   // awaiting approval, with no time limit
	NoResponse                         // outcome unknown
)

var answerNames = [...]string{Accepted: "yes", Rejected: "no", NotSent: "not_sent", AwaitingApproval: "waits", NoResponse: "silence"}

func (a Answer) String() string {
	if int(a) < len(answerNames) {
		return answerNames[a]
	}
	return "unknown"
}

// Reply is the response to one call.
type Reply struct {
	Step    string
	Message Message
	// Attempt is copied from the call. If the message has been resent since that attempt, the reply is ignored unless
	// it is Accepted or Rejected.
	Attempt uint32
	Answer  Answer
	// Last is set if the message must not be retried, because a retry cannot succeed or a queue has already retried it.
	Last bool
	// After is how long the participant asked to wait.
	After  time.Duration
	Result json.RawMessage
	Text   string // the error, unless Answer is Accepted
}

// Call is a message that is due to be sent.
type Call struct {
	Key
	Step    *Step
	Message Message
	Attempt uint32
	Signer  Signer
	By      string // the user on whose behalf it is sent
	// With is Step.With with all values filled in.
	With json.RawMessage
}

// StepKey returns the idempotency key shared by all messages of the step.
func (c *Call) StepKey() string { return c.ID + "/" + c.Step.Name }

// Body returns the JSON payload for an HTTP request or a task.
func (c *Call) Body() []byte {
	b, _ := json.Marshal(Body{Message: c.Message, Key: c.StepKey(), Saga: c.ID, Step: c.Step.Name, With: c.With}) // cannot fail: strings and valid JSON
	return b
}

// Body is the payload that a participant receives.
type Body struct {
	Message Message `json:"message"`
	// Key is the step's idempotency key. A cancel has the same key as the try that it undoes.
	Key  string          `json:"key"`
	Saga string          `json:"saga"`
	Step string          `json:"step"`
	With json.RawMessage `json:"with,omitempty"`
}

// responseGrace is how long past its timeout a call may stay in flight before another node resends it.
const responseGrace = 5 * time.Second

// policy returns the retry policy for a message. Confirm and cancel are retried for about a day.
func (s *Step) policy(m Message) queue.Policy {
	if m == Try {
		return queue.Policy{MaxAttempts: s.Retry.Attempts, Base: time.Duration(s.Retry.First), Max: time.Duration(s.Retry.Longest)}
	}
	return queue.Policy{MaxAttempts: 300, Base: time.Second, Max: 5 * time.Minute}
}

// ApplyReply applies a reply. Stale and duplicate replies change nothing.
func (s *Saga) ApplyReply(now time.Time, r Reply) {
	i := s.Definition.Index(r.Step)
	if i < 0 {
		return
	}
	p := &s.Steps[i]
	m, awaiting := transitions[p.State]
	// An answer other than Accepted and Rejected is inconclusive, so it counts only if it is for the latest attempt.
	if !awaiting || m.message != r.Message || (r.Answer > Rejected && r.Attempt != p.Tries) {
		return
	}
	p.Error = ledger.Truncate(r.Text, maxText)
	p.Doubt = p.Doubt || (r.Answer == NoResponse && r.Message == Try)
	policy := s.Definition.Steps[i].policy(r.Message)
	switch {
	case r.Answer == Accepted:
		p.Error = ""
		if r.Message == Try && len(r.Result) <= MaxResult {
			p.Result = r.Result
		} else if r.Message == Try {
			p.Error = fmt.Sprintf("its response exceeded %d bytes and was not stored", MaxResult)
		}
		s.setState(now, i, m.accepted)
	case r.Answer == Rejected && !(p.Doubt && r.Message == Try): // a try in doubt may have taken effect, so it cannot count as rejected
		s.setState(now, i, m.rejected)
	case r.Answer != AwaitingApproval && (r.Answer == Rejected || r.Last || p.Tries >= policy.MaxAttempts):
		s.giveUp(now, i)
	default:
		p.Sent = false
		p.Due = now.Add(max(queue.Backoff(policy.Base, policy.Max, p.Tries-1, s.Tenant, s.ID, r.Step), r.After))
	}
}

// giveUp stops retrying a message. A try that was definitely never delivered counts as rejected.
func (s *Saga) giveUp(now time.Time, i int) {
	p := &s.Steps[i]
	m := transitions[p.State]
	if p.State == Trying && !p.Doubt {
		s.setState(now, i, m.rejected)
		return
	}
	s.setState(now, i, m.exhausted)
}

// setState moves a step to a new state. If that state has a message, it is due immediately.
func (s *Saga) setState(now time.Time, i int, to State) {
	p := &s.Steps[i]
	p.State, p.Sent, p.Tries, p.Due = to, false, 0, time.Time{}
	if _, awaiting := transitions[to]; awaiting {
		p.Due, p.Error = now, ""
	}
	s.appendHistory(now, Line{Step: s.Definition.Steps[i].Name, State: to, Text: p.Error})
}
