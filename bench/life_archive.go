package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
)

const (
	archivedMetric   = "coffer_archive_orders_total"
	archiveLagMetric = "coffer_archive_lag_seconds"

	// archivePeriod is the time between the archive's passes during a load.
	archivePeriod = 5 * time.Second
	// minFileEntries is small, so that the last orders leave too. Fewer may stay in the campaign or the large wallet,
	// and again in the small wallets.
	minFileEntries = 10
	maxLeftOver    = 2 * minFileEntries

	// drainPoll is long enough not to burden a node with a CPU cap.
	drainPoll = 500 * time.Millisecond
	// maxArchiveStall is how long the archive may show no progress while orders wait.
	maxArchiveStall = 2 * time.Minute
)

// archiveEnv returns the settings of a node that archives as early as it may.
func (c Config) archiveEnv() []string {
	interval := archivePeriod
	if c.Archive == archiveAfter { // pauses would count as work
		interval = time.Second
	}

	return []string{
		"COFFER_ARCHIVE_FILES=" + c.archiveFiles,
		"COFFER_ARCHIVE_INTERVAL=" + interval.String(),
		"COFFER_ARCHIVE_RETENTION=" + ledger.MinRetention.String(),
		"COFFER_RELAY_RETENTION=" + ledger.MinRetention.String(),
		fmt.Sprint("COFFER_ARCHIVE_MIN_ENTRIES=", minFileEntries),
	}
}

// archiveSample is the archive's backlog. Like its metric, it counts each benefit of a cart as an order.
type archiveSample struct {
	Unarchived float64 `json:"unarchived_orders"`
	// Lag is the longest of any node, or nil if none reports it.
	Lag *float64 `json:"lag_seconds,omitempty"`
}

func sampleArchive(nodes []metrics, reservations int64) *archiveSample {
	s := &archiveSample{Unarchived: max(0, float64(reservations)-sumOver(nodes, archivedMetric))}

	longest := 0.0
	for _, m := range nodes {
		if m[archiveLagMetric] != nil {
			longest = max(longest, m.sum(archiveLagMetric))
			s.Lag = &longest
		}
	}
	return s
}

func sumOver(nodes []metrics, name string) (sum float64) {
	for _, m := range nodes {
		sum += m.sum(name)
	}
	return sum
}

// drain waits until the orders have left the store, and measures what stays. All are past the retention by now.
func (l *lifeRun) drain(ctx context.Context) (err error) {
	if l.cfg.Archive == archiveAfter {
		err = l.archiveAtOnce(ctx)
	} else {
		_, err = l.awaitArchive(ctx)
	}
	if err != nil {
		return err
	}

	l.life.drained, err = l.takeCensus(ctx)
	return err
}

// archiveAtOnce restarts the nodes with an archive, and measures its rate. An archive that is on from the start cannot
// be faster than the load, because orders pass the retention at the rate at which they arrived.
func (l *lifeRun) archiveAtOnce(ctx context.Context) (err error) {
	if l.life.young, err = l.takeCensus(ctx); err != nil {
		return err
	}
	if err := l.target.Close(); err != nil {
		return err
	}

	if l.deps.caps != nil {
		if err := l.deps.caps.Limit(l.cfg.Cores); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, l.deps.caps.Lift()) }()
	}
	l.setDistance(l.cfg.Distance)
	defer l.setDistance(0)

	l.cfg.archiveFiles = l.filesDir()
	restarted, err := openTarget(ctx, l.cfg, l.deps)
	if err != nil {
		return err
	}
	l.target = restarted

	took, err := l.awaitArchive(ctx)
	if err != nil {
		return err
	}
	l.life.ArchivedPerSecond = float64(l.acks.tasks.Load()) / took.Seconds()

	return nil
}

// awaitArchive returns the time until the archive's last step, without the time that the nodes lacked a leader at first.
func (l *lifeRun) awaitArchive(ctx context.Context) (time.Duration, error) {
	began, lastStep, steps := time.Now(), time.Now(), 0.0

	for pause.For(ctx, drainPoll) {
		nodes, err := l.nodes().nodeMetrics(ctx)
		if err != nil {
			return 0, err
		}
		if nodes[0][archivedMetric] == nil {
			return 0, errors.New("the nodes do not report " + archivedMetric)
		}

		l.life.Archived = sumOver(nodes, archivedMetric)
		if n := l.life.Archived + sumOver(nodes, "coffer_archive_files_total"); n > steps {
			lastStep, steps = time.Now(), n
		}
		if steps == 0 && sumOver(nodes, "coffer_leader") == 0 {
			began = time.Now()
		}

		left := sampleArchive(nodes, l.acks.reservations.Load()).Unarchived
		switch quiet := time.Since(lastStep); {
		case steps > 0 && left <= maxLeftOver && quiet > archivePeriod: // the last file ends after its orders
			return lastStep.Sub(began), nil
		case quiet > maxArchiveStall:
			return 0, fmt.Errorf("%.0f orders are left, and none was archived for %s", left, maxArchiveStall)
		}
	}
	return 0, ctx.Err()
}
