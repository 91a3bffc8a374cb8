package regions

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
	"github.com/coffer-ledger/coffer/ledger/store/internal/exceptions"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// replicatedKeyPrefix is the idempotency key prefix of state changes replicated from another region.
const replicatedKeyPrefix = ledger.KeyGate + "region:"

// maxFreezeSearch is how many of a budget's most recent changes are searched for its latest freeze.
const maxFreezeSearch = 16

// stateOps maps each state to the command that leads to it.
var stateOps = map[ledger.BudgetState]ledger.Op{
	ledger.BudgetOpen: ledger.OpUnfreeze, ledger.BudgetFrozen: ledger.OpFreeze, ledger.BudgetClosed: ledger.OpClose,
}

// settingsOf reads the shared settings of a budget and of its limits.
func (s *Regions) settingsOf(r kv.Reader, b *ledger.Budget) (combined region.Settings, err error) {
	rows := []kv.Value{r.Get(s.keys.BudgetSettings(b.ID))}
	for _, name := range b.Limits {
		rows = append(rows, r.Get(s.keys.LimitSettings(b.ID.Tenant, name)))
	}
	for i, name := range append([]string{""}, b.Limits...) {
		settings, err := schema.AwaitSettings(rows[i], name)
		if err != nil {
			return nil, err
		}
		combined = append(combined, settings...)
	}
	return combined, nil
}

// RecordStateChange records a client's freeze, unfreeze or close of a shared budget for replication, in the command's
// transaction. b is the budget after the command. An automatic freeze protects only this region's ledger and is not
// replicated.
func (s *Regions) RecordStateChange(tx kv.Tx, now time.Time, c *ledger.Command, b *ledger.Budget) error {
	if b.Policy.Region == "" || c.Op != stateOps[b.State] || ledger.CheckCallersKey(c.ID) != nil {
		return nil //nolint:nilerr // only automatic commands use a key that clients may not use
	}

	// An adopted change keeps the time at which it was made. With a new one, an old unfreeze would undo a later freeze.
	if strings.HasPrefix(c.ID, replicatedKeyPrefix) {
		return nil
	}

	key := s.keys.BudgetSettings(b.ID)
	settings, err := schema.AwaitSettings(tx.Get(key), "")
	if err != nil && !schema.IsCorrupt(err) { // a corrupt row must not prevent a freeze
		return err
	}
	tx.Set(key, schema.EncodeSettings(settings.Set(now, b.Policy.Region, region.Setting{Name: region.SettingState, Value: int64(b.State)})))
	return nil
}

// MergeSettings stores the settings that other regions have changed, and applies their limit settings and their
// updates and revocations of shared codes locally.
// polledShares holds the shares just polled from other regions. allResponded reports whether every region that is not
// drained responded.
func (s *Regions) MergeSettings(ctx context.Context, id ledger.BudgetID, polledShares []region.Share, allResponded bool) error {
	var local region.Share
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		b, err := views.AwaitBudget(tx.Snapshot().Get(s.keys.Budget(id)), id)
		if err != nil {
			return err
		}
		shares, err := s.sharesWith(tx.Snapshot(), id, polledShares)
		if err != nil {
			return err
		}
		local = shares[0]
		own := shares[0].Settings.Of("") // the empty limit name selects the settings of the budget itself
		merged := own
		for i := range polledShares {
			merged = merged.Merge(polledShares[i].Settings.Of(""))
		}
		if local.Definitions.Terms == nil { // nodes of the last release could not read them
			merged = slices.DeleteFunc(merged, func(s region.Setting) bool { return s.Name != region.SettingState })
		}
		if len(own.Missing(merged)) > 0 {
			s.putSettings(tx, s.keys.BudgetSettings(id), merged)
		}

		err = db.Interleave(tx, len(b.Limits), func(r kv.Reader, i int) error {
			return s.adoptLimit(tx, r, id.Tenant, b.Limits[i], shares, polledShares, allResponded)
		})
		if err != nil || !allResponded {
			return err
		}
		return s.recordConfirmed(tx, b, local.Settings, polledShares)
	})
	if err != nil {
		return err
	}
	if err := s.adoptRevocations(ctx, id.Tenant, local.Codes, polledShares); err != nil {
		return err
	}
	return s.adoptCodeSettings(ctx, id, &local, polledShares, allResponded)
}

