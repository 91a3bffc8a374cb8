package payments

import (
	"context"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// commitsToken starts the page tokens of CloseStatement once the registered payments are done.
const commitsToken = "commits:"

// bookOnOrders records the bookings of payments that are not registered. The results of the others are zero.
func (p *Payments) bookOnOrders(ctx context.Context, tenant, channel string, bookings []payment.Booking, dryRun bool) []Booked {
	out := make([]Booked, len(bookings))
	changes, rejections, err := p.store.BookOnOrders(ctx, tenant, channel, bookings, dryRun)

	unsettled := map[string]ledger.Command{}
	for i := range out {
		switch {
		case err != nil:
			out[i].Err = err
		case rejections[i] != nil:
			out[i].Err = rejections[i]
		default:
			out[i].Change = changes[i]
		}

		if order := out[i].Payment.Order; out[i].Unsettled && !dryRun {
			unsettled[order] = ledger.ResumeOrder(tenant, order)
		}
	}

	if len(unsettled) > 0 { // if this fails, the orders are due and the scanner does the work
		p.exec.DoAll(ctx, slices.Collect(maps.Values(unsettled)))
	}
	return out
}

// markMissingCommits checks one page of the payments whose commits have named the statement's channel.
func (p *Payments) markMissingCommits(ctx context.Context, st *payment.Statement, token string) (missing int, next string, err error) {
	missing, next, err = p.store.MarkMissingCommits(ctx, st, token)
	if next != "" {
		next = commitsToken + next
	}
	return missing, next, err
}
