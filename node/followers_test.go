package node

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestFollowersShareAFlashSale(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 100, func(s *flashSale) {
		s.startCluster()
		work := s.workOf(func() { s.sell(100) })

		s.Logf("%+v", work)
		s.want("indexed entries", work.byFollower[indexFollower], 400)
		s.want("verified entries", work.byFollower[integrityFollower], 400)
		s.want("compared orders", work.byFollower[reconcileFollower], 100)
		s.want("delivered events", work.byFollower[relayFollower], 400)
		for node, n := range work.byNode {
			if 2*n > work.total {
				s.Errorf("%s did %d of %d, want at most half", node, n, work.total)
			}
		}
	})
}

func TestFollowersLoseNothingWithANode(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, victim := range map[string]int{"first": 0, "second": 1, "leader": 2} {
		t.Run(name, func(t *testing.T) {
			onFlashSale(t, 50, func(s *flashSale) {
				s.startCluster()
				earlierEvents := s.distinctEvents()

				work := s.workOf(func() {
					s.sell(50)
					time.Sleep(1500 * time.Millisecond)
					s.sell(25)
					s.nodes[victim].kill()
					s.nodes[victim].stop()
					s.sell(25)
				})

				s.want("indexed entries", work.byFollower[indexFollower], 400)
				s.want("verified entries", work.byFollower[integrityFollower], 400)
				s.want("compared orders", work.byFollower[reconcileFollower], 100)
				s.want("distinct events", s.distinctEvents()-earlierEvents, 400)
				s.store.Audit()
			})
		})
	}
}

func TestFollowersWithARateStayOnTheLeader(t *testing.T) {
	onFlashSale(t, 1, func(s *flashSale) {
		s.cfg.Reconcile.Rate = 2000
		s.startCluster()

		s.want("the leader's partitions", s.nodes[2].parts.partitionsOf(reconcileFollower), schema.Partitions)
		s.want("another node's partitions", s.nodes[0].parts.partitionsOf(reconcileFollower), 0)
	})
}

func TestAllNodesArchiveUnlessARateIsSet(t *testing.T) {
	long.Test(t)
	for rate, divided := range map[int]bool{0: true, 2000: false} {
		t.Run(fmt.Sprint("rate ", rate), func(t *testing.T) {
			onFlashSale(t, 1, func(s *flashSale) {
				s.cfg.Archive.Files, s.cfg.Archive.Rate = "memory", rate
				s.startCluster()

				if own := s.nodes[2].parts.partitionsOf(archiveFollower); own == 0 || (own < schema.Partitions) != divided {
					s.Errorf("the leader archives %d partitions", own)
				}
			})
		})
	}
}

// The alert on differences looks only at the leader.
func TestFollowersReportDifferencesToTheLeader(t *testing.T) {
	long.Test(t)
	const wallets = 12
	onFlashSale(t, wallets, func(s *flashSale) {
		s.startCluster()
		s.sell(wallets)

		page, err := s.store.AllBudgets(s.Context(), nil, 100, func(*ledger.Budget) bool { return true })
		s.check(err)
		for _, b := range page.Budgets {
			forged := b.Buckets[0]
			forged.Funded++
			forged.Available++
			s.store.Set(s.store.Keys.Bucket(forged.ID), schema.EncodeBucket(&forged))
		}
		s.settle()

		frozen := 0
		for _, o := range s.nodes {
			frozen += int(o.parts.integrityScanner.Status().Frozen)
		}
		s.want("frozen budgets", frozen, wallets+1)
		s.want("the leader's differences", s.nodes[2].parts.integrityScanner.Status().Differences, wallets+1)
	})
}

