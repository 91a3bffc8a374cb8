package ingest

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Check is like Run, but sends nothing. It rejects the rows that are invalid for a budget in the given currency, or
// that contradict an earlier row, and adds up the others.
func (imp *Importer) Check(ctx context.Context, src *File, currency string) error {
	values := map[uint64]uint64{} // a hash of the values of each key's first row
	for ctx.Err() == nil {
		r, broken, err := src.next()
		if errors.Is(err, io.EOF) {
			imp.sum.NotData = src.table.Skipped
			return nil
		}
		if err := errors.Join(err, imp.rejects.checkMemory()); err != nil {
			return err
		}
		imp.countRow()
		if broken != nil {
			imp.reject(*broken)
			continue
		}
		rej := imp.validate(r, currency)
		value := maphash.String(imp.seed, fmt.Sprint(r.amount, r.attributes))
		switch first, repeated := values[imp.key(r)]; {
		case rej != nil:
		case !repeated:
			values[imp.key(r)] = value
			imp.sum.Totals[currency] += r.amount
		case first == value:
			imp.sum.Doubles++
		default:
			rej = &ledger.Rejection{Code: ledger.IdempotencyConflict, Message: "an earlier row has this key and other values"}
		}
		if rej != nil {
			imp.reject(Reject{
				Line: r.line, Field: rej.Field, Code: string(rej.Code), Reason: rej.Reason(),
				Order: r.order, Key: r.benefit, record: r.record, raw: r.raw,
			})
		}
	}
	return ctx.Err()
}

func (imp *Importer) validate(r row, currency string) *ledger.Rejection {
	const tenant = "default" // any valid name will do
	switch {
	case r.currency != currency:
		return &ledger.Rejection{
			Code: ledger.CurrencyMismatch, Field: "currency", Value: r.currency, Limit: currency, Message: "is not the budget's",
		}
	case r.amount > math.MaxInt64-imp.sum.Totals[currency]:
		return &ledger.Rejection{Code: ledger.AmountOverflow, Field: "amount_minor", Message: "makes the total too large"}
	}
	c := ledger.Command{
		Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: tenant, Order: r.order, Benefit: r.benefit},
		Budget: ledger.ParseBudget(tenant, imp.opt.Budget), Amount: r.amount, Currency: currency, TTL: imp.opt.TTL,
	}
	for _, name := range slices.Sorted(maps.Keys(r.attributes)) {
		c.Attributes = append(c.Attributes, ledger.Attribute{Name: name, Value: r.attributes[name]})
	}
	c = c.Normalize()
	return c.Validate()
}
