package node

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/internal/backup"
)

const (
	// comparisonTimeout bounds one comparison with the backup, and so the delay of a start.
	comparisonTimeout = 20 * time.Second
	// comparisonRetry is the delay after a comparison has failed.
	comparisonRetry = 2 * time.Second
)

// compareWithBackup puts a store that has gone back in time into standby, and returns the store's ID from then on. It
// repeats the comparison until the location answers or ctx is done, and calls attempted after each failure.
//
// Nothing may be uploaded before. The store's false history would otherwise replace the true one, under the same ID.
func (n *Node) compareWithBackup(ctx context.Context, p *components, attempted func(error)) (id string, ok bool) {
	for {
		id, err := n.compareOnce(ctx, p)
		if err == nil {
			return id, true
		}

		attempted(err)
		if !pause.For(ctx, comparisonRetry) {
			return "", false
		}
	}
}

func (n *Node) compareOnce(ctx context.Context, p *components) (id string, err error) {
	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()

	location := n.deps.Backups.Location()
	if id, err = p.ledger.Cluster.StoreID(ctx); err != nil || location == nil {
		return id, err
	}

	loss, err := location.WentBack(ctx, id, p.backup.engine)
	if err != nil || loss == nil {
		return id, err
	}
	if err := n.markRestored(ctx, p, rollbackEvidence(loss)); err != nil {
		return "", err
	}
	return p.ledger.Cluster.StoreID(ctx)
}

const restoreAdvice = "stop the node, and restore the backup with coffer store restore --replace"

func rollbackEvidence(loss *backup.Loss) string {
	evidence := fmt.Sprintf("the store has gone back in time, and lacks %s", loss)
	if loss.Restorable {
		return evidence + "; the backup has them, so " + restoreAdvice
	}
	return evidence
}

// requireWholeBackup rejects the promotion of a store that lacks commits which its backup's location has seen, or may have.
func (n *Node) requireWholeBackup(ctx context.Context, p *components) error {
	if p.backup == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()

	location := n.deps.Backups.Location()
	id, err := p.ledger.Cluster.StoreID(ctx)
	if err != nil || location == nil {
		return err
	}

	evidence, err := p.ledger.Cluster.EvidenceOfLoss(ctx)
	if err != nil {
		return err
	}

	const acceptLoss = "or go live without them: coffer cluster live --accept-loss"
	refusal := &ledger.Rejection{Code: ledger.InvalidArgument, Field: "accept_loss"}

	switch loss, err := location.Behind(ctx, id, p.backup.engine); {
	case err != nil:
		refusal.Message = fmt.Sprintf("is required, because backup.files is unreadable, and may have commits that this store lacks (%v)", err)
		refusal.Instead = "repair the location and try again, " + acceptLoss
	case loss != nil:
		refusal.Message = fmt.Sprintf("is required, because this store lacks %s, which backup.files has; what they spent could be spent again", loss)
		refusal.Instead = restoreAdvice + ", " + acceptLoss
	case evidence != "":
		refusal.Message = "is required, because " + evidence
		refusal.Instead = "once the lost calls are resent, run coffer cluster live --accept-loss"
	default:
		return nil
	}
	return refusal
}
