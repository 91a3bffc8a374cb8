package cases

import (
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// maxCurrencyRows limits the reservations read to determine an order's currency.
const maxCurrencyRows = 32

// addCurrency fills in the currency of a FACT_EXCEPTION case that has an amount but no currency, if the case's order
// uses exactly one currency. It runs when the case is read, because the order may not have existed when the case was
// opened.
func (s *Cases) addCurrency(r kv.Reader, c *casefile.Case) error {
	if c.Kind != casefile.FactException || c.Amount == 0 || c.Currency != "" || c.Order == "" {
		return nil
	}
	rows, more, err := r.Range(s.keys.OrderPrefix(c.Tenant, c.Order).All(), kv.RangeOptions{Limit: maxCurrencyRows}).Wait()
	if err == nil && !more {
		c.Currency = s.onlyCurrency(rows)
	}
	return err
}

// onlyCurrency returns the currency shared by all reservations, or "" if there is none.
func (s *Cases) onlyCurrency(rows []kv.KeyValue) (currency string) {
	for _, row := range rows {
		res, err := s.keys.DecodeReservationRow(row)
		if err != nil {
			return "" // an unreadable reservation must not hide the case; the audit reports the row
		}
		for i := range res.Attempts {
			switch c := res.Attempts[i].Leg.Currency; {
			case currency == "":
				currency = c
			case c != "" && c != currency:
				return ""
			}
		}
	}
	return currency
}
