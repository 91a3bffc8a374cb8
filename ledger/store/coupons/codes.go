package coupons

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Store stores codes and batches. It is safe for concurrent use.
type Store struct {
	Totals Totals

	db        *db.DB
	keys      *schema.Keys
	limits    *limits.Limits
	load      Load
	approvals *approvals.Approvals
	secret    atomic.Pointer[knownSecret] // nil until read; a stored secret never changes
	// lastBusy is when the latest claim or batch of commands began, in Unix nanoseconds of real time.
	lastBusy atomic.Int64

	mu     sync.Mutex
	queues map[ledger.BudgetID]*claimQueue
}

// BusyFor is how long a node counts as busy after a command or a claim.
const BusyFor = 250 * time.Millisecond

// Load reports whether the node is serving commands, and its estimated round trip to the engine.
type Load func() (busy bool, roundTrip time.Duration)

// New returns a Store backed by d. Its batches slow down beside claims, and while load reports that the node is busy.
func New(d *db.DB, l *limits.Limits, load Load) *Store {
	return &Store{db: d, keys: &d.Keys, limits: l, load: load, queues: map[ledger.BudgetID]*claimQueue{}}
}

// MarkBusy slows batches of codes down for the next BusyFor, in favour of the work that the caller is starting.
func (s *Store) MarkBusy() { s.lastBusy.Store(time.Now().UnixNano()) }

// Totals counts the codes that this process has changed since it started.
type Totals struct{ Created, Claimed, Revoked, Expired atomic.Int64 }

// View is a code with its use count. State is Expired as soon as the code's expiry time passes, even if the stored row
// has not been updated yet.
type View struct {
	coupon.Code
	// Used is the number of uses that are held or committed.
	Used int64
	// CardEnds is when the credits of a gift card expire, or zero.
	CardEnds time.Time
	// CampaignDiscount is the discount of the code's campaign; see [ledger.Policy].
	CampaignDiscount string
	// CampaignEnds is when that campaign ends, or zero.
	CampaignEnds time.Time

	// lapsedAt is the time of the view if the code's days have run out, and its row does not say so yet.
	lapsedAt time.Time
}

// Create creates a code. If the same request created it before, replayed is true.
func (s *Store) Create(ctx context.Context, req coupon.Request) (v *View, replayed bool, err error) {
	wrote := false
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		now, budgetRow := s.db.Now(), tx.Get(s.keys.Budget(req.Budget))
		secret, err := s.EnsureSecret(tx)
		if err != nil {
			return err
		}
		id, text, rej := req.Identify(secret)
		if rej != nil {
			return rej
		}
		existing, err := schema.LatestCode(s.keys, tx, req.Budget.Tenant, id)
		if err != nil {
			return err
		}

		if existing == nil && req.Creator != "" {
			existing, err = s.admitCreator(tx, req, db.Names(ctx, req.Creator), secret)
			if err != nil {
				return err
			}
			if existing != nil {
				id, text = existing.ID, existing.Text
			}
		}

		budget, err := awaitBudget(budgetRow, req.Budget)
		if err != nil {
			return err
		}
		c, exists, rej := coupon.Create(now, &req, id, text, budget, existing)
		if rej != nil {
			return rej
		}
		if replayed = exists && (!wrote || !a.MayHaveCommitted); exists {
			v, err = s.view(tx.Snapshot(), now, c)
			return err
		}
		if inherits(c) && !c.Copied {
			if err := s.checkNewPayload(tx, budget, c.Payload); err != nil {
				return err
			}
		}
		if err := s.makeRoom(tx, budget, existing, c); err != nil {
			return err
		}
		v, wrote = &View{Code: *c}, true
		v.follow(budget)
		schema.Codes.Put(s.keys, tx, nil, c)
		s.publish(tx, c.Note(now, coupon.NoteCreated))
		if c.Kind != coupon.GiftCard {
			return nil
		}
		if budget.Revoked {
			return MarkRevokedCards(tx, s.db, c.Budget)
		}
		return sums.StartCards(tx, s.db, now, map[ledger.BudgetID]int{c.Budget: 1})
	})
	if err == nil && !replayed {
		s.Totals.Created.Add(1)
	}
	return v, replayed, err
}

// Revoke invalidates a code, and changes no order. replayed reports that the code was already revoked.
func (s *Store) Revoke(ctx context.Context, tenant, id, reason string) (v *View, replayed bool, err error) {
	if rej := coupon.CheckReason(reason); rej != nil {
		return nil, false, rej
	}
	wrote := false
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		now := s.db.Now()
		c, err := s.find(tx, tenant, id)
		if err != nil {
			return err
		}
		// A snapshot avoids conflicts with redemptions, which could starve the revocation of a busy code.
		if v, err = s.view(tx.Snapshot(), now, c); err != nil {
			return err
		}
		if replayed = c.State == coupon.Revoked && (!wrote || !a.MayHaveCommitted); c.State == coupon.Revoked {
			return nil
		}
		next, rej := coupon.Revoke(now, *c, v.Used, reason)
		if rej != nil {
			return rej
		}
		v.Code, wrote = *next, true
		schema.Codes.Put(s.keys, tx, c, next)
		s.publish(tx, next.Note(now, coupon.NoteRevoked))
		s.Log(tx, next.Act(now, coupon.ActRevoked, db.Actor(ctx)))
		if c.Kind != coupon.GiftCard {
			return nil
		}
		return MarkRevokedCards(tx, s.db, c.Budget)
	})
	if err == nil && !replayed {
		s.Totals.Revoked.Add(1)
	}
	return v, replayed, err
}

