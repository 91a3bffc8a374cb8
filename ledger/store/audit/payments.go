package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readPayments checks payments against their indexes, facts and cases.
func (a *audit) readPayments(ctx context.Context) error {
	if err := a.scanPages(ctx, "payments", a.s.keys.Table(schema.TablePayment).All(), a.visitPayments); err != nil {
		return err
	}
	return a.countPayments(ctx)
}

// maxCountedPayments limits the rows read in one transaction, since payments can be large.
const maxCountedPayments = 1000

// countPayments compares the counters with the payments, if they fit in one transaction.
func (a *audit) countPayments(ctx context.Context) error {
	var f findings
	err := a.s.db.Read(ctx, func(r kv.Reader) error {
		f.reset()
		c := recount{s: a.s, have: map[string]int64{}, want: map[string]int64{}}
		rows, more, err := r.Range(a.s.keys.Table(schema.TablePayment).All(), kv.RangeOptions{Limit: maxCountedPayments}).Wait()
		if err != nil || more {
			return err
		}
		for _, row := range rows {
			if c.payment(row) != nil {
				return nil //nolint:nilerr // reported as an audit problem
			}
		}
		for k := range c.have {
			c.want[k] += 0
		}
		for k, n := range c.want {
			if f.checked(checkCounters); c.have[k] != n {
				f.add(checkCounters, "counter %q of payments is %d, and there are %d", k, c.have[k], n)
			}
		}
		return nil
	})
	if err == nil {
		a.flush(&f)
	}
	return err
}

// requiredRow is a pending read of a row that a payment requires, with the problem to report if it is missing.
type requiredRow struct {
	row     kv.Value
	problem string
	payment *payment.Payment
}

func (a *audit) visitPayments(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	var required []requiredRow
	var others []kv.KeyValue
	orders := map[[2]string]bool{}
	for _, row := range rows {
		if sub, err := a.s.keys.InPaymentTable(row.Key); err != nil || sub != schema.PaymentRows {
			others = append(others, row)
			continue
		}
		f.checked(checkReadable)
		f.checked(checkPayments)
		p, err := a.s.keys.DecodePaymentRow(row)
		if err != nil {
			f.add(checkReadable, "payment row %q cannot be read: %v", row.Key, schema.Unwrapped(err))
			continue
		}
		if err := p.Check(); err != nil {
			f.add(checkPayments, "payment %s of tenant %s: %v", p.ID, p.Tenant, err)
		}
		orders[[2]string{p.Tenant, p.Order}] = true
		need := func(k schema.Key, problem string) { required = append(required, requiredRow{r.Get(k), problem, &p}) }
		need(a.s.keys.PaymentName(p.Tenant, p.ID), "is missing from the id index: it may be started again as a new one")
		need(a.s.keys.PaymentStatus(&p), "is "+p.Status().String()+" and not in that list")
		need(a.s.keys.PaymentVia(&p), "is missing in the list of its channel")
		if !p.Due.IsZero() {
			need(a.s.keys.PaymentDue(&p), "is open and missing from the due-index: its outcome will not be queried")
		}
		if _, ended := p.Past(); ended {
			need(a.s.keys.PaymentPast(&p), "is missing from its channel's history")
		}
		for _, generated := range p.Facts() {
			need(a.s.keys.Inbox(generated.ID), "has reported "+generated.Kind.String()+", and there is no such fact")
		}
	}
	for _, pl := range required {
		if _, ok, err := pl.row.Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkPayments, "payment %s of tenant %s %s", pl.payment.ID, pl.payment.Tenant, pl.problem)
		}
	}
	for o := range orders {
		if err := a.visitOrderCases(r, o[0], o[1], f); err != nil {
			return err
		}
	}
	return a.visitPaymentIndexes(r, others, f)
}

// paymentsOf reads an order's payments. It skips unreadable rows, which visitPayments reports.
func (a *audit) paymentsOf(r kv.Reader, tenant, order string) ([]payment.Payment, error) {
	rows, _, err := r.Range(a.s.keys.PaymentsOf(tenant, order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder}).Wait()
	var all []payment.Payment
	for _, row := range rows {
		if p, err := a.s.keys.DecodePaymentRow(row); err == nil {
			all = append(all, p)
		}
	}
	return all, err
}

