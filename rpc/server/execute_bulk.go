package server

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/bulk"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// rowKey is the part of a command's key that differs between the rows of a bulk request.
type rowKey struct{ order, benefit, id string }

// ExecuteBulk is like Execute for commands that are given as a template and columns.
func (s *reservationService) ExecuteBulk(ctx context.Context, m *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error) {
	if r := bulk.Check(m); r != nil {
		return nil, r
	}
	template, r := convert.CommandOf(tenantOf(ctx), m.GetTemplate())
	if r != nil {
		return nil, convert.Within("template", r)
	}
	markOmittedInCommand(ctx, m.GetTemplate(), &template)

	rows := len(m.GetOrderIds())
	s.metrics.batch.Observe(float64(rows))
	cmds := make([]ledger.Command, rows)
	duplicates := bulkCommands(m, &template, cmds)
	cmds = cmds[:rows-len(duplicates)]

	// The sender of a bulk load paces it, so it does not wait at the gate.
	replies := s.ungated.DoAll(ctx, cmds)
	if len(replies) != len(cmds) {
		return nil, fmt.Errorf("%d commands returned %d replies", len(cmds), len(replies))
	}
	res := bulk.NewResponse(rows)
	for row := range rows {
		r := duplicates[row]
		if r == nil {
			reply := &replies[0]
			if replies = replies[1:]; reply.Err == nil {
				if reply.Result.Skipped {
					s.metrics.skipped.Inc()
				}
				bulk.Accept(res, row, reply.Result.Outcome.Amount, reply.Result.Replayed, reply.Result.Skipped)
				continue
			}
			r = convert.RejectionOf(reply.Err)
		}
		s.metrics.rejected(r)
		bulk.Reject(res, row, convert.CommandError(r))
	}
	return res, nil
}

// bulkCommands stores the commands of the rows in cmds, in order. It leaves out the rows that repeat an earlier key, and
// returns their rejections by row.
func bulkCommands(m *cofferv1.ExecuteBulkRequest, template *ledger.Command, cmds []ledger.Command) map[int]*ledger.Rejection {
	duplicates := map[int]*ledger.Rejection{}
	keyOf := func(row int) rowKey {
		return rowKey{m.GetOrderIds()[row], bulk.Cell(m.GetBenefitKeys(), row, template.Key.Benefit), bulk.Cell(m.GetIds(), row, template.ID)}
	}

	// Hashes take a quarter of the keys' memory. After a collision, the ledger treats a duplicate as a retry.
	seen := make(map[uint64]int, len(cmds))
	for row := range m.GetOrderIds() {
		k, c := keyOf(row), &cmds[row-len(duplicates)]
		*c = *template
		c.Key.Order, c.Key.Benefit, c.ID = k.order, k.benefit, k.id
		c.Amount = bulk.Cell(m.GetAmountsMinor(), row, c.Amount)
		if c.Op == ledger.OpCommit && c.Omitted.Kind != ledger.OmitsNothing && len(m.GetAmountsMinor()) > 0 {
			c.Omitted.Kind = omittedOfCommit(&c.Amount)
		}
		if len(m.GetAttributes()) > 0 {
			c.Attributes = convert.AttributesOf(bulk.Attributes(m, row))
		}

		hash := ledger.Hash64(0, k.order, k.benefit, k.id)
		if first, ok := seen[hash]; ok && keyOf(first) == k && k.order != "" && k.benefit != "" { // empty ids are left to validation
			duplicates[row] = duplicateKey(c, "order_id", fmt.Sprintf("order_ids[%d]", first))
		} else {
			seen[hash] = row
		}
	}
	return duplicates
}
