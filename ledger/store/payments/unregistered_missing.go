package payments

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MarkMissingCommits is like [Store.MissingPayments] for the payments whose commits have named the statement's channel.
// It opens their cases, and returns their number.
func (s *Store) MarkMissingCommits(ctx context.Context, st *payment.Statement, token string) (missing int, next string, err error) {
	statements, ch, err := s.readCoverage(ctx, st)
	if err != nil {
		return 0, "", err
	}

	overdue, next, err := db.List[*schema.Commit]{
		Name: "commits/" + st.Tenant + "\x00" + st.Channel, Range: schema.Commits.Prefix(s.keys, st.Tenant, st.Channel).All(),
		Read: func(_ kv.Reader, row kv.KeyValue) (*schema.Commit, bool, error) {
			commit, keyErr := schema.Commits.Parse(s.keys, row.Key)
			committed, err := schema.DecodeOpened(row.Value)
			return commit, payment.Covered(statements, committed, ch.Within), schema.CorruptIf("committed payment", errors.Join(keyErr, err))
		},
	}.Page(ctx, s.db, db.Page{Size: missingPageSize, Token: token})
	if err != nil || len(overdue) == 0 {
		return 0, next, err
	}

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		missing, err = s.markAbsent(tx, st.Tenant, overdue)
		return err
	})
	return missing, next, err
}

// markAbsent ends the wait for the given payments, and returns how many of them get a case.
func (s *Store) markAbsent(tx kv.Tx, tenant string, overdue []*schema.Commit) (missing int, _ error) {
	byOrder := map[string][]string{}
	for _, commit := range overdue {
		byOrder[commit.Order] = append(byOrder[commit.Order], commit.Payment)
		tx.Clear(schema.Commits.Key(s.keys, commit))
	}

	orders, err := s.readAccounts(tx, tenant, slices.Sorted(maps.Keys(byOrder)))
	if err != nil {
		return 0, err
	}

	for _, o := range orders {
		for _, id := range byOrder[o.id] {
			p := o.History.Payment(id)
			if o.obstacle != "" || p == nil {
				continue
			}

			p.Absent, p.Indexed = true, false
			if o.History.Funding().IsMissing(p) {
				missing++
			}
		}
	}
	return missing, s.storeAccounts(tx, orders)
}
