package saga

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

// simulation runs a saga with correct participants, an unreliable network and random operator actions.
type simulation struct {
	*rapid.T
	saga *Saga
	now  time.Time
	// stand is the message in effect for each step, or "no" for a rejected try.
	stand   map[string]Message
	flight  []Call // sent but not delivered, or due to be duplicated
	arrived map[string]bool
	replies []Reply // responses in flight
}

const refusedTry Message = "no"

// take simulates a participant handling a message.
func (p *simulation) take(c Call) Reply {
	r := Reply{Step: c.Step.Name, Message: c.Message, Attempt: c.Attempt, Answer: Accepted}
	was := p.stand[c.Step.Name]
	switch {
	case c.Message == Try && was == "":
		p.stand[c.Step.Name] = rapid.SampledFrom([]Message{Try, Try, Try, refusedTry}).Draw(p.T, "answer of "+c.Step.Name)
	case c.Message == Cancel && was != refusedTry && was != Confirm, c.Message == Confirm && was == Try:
		p.stand[c.Step.Name] = c.Message
	}
	switch now := p.stand[c.Step.Name]; {
	case c.Message == Try && (now == refusedTry || now == Cancel), c.Message == Confirm && now != Confirm, c.Message == Cancel && now == Confirm:
		r.Answer = Rejected
	}
	return r
}

// advance advances the saga and checks its invariants.
func (p *simulation) advance() {
	p.flight = append(p.flight, p.saga.Advance(p.now)...)
	if err := p.saga.Check(); err != nil {
		p.Fatalf("%v\n%+v", err, p.saga)
	}
}

// act performs one random event.
func (p *simulation) act() {
	pick := func(n int, what string) int { return rapid.IntRange(0, n-1).Draw(p.T, what) }
	switch what := rapid.SampledFrom([]string{"arrives", "arrives", "arrives", "arrives twice", "is not sent", "is answered", "is answered", "time", "stop", "resume", "compensate", "retry"}).Draw(p.T, "act"); what {
	case "arrives", "arrives twice", "is not sent":
		if len(p.flight) == 0 {
			return
		}
		i := pick(len(p.flight), "message")
		c := p.flight[i]
		if what != "arrives twice" {
			p.flight = slices.Delete(p.flight, i, i+1)
		}
		once := fmt.Sprint(c.Step.Name, c.Message, c.Attempt)
		if what == "is not sent" && p.arrived[once] {
			return // the second one is lost
		}
		if what == "is not sent" {
			p.replies = append(p.replies, Reply{Step: c.Step.Name, Message: c.Message, Attempt: c.Attempt, Answer: NotSent})
			return
		}
		p.arrived[once] = true
		if r := p.take(c); rapid.Bool().Draw(p.T, "the answer arrives") {
			p.replies = append(p.replies, r)
		}
	case "is answered":
		if len(p.replies) > 0 {
			i := pick(len(p.replies), "reply")
			p.saga.ApplyReply(p.now, p.replies[i])
			p.replies = slices.Delete(p.replies, i, i+1)
		}
	case "time":
		if p.saga.Due.After(p.now) && !p.saga.Finished() {
			p.now = p.saga.Due
		}
	case "stop":
		_ = p.saga.Stop(p.now, "a person")
	case "resume":
		_ = p.saga.Resume(p.now)
	case "compensate":
		if pick(8, "really") == 0 {
			_ = p.saga.Compensate(p.now, "somebody", "a reason")
		}
	case "retry":
		_ = p.saga.Retry(p.now)
	}
	p.advance()
}

// Despite lost, duplicated and delayed messages and operator actions, a saga ends with all or none of its steps in
// effect, even after the last message arrives.
func TestRandomPlay(t *testing.T) {
	seeded.Check(t, func(t *rapid.T) {
		d := Definition{Name: "x"}
		for i := range rapid.IntRange(1, 5).Draw(t, "steps") {
			s := Step{Name: fmt.Sprint("s", i), URL: "https://a.example", After: []string{}, Confirm: rapid.Bool().Draw(t, "confirm"), Retry: Retry{Attempts: 3}}
			for j := range i {
				if rapid.Bool().Draw(t, "after") {
					s.After = append(s.After, fmt.Sprint("s", j))
				}
			}
			d.Steps = append(d.Steps, s)
		}
		raw, _ := json.Marshal(d)
		parsed, r := Parse(string(raw))
		if r != nil {
			t.Fatal(r)
		}
		p := &simulation{T: t, now: t0, stand: map[string]Message{}, arrived: map[string]bool{}}
		if p.saga, _, r = Start(t0, nil, Request{Key: Key{"t", "o"}, Definition: parsed, Signer: Signer{"k", "s"}}); r != nil {
			t.Fatal(r)
		}
		p.advance()
		for range rapid.IntRange(0, 60).Draw(t, "acts") {
			p.act()
		}
		_ = p.saga.Resume(p.now) // no more faults from here on
		for range 1000 {
			if p.advance(); p.saga.Finished() {
				break
			}
			if len(p.flight) == 0 {
				p.now = p.saga.Due
				continue
			}
			c := p.flight[0]
			p.flight = p.flight[1:]
			p.saga.ApplyReply(p.now, p.take(c))
		}
		for _, c := range p.flight { // deliver delayed messages after the end
			p.take(c)
		}
		for i := range parsed.Steps {
			s, is := &parsed.Steps[i], p.stand[parsed.Steps[i].Name]
			stands := is == Confirm || is == Try && !s.Confirm
			if !p.saga.Finished() || p.saga.Status() == Completed && !stands || p.saga.Status() == Compensated && (is == Try || is == Confirm) {
				t.Fatalf("the saga is %s, and step %s stands at %q", p.saga.Status(), s.Name, is)
			}
		}
	})
}
