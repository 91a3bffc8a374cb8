package health

import (
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// slowCommit is the latency from which a commit may count as slow. It is TCP's shortest wait for a lost packet, and more
	// than the round trip to a farther region.
	slowCommit = 200 * time.Millisecond
	// slowFactor is how many times longer than a peer's it must also take.
	slowFactor = 4
	// busyJitter is the part of a peer's latency that slowFactor does not multiply. A peer reports nearly its worst sample,
	// which on a busy store would otherwise excuse a lost packet in every commit.
	busyJitter = 80 * time.Millisecond
	// A node withdraws once its slow samples add up to enoughEvidence, each counting for at most maxEvidence. That takes four
	// to seven. With fewer, stalls that hit all nodes at random would often single one out.
	enoughEvidence = 7 * slowCommit
	maxEvidence    = 2 * slowCommit
	// decisiveLead is the number of heartbeats with which a peer, however slow, outdoes a node that commits nothing.
	decisiveLead = 4
	// maxLatency caps a sample, so that nodes do not differ by how long each has waited in a common outage.
	maxLatency = 2 * time.Second
	// maxSilence is how long the store may leave a heartbeat, and all else, unanswered before the node is not ready.
	maxSilence = 3 * time.Second

	// A node is judged by fewer samples than it reports, so that it forgets a common fault before its peers do.
	judgedSamples   = 14
	reportedSamples = 20
	// reportDelay is the number of periods for which a peer must go on committing before its report covers a sample. One
	// heartbeat may have been unread at that time, and another in flight.
	reportDelay = 3
)

// sample describes one period.
type sample struct {
	latency time.Duration
	// lag is how long a goroutine waited for a processor, which lengthens commits but is queueing.
	lag time.Duration
	// heartbeat is the latency that the last heartbeat implies. It includes reads and queueing, so it can only excuse a peer.
	heartbeat time.Duration
	peers     map[string]peer // as they were known then
}

// period is the time between samples.
func (m *Monitor) period() time.Duration { return max(m.cfg.Heartbeat, time.Second) }

// Run samples the latency of the store until ctx is done.
func (m *Monitor) Run(ctx context.Context) {
	m.meter.take() // startup says nothing about the node

	for {
		due := time.Now().Add(m.period())
		if !pause.For(ctx, m.period()) {
			return
		}

		runtime.Gosched() // a timer jumps the scheduler's queue, unlike an answer from the network
		m.record(m.meter.take(), time.Since(due))
	}
}

func (m *Monitor) record(latency, lag time.Duration) {
	if wasPaused := lag >= time.Second; wasPaused {
		lag = 0
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples = append(m.latest(reportedSamples-1), sample{latency: latency, lag: lag, heartbeat: m.heartbeat, peers: m.peers})
}

func (m *Monitor) latest(n int) []sample { return m.samples[max(0, len(m.samples)-n):] }

// secondWorst summarizes the samples, without regard to a single outlier.
func (m *Monitor) secondWorst(of func(sample) time.Duration) time.Duration {
	values := []time.Duration{0, 0}
	for _, s := range m.samples {
		values = append(values, of(s))
	}
	slices.Sort(values)
	return values[len(values)-2]
}

// latency returns the figure by which peers compare themselves with this node.
func (m *Monitor) latency() time.Duration {
	return m.secondWorst(func(s sample) time.Duration { return max(s.latency, s.heartbeat) })
}

// judgeStore compares the samples with the working peers, of which at least half must fare better. The evidence is
// averaged over all of them, so the verdict takes longer if some do not.
func (m *Monitor) judgeStore() {
	lag := m.secondWorst(func(s sample) time.Duration { return s.lag })
	commitsNothing := time.Since(m.meter.lastCommit()) >= m.cfg.Heartbeat+maxSilence

	var working, better int
	var evidence time.Duration
	for _, p := range m.peers {
		if p.Draining {
			continue
		}
		working++

		if commitsNothing && p.lead >= decisiveLead {
			evidence += 2 * enoughEvidence // so that half of the peers suffice
			better++
			continue
		}

		limit := max(slowCommit, slowFactor*lag, m.limitBeside(p))
		evidence += m.evidenceBeside(p, limit)
		if slices.ContainsFunc(m.samples, func(s sample) bool { return s.latency >= limit }) {
			better++
		}
	}

	faresWorse := better > 0 && 2*better >= working
	proven := evidence >= enoughEvidence*time.Duration(working)
	switch {
	case !m.absence.active && faresWorse && proven:
		m.absence.begin()
		m.log.Warn().Dur("latency_ms", m.latency()).Dur("at_least_ms", m.absence.minimum()).Msg(errWithdrawn.Error())
	case m.absence.active && working == 0:
		m.absence.end()
		m.log.Warn().Msg("the node takes work again, because no other node does")
	case m.absence.mayEnd() && !faresWorse && !commitsNothing:
		m.absence.end()
		m.log.Info().Msg("the node commits as well as its peers, and takes work again")
	}
}

// evidenceBeside adds up the recent samples that reach limit, among those that a peer's report covers.
func (m *Monitor) evidenceBeside(p peer, limit time.Duration) (sum time.Duration) {
	needed := uint64(reportDelay * m.period() / m.cfg.Heartbeat)
	for _, s := range m.latest(judgedSamples) {
		if s.latency >= limit && p.beatsSince(s.peers[p.Node]) >= needed {
			sum += min(s.latency, maxEvidence)
		}
	}
	return sum
}

// limitBeside returns the latency from which this node fares clearly worse than a peer.
func (m *Monitor) limitBeside(p peer) time.Duration {
	if !p.reports() { // nothing shows that the peer fares better
		return slowFactor * maxLatency
	}

	jitter := min(p.report.Latency, busyJitter)
	return jitter + slowFactor*(p.report.Latency-jitter)
}