func TestFollowersAreFencedByANewPlan(t *testing.T) {
	t.Parallel()
	st := storetest.New(t)
	term, err := st.Cluster.ClaimNext(t.Context(), "leader")
	if err != nil {
		t.Fatal(err)
	}

	grant := kv.KeyValue{Key: st.Keys.Meta("followers"), Value: []byte("old")}
	ctx := db.WithPartitions(db.WithTerm(t.Context(), term), []uint64{1}, grant)
	for plan, wantFenced := range map[string]bool{"old": false, "new": true} {
		st.Set(grant.Key, []byte(plan))
		_, _, err := st.Lists.Follow(ctx)
		if db.Fenced(err) != wantFenced {
			t.Errorf("under the %s plan: %v", plan, err)
		}
	}
}

func TestFollowersHoldBackTheTrim(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]int{"reconciler is late": 0, "index is late": 1} {
		t.Run(name, func(t *testing.T) {
			onFlashSale(t, 1, func(s *flashSale) {
				s.cfg.Relay.Retention = 0
				_, p := s.assemble("relay", s.engine)
				defer p.exec.Drain(context.Background())

				s.check(p.lists.CatchUp(s.Context()))
				s.createSink()
				for range 130 { // a page of pointers for each of the two budgets
					s.sell(1)
				}

				stopped := make(chan error)
				go func() { stopped <- p.relay.Run(s.Context()) }()
				s.Cleanup(func() { <-stopped })
				time.Sleep(s.cfg.Reconcile.Grace)

				trimmedAfter := func(pass func(context.Context) error) int {
					for range 3 {
						s.check(pass(s.Context()))
					}
					time.Sleep(time.Minute)
					return int(p.relay.Status(s.Context()).Trimmed)
				}
				passes := []func(context.Context) error{p.lists.CatchUp, p.reconciler.Pass}
				s.want("trimmed after one follower", trimmedAfter(passes[first]), 0)
				s.want("trimmed after both", trimmedAfter(passes[1-first]), 512)
			})
		})
	}
}

// One interval of the integrity scanner, at 400 checkouts a second.
func TestFollowersCostPerCheckout(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 1000, func(s *flashSale) {
		const checkouts = 4000
		p, ctx := s.till, s.Context()
		s.check(p.lists.CatchUp(ctx))
		s.check(p.integrityScanner.Pass(ctx))
		time.Sleep(s.cfg.Reconcile.Grace)
		s.check(p.reconciler.Pass(ctx))

		cost := map[string]float64{}
		measure := func(name string, pass func(context.Context) error) {
			before := s.counts()
			s.check(pass(ctx))
			used := s.counts().Sub(before)
			cost[name+" reads"] += float64(used.Reads()) / checkouts
			cost[name+" writes"] += float64(used.Writes()) / checkouts
			cost[name+" transactions"] += float64(used.Begins) / checkouts
		}

		for s.orders < checkouts {
			for range 20 {
				s.sell(20)
				time.Sleep(50 * time.Millisecond)
			}
			measure("index", p.lists.CatchUp)
		}
		measure("integrity", p.integrityScanner.Pass)
		time.Sleep(s.cfg.Reconcile.Grace)
		for range 20 { // enough pages for the hot partition
			measure("reconcile", p.reconciler.Pass)
		}

		s.Log(cost)
		s.want("compared orders", int(p.reconciler.Status().Orders), checkouts)
		for name, limit := range map[string]float64{
			"index transactions": 0.15,
			"integrity reads":    2, "integrity writes": 0.51, "integrity transactions": 0.05,
			"reconcile reads": 6, "reconcile transactions": 0.15,
		} {
			if cost[name] > limit {
				s.Errorf("%s per checkout: %.2f, want at most %.2f", name, cost[name], limit)
			}
		}
	})
}

func TestFollowersShareTransactionsUnderLoad(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 100, func(s *flashSale) {
		const checkouts = 1200
		s.startCluster()

		before := s.counts()
		for s.orders < checkouts {
			s.sell(20)
			time.Sleep(50 * time.Millisecond)
		}

		used := s.counts().Sub(before)
		s.Logf("%+v", used)
		if used.Begins > checkouts/2 {
			s.Errorf("%d transactions for %d checkouts with three nodes and a sink", used.Begins, checkouts)
		}
	})
}
