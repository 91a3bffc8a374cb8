package server

import (
	"cmp"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// defaultFound is the number of results of a search by attribute without a page size.
	defaultFound = 100
	// maxSearchedFacts bounds the open facts of each state that a search reads.
	maxSearchedFacts = 1000
)

func (s *reservationService) find(ctx context.Context, m *cofferv1.FindReservationsRequest) (lists.Finding, error) {
	if m.GetAttribute() != "" {
		return s.findAttribute(ctx, m)
	}

	found, err := s.store.Lists.Find(ctx, tenantOf(ctx), m.GetId(), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	unknown := len(found.Reservations)+len(found.Refused) == 0 && m.GetPageToken() == ""
	if err == nil && unknown {
		found.Refused, err = s.ordersWithOpenFact(ctx, m.GetId())
	}
	return found, err
}

func (s *reservationService) findAttribute(ctx context.Context, m *cofferv1.FindReservationsRequest) (lists.Finding, error) {
	if token := m.GetPageToken(); token != "" {
		return lists.Finding{}, ledger.Invalid("page_token", ledger.Excerpt(token), "empty", "cannot be combined with attribute")
	}

	attribute := ledger.Attribute{Name: m.GetAttribute(), Value: m.GetId()}
	return s.store.Lists.FindAttribute(ctx, tenantOf(ctx), attribute, cmp.Or(int(m.GetPageSize()), defaultFound))
}

// ordersWithOpenFact returns the orders on which a payment or refund has not had its effect. One that has moved nothing,
// such as a second payment, has no ledger entry, so the order index does not know its ID.
func (s *reservationService) ordersWithOpenFact(ctx context.Context, id string) (orders []string, err error) {
	for _, state := range []fact.State{fact.Pending, fact.Exception} {
		facts, _, err := s.store.Due.Facts(ctx, tenantOf(ctx), state, db.Page{Size: maxSearchedFacts})
		if err != nil {
			return nil, err
		}

		for i := range facts {
			if f := &facts[i]; f.Ref == id && !slices.Contains(orders, f.Order) {
				orders = append(orders, f.Order)
			}
		}
	}
	return orders, nil
}
