package node

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// startMetered starts three nodes and a sink. The meter sees all of their background work from then on, but no command.
func (s *flashSale) startMetered() *costMeter {
	m := &costMeter{Store: s.engine, prefix: s.store.Keys.Prefix}
	m.reset()

	s.engine = m
	s.startCluster()
	m.reset()
	return m
}

// meterCalls holds or settles n charges in one batch, each on another wallet.
func (s *flashSale) meterCalls(op ledger.Op, first, n int) {
	var wallets []ledger.BucketID
	var cmds []*ledger.Command
	for i := first; i < first+n; i++ {
		c := ledger.Command{Op: op, Key: ledger.ChargeKey("t1", fmt.Sprint("j", i)), Budget: storetest.Budget(fmt.Sprint("w", i%s.wallets)), Amount: 3}
		if op == ledger.OpHold {
			c.Currency, c.TTL, c.Attributes = "BRL", time.Hour, []ledger.Attribute{{Name: "model", Value: "small"}}
		}
		wallets = append(wallets, ledger.BucketID{Budget: c.Budget})
		cmds = append(cmds, new(c.Normalize()))
	}

	results, err := s.till.ledger.Apply(s.Context(), wallets, cmds)
	s.check(err)
	for _, r := range results {
		s.check(r.Err)
	}
}

func TestFollowersCostOfAnIdleSecond(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 100, func(s *flashSale) {
		const seconds = 60
		m := s.startMetered()

		time.Sleep(seconds * time.Second)
		m.expect(s.T, seconds, storeCost{"transactions": 27, "commits": 6, "reads": 160})
	})
}

// Each batch has one call, as on a cluster that serves single shoppers. The counts include the relay.
func TestFollowersCostOfATrickle(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 500, func(s *flashSale) {
		const calls = 1000
		m := s.startMetered()
		earlier := s.distinctEvents()

		s.trickle(0, calls)
		time.Sleep(time.Second)
		m.expect(s.T, calls, storeCost{"transactions": 1.25, "commits": 0.32, "reads": 19})
		s.want("distinct events", s.distinctEvents()-earlier, calls)
	})
}

// Each workload runs for ten seconds, at 500 tasks a second. The counts include the relay, and twenty seconds of idle work.
func TestFollowersCostOfATask(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const tasks, batch, tick = 5000, 50, 50 * time.Millisecond

	for name, workload := range map[string]struct {
		run     func(s *flashSale, first int)
		entries int
		limits  storeCost
	}{
		"metered call": {
			run: func(s *flashSale, first int) {
				s.meterCalls(ledger.OpHold, first, batch)
				time.Sleep(tick)
				s.meterCalls(ledger.OpSettle, first, batch)
				time.Sleep(tick)
			},
			entries: 2,
			limits:  storeCost{"transactions": 0.27, "commits": 0.05, "reads": 10.5, "writes": 5.3},
		},
		"checkout": {
			run: func(s *flashSale, _ int) {
				s.sell(batch)
				time.Sleep(2 * tick)
			},
			entries: 4,
			limits:  storeCost{"transactions": 0.32, "commits": 0.055, "reads": 13.2, "writes": 7.3},
		},
	} {
		t.Run(name, func(t *testing.T) {
			onFlashSale(t, tasks/2, func(s *flashSale) {
				s.cfg.Reconcile.Grace, s.cfg.Reconcile.Interval = 2*time.Second, 2*time.Second
				m := s.startMetered()

				work := s.workOf(func() {
					for first := 0; first < tasks; first += batch {
						workload.run(s, first)
					}
					time.Sleep(s.cfg.Integrity.Interval)
					m.expect(s.T, tasks, workload.limits)
				})
				for _, follower := range []string{indexFollower, integrityFollower, relayFollower} {
					s.want("entries of "+follower, work.byFollower[follower], workload.entries*tasks)
				}
			})
		})
	}
}
