package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// The backoff of a refused step matches that of the Go client.
const (
	firstRetryDelay = 20 * time.Millisecond
	maxRetryDelay   = 2 * time.Second
)

// do runs a task and records its latency from the due time, without its pauses.
func (r *runner) do(ctx context.Context, t task, due time.Time, rec *recorder) {
	late := time.Since(due) > lateAfter

	var paused time.Duration
	ended := taskServed
	at := due // the first call is timed from its due time, later calls from the previous response
	for i := 0; i < len(t) && ended == taskServed; i++ {
		if r.cfg.Pause > 0 && i > 0 && i <= r.cfg.maxPauses() {
			paused += r.cfg.Pause
			at = at.Add(r.cfg.Pause)
			pause.For(ctx, time.Until(at)) // doStep notices a cancellation
		}

		ended, at = r.doStep(ctx, &t[i], due, at, rec)
		if r.acks != nil {
			r.acks.add(&t[i], ended == taskServed)
		}
	}

	if ended == taskUnfinished {
		r.giveUp(ended, due, rec)
		return
	}
	r.tasksEnded.Add(1)
	if r.sale != nil {
		r.sale.observe(t, ended, at.Sub(r.start))
	}

	rec.mu.Lock()
	defer rec.mu.Unlock()

	latency := at.Sub(due) - paused
	rec.addRecent(ended, latency)
	if r.measures(due) {
		rec.addTask(ended, latency, late)
	}
	if r.inWindow(at) {
		rec.addCompletion(ended)
	}
}

// giveUp counts a task that has no latency, because it never began or never ended.
func (r *runner) giveUp(ended fate, due time.Time, rec *recorder) {
	rec.mu.Lock()
	defer rec.mu.Unlock()

	rec.recentShed++
	if r.measures(due) {
		rec.fates[ended]++
	}
}

// doStep runs a step of the task that was due at the given time, and records its latency since from.
func (r *runner) doStep(ctx context.Context, s *step, due, from time.Time, rec *recorder) (ended fate, done time.Time) {
	responses, refused := r.sendWithRetries(ctx, s)
	done = time.Now()

	rec.mu.Lock()
	defer rec.mu.Unlock()

	if r.measures(due) {
		rec.calls += uint64(len(responses))
		record(rec.hist(s.op), done.Sub(from))
		if phase := r.phase(due); phase != "" {
			record(rec.hist("phase:"+phase), done.Sub(from))
		}
		if refused {
			rec.refusedCalls[s.op]++
		}
	}

	if ctx.Err() != nil {
		rec.tally.addEffects(s.effects, false)
		return taskUnfinished, done
	}

	r.completed.Add(uint64(len(responses) * len(s.commands)))

	ended = r.recordResponses(rec, s, responses, done)
	if s.settles && ended == taskRefused {
		rec.failedCommits++
	}
	return ended, done
}

// phase returns the workload's phase for a task's due time, or "".
func (r *runner) phase(due time.Time) string {
	if p, ok := r.w.(phasedWorkload); ok {
		return p.phase(due)
	}
	return ""
}

// sendWithRetries sends a step, and reports whether its first attempt was refused. A refused shopper leaves, but a
// shop must settle its orders, so the runner retries those steps in the client's place. In a closed loop it
// retries every step, as the client would. With Config.RealClient, only the client retries.
func (r *runner) sendWithRetries(ctx context.Context, s *step) (responses [][]Reply, refused bool) {
	for attempt := 1; ; attempt++ {
		responses = r.send(ctx, s)
		last := responses[len(responses)-1]
		if fateOf(last) != taskRefused {
			return responses, attempt > 1
		}

		insists := s.settles || r.cfg.Rate == 0
		mayRetry := r.retries && insists && attempt < client.DefaultMaxAttempts
		if !mayRetry {
			return responses, true
		}

		live := pause.For(ctx, retryDelay(attempt, last))
		if !live {
			return responses, true
		}
	}
}

// retryDelay returns the backoff after a refused attempt, or the longer pause that a reply asks for.
func retryDelay(attempt int, replies []Reply) time.Duration {
	delay := pause.Backoff(firstRetryDelay, maxRetryDelay, attempt-1)
	for _, r := range replies {
		jitter := rand.N(r.retryAfter/4 + 1)
		delay = max(delay, r.retryAfter+jitter)
	}
	return delay
}

