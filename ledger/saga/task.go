package saga

import (
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/queue"
)

// taskKey returns the key of the task that carries a message. Resends use the same key.
func taskKey(k Key, s *Step, m Message) queue.Key {
	return queue.Key{Tenant: k.Tenant, Queue: s.Queue, ID: queue.SagaPrefix + k.ID + "/" + s.Name + "/" + string(m)}
}

// OfTask returns the saga that a task belongs to, or false if there is none.
func OfTask(k queue.Key) (Key, bool) {
	rest, ok := strings.CutPrefix(k.ID, queue.SagaPrefix)
	for range 2 { // strip the message and the step, which contain no slash
		rest = rest[:max(strings.LastIndexByte(rest, '/'), 0)]
	}
	return Key{Tenant: k.Tenant, ID: rest}, ok && rest != ""
}

// Task returns the call as a queue task.
func (c *Call) Task() queue.Request {
	p := c.Step.policy(c.Message)
	return queue.Request{Key: taskKey(c.Key, c.Step, c.Message), Payload: c.Body(), Policy: p, Correlation: c.ID}.Normalize()
}

// AwaitedTask returns the task that step i is waiting for, or false if there is none.
func (s *Saga) AwaitedTask(i int) (queue.Key, bool) {
	d, p := &s.Definition.Steps[i], &s.Steps[i]
	return taskKey(s.Key, d, transitions[p.State].message), p.Sent && d.Queue != ""
}

// ApplyTask updates step i from the state of its task j, which is nil if the task no longer exists. It reports whether
// the caller must remove the task from its queue so that it cannot run late.
func (s *Saga) ApplyTask(now time.Time, i int, j *queue.Task) (remove bool) {
	p := &s.Steps[i]
	r := Reply{Step: s.Definition.Steps[i].Name, Message: transitions[p.State].message, Attempt: p.Tries, Answer: NoResponse, Last: true}
	stopWaiting := !p.Due.IsZero() && !p.Due.After(now) || s.Phase == PhaseCompensate && r.Message == Try
	switch {
	case j == nil:
		r.Text = "its job no longer exists"
	case j.State == queue.Done:
		r.Answer = Accepted
	case j.State == queue.Dead:
		// Remove a dead-lettered try, because replaying it would redo work that has been compensated.
		remove, r.Text = r.Message == Try, j.LastError
	case j.State == queue.Discarded:
		r.Text = "its job was discarded: " + j.Reason
	case !stopWaiting:
		return false
	case j.State == queue.Leased: // wait for the current worker
		p.Due = j.Due.Add(time.Second)
		return false
	default:
		remove, r.Text = true, "no worker completed it in time"
		if j.Leases == 0 {
			r.Answer, r.Text = NotSent, "no worker started it in time"
		}
	}
	s.ApplyReply(now, r)
	return remove
}