// visitOrderCases checks that each discrepancy in an order's payments has a case.
func (a *audit) visitOrderCases(r kv.Reader, tenant, order string, f *findings) error {
	all, err := a.paymentsOf(r, tenant, order)
	if err != nil {
		return err
	}
	return a.expectOpenCases(r, payment.Cases(all), f)
}

// visitPaymentIndexes checks the rows of the payment table other than payments: indexes, carts, statements and
// backlogs.
func (a *audit) visitPaymentIndexes(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	for _, row := range rows {
		sub, _ := a.s.keys.InPaymentTable(row.Key)
		var tenant, order, id string
		var err error
		var indexKey func(*payment.Payment) schema.Key
		switch sub {
		case schema.PaymentNames:
			if tenant, id, err = a.s.keys.ReadPaymentName(row.Key); err == nil {
				order, err = schema.DecodeInbox(row.Value)
			}
			indexKey = func(p *payment.Payment) schema.Key { return a.s.keys.PaymentName(p.Tenant, p.ID) }
		case schema.PaymentByStatus:
			tenant, order, id, err = a.s.keys.ReadPaymentStatus(row.Key)
			indexKey = a.s.keys.PaymentStatus
		case schema.PaymentPasts:
			tenant, order, id, err = a.s.keys.ReadPaymentPast(row.Key)
			indexKey = a.s.keys.PaymentPast
		case schema.PaymentByWay:
			tenant, order, id, err = a.s.keys.ReadPaymentVia(row.Key)
			indexKey = a.s.keys.PaymentVia
		case schema.PaymentCarts:
			if tenant, order, id, err = a.s.keys.ReadCart(row.Key); err == nil {
				_, err = schema.DecodeCart(row.Value)
			}
			indexKey = func(p *payment.Payment) schema.Key { return a.s.keys.Cart(p.Tenant, p.Order, p.ID) }
		case schema.StatementRows:
			f.checked(checkReadable)
			st, err := a.s.keys.DecodeStatement(row)
			if err != nil {
				f.add(checkReadable, "statement key %x cannot be read: %v", row.Key, err)
			}
			if err := a.expectOpenCases(r, st.Cases(), f); err != nil {
				return err
			}
			continue
		case schema.PaymentBacklogs:
			f.checked(checkReadable)
			l, err := a.s.keys.DecodeBacklogRow(row)
			if err != nil {
				f.add(checkReadable, "%v: %v", err, schema.Unwrapped(err))
			} else if err := a.expectOpenCases(r, l.Cases(), f); err != nil {
				return err
			}
			continue
		default:
			continue // a channel
		}
		if err := a.visitPaymentIndex(r, row.Key, [3]string{tenant, order, id}, err, indexKey, f); err != nil {
			return err
		}
	}
	return nil
}

// visitDuePayments checks rows of the due index.
func (a *audit) visitDuePayments(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	for _, row := range rows {
		tenant, order, id, _, err := a.s.keys.ReadPaymentDue(row.Key)
		if err := a.visitPaymentIndex(r, row.Key, [3]string{tenant, order, id}, err, a.s.keys.PaymentDue, f); err != nil {
			return err
		}
	}
	return nil
}

// visitPaymentIndex checks that k equals the index key of the payment that it points to. ref holds the tenant, order
// and payment ID; parseErr is the error from parsing k.
func (a *audit) visitPaymentIndex(r kv.Reader, k []byte, ref [3]string, parseErr error, indexKey func(*payment.Payment) schema.Key, f *findings) error {
	f.checked(checkPayments)
	if parseErr != nil {
		f.checked(checkReadable)
		f.add(checkReadable, "payment key %x cannot be read: %v", k, parseErr)
		return nil
	}
	raw, ok, err := r.Get(a.s.keys.Payment(ref[0], ref[1], ref[2])).Wait()
	if err != nil {
		return err
	}
	if !ok {
		f.add(checkPayments, "an index row names payment %s of tenant %s, which does not exist", ref[2], ref[0])
		return nil
	}
	p, err := schema.DecodePayment(ref[0], ref[1], ref[2], raw)
	if err == nil && string(indexKey(&p)) != string(k) {
		f.add(checkPayments, "payment %s of tenant %s is %s and has a stale index row", p.ID, p.Tenant, p.Status())
	}
	return nil
}