// recordConfirmed records for each limit of b that all regions have the same settings, if they do. Newer ones may then
// displace those; see [region.Backlog]. It is not enough that the others have this region's settings, since one of them
// may have older changes that a third still lacks.
func (s *Regions) recordConfirmed(tx kv.Tx, b *ledger.Budget, local region.Settings, polledShares []region.Share) error {
	return db.Interleave(tx, len(b.Limits), func(r kv.Reader, i int) error {
		own := local.Of(b.Limits[i])
		differs := func(polled region.Share) bool {
			theirs := polled.Settings.Of(b.Limits[i])
			return len(theirs.Missing(own)) > 0 || len(own.Missing(theirs)) > 0
		}
		if len(own.Exceptions()) == 0 || slices.ContainsFunc(polledShares, differs) {
			return nil
		}

		key := s.keys.LimitConfirmed(b.ID.Tenant, b.Limits[i])
		raw, _, err := r.Get(key).Wait()
		if err != nil {
			return err
		}

		if latest := own.Latest().UnixMilli(); latest > schema.DecodeCount(raw) {
			tx.Set(key, schema.Plus(latest))
		}
		return nil
	})
}

// sharesWith is like shares, but prefers those just polled, because a concurrent poll may have stored an older response.
func (s *Regions) sharesWith(r kv.Reader, id ledger.BudgetID, polledShares []region.Share) ([]region.Share, error) {
	shares, err := s.shares(r, id)
	for _, polled := range polledShares {
		shares = append(slices.DeleteFunc(shares, func(old region.Share) bool { return old.Region == polled.Region }), polled)
	}
	return shares, err
}

// putSettings replaces a settings row that was read at snapshot isolation, and adds a read conflict on it.
func (s *Regions) putSettings(tx kv.Tx, key schema.Key, settings region.Settings) {
	tx.AddReadConflict(kv.KeyRange(key))
	tx.Set(key, schema.EncodeSettings(settings))
}

// adoptLimit merges the settings that other regions report for a limit and applies them to the local limit. It reads
// the limit's row, through r, only if there is something to change.
//
// When the combined maximum is increased, only the region where the increase was made raises its local maximum, and
// only after all other regions have reported the same setting. By then no other region is applying a different
// increase, so two concurrent increases cannot both take effect.
func (s *Regions) adoptLimit(tx kv.Tx, r kv.Reader, tenant, name string, shares, polledShares []region.Share, allResponded bool) error {
	local := &shares[0]
	own := local.Settings.Of(name)
	_, divided := local.Limits[name] // whether the limit's maximum is divided among regions
	merged := own
	for i := range polledShares {
		if _, dividedThere := polledShares[i].Limits[name]; dividedThere == divided {
			merged = merged.Merge(polledShares[i].Settings.Of(name))
		}
	}
	adopted, delta := own.Missing(merged), int64(0)
	if total := merged.Find(region.SettingMax); total != nil && divided {
		raise := allResponded && total.Region == local.Region && !slices.ContainsFunc(polledShares, func(polled region.Share) bool {
			_, listed := polled.Limits[name]
			return listed && len(polled.Settings.Missing(region.Settings{*total})) > 0
		})
		delta = region.Resize(region.Limit(shares, name), total.Value, raise)
	}
	if len(adopted) == 0 && delta == 0 {
		return nil
	}
	l, err := limits.Find(r.Get(s.keys.Limit(tenant, name)), tenant, name)
	if err != nil {
		return err
	}
	if delta = max(delta, -l.Max); len(adopted) == 0 && delta == 0 {
		return nil
	}
	if err := exceptions.Load(r, s.keys, l, adopted.Exceptions()); err != nil {
		return err
	}

	old := *l
	old.Exceptions = slices.Clone(l.Exceptions)
	if adopted.Apply(l) != nil {
		return nil //nolint:nilerr // the limit's definition differs in this region, so the change stays unconfirmed
	}

	l.Max += delta
	l.Version++
	s.putSettings(tx, s.keys.LimitSettings(tenant, name), merged)
	return exceptions.Put(tx, r, s.keys, &old, l)
}

