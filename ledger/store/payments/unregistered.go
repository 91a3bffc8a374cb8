package payments

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/internal/review"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A payment that came with a CommitOrder or a fact has no row of its own. Its order records its bookings.

// maxRowAmount bounds a row, so that all those of an order can be added up.
const maxRowAmount = 1 << 53

// BookOnOrders applies the bookings of payments that are not registered, in one transaction. A booking that it leaves to
// [Store.BookPayments] gets neither a standing nor a rejection.
func (s *Store) BookOnOrders(
	ctx context.Context, tenant, channel string, bookings []payment.Booking, dryRun bool,
) (changes []payment.Change, rejections []*ledger.Rejection, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		changes, rejections = make([]payment.Change, len(bookings)), make([]*ledger.Rejection, len(bookings))

		candidates, err := db.Gather(tx, bookings, func(r kv.Reader, b payment.Booking) ([]string, error) {
			return s.ordersOf(r, tenant, channel, &b)
		})
		if err != nil {
			return err
		}

		byOrder := map[string][]int{}
		for i, ids := range candidates {
			if len(ids) == 1 {
				byOrder[ids[0]] = append(byOrder[ids[0]], i)
			} else if len(ids) > 1 {
				rejections[i] = unbookable(&bookings[i], "belongs to several orders, such as %s and %s", ledger.Excerpt(ids[0]), ledger.Excerpt(ids[1]))
			}
		}

		orders, err := s.readAccounts(tx, tenant, slices.Sorted(maps.Keys(byOrder)))
		if err != nil {
			return err
		}

		for _, o := range orders {
			o.book(bookings, byOrder[o.id], changes, rejections)
		}
		if dryRun {
			return nil
		}
		return s.storeAccounts(tx, orders)
	})
	return changes, rejections, err
}

