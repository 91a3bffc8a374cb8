package rows

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// PrefetchCorrection issues the read of [Rows.Correction].
func (s *Rows) PrefetchCorrection(charge ledger.OrderKey) {
	if s.corrections == nil {
		s.corrections = map[ledger.OrderKey]kv.Value{}
	}
	if k := charge.Correction(); s.corrections[k] == nil {
		s.corrections[k] = s.tx.Get(s.keys.Reservation(k))
	}
}

// Correction returns the row of a charge's [ledger.OrderKey.Correction], which is empty if none is stored.
func (s *Rows) Correction(charge ledger.OrderKey) (*ledger.Reservation, error) {
	k := charge.Correction()
	if cached := s.Reservation(k); cached != nil {
		return cached, nil
	}

	s.PrefetchCorrection(charge)
	raw, exists, err := s.corrections[k].Wait()
	if err != nil || !exists {
		return &ledger.Reservation{Key: k}, err
	}

	res, err := schema.DecodeReservation(k, raw)
	return res, schema.CorruptIf("reservation "+k.String(), err)
}
