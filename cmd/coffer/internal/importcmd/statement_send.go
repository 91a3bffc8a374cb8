package importcmd

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	bookingBatchSize = 200     // bookings per call
	bookingCalls     = 4       // concurrent calls
	maxGrouped       = 100_000 // most bookings to buffer while waiting for the other bookings of their payments
)

// bookingSource calls visit for each booking to send.
type bookingSource func(visit func(ingest.Booking) error) error

// checkDoubt returns an error unless the ledger agrees with the doubtful rows. Captures of 20.00 and 25.00 fit a
// payment of 45.00, whatever their types. An authorization and a capture of 45.00 each do not.
func (p *statementImport) checkDoubt(c *cli.Context, s *cli.Server, file *ingest.Statement, doubt *ingest.Doubt, perPayment map[uint64]uint32) error {
	if doubt == nil {
		return nil
	}

	sum, doubtful := &statementSummary{unknown: map[string]int64{}}, map[uint64]uint32{}
	for hash := range doubt.Payments {
		doubtful[hash] = perPayment[hash]
		sum.Bookings += int(perPayment[hash])
	}

	each := func(visit func(ingest.Booking) error) error {
		return file.Each(func(b ingest.Booking) error {
			if !doubt.Payments[ingest.PaymentHash(b.GetPaymentId())] {
				return nil
			}
			return visit(b)
		})
	}

	trial := statementImport{Channel: p.Channel, DryRun: true}
	if err := trial.send(c, s, each, sum, doubtful); err != nil {
		return err
	}

	confirmed := sum.Agree + sum.Settled + sum.AlreadyImported
	if sum.Contradicting > 0 || confirmed == 0 {
		return errors.New(doubt.Text)
	}
	return nil
}

// send sends the bookings in concurrent calls. It puts all bookings of a payment into one call, and the server applies
// them together. Thus, if a statement contains both a charge and its reversal, no benefits are committed. perPayment
// maps the hash of a payment ID to the number of bookings that the payment has in the file.
func (p *statementImport) send(c *cli.Context, s *cli.Server, each bookingSource, sum *statementSummary, perPayment map[uint64]uint32) error {
	bar := c.CountBar(sum.Bookings, "book")
	defer bar.Finish() //nolint:errcheck // only a progress bar
	g, ctx := errgroup.WithContext(c.Ctx)
	g.SetLimit(bookingCalls)
	var batch []ingest.Booking
	flush := func() {
		bookings := batch
		batch = nil
		g.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, c.Timeout)
			defer cancel()
			res, err := p.book(ctx, s, bookings)
			if err != nil {
				return s.ExplainError(err)
			}
			sum.count(bookings, res)
			_ = bar.Add(len(bookings))
			return nil
		})
	}
	add := func(group []ingest.Booking) {
		for part := range slices.Chunk(group, bookingBatchSize) {
			if len(batch)+len(part) > bookingBatchSize {
				flush()
			}
			batch = append(batch, part...)
		}
	}
	groups, buffered := map[uint64][]ingest.Booking{}, 0
	err := each(func(b ingest.Booking) error {
		key := ingest.PaymentHash(b.GetPaymentId())
		group := append(groups[key], b)
		// Buffer the booking until the rest of its payment's group has been read. Once maxGrouped bookings are
		// buffered, no new group is started: the bookings of further payments are sent without waiting.
		if len(group) < int(perPayment[key]) && (buffered < maxGrouped || len(group) > 1 && len(group) < bookingBatchSize) {
			groups[key], buffered = group, buffered+1
			return ctx.Err()
		}
		if perPayment[key] > 0 {
			perPayment[key] -= uint32(len(group))
		}
		buffered -= len(group) - 1
		delete(groups, key)
		add(group)
		return ctx.Err()
	})
	if err == nil && len(groups) > 0 {
		err = errors.New("the file changed while it was read")
	}
	if len(batch) > 0 && err == nil {
		flush()
	}
	return errors.Join(g.Wait(), err)
}

// book sends a batch of bookings. If a booking matches no payment and has a fallback reference, book sends it again
// with that reference.
func (p *statementImport) book(ctx context.Context, s *cli.Server, bookings []ingest.Booking) ([]*cofferv1.BookingResult, error) {
	req := &cofferv1.BookStatementRequest{Channel: p.Channel, DryRun: p.DryRun}
	for _, b := range bookings {
		req.Bookings = append(req.Bookings, b.StatementBooking)
	}
	res, err := s.BookStatement(ctx, req)
	var fallback []ingest.Booking
	var indexes []int
	for i, r := range res {
		if bookings[i].Otherwise != nil && r.GetError().GetReason() == string(ledger.PaymentNotFound) {
			bookings[i].StatementBooking, bookings[i].Otherwise = bookings[i].Otherwise, nil
			fallback, indexes = append(fallback, bookings[i]), append(indexes, i)
		}
	}
	if len(fallback) == 0 {
		return res, err
	}
	retried, err := p.book(ctx, s, fallback)
	for i, r := range retried {
		res[indexes[i]] = r
	}
	return res, err
}
