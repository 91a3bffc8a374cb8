package regions

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The maximum uses of a shared coupon code are divided among regions in the same way as a global limit, and are
// reported with the budget's limits. Code IDs differ between regions, so reports identify a code by its canonical text.
// The text of a shared code is not secret.

// addCodes adds the budget's shared codes to v, with this region's share of their uses.
func (s *Regions) addCodes(r kv.Reader, id ledger.BudgetID, v *region.Share) error {
	entries, more, err := r.Range(s.keys.CodesOf(id, coupon.Shared).All(), kv.RangeOptions{Limit: region.MaxReportedCodes}).Wait()
	if err != nil {
		return err
	}
	codes, err := schema.Codes.ResolveAll(s.keys, r, entries)
	if err != nil {
		return err
	}
	now := s.db.Now()
	v.Codes = &region.Codes{Partial: more}
	settings := map[string]kv.Value{}
	for i := range codes {
		text, _ := coupon.Canonical("", codes[i].Text)
		switch state := codes[i].StateAt(now); {
		case state == coupon.Revoked:
			v.Codes.Revoked = append(v.Codes.Revoked, text)
		case state.Live():
			v.Codes.Usable = append(v.Codes.Usable, text)
			v.Definitions.Codes[region.CodePrefix+text] = region.DefinitionOf(&codes[i])
		case codes[i].Successor == "":
			v.Codes.Expired = append(v.Codes.Expired, text)
		}
		if c := &codes[i]; c.Changes > 0 && c.Successor == "" && c.State != coupon.Revoked {
			settings[region.CodeName(c)] = r.Get(s.keys.LimitSettings(id.Tenant, region.CodeName(c)))
		}
	}
	// The budget may have reused a text before regions shared it.
	v.Codes.Revoked = slices.DeleteFunc(v.Codes.Revoked, func(text string) bool { return slices.Contains(v.Codes.Usable, text) })
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		changed, err := schema.AwaitSettings(settings[name], name)
		if err != nil {
			return err
		}
		v.Settings = append(v.Settings, changed...)
	}
	codes = slices.DeleteFunc(codes, func(c coupon.Code) bool { return c.Uses == coupon.Unlimited || !c.StateAt(now).Live() })
	// Sort before truncating to region.MaxCodes, so that all regions report the same codes.
	slices.SortFunc(codes, func(a, b coupon.Code) int { return cmp.Compare(region.CodeName(&a), region.CodeName(&b)) })
	return db.Interleave(r, min(len(codes), region.MaxCodes), func(r kv.Reader, i int) (err error) {
		c := &codes[i]
		v.Limits[region.CodeName(c)], err = s.quotaShare(r, id.Tenant, region.CodeName(c), c.Uses, func() (int64, error) { return s.limits.CodeUses(r, id.Tenant, c.ID, true) })
		return err
	})
}

// adoptRevocations revokes the codes in own that one of the polled regions has revoked.
func (s *Regions) adoptRevocations(ctx context.Context, tenant string, own *region.Codes, polled []region.Share) error {
	for i := range polled {
		for _, text := range own.RevokedIn(polled[i].Codes) {
			if err := s.codes.AdoptRevocation(ctx, tenant, text, polled[i].Region); err != nil {
				return err
			}
		}
	}
	return nil
}

// adoptCodeSettings applies the updates that the polled regions have made to the codes in own. It then makes this
// region's part of each changed maximum fit, under the rules of adoptLimit.
func (s *Regions) adoptCodeSettings(
	ctx context.Context, id ledger.BudgetID, own *region.Share, polled []region.Share, allResponded bool,
) error {
	if own.Codes == nil {
		return nil
	}

	resize := false
	for _, text := range slices.Concat(own.Codes.Usable, own.Codes.Expired) {
		name := region.CodePrefix + text
		local := own.Settings.Of(name)
		merged := local
		for i := range polled {
			merged = merged.Merge(polled[i].Settings.Of(name))
		}
		resize = resize || merged.Find(region.SettingMax) != nil
		if len(local.Missing(merged)) > 0 {
			if err := s.codes.AdoptSettings(ctx, id, name, merged); err != nil {
				return err
			}
		}
	}
	if !resize {
		return nil
	}
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return s.resizeCodes(tx, id, polled, allResponded) })
}

// resizeCodes changes this region's part of each code whose parts do not add up to its maximum.
func (s *Regions) resizeCodes(tx kv.Tx, id ledger.BudgetID, polled []region.Share, allResponded bool) error {
	shares, err := s.sharesWith(tx.Snapshot(), id, polled)
	if err != nil {
		return err
	}
	local := &shares[0]
	names := slices.Sorted(maps.Keys(local.Limits))
	return db.Interleave(tx, len(names), func(r kv.Reader, i int) error {
		name := names[i]
		text, isCode := strings.CutPrefix(name, region.CodePrefix)
		total := local.Settings.Of(name).Find(region.SettingMax)
		if !isCode || total == nil || total.Value == coupon.Unlimited {
			return nil
		}
		undecided := slices.ContainsFunc(polled, func(other region.Share) bool {
			hidesPart := other.Codes != nil && slices.Contains(other.Codes.Expired, text)
			return hidesPart || !other.HasCodeSettings(name, region.Settings{*total})
		})
		raise := allResponded && total.Region == local.Region && !undecided
		delta := region.Resize(region.Limit(shares, name), total.Value, raise)
		if delta == 0 {
			return nil
		}
		code, err := s.dividedCode(r, id.Tenant, name)
		if err == nil {
			s.setUses(tx, code, max(0, code.Uses+delta))
		}
		return err
	})
}

// dividedCode reads the shared code with the given share name.
func (s *Regions) dividedCode(r kv.Reader, tenant, name string) (code *coupon.Code, err error) {
	secret, err := s.codes.SecretIn(r)
	if secret != nil {
		code, err = schema.LatestCode(s.keys, r, tenant, secret.ID(tenant, strings.TrimPrefix(name, region.CodePrefix)))
	}
	if err == nil && (code == nil || code.Kind != coupon.Shared || code.Uses == coupon.Unlimited) {
		return nil, &ledger.Rejection{
			Code: ledger.LimitNotFound, Field: "limit", Value: name, Message: "is not a shared code with a maximum",
		}
	}
	return code, err
}

// setUses sets this region's part of a code's maximum.
func (s *Regions) setUses(tx kv.Tx, code *coupon.Code, uses int64) {
	if uses != code.Uses {
		next := *code
		next.Uses, next.Version = uses, code.Version+1
		schema.Codes.Put(s.keys, tx, code, &next)
	}
}

// codeQuota reads the quota of the shared code with the given share name.
func (s *Regions) codeQuota(tx kv.Tx, tenant, name string) (q quota, err error) {
	code, err := s.dividedCode(tx, tenant, name)
	if err != nil {
		return q, err
	}
	q = quota{max: code.Uses, set: func(uses int64) { s.setUses(tx, code, uses) }}
	q.used, err = s.limits.CodeUses(tx.Snapshot(), tenant, code.ID, true)
	return q, err
}
