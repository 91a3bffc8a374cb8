package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// OrderRows holds the pending reads of an order's rows. If Reservations is nil, only payments and facts are decoded.
// History is optional.
type OrderRows struct {
	Reservations, Payments, Facts, History kv.Rows
	// Row is the read of the order's key in TableOrder.
	Row kv.Value
}

// DecodeOrder waits for the reads of an order and decodes them into o.
func (s *Keys) DecodeOrder(o *difference.Order, from OrderRows) (err error) {
	if o.Payments, err = Payments.DecodeAll(s, from.Payments); err != nil {
		return err
	}
	if o.Facts, err = Facts.DecodeAll(s, from.Facts); err != nil || from.Reservations == nil {
		return err
	}
	rows, _, err := from.Reservations.Wait()
	if err != nil {
		return err
	}
	for _, row := range rows {
		res, err := s.DecodeReservationRow(row)
		if err != nil {
			return err
		}
		o.Reservations = append(o.Reservations, *res)
	}
	if from.History == nil {
		return nil
	}
	o.History, err = s.AwaitHistory(o.Tenant, o.ID, from)
	return err
}

// ReadWallets sets o.Wallets to those of the given budgets that are wallets. It takes one round trip, or none if there
// are no budgets.
func (s *Keys) ReadWallets(r kv.Reader, o *difference.Order, budgets []ledger.BudgetID) error {
	reads := make([]kv.Value, len(budgets))
	for i, id := range budgets {
		reads[i] = r.Get(s.Budget(id))
	}
	for i, id := range budgets {
		raw, ok, err := reads[i].Wait()
		if err != nil {
			return err
		}
		if b, err := DecodeBudget(id, raw); ok && err == nil && b.Kind == ledger.KindWallet {
			o.Wallets = append(o.Wallets, id)
		}
	}
	return nil
}

// AwaitOrderFile waits for the read of an order's line from an order file. It returns nil if there is none.
func AwaitOrderFile(read kv.Value) (*difference.Line, error) {
	raw, ok, err := read.Wait()
	if err != nil || !ok {
		return nil, err
	}

	l, err := DecodeOrderFile(raw)
	return l, CorruptIf("line of an order file", err)
}
