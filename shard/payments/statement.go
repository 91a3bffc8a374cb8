package payments

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/payment"
)

// Booked is the result of one booking.
type Booked struct {
	payment.Change
	Err error
}

// BookAll records the bookings of a channel statement, grouped by payment. If dryRun is set, nothing is written.
func (p *Payments) BookAll(ctx context.Context, tenant, channel string, bookings []payment.Booking, dryRun bool) []Booked {
	out, byPayment := p.bookOnOrders(ctx, tenant, channel, bookings, dryRun), map[string][]int{}
	for i := range bookings {
		if out[i].Standing == 0 && out[i].Err == nil {
			byPayment[bookings[i].Payment] = append(byPayment[bookings[i].Payment], i)
		}
	}
	var g errgroup.Group
	g.SetLimit(concurrency)
	for _, indexes := range byPayment {
		g.Go(func() error {
			group := make([]payment.Booking, len(indexes))
			for n, i := range indexes {
				group[n] = bookings[i]
			}
			for n, result := range p.book(ctx, tenant, channel, group, dryRun) {
				out[indexes[n]] = result
			}
			return nil
		})
	}
	_ = g.Wait()
	return out
}

// book records the bookings of one payment.
func (p *Payments) book(ctx context.Context, tenant, channel string, bookings []payment.Booking, dryRun bool) []Booked {
	apply := p.store.BookPayments
	if dryRun {
		apply = p.store.TryBookings
	}

	out := make([]Booked, len(bookings))
	changes, rejections, err := apply(ctx, tenant, channel, bookings)
	for i := range bookings {
		switch {
		case err != nil:
			out[i].Err = err
		case rejections[i] != nil:
			out[i].Err = rejections[i]
		default:
			out[i].Change = changes[i]
		}
	}
	if i := slices.IndexFunc(out, func(b Booked) bool { return b.Err == nil && !b.Replayed }); i >= 0 && !dryRun {
		_, _ = p.settleAfter(ctx)(out[i].Change, nil)
	}
	return out
}

// CloseStatement marks a statement as fully imported and flags payments that are missing from it. Each call checks one
// page of payments. Pass an empty token for the first page, and the previously returned token for each further page.
func (p *Payments) CloseStatement(ctx context.Context, st payment.Statement, token string) (missing int, next string, err error) {
	if rej := st.Validate(); rej != nil {
		return 0, "", rej
	}
	if ofCommits, ok := strings.CutPrefix(token, commitsToken); ok {
		return p.markMissingCommits(ctx, &st, ofCommits)
	}
	if token == "" {
		if err := p.store.PutStatement(ctx, st); err != nil {
			return 0, "", err
		}
	}
	found, next, err := p.store.MissingPayments(ctx, &st, token)
	for _, k := range found {
		c, err := p.settleAfter(ctx)(p.store.MarkPaymentMissing(ctx, k))
		if err != nil {
			return missing, "", err
		}
		if !c.Replayed {
			missing++
		}
	}
	if err != nil || next != "" {
		return missing, next, err
	}

	commits, next, err := p.markMissingCommits(ctx, &st, "")
	return missing + commits, next, err
}
