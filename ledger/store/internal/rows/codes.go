package rows

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// prefetchSiblings issues the read of all rows of the ID, if c is a caller's Reserve that may have a coupon code. The
// steps of an order need none, because the order compares its codes itself.
func (s *Rows) prefetchSiblings(c *ledger.Command) {
	mayBeCoupon := c.CodeID != "" && c.CodeType != ledger.CodeTypeGiftCard && !c.Wallet
	isTrial := ledger.CheckID("benefit_key", c.Key.Benefit) != nil // only that of CheckCode has an invalid key
	isCallersReserve := c.Op == ledger.OpReserve && c.Step == nil && c.Grant == nil
	if !isCallersReserve || !mayBeCoupon || isTrial {
		return
	}

	if s.siblings == nil {
		s.siblings = map[ledger.OrderKey]kv.Rows{}
	}
	s.siblings[c.Key] = history.ReadReservations(s.keys, s.tx, c.Key.Tenant, c.Key.Order)
}

// HasCodeElsewhere reports whether another row with the ID of the Reserve c holds or has spent its code.
func (s *Rows) HasCodeElsewhere(c *ledger.Command) (bool, error) {
	read := s.siblings[c.Key]
	if read == nil || c.Step != nil {
		return false, nil
	}
	stored, _, err := read.Wait()
	if err != nil {
		return false, err
	}

	siblings := s.cachedOf(c.Key)
	for _, pair := range stored {
		res, err := s.keys.DecodeReservationRow(pair)
		if err != nil {
			return false, err
		}
		if s.rows[res.Key] == nil {
			siblings = append(siblings, res)
		}
	}

	return slices.ContainsFunc(siblings, func(res *ledger.Reservation) bool {
		a := revision.Active(res)
		return res.Key != c.Key && a != nil && a.CodeID() == c.CodeID
	}), nil
}

// cachedOf returns the cached rows that have the ID of k.
func (s *Rows) cachedOf(k ledger.OrderKey) (found []*ledger.Reservation) {
	prefix := s.keys.OrderPrefix(k.Tenant, k.Order)
	i, _ := slices.BinarySearchFunc(s.sorted, prefix, func(row *Row, prefix schema.Key) int { return bytes.Compare(row.Key, prefix) })
	for ; i < len(s.sorted) && bytes.HasPrefix(s.sorted[i].Key, prefix); i++ {
		found = append(found, &s.sorted[i].Value)
	}
	return found
}
