package regions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// CopyCode creates the copy of another region's code.
func (s *Regions) CopyCode(ctx context.Context, req coupon.Request) error {
	_, _, err := s.codes.Create(ctx, req)
	return err
}

// AdoptUnlimited removes the maximum of the named code if that is still 0; see [region.BecomeUnlimited].
func (s *Regions) AdoptUnlimited(ctx context.Context, id ledger.BudgetID, name string) error {
	return s.codes.AdoptUnlimited(ctx, id, name)
}

// CopyLimit creates the copy of another region's limit unless it exists, and returns the command that adds it to the
// budget. This region's approval rules apply to both steps, as if they came from an unknown person.
func (s *Regions) CopyLimit(ctx context.Context, id ledger.BudgetID, l *ledger.Limit) (list ledger.Command, err error) {
	existing, err := s.limits.Get(ctx, id.Tenant, l.Name)
	if errors.Is(err, &ledger.Rejection{Code: ledger.LimitNotFound}) {
		existing, _, err = s.limits.Create(ctx, l, ledger.Caller{})
	}
	if err != nil {
		return list, err
	}
	if !existing.AllRegions {
		return list, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Message: "another limit has its name",
			Instead: "delete that limit, or add it to the budget yourself",
		}
	}

	b, err := s.views.Definition(ctx, id)
	if err != nil {
		return list, err
	}

	// The key must not look internal, or the command would skip approval.
	key := fmt.Sprintf("all-regions-%016x-%d", ledger.Hash64(0, id.Funder, id.Key, l.Name), b.Version)
	names := slices.Compact(slices.Sorted(slices.Values(append(b.Limits, l.Name))))
	return ledger.Command{Op: ledger.OpUpdate, Budget: id, ID: key, Version: b.Version, Changes: ledger.ChangeLimits, Limits: names}, nil
}

// ReportDifferences opens a TERMS_DIFFER case for each difference. If all regions were compared, it also closes the
// budget's other cases of that kind. It writes only what changes.
func (s *Regions) ReportDifferences(ctx context.Context, id ledger.BudgetID, found region.Differences, comparedAll bool) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		rows, _, err := tx.Range(s.keys.RegionDifferences(id).All(), kv.RangeOptions{}).Wait()
		if err != nil {
			return err
		}

		var gone, current []casefile.Case
		known := region.Differences{}
		for _, row := range rows {
			name, err := s.keys.ReadPartName(row.Key)
			if err != nil {
				return err
			}

			known[name] = string(row.Value)
			if _, remains := found[name]; !remains && comparedAll {
				tx.Clear(row.Key)
				gone = append(gone, region.DifferenceCase(id, name, known[name]))
			}
		}

		for _, name := range slices.Sorted(maps.Keys(found)) {
			if text := found[name]; text != "" && text != known[name] {
				tx.Set(s.keys.RegionDifferences(id).Str(name), []byte(text))
				current = append(current, region.DifferenceCase(id, name, text))
			}
		}
		return s.cases.Change(tx, s.db.Now(), gone, current, "the regions no longer differ")
	})
}
