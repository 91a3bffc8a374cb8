package audit

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readSagas checks that each saga is indexed by status and, while it has work left, by due time, and that each stuck
// saga has a case.
func (a *audit) readSagas(ctx context.Context) error {
	if err := a.scanPages(ctx, "sagas", a.s.keys.Table(schema.TableSaga).All(), a.visitSagas); err != nil {
		return err
	}
	return a.countSagas(ctx)
}

func (a *audit) visitSagas(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	for _, row := range rows {
		if a.s.keys.IsSagaGauge(row.Key) {
			continue // see countSagas
		}
		f.checked(checkSagas)
		k, sub, err := a.s.keys.ReadSaga(row.Key)
		if err != nil {
			f.add(checkReadable, "saga key %x cannot be read", row.Key)
			continue
		}
		raw := row.Value
		if sub == schema.SagaByStatus {
			if raw, _, err = r.Get(a.s.keys.Saga(k)).Wait(); err != nil {
				return err
			}
		}
		s, err := schema.DecodeSaga(k, raw)
		if err != nil {
			f.add(checkSagas, "saga %s of tenant %s cannot be read, or is not there: %v", k.ID, k.Tenant, err)
			continue
		}
		key := a.s.keys.SagaStatus(k, s.Status(), s.Created)
		if sub == schema.SagaByStatus {
			if string(key) != string(row.Key) {
				f.add(checkSagas, "saga %s of tenant %s is %s and has a stale index row", k.ID, k.Tenant, s.Status())
			}
			continue
		}
		if err := errors.Join(a.visitSagaIndexes(r, s, key, f), a.expectOpenCases(r, s.Cases(), f)); err != nil {
			return err
		}
	}
	return nil
}

func (a *audit) visitSagaIndexes(r kv.Reader, s *saga.Saga, key schema.Key, f *findings) error {
	if _, ok, err := r.Get(key).Wait(); err != nil {
		return err
	} else if !ok {
		f.add(checkSagas, "saga %s of tenant %s is %s and not in that list", s.ID, s.Tenant, s.Status())
	}
	if s.Due.IsZero() {
		return nil
	}
	if _, ok, err := r.Get(a.s.keys.SagaDue(s.Key, s.Due)).Wait(); err != nil {
		return err
	} else if !ok {
		f.add(checkSagas, "saga %s of tenant %s has work left and is missing from the due-index: it will not advance", s.ID, s.Tenant)
	}
	return nil
}

// maxCountedSagas limits the rows read in one transaction, since sagas are large.
const maxCountedSagas = 1000

// countSagas compares the counters with the sagas, if they fit in one transaction.
func (a *audit) countSagas(ctx context.Context) error {
	var f findings
	err := a.s.db.Read(ctx, func(r kv.Reader) error {
		f.reset()
		rows, more, err := r.Range(a.s.keys.Table(schema.TableSaga).All(), kv.RangeOptions{Limit: maxCountedSagas}).Wait()
		if err != nil || more {
			return err
		}
		actual := map[saga.Status]int64{}
		for _, row := range rows {
			if k, sub, err := a.s.keys.ReadSaga(row.Key); err == nil && sub == schema.SagaRows {
				if s, err := schema.DecodeSaga(k, row.Value); err == nil {
					actual[s.Status()]++
				}
			}
		}
		for st := saga.Running; st.Valid(); st++ {
			f.checked(checkCounters)
			v, _, err := r.Get(a.s.keys.SagaGauge(st)).Wait()
			if err != nil {
				return err
			}
			if n := schema.DecodeCount(v); n != actual[st] {
				f.add(checkCounters, "%d sagas are counted as %s, there are %d", n, st, actual[st])
			}
		}
		return nil
	})
	if err == nil {
		a.flush(&f)
	}
	return err
}
