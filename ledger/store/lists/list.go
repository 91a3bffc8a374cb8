package lists

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// States are the attempt states that the index covers.
var States = []ledger.State{
	ledger.StateReserved, ledger.StateCommitted, ledger.StatePartlyReversed, ledger.StateReversed, ledger.StateReleased, ledger.StateExpired,
}

// Query selects the attempts to list.
type Query struct {
	// Budget is the budget to list. If Attributes or CodeID is set, only the tenant is required.
	Budget ledger.BudgetID
	// Attributes, in sorted order, must all be present on the attempt.
	Attributes []ledger.Attribute
	// CodeID, if set, is the code that the attempt must have redeemed.
	CodeID string
	// State is one of States, or StateNone for all.
	State ledger.State
	// OlderThan and NewerThan bound the attempt's age. Zero means no bound.
	OlderThan, NewerThan time.Duration
	// NewestFirst reverses the default order, which is oldest first.
	NewestFirst bool
}

// Match identifies a matching attempt within its current reservation.
type Match struct {
	*ledger.Reservation
	Attempt uint32
}

// Page is one page of List results.
type Page struct {
	Found []Match
	// Next is the token of the next page, or empty on the last page.
	Next string
	// Incomplete reports that the index is still being built.
	Incomplete bool
	// ArchiveOmitted reports that older orders are in the archive, which lists do not cover.
	ArchiveOmitted bool
}

// List returns the attempts of a budget or wallet by age. A page may be short; see [db.FirstItems] for when it is empty.
func (x *Lists) List(ctx context.Context, q Query, p db.Page) (page Page, err error) {
	_, _, err = db.FirstItems(ctx, p, func(p db.Page) ([]Match, string, error) {
		page, err = x.listPage(ctx, q, p)
		return page.Found, page.Next, err
	})
	return page, err
}

func (x *Lists) listPage(ctx context.Context, q Query, p db.Page) (page Page, err error) {
	if r := q.validate(); r != nil {
		return page, r
	}
	listName := fmt.Sprintf("orders/%s/%s/%q/%d/%t", q.Budget.Tenant, q.Budget, q.Attributes, q.State, q.NewestFirst) + q.CodeID
	// A page token holds tokenPrefix, whatever state is listed, followed by the suffix of the page's last index key.
	tokenPrefix := x.keys.InState(q.Budget, ledger.StateNone)
	last, size, err := x.db.ParsePage(p, listName, tokenPrefix.All())
	if err != nil {
		return page, err
	}
	if last != nil {
		last = last[len(tokenPrefix):]
	}
	err = x.db.Read(ctx, func(r kv.Reader) (err error) {
		page.Next = ""
		// Only the archiver writes these rows, so finding one means that some orders are archived.
		ledgerStarts := x.keys.TenantBegins(q.Budget.Tenant)
		if !q.Budget.IsZero() {
			ledgerStarts = x.keys.BeginsOf(q.Budget)
		}
		archivedRead := r.Range(ledgerStarts, kv.RangeOptions{Limit: 1})
		if page.Incomplete, err = x.isIncomplete(r); err != nil {
			return err
		}
		if !q.Budget.IsZero() {
			if _, err := views.AwaitBudget(r.Get(x.keys.Budget(q.Budget)), q.Budget); err != nil {
				return err
			}
		}
		suffixes, err := x.scanSparsest(r, &q, last, size+1)
		if err != nil {
			return err
		}
		if len(suffixes) > size {
			suffixes = suffixes[:size]
			page.Next = x.db.PageToken(listName, append(tokenPrefix, suffixes[size-1]...))
		}
		if page.Found, err = x.resolve(r, &q, suffixes); err != nil {
			return err
		}
		startRows, _, err := archivedRead.Wait()
		page.ArchiveOmitted = len(startRows) > 0
		return err
	})
	return page, err
}

// isIncomplete reports whether the index is missing or still being backfilled.
func (x *Lists) isIncomplete(r kv.Reader) (bool, error) {
	cursorRead, backfillRead := r.Get(x.keys.IndexCursor(0)), r.Get(x.keys.IndexBackfill())
	_, exists, err := cursorRead.Wait()
	if err != nil {
		return false, err
	}
	_, backfilling, err := backfillRead.Wait()
	return !exists || backfilling, err
}

func (q *Query) validate() *ledger.Rejection {
	if r := ledger.CheckAttributes(q.Attributes); r != nil {
		return r
	}
	if q.State != ledger.StateNone && !slices.Contains(States, q.State) {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "state", Value: q.State.String(), Limit: "a state in which money was held",
			Message: "is not a supported state filter",
		}
	}
	if q.OlderThan < 0 || q.NewerThan < 0 || q.NewerThan > 0 && q.OlderThan >= q.NewerThan {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "older_than", Value: q.OlderThan.String(), Limit: "0s to newer_than, " + q.NewerThan.String(),
			Message: "gives an empty time range",
		}
	}
	return nil
}

