// Package regions stores a region's view of the other regions: their addresses, their last reported shares of
// budgets, and pending transfers to them.
//
// Amounts sent and received are counted in the transaction of the command that moves them ([Regions.RecordTransfer]),
// so these totals always agree with this region's balances.
package regions

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Regions is a store's registry of other regions. It is safe for concurrent use.
type Regions struct {
	db     *db.DB
	keys   *schema.Keys
	cases  *cases.Cases
	views  *views.Views
	limits *limits.Limits
	codes  *coupons.Store
}

// New returns the region registry of a store. It also installs the registry in l as the [limits.Sharing]
// implementation.
func New(d *db.DB, c *cases.Cases, v *views.Views, l *limits.Limits, codes *coupons.Store) *Regions {
	s := &Regions{db: d, keys: &d.Keys, cases: c, views: v, limits: l, codes: codes}
	l.SetSharing(s)
	return s
}

// NotFound returns the REGION_NOT_FOUND error for name.
func NotFound(name string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.RegionNotFound, Field: "region", Value: fmt.Sprintf("%.40q", name), Message: "is not registered"}
}

// Set adds a region or changes its address. Passing the redacted form of the current address leaves it unchanged.
func (s *Regions) Set(ctx context.Context, name, address string) (r region.Region, err error) {
	r = region.Region{Name: name, Address: address}
	if rej := r.Check(); rej != nil {
		return r, rej
	}
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		all, err := s.readAll(tx)
		if err != nil {
			return err
		}
		cur, known := all[r.Name]
		if r.Address = redact.Restore(address, cur.Address); r.Address != cur.Address && redact.Redacted(r.Address) {
			return &ledger.Rejection{Code: ledger.InvalidArgument, Field: "address", Value: "given", Limit: redact.Advice, Message: "is redacted"}
		}
		if r.Drained, r.Seen = cur.Drained, cur.Seen; !known && len(all) >= region.MaxRegions {
			return &ledger.Rejection{
				Code: ledger.InvalidArgument, Field: "region", Value: r.Name, Limit: fmt.Sprintf("%d other regions", region.MaxRegions), Message: "would exceed the limit",
			}
		}
		tx.Set(s.keys.Region(r.Name), schema.EncodeRegion(&r))
		return nil
	})
	return r, err
}

// Drain sets whether a region is drained. A drained region receives no funds of shared budgets.
func (s *Regions) Drain(ctx context.Context, name string, drained bool) (region.Region, error) {
	return s.change(ctx, name, func(r *region.Region) { r.Drained = drained })
}

// seenGranularity is the minimum interval between writes of a region's last-seen time. Each shared budget polls the
// region separately, so responses can be frequent.
const seenGranularity = 5 * time.Second

// Answered records whether a call to a region succeeded or failed. reason is the error message, or empty on success.
func (s *Regions) Answered(ctx context.Context, name, reason string) error {
	_, err := s.change(ctx, name, func(r *region.Region) {
		prevError := r.Error
		if r.Error = ledger.Truncate(reason, region.MaxError); reason == "" && (prevError != "" || s.db.Now().Sub(r.Seen) >= seenGranularity) {
			r.Seen = s.db.Now()
		}
	})
	return err
}

func (s *Regions) change(ctx context.Context, name string, change func(*region.Region)) (r region.Region, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		all, err := s.readAll(tx)
		if err != nil {
			return err
		}
		var known bool
		if r, known = all[name]; !known {
			return NotFound(name)
		}
		prev := r
		if change(&r); r != prev {
			tx.Set(s.keys.Region(name), schema.EncodeRegion(&r))
		}
		return nil
	})
	return r, err
}

// All returns the other regions by name.
func (s *Regions) All(ctx context.Context) (all map[string]region.Region, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		all, err = s.readAll(r)
		return err
	})
	return all, err
}

func (s *Regions) readAll(r kv.Reader) (map[string]region.Region, error) {
	rows, _, err := r.Range(s.keys.Regions().All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return nil, err
	}
	all := make(map[string]region.Region, len(rows))
	for _, row := range rows {
		decoded, err := s.keys.DecodeRegion(row)
		if err != nil {
			return nil, schema.Corrupt("region", err)
		}
		all[decoded.Name] = decoded
	}
	return all, nil
}

// Redirect returns a copy of a wrong-region rejection with the address of the correct region added.
func (s *Regions) Redirect(r kv.Reader, rej *ledger.Rejection) (*ledger.Rejection, error) {
	raw, ok, err := r.Get(s.keys.Region(rej.Value)).Wait()
	if err != nil {
		return nil, err
	}
	redirect := *rej
	if !ok {
		redirect.Instead = "check the name: no such region is registered (coffer region list)"
		return &redirect, nil
	}
	target, err := s.keys.DecodeRegion(kv.KeyValue{Key: s.keys.Region(rej.Value), Value: raw})
	if err != nil {
		return nil, schema.Corrupt("region", err)
	}
	redirect.Region, redirect.Address = target.Name, redact.URL(target.Address)
	redirect.Instead = fmt.Sprintf("send it to region %s, at %s", target.Name, redirect.Address)
	return &redirect, nil
}