// StateCommands returns the command, if any, that brings a budget to the state shared by its regions.
func (s *Regions) StateCommands(ctx context.Context, id ledger.BudgetID) (cmds []ledger.Command, err error) {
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
		want := settings.Find(region.SettingState)
		if want == nil || want.Value == int64(b.State) || b.State == ledger.BudgetClosed {
			return nil
		}
		op, ok := stateOps[ledger.BudgetState(want.Value)]
		if op == ledger.OpUnfreeze {
			ok, err = s.frozenByClient(r, b)
		}
		if ok {
			key := fmt.Sprintf("%s%s:%016x-%d", replicatedKeyPrefix, want.Region, ledger.Hash64(0, id.Tenant, id.Funder, id.Key), b.Version)
			cmds = []ledger.Command{{Op: op, Budget: id, ID: key}}
		}
		return err
	})
	return cmds, err
}

// frozenByClient reports whether the latest freeze came from a client in any region. Other regions must not lift an
// automatic freeze.
func (s *Regions) frozenByClient(r kv.Reader, b *ledger.Budget) (bool, error) {
	key := b.Changed
	for range maxFreezeSearch { // walk back from the budget's newest change, which is usually the freeze
		receipts, err := s.views.ChangeReceipts(r, b.ID.Tenant, key, 1)
		if err != nil || len(receipts) == 0 {
			return false, err
		}
		if receipts[0].Op == ledger.OpFreeze {
			return ledger.CheckCallersKey(key) == nil || strings.HasPrefix(key, replicatedKeyPrefix), nil
		}
		key = receipts[0].Previous
	}
	return false, nil
}

// SharedBudget returns a shared budget that lists the limit, or the zero ID. It implements limits.Sharing.
func (s *Regions) SharedBudget(ctx context.Context, tenant, limit string) (ledger.BudgetID, error) {
	known, err := s.All(ctx)
	if err != nil || len(known) == 0 {
		return ledger.BudgetID{}, err
	}
	b, err := catalog.Find(ctx, s.db, s.keys.Campaigns(), tenant, func(b *ledger.Budget) bool {
		return b.Policy.Region != "" && b.State != ledger.BudgetClosed && slices.Contains(b.Limits, limit)
	})
	if err != nil || b == nil {
		return ledger.BudgetID{}, err
	}
	return b.ID, nil
}

// Whole modifies *l, turning this region's part of a limit into the combined limit of all regions. The returned split
// function does the reverse: given the updated combined limit, it records the update for the other regions and returns
// the limit to store locally. Whole implements limits.Sharing.
func (s *Regions) Whole(tx kv.Tx, id ledger.BudgetID, l *ledger.Limit) (split func(next ledger.Limit) *ledger.Limit, err error) {
	shares, err := s.shares(tx.Snapshot(), id)
	if err != nil {
		return nil, err
	}
	key := s.keys.LimitSettings(l.Tenant, l.Name)
	own, err := schema.AwaitSettings(tx.Get(key), l.Name)
	if err != nil {
		return nil, err
	}
	localMax, parts := l.Max, region.Limit(shares, l.Name)
	_, divided := shares[0].Limits[l.Name]
	if total := own.Find(region.SettingMax); divided && total != nil {
		l.Max = total.Value
	} else if divided {
		l.Max = region.Add(parts).Funded
	}
	old := *l
	old.Exceptions = slices.Clone(l.Exceptions)
	return func(next ledger.Limit) *ledger.Limit {
		now := s.db.Now()
		if next.ExceptionRows { // the oldest settings are dropped, so no two calls may share a time
			now = ledger.Later(now, own.Latest().Add(time.Millisecond))
		}

		tx.Set(key, schema.EncodeSettings(own.Set(now, shares[0].Region, region.LimitChanges(&old, &next)...)))
		if divided {
			next.Max = max(0, localMax+region.Resize(parts, next.Max, false))
		}
		return &next
	}, nil
}
