package ingest

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// send splits a batch by currency and sends each part.
func (imp *Importer) send(ctx context.Context, batch []row) error {
	for len(batch) > 0 {
		currency := batch[0].currency
		var others []row
		part := slices.DeleteFunc(batch, func(r row) bool {
			if r.currency != currency {
				others = append(others, r)
			}
			return r.currency != currency
		})
		if err := imp.reserve(ctx, part); err != nil {
			return err
		}
		batch = others
	}
	return nil
}

// reserve reserves rows of one currency and, if configured, commits the accepted ones.
func (imp *Importer) reserve(ctx context.Context, rows []row) error {
	req := bulkRequest(rows, &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
		Attempt: imp.opt.Attempt, Budget: imp.opt.Budget, Currency: rows[0].currency, Ttl: durationpb.New(imp.opt.TTL),
	}}})
	req.AmountsMinor, req.Attributes = make([]int64, len(rows)), map[string]*cofferv1.AttributeColumn{}
	for i, r := range rows {
		req.AmountsMinor[i] = r.amount
		for name, value := range r.attributes {
			if req.Attributes[name] == nil {
				req.Attributes[name] = &cofferv1.AttributeColumn{Values: make([]string, len(rows))}
			}
			req.Attributes[name].Values[i] = value
		}
	}
	imp.update(func(*Summary) { imp.sent += len(rows) })
	res, err := imp.execute(ctx, rows, req)
	if err != nil {
		return err
	}
	statuses := res.GetStatuses()
	var accepted []row
	var newlyReserved []bool
	for i, r := range rows {
		switch applied := statuses[i] == cofferv1.RowStatus_ROW_STATUS_APPLIED; {
		case statuses[i] == cofferv1.RowStatus_ROW_STATUS_REJECTED:
		case statuses[i] == cofferv1.RowStatus_ROW_STATUS_SKIPPED:
			imp.update(func(s *Summary) { s.Skipped++; imp.answered++ })
		case imp.opt.Commit:
			accepted, newlyReserved = append(accepted, r), append(newlyReserved, applied)
		default:
			imp.recordAccepted(r, applied, false)
		}
	}
	return imp.commit(ctx, accepted, newlyReserved)
}

// commit commits rows whose Reserve was accepted. Other rows must not be committed, because a commit would spend any
// earlier hold for the same order and benefit. newlyReserved[i] is false if the Reserve of rows[i] was a replay.
func (imp *Importer) commit(ctx context.Context, rows []row, newlyReserved []bool) error {
	if len(rows) == 0 {
		return nil
	}
	res, err := imp.execute(ctx, rows, bulkRequest(rows, &cofferv1.Command{Command: &cofferv1.Command_Commit{
		Commit: &cofferv1.CommitRequest{Attempt: imp.opt.Attempt, Budget: imp.opt.Budget},
	}}))
	for i, status := range res.GetStatuses() {
		if status != cofferv1.RowStatus_ROW_STATUS_REJECTED {
			rows[i].amount = res.GetAmountsMinor()[i] // the hold may have changed since the row was reserved
			imp.recordAccepted(rows[i], newlyReserved[i], status == cofferv1.RowStatus_ROW_STATUS_APPLIED)
		}
	}
	return err
}

// bulkRequest returns a request with the orders and benefits of rows.
func bulkRequest(rows []row, template *cofferv1.Command) *cofferv1.ExecuteBulkRequest {
	req := &cofferv1.ExecuteBulkRequest{Template: template, OrderIds: make([]string, len(rows)), BenefitKeys: make([]string, len(rows))}
	for i, r := range rows {
		req.OrderIds[i], req.BenefitKeys[i] = r.order, r.benefit
	}
	return req
}

// execute sends the request for rows, records the rejected ones and returns the response.
func (imp *Importer) execute(ctx context.Context, rows []row, req *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error) {
	res, err := imp.opt.ExecuteBulk(ctx, req)
	if err != nil {
		return nil, fmt.Errorf("rows from line %d: %w", rows[0].line, err)
	}
	for _, e := range res.GetErrors() {
		imp.recordRejected(rows[e.GetRow()], e.GetError())
	}
	return res, nil
}
