package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readPayments checks payments against their indexes, counters, facts and cases.
func (a *audit) readPayments(ctx context.Context) error {
	t := tableAudit[payment.Payment]{
		Table: schema.Payments, keys: a.s.keys, phase: "payments", check: checkPayments, valid: (*payment.Payment).Check, related: a.visitPayment,
		state: func(p *payment.Payment) fmt.Stringer { return p.Status() },
	}
	t.other = func(r kv.Reader, row kv.KeyValue, f *findings) (bool, error) {
		return a.visitOtherPaymentRow(t, r, row, f)
	}
	if err := t.run(ctx, a); err != nil {
		return err
	}
	return recountSmall(ctx, a, schema.Payments, func(c *recount, f *findings) {
		for _, k := range c.counters() {
			if f.checked(checkCounters); c.stored[k] != c.actual[k] {
				f.add(checkCounters, "counter %q of payments is %d, but the actual count is %d", k, c.stored[k], c.actual[k])
			}
		}
	})
}

// visitPayment checks that each outcome of a payment has a fact, and that each discrepancy in the payment's order has
// a case.
func (a *audit) visitPayment(r kv.Reader, p *payment.Payment, f *findings) error {
	generated := p.Facts()
	err := db.Interleave(r, len(generated), func(r kv.Reader, i int) error {
		_, ok, err := r.Get(a.s.keys.Inbox(generated[i].ID)).Wait()
		if !ok {
			f.add(checkPayments, "%s has reported %s, but the fact is missing", describe(schema.Payments, p), generated[i].Kind)
		}
		return err
	})
	if err != nil || !f.firstVisit(a.s.keys.PaymentsOf(p.Tenant, p.Order)) {
		return err
	}
	all, err := a.paymentsOf(r, p.Tenant, p.Order)
	if err != nil {
		return err
	}
	return a.expectOpenCases(r, payment.Cases(all), f)
}

// visitOtherPaymentRow checks the rows of the payment table that hold carts, statements and backlogs. Channel rows and
// rows of an unknown kind pass without a check.
func (a *audit) visitOtherPaymentRow(t tableAudit[payment.Payment], r kv.Reader, row kv.KeyValue, f *findings) (known bool, err error) {
	var open []casefile.Case
	switch sub, _ := a.s.keys.InPaymentTable(row.Key); sub {
	case schema.PaymentRows, schema.PaymentNames, schema.PaymentByStatus, schema.PaymentPasts, schema.PaymentByChannel:
		return false, nil // tableAudit handles these kinds of key, so this one is malformed
	case schema.PaymentCarts:
		if _, err = schema.DecodeCart(row.Value); err == nil {
			return true, t.visitEntry(r, schema.Carts, row, f)
		}
	case schema.PaymentCommits:
		if _, err = schema.Commits.Parse(a.s.keys, row.Key); err == nil {
			_, err = schema.DecodeOpened(row.Value)
		}
	case schema.StatementRows:
		var st payment.Statement
		st, err = a.s.keys.DecodeStatement(row)
		open = st.Cases()
	case schema.PaymentBacklogs:
		var l payment.Backlog
		l, err = a.s.keys.DecodeBacklogRow(row)
		open = l.Cases()
	}
	if err != nil {
		f.unreadable("payment key %x cannot be read: %v", row.Key, err)
		return true, nil
	}
	f.checked(checkReadable)
	return true, a.expectOpenCases(r, open, f)
}

// paymentsOf reads an order's payments. It skips unreadable rows, which readPayments reports.
func (a *audit) paymentsOf(r kv.Reader, tenant, order string) ([]payment.Payment, error) {
	rows, _, err := a.s.keys.OrderPayments(r, tenant, order).Wait()
	var all []payment.Payment
	for _, row := range rows {
		if p, err := a.s.keys.DecodePaymentRow(row); err == nil {
			all = append(all, p)
		}
	}
	return all, err
}