// resolve reads the reservations that the suffixes of index keys refer to, and omits attempts that no longer match.
func (x *Lists) resolve(r kv.Reader, q *Query, suffixes [][]byte) ([]Match, error) {
	keys, attempts := make([]ledger.OrderKey, len(suffixes)), make([]uint32, len(suffixes))
	for i, suffix := range suffixes {
		var err error
		if keys[i], attempts[i], err = schema.ReadIndexed(q.Budget.Tenant, suffix); err != nil {
			return nil, schema.Corrupt("index key", err)
		}
	}
	reservations, err := x.views.ReservationsIn(r, keys)
	if err != nil {
		return nil, err
	}
	found := make([]Match, 0, len(suffixes))
	for i, res := range reservations {
		if a := res.Attempt(attempts[i]); a != nil && q.matches(a) {
			found = append(found, Match{res, attempts[i]})
		}
	}
	return found, nil
}

// matches reports whether a satisfies q.
func (q *Query) matches(a *ledger.Attempt) bool {
	return (q.State == ledger.StateNone || a.State == q.State) && (q.Budget.IsZero() || a.Leg.Bucket.Budget == q.Budget) &&
		(q.CodeID == "" || a.RedeemedCode() == q.CodeID) &&
		!slices.ContainsFunc(q.Attributes, func(want ledger.Attribute) bool { return !slices.Contains(a.Attributes, want) })
}

// Finding is the result of Find.
type Finding struct {
	Reservations []*ledger.Reservation
	// Refused lists the orders whose commands were rejected and that have no matching reservation.
	Refused []string
	// Orders lists the orders that match by their own records, and have no matching reservation.
	Orders []string
	// Next is the token of the next page, or empty on the last page.
	Next string
	// ArchiveOmitted reports that the tenant has archived orders, which can be found only by order ID or payment ID.
	ArchiveOmitted bool
}

// Find returns the orders associated with id, which may be an order ID or an ID from a command, such as a payment,
// refund or correlation ID. Duplicate and rejected commands are searched too.
func (x *Lists) Find(ctx context.Context, tenant, id string, p db.Page) (f Finding, err error) {
	listName := "find/" + tenant + "/" + id
	prefix := x.keys.WithID(tenant, id)
	rng, size, err := x.db.OpenPage(p, listName, prefix.All())
	if err != nil {
		return f, err
	}
	var paidOrder string // order of the payment with this ID
	err = x.db.Read(ctx, func(r kv.Reader) error {
		f.Next = ""
		archivedRead, paidOrderRead := r.Range(x.keys.TenantBegins(tenant), kv.RangeOptions{Limit: 1}), r.Get(x.keys.PaymentName(tenant, id))
		rows, more, err := r.Range(rng, kv.RangeOptions{Limit: size}).Wait()
		if err != nil {
			return err
		}
		keys := make([]ledger.OrderKey, len(rows))
		for i, row := range rows {
			if keys[i], err = schema.ReadWithID(tenant, row.Key[len(prefix):]); err != nil {
				return schema.Corrupt("index key", err)
			}
		}
		if more {
			f.Next = x.db.PageToken(listName, rows[len(rows)-1].Key)
		}
		if f.Reservations, err = x.views.ReservationsIn(r, keys); err != nil {
			return err
		}
		startRows, _, err := archivedRead.Wait() // such rows exist only if a budget has been archived
		if err != nil {
			return err
		}
		f.ArchiveOmitted = len(startRows) > 0
		raw, ok, err := paidOrderRead.Wait()
		if ok {
			paidOrder, err = schema.DecodeInbox(raw)
		}
		return err
	})
	if err != nil || p.Token != "" {
		return f, err
	}
	for _, order := range []string{id, paidOrder} {
		if order == "" {
			continue
		}
		found, err := x.views.OrderWithArchive(ctx, tenant, order)
		if err != nil {
			return f, err
		}
		for i := range found {
			if order == id || found[i].Archive != 0 {
				f.add(&found[i])
			}
		}
	}
	if err := x.findCalls(ctx, tenant, id, &f); err != nil {
		return f, err
	}

	err = x.findOrders(ctx, tenant, id, paidOrder, size, &f)
	return f, err
}

func (f *Finding) add(found *ledger.Reservation) {
	if !slices.ContainsFunc(f.Reservations, func(r *ledger.Reservation) bool { return r.Key == found.Key }) {
		f.Reservations = append(f.Reservations, found)
	}
}

// findCalls adds the orders of duplicate and rejected commands.
func (x *Lists) findCalls(ctx context.Context, tenant, id string, f *Finding) error {
	keys, err := x.calls.Orders(ctx, tenant, id)
	if err != nil {
		return err
	}
	rows, err := x.views.Locate(ctx, keys)
	for i, row := range rows {
		if row != nil {
			f.add(row)
		} else if order := keys[i].Order; !slices.Contains(f.Refused, order) {
			f.Refused = append(f.Refused, order)
		}
	}
	return err
}
