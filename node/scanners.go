package node

import (
	"context"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node/internal/outbound/channels"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/shard/payments"
)

// newScanners creates the scanners for payments, callers, budgets and ledgers.
func (n *Node) newScanners(p *components, exec server.Executor) (err error) {
	p.payments = payments.New(p.ledger.Due, p.facts, exec, channels.New(n.outboundDeps(p)), n.partLog("payments"))
	p.expiry.BeforeExpire(p.payments.ExtendHolds)
	p.callers = scan.NewCallers(exec, p.ledger.Now, n.partLog("callers"))
	p.paymentScanner, err = scan.NewPayments(n.cfg.Work, p.ledger.Due, p.payments.PollDue, n.partLog("payments"))
	if err != nil {
		return err
	}
	p.rebalancer, err = scan.NewRebalance(n.cfg.Rebalance, n.cfg.Adapt, p.liveNodes, p.ledger, exec, n.partLog("rebalance"))
	if err != nil {
		return err
	}
	p.integrityScanner, err = scan.NewIntegrity(n.cfg.Integrity, p.ledger.Auditor(), p.ledger.Reconciler, exec, n.partLog("integrity"))
	if err != nil {
		return err
	}
	if n.cfg.Lists.Enabled {
		p.integrityScanner.FollowWallets(p.ledger.Auditor())
	}
	p.reconciler, err = scan.NewReconcile(n.cfg.Reconcile, p.ledger.Reconciler, n.partLog("reconcile"))
	if err != nil {
		return err
	}
	p.reconciler.RetryExceptions(p.facts.Settle)
	p.lists, err = scan.NewLists(n.cfg.Lists, p.ledger.Lists, n.partLog("lists"))
	if err != nil {
		return err
	}
	if err := n.newRegionScanners(p, exec); err != nil {
		return err
	}
	p.spendingScanner, err = scan.NewSpending(n.cfg.Spending, p.ledger, exec, n.partLog("spending"))
	if err != nil {
		return err
	}
	if n.cfg.Regions.TotalAlerts {
		p.spendingScanner.UseRegions(p.ledger.Regions)
	}
	followers := archiver.Followers{Lists: n.cfg.Lists.Enabled, Reconciler: n.cfg.Reconcile.Enabled}
	p.archive, err = scan.NewArchive(n.cfg.Archive, n.cfg.Relay.Retention, followers, p.ledger.Archiver(), exec, n.partLog("archive"))
	if err != nil {
		return err
	}
	p.privacy = scan.NewPrivacy(n.cfg.Privacy, p.ledger, n.partLog("privacy"))
	p.record.Watch(func(c *ledger.Command, reply *ledger.Reply) {
		p.callers.Observe(c, reply)
		p.archive.Observe(c, reply)
	})
	return nil
}

// scanners returns all scanners. Readiness checks and metrics use the same list.
func (p *components) scanners() []scan.Scanner {
	return []scan.Scanner{p.expiry, p.work, p.paymentScanner, p.transferScanner, p.shares, p.locateScanner, p.rebalancer, p.integrityScanner, p.reconciler, p.lists, p.spendingScanner, p.archive, p.privacy}
}

// Scanners holds the settings that apply to every scanner.
type Scanners struct {
	// FailAfter is how long every pass of a scanner may fail before the leader reports not ready. If it is zero,
	// failing passes only add a warning to the /readyz response. A scanner that exceeds its own stall_after setting
	// makes the leader not ready in either case.
	FailAfter time.Duration `yaml:"fail_after"`
}

// scannerErr returns an error for the first scanner that has stalled, or has failed for longer than failAfter. Scanners
// marked WarnOnly are skipped, except when failAfter is zero: /readyz passes zero to collect its warnings.
func (p *components) scannerErr(failAfter time.Duration) error {
	for _, s := range p.scanners() {
		progress := s.Progress()

		// A follower that fails everywhere must not take every node out of service.
		warnOnly := progress.WarnOnly || p.isAssigned(s) && p.leaderTerm() == 0
		if err := progress.Err(failAfter); err != nil && (!warnOnly || failAfter == 0) {
			return err
		}
	}
	return nil
}

// scanContext tells the scanners whether the store is reached over a network.
func (n *Node) scanContext(ctx context.Context) context.Context {
	if n.deps.StoreKind == embeddedKind {
		return ctx
	}
	return db.WithRemoteStore(ctx)
}

// lead runs the scanners for as long as this node is the leader.
func (p *components) lead(ctx context.Context, log zerolog.Logger) error {
	if p.followers != nil {
		p.followers.Wake()
	}

	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		p.migrateWhileServing(ctx, log)
		return nil
	})
	for _, s := range p.scanners() {
		if p.isAssigned(s) {
			continue
		}
		g.Go(func() error {
			if err := s.Run(ctx); err != nil {
				return fmt.Errorf("%s scanner: %w", s.Progress().Name, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// startIndex builds the order index of a new cluster. After a failure, the index's follower does so.
func (n *Node) startIndex(ctx context.Context, p *components) {
	if !n.cfg.Lists.Enabled || len(n.cfg.Cluster.Peers) == 0 {
		return
	}

	if err := p.ledger.Lists.StartIfEmpty(ctx); err != nil {
		n.log.Debug().Err(err).Msg("the order index could not be started")
	}
}