// send sends a step's call, duplicating or retrying it as the step specifies. It returns all responses; the caller
// acts on the last one.
func (r *runner) send(ctx context.Context, s *step) (responses [][]Reply) {
	ctx, cancel := r.cfg.callContext(ctx)
	defer cancel()

	if t, ok := r.target.(stockTarget); ok && s.op == claimStep {
		return [][]Reply{{t.claim(ctx, &s.commands[0])}}
	}
	if t, ok := r.target.(checkoutTarget); ok && s.op == checkStep {
		return [][]Reply{{t.checkCode(ctx, &s.commands[0])}}
	}
	if t, ok := r.target.(cartTarget); ok && s.cart != nil {
		return [][]Reply{{t.sendCart(ctx, s.cart)}}
	}
	if t, ok := r.target.(bulkTarget); ok && s.op == bulkStep {
		return [][]Reply{t.doBulk(ctx, s.commands)}
	}
	if s.duplicate {
		var duplicate []Reply
		var wg sync.WaitGroup
		wg.Go(func() { duplicate = r.target.Do(ctx, s.commands) })
		responses = append(responses, r.target.Do(ctx, s.commands))
		wg.Wait()
		responses = append(responses, duplicate)
	} else {
		responses = append(responses, r.target.Do(ctx, s.commands))
	}
	if s.lost { // treat the responses so far as lost
		responses = append(responses, r.target.Do(ctx, s.commands))
	}
	return responses
}

// recordResponses counts a call's responses, records any problems and returns the fate of its task so far. The
// caller must hold rec.mu.
func (r *runner) recordResponses(rec *recorder, s *step, responses [][]Reply, done time.Time) fate {
	n := int(done.Sub(r.start) / r.tick)
	for len(rec.ticks) <= n {
		rec.ticks = append(rec.ticks, tick{})
	}
	ok := true
	for _, replies := range responses {
		if len(replies) != len(s.commands) {
			rec.addProblem(fmt.Sprintf("%s: %d commands returned %d replies", s.op, len(s.commands), len(replies)))
			return taskRejected
		}
		ok = true
		for i := range replies {
			if !r.recordReply(rec, s, &s.commands[i], &replies[i], &rec.ticks[n], r.inWindow(done)) {
				ok = false
			}
		}
	}

	last := responses[len(responses)-1]
	rec.tally.addEffects(s.effects, ok && !last[0].short)
	for i := range s.commands {
		rec.tally.add(&s.commands[i], &last[i])
		effects := 0
		for _, replies := range responses {
			if replies[i].Code == "" && !replies[i].Replayed {
				effects++
			}
		}
		if effects > 1 {
			rec.addProblem(fmt.Sprintf("%s %s took effect %d times", s.op, s.commands[i].Key, effects))
		}
	}

	return fateOf(last)
}

func (r *runner) recordReply(rec *recorder, s *step, c *ledger.Command, reply *Reply, t *tick, inWindow bool) (accepted bool) {
	outcome := "accepted"
	switch {
	case reply.Code != "":
		outcome = string(reply.Code)
	case reply.Replayed:
		outcome = "replayed"
	}
	completed := reply.Code == "" || r.w.expect(reply.Code)
	if inWindow {
		rec.counts[outcome]++
		if completed {
			rec.commandsInWindow++
		}
		if reply.Code == "" { // only an accepted command's reply names a bucket
			rec.byBucket[bucketKey{c.Budget.Key, reply.Bucket}]++
		}
	}
	switch {
	case reply.Code == "":
		t.commands++
		return true
	case completed:
		t.refused++
	default:
		t.failed++
		r.recordUnexpected(rec, s, c, reply)
	}
	return false
}

// recordUnexpected records an unexpected rejection as a problem. Retryable errors such as overload are not problems;
// they only lower the throughput.
func (r *runner) recordUnexpected(rec *recorder, s *step, c *ledger.Command, reply *Reply) {
	if !reply.retryable() {
		rec.addProblem(fmt.Sprintf("%s %s: %v", s.op, c.Key, reply.err()))
	}
}
