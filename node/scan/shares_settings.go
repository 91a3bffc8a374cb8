package scan

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// confirmTimeout limits the wait for other regions to confirm a change. It is below the clients' default timeout per
// attempt.
const confirmTimeout = 3 * time.Second

// applySettings applies the changes that other regions reported in a poll.
func (s *Shares) applySettings(ctx context.Context, id ledger.BudgetID, p poll, complete bool) error {
	if err := s.store.MergeSettings(ctx, id, p.responses, complete); err != nil {
		return err
	}
	cmds, err := s.store.StateCommands(ctx, id)
	if err != nil || len(cmds) == 0 {
		return err
	}
	if err := s.exec.DoAll(ctx, cmds)[0].Err; !errors.Is(err, &ledger.Rejection{Code: ledger.BudgetIllegalState}) {
		return err
	}
	return nil // the state changed meanwhile; the next pass compares it again
}

// Sync polls one region and applies its changes to a budget and its limits. Any node may call it.
func (s *Shares) Sync(ctx context.Context, id ledger.BudgetID, regionName string) error {
	p, err := s.pollOne(ctx, id, regionName)
	if err != nil {
		return err
	}
	if err := s.applySettings(ctx, id, p, false); err != nil {
		return err
	}

	// A copy that fails must not make a freeze look unconfirmed. The next pass tries again.
	if err := s.adoptPolled(ctx, id, p); err != nil {
		s.log.Warn().Err(err).Str("tenant", id.Tenant).Str("budget", id.String()).Msg("cannot copy the codes and limits of another region")
	}
	return nil
}

// ConfirmState makes the other regions fetch the state of a shared budget, and reports which regions now have that
// state.
func (s *Shares) ConfirmState(ctx context.Context, id ledger.BudgetID) (confirmed, unconfirmed []string, err error) {
	return s.confirm(ctx, id, func(own, other *region.Share) bool {
		return own.State == other.State || own.State == ledger.BudgetFrozen && other.State == ledger.BudgetClosed
	})
}

// ConfirmTerms is like ConfirmState for the named ones of a shared campaign's discount and schedule.
func (s *Shares) ConfirmTerms(ctx context.Context, id ledger.BudgetID, named ledger.Changes) (confirmed, unconfirmed []string, err error) {
	return s.confirm(ctx, id, func(own, other *region.Share) bool { return own.HasTerms(named, other) })
}

// ConfirmLimit makes the other regions fetch the changes to a limit, and reports which regions have every
// change. Both lists are empty if no shared budget lists the limit.
func (s *Shares) ConfirmLimit(ctx context.Context, tenant, name string) (confirmed, unconfirmed []string, err error) {
	id, err := s.store.SharedBudget(ctx, tenant, name)
	if err != nil || id.IsZero() {
		return nil, nil, err
	}
	return s.confirm(ctx, id, func(own, other *region.Share) bool {
		// A limit that has never changed has no recorded changes. No region then counts as confirmed.
		changes := own.Settings.Of(name)
		return len(changes) > 0 && len(other.Settings.Missing(changes)) == 0
	})
}

// ConfirmRevocation makes the other regions fetch the revocation of a budget's shared code, given in canonical form,
// and reports which regions now refuse the code. Both lists are empty if the budget is not shared.
func (s *Shares) ConfirmRevocation(ctx context.Context, id ledger.BudgetID, code string) (confirmed, unconfirmed []string, err error) {
	return s.confirm(ctx, id, func(_, other *region.Share) bool { return other.Codes.Refuses(code) })
}

// ConfirmCode is like ConfirmRevocation for the updates of the code with the given [region.CodeName].
func (s *Shares) ConfirmCode(ctx context.Context, id ledger.BudgetID, name string) (confirmed, unconfirmed []string, err error) {
	return s.confirm(ctx, id, func(own, other *region.Share) bool {
		changes := own.Settings.Of(name)
		return len(changes) > 0 && other.HasCodeSettings(name, changes)
	})
}

// confirm polls the other regions and groups them by whether they have applied a change, omitting those without a share
// of the budget. The change has already been applied locally, so a region that cannot be polled is listed as
// unconfirmed instead of causing an error.
func (s *Shares) confirm(ctx context.Context, id ledger.BudgetID, applied func(own, other *region.Share) bool) (confirmed, unconfirmed []string, err error) {
	otherRegions, err := s.store.All(ctx)
	if err != nil || len(otherRegions) == 0 {
		return nil, nil, err
	}
	shares, err := s.store.Shares(ctx, id)
	if errors.Is(err, &ledger.Rejection{Code: ledger.WrongRegion}) {
		return nil, nil, nil // the budget is not shared
	}
	if err != nil {
		s.log.Warn().Err(err).Str("tenant", id.Tenant).Str("budget", id.String()).Msg("cannot read the shares to confirm a change")
		return nil, slices.Sorted(maps.Keys(otherRegions)), nil
	}
	own := &shares[0]
	fetch := func(ctx context.Context, target region.Region, id ledger.BudgetID) (region.Share, error) {
		return s.remote.Sync(ctx, target, id, own.Region)
	}
	callCtx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	p, _ := s.poll(callCtx, id, otherRegions, fetch) // the error can be ignored: a region whose poll failed is in p.unreachable
	if err := s.applySettings(ctx, id, p, p.complete(shares)); err != nil {
		s.log.Warn().Err(err).Str("tenant", id.Tenant).Str("budget", id.String()).Msg("cannot apply the changes of other regions")
	}
	unconfirmed = p.unreachable
	for i := range p.responses {
		if other := &p.responses[i]; applied(own, other) {
			confirmed = append(confirmed, other.Region)
		} else {
			unconfirmed = append(unconfirmed, other.Region)
		}
	}
	slices.Sort(confirmed)
	slices.Sort(unconfirmed)
	return confirmed, unconfirmed, nil
}
