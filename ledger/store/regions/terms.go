package regions

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// RecordTermsChange records a client's change of a shared campaign's discount or schedule for replication, in the
// command's transaction. old and b are the campaign before and after the command; b is nil after a replay.
func (s *Regions) RecordTermsChange(tx kv.Tx, now time.Time, c *ledger.Command, old, b *ledger.Budget) error {
	if b == nil || b.Policy.Region == "" || !region.SharesTerms(c) {
		return nil
	}
	if byClient := ledger.CheckCallersKey(c.ID) == nil; !byClient {
		return nil
	}

	changes := region.TermsOf(&b.Policy).ChangesFrom(region.TermsOf(&old.Policy))
	if len(changes) == 0 {
		return nil
	}

	key := s.keys.BudgetSettings(b.ID)
	gate, row := s.db.AtLeast(tx, schema.Format11), tx.Get(key)
	settings, err := schema.AwaitSettings(row, "")
	if err != nil {
		return err
	}
	if shares, err := gate.Wait(); err != nil || !shares {
		return err
	}

	tx.Set(key, schema.EncodeSettings(settings.Set(now, b.Policy.Region, changes...)))
	return nil
}

// sharedTerms returns the terms of a campaign, or nil if the store's format is too old to share them.
func (s *Regions) sharedTerms(r kv.Reader, b *ledger.Budget) (*region.Terms, error) {
	if shares, err := s.db.AtLeast(r, schema.Format11).Wait(); err != nil || !shares {
		return nil, err
	}
	return region.TermsOf(&b.Policy), nil
}

// TermsCommands returns the command, if any, that brings a part of a campaign's terms to the values that its regions
// share. The command needs no approval, because the region that took the change has applied its own rules.
func (s *Regions) TermsCommands(ctx context.Context, id ledger.BudgetID, part ledger.Changes) (cmds []ledger.Command, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		cmds = nil
		budgetRow, row := r.Get(s.keys.Budget(id)), r.Get(s.keys.BudgetSettings(id))
		settings, err := schema.AwaitSettings(row, "")
		if err != nil {
			return err
		}
		b, err := views.AwaitBudget(budgetRow, id)
		if err != nil {
			return err
		}

		changes, policy := region.TermsOf(&b.Policy).Follow(settings, part)
		if changes == 0 {
			return nil
		}

		// The key is internal, and another for each version and each change.
		hash := ledger.Hash64(b.Version, id.Funder, id.Key, fmt.Sprint(changes, settings.Terms()))
		key := fmt.Sprintf("%sterms:%016x", replicatedKeyPrefix, hash)
		cmds = []ledger.Command{{Op: ledger.OpUpdate, Budget: id, ID: key, Version: b.Version, Changes: changes, Policy: policy}}
		return nil
	})
	return cmds, err
}