// AdoptRevocation revokes the code with the given text, because another region has revoked it.
func (s *Store) AdoptRevocation(ctx context.Context, tenant, text, region string) error {
	id, err := s.LatestID(ctx, tenant, text)
	if err != nil {
		return err
	}
	_, _, err = s.Revoke(ctx, tenant, id, "revoked in region "+region)
	if errors.Is(err, &ledger.Rejection{Code: ledger.CodeIllegalState}) {
		return nil // it has expired meanwhile
	}
	return err
}

// Expire processes up to n of a tenant's due expiries and expiry reminders, and returns the number processed.
func (s *Store) Expire(ctx context.Context, tenant string, n int) (int, error) {
	var due []coupon.Code
	var expired int64
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		now := s.db.Now()
		entries, _, err := tx.Snapshot().Range(s.keys.DueBy(schema.LaneCode, queue.Place{Tenant: tenant}, now), kv.RangeOptions{Limit: n}).Wait()
		if err != nil {
			return err
		}
		if due, err = schema.Codes.ResolveAll(s.keys, tx, entries); err != nil {
			return err
		}
		used, err := db.Gather(tx.Snapshot(), due, s.uses)
		if err != nil {
			return err
		}
		campaigns, err := db.Gather(tx.Snapshot(), due, s.campaignOfDays)
		if err != nil {
			return err
		}

		expired = 0
		for i := range due {
			if moved := due[i].Following(campaigns[i]); moved != &due[i] {
				schema.Codes.Put(s.keys, tx, &due[i], moved)
				continue
			}

			next, note := coupon.ProcessExpiry(now, due[i], used[i])
			schema.Codes.Put(s.keys, tx, &due[i], next)
			if note != "" {
				s.publish(tx, next.Note(now, note))
			}
			if next.State == coupon.Expired {
				expired++
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	s.Totals.Expired.Add(expired)
	return len(due), nil
}

// publish queues a note for the budget's ledger. Appending the note emits an event.
func (s *Store) publish(tx kv.Tx, n *ledger.Noted) { tx.Set(s.keys.Note(n), nil) }

// find reads a code. A pending code, whose batch has not activated it yet, is reported as not found.
func (s *Store) find(r kv.Reader, tenant, id string) (*coupon.Code, error) {
	c, err := schema.Codes.Get(s.keys, r, s.keys.Code(tenant, id))
	if err == nil && (c == nil || c.State == coupon.Pending) {
		return nil, &ledger.Rejection{Code: ledger.CodeNotFound, Field: "code", Message: "does not exist"}
	}
	return c, err
}

func (s *Store) view(r kv.Reader, now time.Time, c *coupon.Code) (*View, error) {
	if inherits(c) {
		db.Prefetch(r, s.keys.Budget(c.Budget))
	}

	v, err := s.viewUses(r, now, c)
	if err != nil || !inherits(c) {
		return v, err
	}

	campaign, err := s.readBudget(r, c.Budget)
	if err != nil {
		return nil, err
	}
	v.follow(campaign)
	return v, nil
}

// viewUses is like view, but leaves out what the code takes from its campaign.
func (s *Store) viewUses(r kv.Reader, now time.Time, c *coupon.Code) (v *View, err error) {
	v = &View{Code: *c}
	v.State = c.StateAt(now)
	if v.State == coupon.Expired && c.CountsDays() {
		v.lapsedAt = now
	}
	if c.Kind == coupon.GiftCard {
		return v, s.viewCard(r, now, v)
	}
	if v.Used, err = s.uses(r, *c); v.State == coupon.InStock && v.Used > 0 {
		v.State = coupon.Active // a used code can no longer be claimed
	}
	return v, err
}

// uses returns the number of uses of a code that are held or committed.
func (s *Store) uses(r kv.Reader, c coupon.Code) (int64, error) {
	return s.limits.CodeUses(r, c.Budget.Tenant, c.ID, c.Kind == coupon.Shared)
}

// awaitBudget waits for a read of a budget or wallet, which must exist.
func awaitBudget(row kv.Value, id ledger.BudgetID) (*ledger.Budget, error) {
	raw, ok, err := row.Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, &ledger.Rejection{Code: ledger.BudgetNotFound, Field: "budget", Value: id.String(), Message: "does not exist"}
	}
	b, err := schema.DecodeBudget(id, raw)
	return b, schema.CorruptIf("budget "+id.String(), err)
}
