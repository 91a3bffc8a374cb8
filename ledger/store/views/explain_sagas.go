package views

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// maxSagas limits the candidate saga IDs looked up per order.
const maxSagas = 64

// sagaEvents returns the events of the sagas that have the order's ID or that sent commands for its reservations.
func (s *Views) sagaEvents(r kv.Reader, tenant, order string, reservations []ledger.Reservation) (out []TimelineEvent, err error) {
	seen := map[string]bool{}
	for _, id := range append([]string{order}, candidateSagaIDs(reservations)...) {
		if id == "" || seen[id] || len(seen) == maxSagas {
			continue
		}
		seen[id] = true
		g, err := s.jobs.SagaIn(r, saga.Key{Tenant: tenant, ID: id})
		if err != nil {
			return nil, err
		}
		if g == nil {
			continue
		}
		for i := range g.Story {
			l := &g.Story[i]
			out = append(out, TimelineEvent{Time: l.At, Text: fmt.Sprintf("saga %s (%s): %s", g.ID, g.Definition.Name, l.Words()), About: "saga", AboutID: g.ID})
		}
	}
	return out, nil
}

// candidateSagaIDs returns the strings that may be saga IDs. A saga uses its ID as the correlation ID of its
// reserves, and as the prefix before the step name in its other command IDs.
func candidateSagaIDs(all []ledger.Reservation) (ids []string) {
	for i := range all {
		for _, a := range all[i].Attempts {
			ids = append(ids, a.Correlation)
			for _, rc := range a.Receipts {
				ids = append(ids, rc.ID[:max(0, strings.LastIndexByte(rc.ID, '/'))])
			}
		}
	}
	return ids
}
