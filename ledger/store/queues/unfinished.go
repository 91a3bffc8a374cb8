package queues

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// UnfinishedWork calls visit for each of a tenant's ready, leased or dead tasks. It scans all of the tenant's tasks
// rather than the per-state indexes, so it cannot miss a task that changes state during the scan. The scan is skipped
// if the tenant has no such task.
func (s *Store) UnfinishedWork(ctx context.Context, tenant string, visit func(*queue.Task)) error {
	var hasUnfinished bool
	err := s.db.Read(ctx, func(r kv.Reader) error {
		dead := r.Range(s.keys.Table(schema.TableDead).Str(tenant).All(), kv.RangeOptions{Limit: 1})
		open, _, err := r.Get(s.keys.OpenTasks(tenant)).Wait()
		if err != nil {
			return err
		}
		rows, _, err := dead.Wait()
		hasUnfinished = schema.DecodeCount(open) > 0 || len(rows) > 0
		return err
	})
	if err != nil || !hasUnfinished {
		return err
	}
	return s.db.Scan(ctx, schema.Tasks.Prefix(s.keys, tenant).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			j, err := schema.Tasks.Decode(s.keys, row)
			if err != nil {
				return err
			}
			if j.State.Open() || j.State == queue.Dead {
				visit(j)
			}
		}
		return nil
	})
}
