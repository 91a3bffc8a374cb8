package health

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxReportedPings keeps a report within about 15 kB.
const maxReportedPings = 256

// report is what a node publishes with its heartbeat, as JSON.
type report struct {
	// Run is that of the heartbeat. It differs if the node was rolled back to a release that leaves the report alone.
	Run       uint64        `json:"run"`
	Latency   time.Duration `json:"latency_ns"`
	Withdrawn bool          `json:"withdrawn,omitempty"`
	CutOff    bool          `json:"cut_off,omitempty"`
	// Clock is the machine's time in Unix milliseconds, just before the heartbeat was written. Release 0.9.0 ignores it.
	Clock int64 `json:"clock_ms,omitempty"`
	// Pings has the receivers that any node doubts, by ID.
	Pings map[uint64]pingReport `json:"pings,omitempty"`

	Archive archiveReport `json:"archive,omitzero"`
}

// pingReport describes a node's latest ping of a receiver.
type pingReport struct {
	// Doubt asks the other nodes to ping the receiver too.
	Doubt bool `json:"doubt,omitempty"`
	// Number changes with each ping. It is 0 before the first has ended.
	Number uint64 `json:"n,omitempty"`
	Reach  Reach  `json:"reach,omitempty"`
}

// Report returns the Health field for the next heartbeat of a run.
func (m *Monitor) Report(run uint64) string {
	m.mu.Lock()
	defer m.mu.Unlock()

	r := report{Run: run, Latency: m.latency(), Withdrawn: m.absence.active, CutOff: m.cutOff(), Pings: map[uint64]pingReport{}}
	r.Archive = m.archiveReport()
	if m.cfg.Clock != nil {
		r.Clock = m.cfg.Clock().UnixMilli()
	}
	for _, id := range slices.Sorted(maps.Keys(m.receivers)) { // in order, so that all nodes omit the same ones
		ping := m.receivers[id].report
		if ping != (pingReport{}) && len(r.Pings) < maxReportedPings {
			r.Pings[id] = ping
		}
	}

	raw, _ := json.Marshal(r) // these types cannot fail
	return string(raw)
}

// reportOf returns the zero value if a heartbeat has no valid report.
func reportOf(member schema.Member) (r report) {
	err := json.Unmarshal([]byte(member.Health), &r)
	if err != nil || r.Run != member.Run {
		return report{}
	}
	return r
}

// HasWithdrawn reports whether a heartbeat says that its node has withdrawn.
func HasWithdrawn(member schema.Member) bool { return reportOf(member).Withdrawn }

// ClockOf returns the time that a heartbeat's machine showed just before it wrote the heartbeat.
func ClockOf(member schema.Member) (shown time.Time, known bool) {
	millis := reportOf(member).Clock
	return time.UnixMilli(millis), millis != 0
}

// peer is another node's heartbeat.
type peer struct {
	schema.Member
	report report
	read   time.Time
	// lead is the number of times that it was seen to change since this node's last commit. Beat cannot tell that, because
	// it also counts heartbeats that failed.
	lead int
}

// reports is false if the heartbeat has no readable report.
func (p peer) reports() bool { return p.report.Run != 0 }

// beatsSince returns the number of heartbeats since an earlier one, or 0 if that is not from the same process.
func (p peer) beatsSince(then peer) uint64 {
	if p.Run != then.Run || p.Beat < then.Beat {
		return 0
	}
	return p.Beat - then.Beat
}
