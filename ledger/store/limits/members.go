package limits

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// memberAttribute names a member of the team that owns a wallet.
const memberAttribute = "member"

// CheckMembers rejects the second wallet for a limit that counts members without their team. Acme's member 1 would use up
// the 500 credits of Globex's member 1.
//
// A limit that two wallets share already is left alone, so that its next team can still sign up. The check guards against a
// mistake in a set-up, so it need not be part of the wallet's transaction.
func (s *Limits) CheckMembers(ctx context.Context, wallet ledger.BudgetID, names []string) error {
	if len(names) == 0 {
		return nil
	}

	var ofMembers []string
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		ofMembers, err = s.countingMembersAlone(r, wallet.Tenant, names)
		return err
	})
	if err != nil {
		return err
	}

	for _, name := range ofMembers {
		if err := s.checkSecondWallet(ctx, wallet, name); err != nil {
			return err
		}
	}
	return nil
}

// countingMembersAlone returns those of the named limits that cannot tell the members of two teams apart.
func (s *Limits) countingMembersAlone(r kv.Reader, tenant string, names []string) (found []string, _ error) {
	reads := make([]kv.Value, len(names))
	for i, name := range names {
		reads[i] = r.Get(s.keys.Limit(tenant, name))
	}

	mayNameTeam := func(attribute string) bool { return attribute != memberAttribute && attribute != ledger.ModelAttribute }
	for i, name := range names {
		l, err := Find(reads[i], tenant, name)
		switch {
		case errors.Is(err, &ledger.Rejection{Code: ledger.LimitNotFound}): // the wallet's command says so
		case err != nil:
			return nil, err
		case slices.Contains(l.By, memberAttribute) && !slices.ContainsFunc(l.By, mayNameTeam):
			found = append(found, name)
		}
	}
	return found, nil
}

// checkSecondWallet rejects a wallet if exactly one wallet lists the limit, and that is another.
func (s *Limits) checkSecondWallet(ctx context.Context, wallet ledger.BudgetID, name string) error {
	walletExcept := func(except ledger.BudgetID) (*ledger.Budget, error) {
		return s.ListedBy(ctx, wallet.Tenant, name, func(b *ledger.Budget) bool { return b.Kind == ledger.KindWallet && b.ID != except })
	}

	first, err := walletExcept(wallet)
	if err != nil || first == nil {
		return err
	}
	second, err := walletExcept(first.ID)
	if err != nil || second != nil {
		return err
	}

	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "limits", Value: name,
		Message: "already counts the members of wallet " + first.ID.String() + ", whose counters this wallet's members would share",
		Instead: "use a limit by team and member (coffer limit create --by team,member), and send both attributes; " +
			"to count one person across wallets, use another attribute, such as user",
	}
}
