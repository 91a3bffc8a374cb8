package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readSagas checks that each saga is indexed by status and, while it has work left, by due time, and that each stuck
// saga has a case.
func (a *audit) readSagas(ctx context.Context) error {
	err := tableAudit[saga.Saga]{
		Table: schema.Sagas, phase: "sagas", check: checkSagas,
		state:   func(g *saga.Saga) fmt.Stringer { return g.Status() },
		related: func(r kv.Reader, g *saga.Saga, f *findings) error { return a.expectOpenCases(r, g.Cases(), f) },
	}.run(ctx, a)
	if err != nil {
		return err
	}
	return recountSmall(ctx, a, schema.Sagas, func(c *recount, f *findings) {
		for st := saga.Running; st.Valid(); st++ {
			k := a.s.keys.SagaGauge(st)
			stored, actual := c.stored[string(k)], c.actual[string(k)]
			if f.checked(checkCounters); stored != actual {
				f.add(checkCounters, "%d sagas are counted as %s, but the actual count is %d", stored, st, actual)
			}
		}
	})
}
