package scan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// adoptPolled is adoptDefinitions for a poll of some regions.
func (s *Shares) adoptPolled(ctx context.Context, id ledger.BudgetID, p poll) error {
	shares, err := s.store.Shares(ctx, id)
	if err != nil {
		return err
	}

	p.addTo(shares)
	return s.adoptDefinitions(ctx, id, shares, false)
}

// adoptDefinitions copies the campaign's changed terms and what other regions have created for all, and opens a case for
// whatever differs or cannot be copied. complete is set if every region that is not drained has just responded.
func (s *Shares) adoptDefinitions(ctx context.Context, id ledger.BudgetID, shares []region.Share, complete bool) error {
	found := region.Compare(shares)
	var errs []error
	note := func(name string, err error) {
		var r *ledger.Rejection
		switch {
		case err == nil, errors.As(err, &r) && resolvesItself(r):
		case r == nil || r.Code.Retryable() || r.Code.Info().Class == ledger.ClassInternal || isFenced(err):
			errs = append(errs, err)
		default:
			found[name] = fmt.Sprintf("cannot be copied to region %s: %s; %s", shares[0].Region, r.Reason(), r.Advice())
		}
	}

	if shares[0].LacksTerms() {
		note(region.TermsName, s.adoptTerms(ctx, id, region.Schedule))
		note(region.TermsName, s.adoptTerms(ctx, id, region.Discount))
	}

	for _, name := range region.BecomeUnlimited(shares) {
		found[name] = "" // its uses no longer differ, and the next pass compares the rest
		note(name, s.store.AdoptUnlimited(ctx, id, name))
	}

	copies := region.CopiesFor(id, shares)
	for _, name := range slices.Sorted(maps.Keys(copies.Limits)) {
		list, err := s.store.CopyLimit(ctx, id, copies.Limits[name])
		if err == nil {
			err = s.exec.DoAll(ctx, []ledger.Command{list})[0].Err
		}
		note(name, err)
	}
	for _, name := range slices.Sorted(maps.Keys(copies.Codes)) {
		note(name, s.store.CopyCode(ctx, copies.Codes[name]))
	}

	comparedAll := complete && len(errs) == 0
	return errors.Join(append(errs, s.store.ReportDifferences(ctx, id, found, comparedAll))...)
}

// adoptTerms applies what another region has changed in a part of the campaign's terms.
func (s *Shares) adoptTerms(ctx context.Context, id ledger.BudgetID, part ledger.Changes) error {
	cmds, err := s.store.TermsCommands(ctx, id, part)
	if err != nil || len(cmds) == 0 {
		return err
	}
	return s.exec.DoAll(ctx, cmds)[0].Err
}

// resolvesItself reports whether the rejection of a copy needs no case, because a later pass succeeds or an approval
// request has its own.
func resolvesItself(r *ledger.Rejection) bool {
	return r.Code == ledger.ApprovalRequired || r.Code == ledger.UpgradeRequired || r.Code == ledger.BudgetChanged
}

// ShareCode makes the other regions fetch a budget's new shared code, given by its [region.CodeName], and adopts what
// they have of it. It reports which regions have the code with the same terms.
func (s *Shares) ShareCode(ctx context.Context, id ledger.BudgetID, name string) (confirmed, unconfirmed []string, err error) {
	var p poll
	confirmed, unconfirmed, err = s.confirm(ctx, id, func(own, other *region.Share) bool {
		p.responses = append(p.responses, *other)
		return own.HasCode(name, other)
	})
	if err != nil || len(p.responses) == 0 {
		return confirmed, unconfirmed, err
	}

	// The code exists already, so a failure here must not fail its creation. The next pass tries again.
	if err := s.adoptPolled(ctx, id, p); err != nil {
		s.log.Warn().Err(err).Str("tenant", id.Tenant).Str("budget", id.String()).Msg("cannot copy the codes and limits of another region")
	}
	return confirmed, unconfirmed, nil
}
