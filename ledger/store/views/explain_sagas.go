package views

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// maxSagas limits the candidate saga IDs looked up per order.
const maxSagas = 64

// sagaEvents returns the events of the sagas related to an order: a saga whose ID equals the order ID, and any saga
// that sent a command for one of the order's reservations.
func (s *Views) sagaEvents(r kv.Reader, tenant, order string, reservations []ledger.Reservation) (out []TimelineEvent, err error) {
	var keys []saga.Key
	for _, id := range append([]string{order}, candidateSagaIDs(reservations)...) {
		if k := (saga.Key{Tenant: tenant, ID: id}); id != "" && len(keys) < maxSagas && !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	sagas, err := db.Gather(r, keys, s.due.SagaIn)
	for _, sg := range sagas {
		if sg == nil {
			continue
		}
		for i := range sg.Story {
			l := &sg.Story[i]
			out = append(out, TimelineEvent{Time: l.At, Text: fmt.Sprintf("saga %s (%s): %s", sg.ID, sg.Definition.Name, l.Describe()), About: "saga", AboutID: sg.ID})
		}
	}
	return out, err
}

// candidateSagaIDs returns the strings that may be saga IDs. A saga's reserve commands carry the saga ID as their
// correlation ID. Its other commands have IDs of the form "<saga ID>/<step name>".
func candidateSagaIDs(reservations []ledger.Reservation) (ids []string) {
	for i := range reservations {
		for _, a := range reservations[i].Attempts {
			ids = append(ids, a.Correlation)
			for _, rc := range a.Receipts {
				ids = append(ids, rc.ID[:max(0, strings.LastIndexByte(rc.ID, '/'))])
			}
		}
	}
	return ids
}
