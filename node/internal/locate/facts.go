package locate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

const (
	// resendGrace is how long a misdirected fact may wait for its sender to reach the right region, before it opens a case.
	resendGrace = time.Minute
	// maxFactPause is the longest time between two questions about a fact.
	maxFactPause = 5 * time.Minute

	factsPerPage = 256
	// maxRemembered bounds the facts and lists whose progress is kept in memory.
	maxRemembered = 100_000
)

type factList struct {
	tenant string
	state  fact.State
}

// factVersion is a fact in one of its open states. A new state is asked about at once.
type factVersion struct {
	fact.ID
	state fact.State
}

// keepReport records a command that passes on a provider's report about an order of the owner's region. What the command
// has left here may look complete, such as the payment of an empty cart, or be nothing at all.
func (l *Locator) keepReport(ctx context.Context, c *ledger.Command, owner string) {
	var kind fact.Kind
	var revision uint64
	switch {
	case c.Op == ledger.OpCommitOrder && c.Order.Paid:
		kind, revision = fact.PaymentSucceeded, c.Order.Revision
	case c.Op == ledger.OpRefundOrder && c.Order.Refund.Payment != "":
		kind = fact.RefundSucceeded
	case c.Op == ledger.OpUndoRefund:
		kind = fact.RefundCancelled
	default:
		return
	}

	// The call is rejected either way, so its sender still has the report if this fails.
	f := fact.OfMisdirected(c.Key.Tenant, c.Key.Order, kind, c.ID, revision)
	_ = l.store.Due.KeepMisdirected(ctx, f, unheardBy(owner, &f))
}

func (f *FollowUp) followFacts(ctx context.Context, peers map[string]region.Region) error {
	d := f.store.DB()
	tenants, err := d.Tenants(ctx, d.Keys.Table(schema.TableFact))
	if err != nil {
		return err
	}

	var errs []error
	for _, tenant := range tenants {
		if tenant == "" { // the table's counters
			continue
		}

		for _, state := range []fact.State{fact.Pending, fact.Exception} {
			errs = append(errs, f.followList(ctx, peers, factList{tenant, state}))
		}
	}
	return errors.Join(errs...)
}

// followList asks about the due facts on the next page of a list.
func (f *FollowUp) followList(ctx context.Context, peers map[string]region.Region, list factList) error {
	rows, next, err := f.store.Due.Facts(ctx, list.tenant, list.state, db.Page{Size: factsPerPage, Token: f.pages[list]})
	f.pages.Put(list, next, maxRemembered)
	if err != nil {
		return err
	}

	now := f.store.Now()
	rows = slices.DeleteFunc(rows, func(r fact.Row) bool { return now.Before(f.notBefore[factVersion{r.ID, r.State}]) })

	orders := make([]string, len(rows))
	for i := range rows {
		orders[i] = rows[i].Order

		// Most senders follow within seconds, so the pauses grow with a fact's age.
		pause := min(now.Sub(rows[i].Received)/4, maxFactPause)
		f.notBefore.Put(factVersion{rows[i].ID, rows[i].State}, now.Add(pause), maxRemembered)
	}

	views, err := f.readOrders(ctx, list.tenant, orders)
	if err != nil {
		return err
	}
	return f.askAboutFacts(ctx, f.withoutSilent(peers), rows, views)
}

// askAboutFacts settles those of a tenant's facts whose orders another region has. views holds the order of each.
func (f *FollowUp) askAboutFacts(ctx context.Context, peers map[string]region.Region, rows []fact.Row, views []*fact.View) error {
	var asked []int
	request := &cofferv1.LocateRequest{}
	for i := range rows {
		if !views[i].Presence().Benefits {
			asked = append(asked, i)
			request.Orders = append(request.Orders, questionOf(&rows[i]))
		}
	}
	if len(asked) == 0 {
		return nil
	}

	answers := f.ask(ctx, peers, rows[0].Tenant, request, followUpTimeout)

	return db.Overlap(ctx, len(asked), maxReads, func(n int) error {
		row := &rows[asked[n]]
		owner := ownerOf(answers, n, answerOf(views[asked[n]]))
		if owner == nil {
			return nil
		}

		verdict, decided := verdictOn(f.store.Now(), row, owner.region.Name, owner.GetOrders()[n].GetHasFacts()[0])
		if !decided {
			return nil
		}

		_, err := f.store.Due.MarkFacts(ctx, row.Order, []fact.Verdict{verdict}, fact.DefaultSchedule())
		return err
	})
}

func questionOf(row *fact.Row) *cofferv1.OrderQuestion {
	event := convert.FactOf(row).GetFact()
	event.Lines = nil // they only make the question longer

	return &cofferv1.OrderQuestion{OrderId: row.Order, Facts: []*cofferv1.NewFact{event}}
}

// verdictOn decides a fact whose order is in the owner's region, which may have heard of the same event.
func verdictOn(now time.Time, row *fact.Row, owner string, heard bool) (v fact.Verdict, decided bool) {
	v = fact.Verdict{ID: row.ID, Version: row.Version}
	if heard {
		v.State, v.Reason = fact.Applied, fmt.Sprintf("region %s has the order, and has received the same report", owner)
		return v, true
	}

	v.State, v.Code, v.Stake = fact.Exception, ledger.WrongRegion, row.Stake
	v.Reason = unheardBy(owner, &row.Fact)

	mayStillFollow := row.State == fact.Pending && now.Sub(row.Received) < resendGrace
	return v, !mayStillFollow
}

// unheardBy says what an operator needs to send a report to the owner's region.
func unheardBy(owner string, f *fact.Fact) string {
	order := "order " + ledger.Excerpt(f.Order)
	if f.Kind == fact.OrderUnbalanced {
		return fmt.Sprintf("region %s has %s, but it was also paid here; compare the payments of both", owner, order)
	}
	if f.Revision > 0 {
		order = fmt.Sprintf("revision %d of %s", f.Revision, order)
	}

	report := ledger.Excerpt(cmp.Or(f.Ref, f.Event))
	return fmt.Sprintf("region %s has the order, and has not heard of %s for %s; send the report there", owner, report, order)
}
