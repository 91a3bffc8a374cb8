package health

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// A node waits for answers for answerBeats heartbeats, but at least for minAnswerTimeout. They take about three.
	answerBeats      = 10
	minAnswerTimeout = 10 * time.Second
	// awaitReturn is how long a node that has left without reading a file still counts. Otherwise its restart would let the
	// others delete. The heartbeat of a dead node stays as long.
	awaitReturn = 10 * time.Minute
)

// archiveReport is the part of a report that is about archive files.
type archiveReport struct {
	// File is the name of a file that the peers should open. Question changes with each such request.
	File     string `json:"file,omitempty"`
	Question uint32 `json:"question,omitempty"`
	// Answers has this node's latest answer to each peer, by ID.
	Answers map[string]answer `json:"answers,omitempty"`
	// Waits says why this node deletes nothing.
	Waits string `json:"waits,omitempty"`
}

type answer struct {
	Question uint32 `json:"q"`
	Read     bool   `json:"read,omitempty"`
}

// ArchiveReaders finds out whether all nodes read the archive files that this node writes.
//
// Questions and answers travel with the heartbeats, so they cost no transaction, but take seconds. A node therefore waits for
// each process only until that has read one new file, which shows that the two share a location. It keeps asking about
// later files without waiting, and waits again once an answer is no.
type ArchiveReaders struct {
	monitor *Monitor
	// registered returns the heartbeats of all other nodes, live or not. current is false if some may be missing.
	registered func() (others []schema.Member, current bool)
	// retryAfter is the time between two attempts to archive.
	retryAfter time.Duration

	// sharing has the run of each peer that shares this node's location.
	sharing map[string]uint64
	// awaited has the time at which each other peer was last seen without having read the file.
	awaited map[string]time.Time
}

// ArchiveReaders returns the node's ArchiveReaders, whose fields explain the parameters.
func (m *Monitor) ArchiveReaders(registered func() ([]schema.Member, bool), retryAfter time.Duration) *ArchiveReaders {
	return &ArchiveReaders{monitor: m, registered: registered, retryAfter: retryAfter, sharing: map[string]uint64{}, awaited: map[string]time.Time{}}
}

// Confirm returns nil if all nodes can read a file. isNew says that this process has just planned and written it. An older
// file may have been copied, or written again elsewhere, so it proves nothing about the next. Calls must not overlap.
func (a *ArchiveReaders) Confirm(ctx context.Context, f *schema.ArchiveFile, isNew bool) error {
	m := a.monitor
	question := m.askAbout(f.Name())

	timeout := m.answerTimeout()
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	obstacle, final := a.findObstacle(question, isNew)
	for !final && pause.For(waiting, m.cfg.Heartbeat/4) {
		obstacle, final = a.findObstacle(question, isNew)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if obstacle == "" {
		m.reportWait("", 0)
		return nil
	}

	// Health checks need no token, so the reason omits the file's name, which has a tenant's. It expires because another node
	// may finish the file.
	reason := fmt.Sprintf("nothing is deleted until every node has read file %d of the archive: %s", f.Number, obstacle)
	m.reportWait(reason, 2*(a.retryAfter+timeout))
	return errors.New(reason)
}

// findObstacle says what keeps the file from being confirmed, if anything. final is false if waiting may change that.
func (a *ArchiveReaders) findObstacle(question uint32, isNew bool) (obstacle string, final bool) {
	self := a.monitor.cfg.Node
	others, current := a.registered()
	if !current {
		return fmt.Sprintf("node %s cannot tell which nodes are registered", self), false
	}

	sharing := map[string]uint64{}
	for _, other := range others {
		latest, hasAnswered := reportOf(other).Archive.Answers[self]
		hasRead := latest == answer{Question: question, Read: true}
		hasFailed := hasAnswered && !latest.Read
		run, hasShared := a.sharing[other.Node]
		stillShares := hasShared && run == other.Run && !hasFailed

		if stillShares || hasRead && isNew {
			sharing[other.Node] = other.Run
		}
		if stillShares || hasRead {
			delete(a.awaited, other.Node)
			continue
		}

		a.awaited[other.Node] = time.Now()
		if latest.Question == question {
			obstacle = fmt.Sprintf("node %s cannot read what node %s has written; give all nodes the same archive.files", other.Node, self)
		}
	}
	a.sharing = sharing
	maps.DeleteFunc(a.awaited, func(_ string, seen time.Time) bool { return time.Since(seen) > awaitReturn })

	if obstacle != "" || len(a.awaited) == 0 {
		return obstacle, true
	}
	silent := slices.Sorted(maps.Keys(a.awaited))[0]
	return fmt.Sprintf("node %s does not answer; it may be down or lack archive.files", silent), false
}

// Err returns the result of [Monitor.ArchiveErr].
func (a *ArchiveReaders) Err() error { return a.monitor.ArchiveErr() }

func (m *Monitor) answerTimeout() time.Duration {
	return max(answerBeats*m.cfg.Heartbeat, minAnswerTimeout)
}

func (m *Monitor) askAbout(file string) (question uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()

	// A counter would start over with the process, and match the answers to its predecessor.
	m.archive.File, m.archive.Question = file, rand.Uint32()|1
	return m.archive.Question
}

func (m *Monitor) reportWait(reason string, validFor time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.archive.Waits, m.archiveWaitEnds = reason, time.Now().Add(validFor)
}

// archiveReport returns what the node publishes now. m.mu must be held.
func (m *Monitor) archiveReport() archiveReport {
	r := m.archive
	if time.Now().After(m.archiveWaitEnds) {
		r.Waits = ""
	}
	return r
}

// ArchiveErr returns the reason why this node or a live peer waits for the readers of a file, or nil.
func (m *Monitor) ArchiveErr() error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if reason := m.archiveReport().Waits; reason != "" {
		return errors.New(reason)
	}
	for _, id := range slices.Sorted(maps.Keys(m.peers)) {
		if reason := m.peers[id].report.Archive.Waits; reason != "" {
			return errors.New(reason)
		}
	}
	return nil
}

// AnswerAboutArchive calls read once for each question of a live peer, until ctx is done.
func (m *Monitor) AnswerAboutArchive(ctx context.Context, read func(ctx context.Context, file string) error) {
	for pause.For(ctx, m.cfg.Heartbeat) {
		m.mu.Lock()
		peers, earlier := m.peers, m.archive.Answers
		m.mu.Unlock()

		answers := map[string]answer{}
		for id, p := range peers {
			switch asked := p.report.Archive; asked.Question {
			case 0:
			case earlier[id].Question:
				answers[id] = earlier[id]
			default:
				reading, cancel := context.WithTimeout(ctx, m.answerTimeout())
				err := read(reading, asked.File)
				cancel()

				if ctx.Err() != nil { // a shutdown says nothing about the file
					return
				}
				if err != nil {
					m.log.Warn().Err(err).Str("peer", id).Str("name", asked.File).Msg("cannot read an archive file that another node has written")
				}
				answers[id] = answer{Question: asked.Question, Read: err == nil}
			}
		}

		m.mu.Lock()
		m.archive.Answers = answers
		m.mu.Unlock()
	}
}