// ordersOf returns some of the orders to which a booking may belong. It returns none if its payment is registered.
func (s *Store) ordersOf(r kv.Reader, tenant, channel string, b *payment.Booking) (ids []string, _ error) {
	_, registered, err := r.Get(s.keys.PaymentName(tenant, b.Payment)).Wait()
	if err != nil || registered {
		return nil, err
	}
	if b.Order != "" {
		return []string{b.Order}, nil
	}

	read := func(channel string) kv.Rows {
		return r.Range(schema.Commits.Prefix(s.keys, tenant, channel, b.Payment).All(), kv.RangeOptions{Limit: 2})
	}

	for _, pending := range []kv.Rows{read(channel), read("")} {
		rows, _, err := pending.Wait()
		if err != nil {
			return nil, err
		}

		for _, row := range rows {
			commit, err := schema.Commits.Parse(s.keys, row.Key)
			if err != nil {
				return nil, schema.Corrupt("key of a committed payment", err)
			}
			ids = append(ids, commit.Order)
		}
	}

	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// unbookable returns the rejection of a booking that counts as unmatched, so that its statement opens a case.
func unbookable(b *payment.Booking, format string, args ...any) *ledger.Rejection {
	r := payment.NotFound(b.Payment)
	r.Message, r.Limit = fmt.Sprintf(format, args...), "a registered payment, or that of one order with a total"
	return r
}

// accountOrder is an order that a statement may change.
type accountOrder struct {
	*history.Order
	tenant, id string
	benefits   revision.Benefits
	policy     *approval.Policy
	// obstacle says why the order can record nothing, or is empty.
	obstacle string
	// cases and gap are those of the order as it was read.
	cases []casefile.Case
	gap   account.Gap
}

// readAccounts reads orders in one round trip.
func (s *Store) readAccounts(r kv.Reader, tenant string, ids []string) (orders []*accountOrder, _ error) {
	for _, id := range ids {
		orders = append(orders, &accountOrder{Order: history.ReadToChange(s.db, r, tenant, id), tenant: tenant, id: id})
	}

	policy, err := approvals.AwaitPolicy(r.Get(s.keys.ApprovalPolicy(tenant)), tenant)
	if err != nil {
		return nil, err
	}

	for _, o := range orders {
		o.policy = policy
		err := o.Wait()
		if err == nil {
			o.benefits, err = o.Benefits()
		}

		switch {
		case schema.IsCorrupt(err), o.Overfull:
			o.obstacle = "cannot be read"
		case err != nil:
			return nil, err
		case o.History.Funding().HasAccount():
			o.cases, o.gap = o.currentCases(), o.standing().OpenGap
		case slices.ContainsFunc(o.benefits, func(res *ledger.Reservation) bool { return res.Archive != 0 }):
			o.obstacle = "is archived"
		default:
			o.obstacle = "is unknown or states no total"
		}
	}
	return orders, nil
}

func (o *accountOrder) standing() revision.Standing { return o.History.Standing(o.benefits) }

func (o *accountOrder) currentCases() []casefile.Case {
	whole := difference.Order{Tenant: o.tenant, ID: o.id, History: o.History}
	for _, res := range o.benefits {
		whole.Reservations = append(whole.Reservations, *res)
	}
	return whole.StatementCases()
}

// hasWork reports whether the order has a new verdict, debt or collection to report, or a refund whose payment a row may have named.
func (o *accountOrder) hasWork() bool {
	h, standing := o.History, o.standing()
	hasNews := standing.OpenGap != h.Case.Reported || standing.Owed != h.Owing.Reported || h.Collecting.Differs(standing)
	return hasNews || h.HasWaitingRefund()
}

// book records the bookings with the given indexes, and sets their results.
func (o *accountOrder) book(bookings []payment.Booking, indexes []int, changes []payment.Change, rejections []*ledger.Rejection) {
	for _, i := range indexes {
		changes[i], rejections[i] = o.addRow(&bookings[i])
	}
	if o.obstacle != "" {
		return
	}

	// Only the final state counts: a dispute and its reversal open no case.
	o.History.MatchRows()
	gap := o.standing().OpenGap
	isNew := func(c casefile.Case) bool { return !slices.Contains(o.cases, c) }
	opensCase := gap != o.gap && gap.NeedsPerson() || slices.ContainsFunc(o.currentCases(), isNew)

	for _, i := range indexes {
		changes[i].Unsettled = o.hasWork()
		if changes[i].Standing == payment.Applied && opensCase {
			changes[i].Standing = payment.Contrary
		}
	}
}

// addRow records one booking. Its standing is Applied if it tells the order anything new.
func (o *accountOrder) addRow(b *payment.Booking) (payment.Change, *ledger.Rejection) {
	if o.obstacle != "" {
		return payment.Change{}, unbookable(b, "is not registered, and its order %s %s", ledger.Excerpt(o.id), o.obstacle)
	}

	before := o.standing()
	currency := before.Account.Price.Currency

	row, ok := b.Row(currency)
	if !ok {
		return payment.Change{}, unbookable(b, "is booked in %.12s, but its order is in %s", b.Currency, currency)
	}

	if max(row.Amount, -row.Amount) > maxRowAmount {
		return payment.Change{}, unbookable(b, "is booked with more than any order can cost")
	}

	rows := o.History.Rows
	added, fits := o.History.AddRow(row, max(b.Occurrence, 1))
	if !fits {
		return payment.Change{}, unbookable(b, "belongs to order %s, which has %d bookings already", ledger.Excerpt(o.id), revision.MaxRows)
	}

	if review.RowNeedsApproval(o.policy, o.History.Refunds, before.Account, o.standing().Account) {
		o.History.Rows = rows
		return payment.Change{}, unapprovedUndo(b, o.id)
	}

	c := payment.Change{Standing: payment.Agrees, Replayed: !added}
	c.Payment.Request = payment.Request{Tenant: o.tenant, Order: o.id, ID: b.Payment}

	known := slices.ContainsFunc(before.Money, func(p account.Payment) bool { return p.ID == b.Payment })
	after := o.standing()
	isNews := added && !known || after.Account.Settled != before.Account.Settled || after.OpenGap != before.OpenGap
	if isNews {
		c.Standing = payment.Applied
	}
	return c, nil
}

// storeAccounts writes what has changed of the orders, and their cases. An order reports a new verdict by itself.
func (s *Store) storeAccounts(tx kv.Tx, orders []*accountOrder) error {
	now := s.db.Now()

	var before, after []casefile.Case
	for _, o := range orders {
		if o.obstacle != "" {
			continue
		}

		o.Store(tx, now, o.hasWork())
		before, after = append(before, o.cases...), append(after, o.currentCases()...)
	}
	return s.cases.Change(tx, now, before, after, "a statement has settled it")
}
