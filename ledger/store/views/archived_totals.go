package views

import (
	"context"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
)

// TotalArchived rebuilds some of the totals of [Views.StatementTotals] that archived charges have lost, as in an erasure.
func (s *Views) TotalArchived(ctx context.Context) error {
	return charges.TotalArchived(ctx, s.db, s.readCharges)
}

// readCharges is a [charges.HistoryReader].
func (s *Views) readCharges(ctx context.Context, wallet ledger.BucketID, first, last uint64) (h charges.History, err error) {
	reader := s.ReadArchive()
	defer reader.Close()

	start, err := reader.blockAt(ctx, place{wallet, first})
	if err != nil {
		return h, err
	}

	var keys []ledger.OrderKey
	span := Span{Bucket: wallet, From: Position{Seq: start.First - 1}, To: Position{Seq: last}}
	err = s.ScanSpans(ctx, []Span{span}, func(_ int, scan BlockScanner) error {
		return scan(func(b *ledger.Block) error {
			h.Blocks = append(h.Blocks, b)
			for i := range b.Entries {
				if en := &b.Entries[i]; charges.IsCost(en) && en.Benefit == ledger.ChargeBenefit {
					keys = append(keys, ledger.ChargeKey(wallet.Budget.Tenant, en.Order))
				}
			}
			return nil
		})
	})
	if err != nil {
		return h, err
	}

	h.Archived = map[ledger.OrderKey]*ledger.Reservation{}
	for page := range slices.Chunk(keys, charges.LeafEntries) {
		found, err := s.Locate(ctx, page)
		if err != nil {
			return h, err
		}
		for _, res := range found {
			if res != nil && res.Archive != 0 {
				h.Archived[res.Key] = res
			}
		}
	}
	return h, reader.fillStubs(ctx, slices.Collect(maps.Values(h.Archived)))
}
