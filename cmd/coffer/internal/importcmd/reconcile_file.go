package importcmd

import (
	"errors"
	"io"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var errCountsBothWays = errors.New("some orders agree only with their gift cards, and others only without")

// compareFile compares the orders in a file.
func (r *Reconcile) compareFile(c *cli.Context, s *cli.Server, sum *reconcileSummary, file *ingest.Orders, fileSum *ingest.OrdersSum) error {
	err := r.sendFile(c, s, sum, file, fileSum)

	// The file leaves gift cards out, so the orders that were set aside need their cases. Starting again needs no list of them.
	if errors.Is(err, errCountsBothWays) {
		file.ExcludesGiftCards = true
		*sum = reconcileSummary{Cutoff: sum.Cutoff, Differences: map[string]*differenceTotals{}}
		return r.sendFile(c, s, sum, file, fileSum)
	}

	if sum.OnlyWithGiftCards > 0 {
		c.Notef("warning: the file agrees with %s only if its amounts include gift cards and store credit; "+
			"pass --includes-gift-cards if they do, or --includes-gift-cards=false to open cases\n", terminal.Count(int64(sum.OnlyWithGiftCards), "order"))
	}
	return err
}

// sendFile compares the orders in batches.
func (r *Reconcile) sendFile(c *cli.Context, s *cli.Server, sum *reconcileSummary, file *ingest.Orders, fileSum *ingest.OrdersSum) error {
	bar := c.CountBar(fileSum.Orders, "compare")
	defer bar.Finish() //nolint:errcheck // only a progress bar
	sum.Open, sum.Skipped = fileSum.Open, fileSum.Skipped()
	var batch []*cofferv1.OrderLine
	send := func() error {
		if len(batch) == 0 {
			return nil
		}
		_, err := r.compare(c, s, sum, &cofferv1.ReconcileRequest{Orders: batch, MayIncludeWallets: !file.IncludesGiftCards && !file.ExcludesGiftCards})
		_ = bar.Add(len(batch))
		batch = nil
		if sum.OnlyWithGiftCards > 0 && sum.onlyWithoutGiftCards > 0 {
			return errCountsBothWays
		}
		return err
	}
	_, err := file.Read(io.Discard, func(l *cofferv1.OrderLine) error {
		if l.GetState() == 0 {
			return nil
		}
		if batch = append(batch, l); len(batch) < compareBatchSize {
			return nil
		}
		return send()
	})
	if err != nil {
		return err
	}
	return send()
}
