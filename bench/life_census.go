package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// A census reads the whole store, and so competes with the load. A run takes few.
	censusesPerRun = 10
	// youngAge is when the first one is taken, so that it ends before anything is archived.
	youngAge = ledger.MinRetention - 10*time.Second
	// censusPage is the number of rows per transaction.
	censusPage = 2000
)

// census is the size of the store's keys and values, before compression and replication.
type census struct {
	// At is in seconds since the warm-up.
	At float64 `json:"at_seconds"`
	// Tasks counts those whose first hold was acknowledged.
	Tasks float64 `json:"tasks"`
	// Bytes holds the size of each table, and their sum as allTables.
	Bytes map[string]float64 `json:"bytes"`
}

const allTables = "all"

// perTask returns the bytes that a table has gained since an earlier census for each task, or nil if that is unknown.
func (c *census) perTask(earlier *census, table string) *float64 {
	if c == nil || earlier == nil || c.Tasks <= earlier.Tasks {
		return nil
	}
	return new((c.Bytes[table] - earlier.Bytes[table]) / (c.Tasks - earlier.Tasks))
}

// atLeast returns c with no table smaller than in an earlier census. The archive also removes the entries that created the
// wallets, which must not offset what the tasks leave in other tables.
func (c *census) atLeast(earlier *census) *census {
	if c == nil {
		return nil
	}

	raised := &census{At: c.At, Tasks: c.Tasks, Bytes: maps.Clone(c.Bytes)}
	for table, size := range earlier.Bytes {
		if lost := size - c.Bytes[table]; lost > 0 && table != allTables {
			raised.Bytes[table] += lost
			raised.Bytes[allTables] += lost
		}
	}
	return raised
}

// watchSize takes the censuses of a load that starts now.
func (l *lifeRun) watchSize(ctx context.Context) {
	begin := time.Now().Add(l.cfg.Warmup)
	takeAt := func(at time.Duration) *census {
		pause.For(ctx, time.Until(begin.Add(at)))
		started := time.Since(begin)

		c, err := l.takeCensus(ctx)
		if err != nil {
			l.deps.note(err.Error())
			return nil
		}

		c.At = max(0, started.Seconds())
		l.life.Sizes = append(l.life.Sizes, c)
		l.deps.note(fmt.Sprintf("%5.0f s: the store has %.1f MB after %.0f tasks", c.At, c.Bytes[allTables]/1e6, c.Tasks))
		return c
	}

	l.life.young = takeAt(min(youngAge-l.cfg.Warmup, l.cfg.Duration))
	for i := range censusesPerRun {
		if at := l.cfg.Duration * time.Duration(i+1) / censusesPerRun; at > time.Since(begin) {
			takeAt(at)
		}
	}
}

// takeCensus reads the cluster, or a snapshot of the embedded store, which only its node can open.
func (l *lifeRun) takeCensus(ctx context.Context) (_ *census, err error) {
	c := &census{Tasks: float64(l.acks.tasks.Load())}

	dir := ""
	if l.deps.Cluster == nil {
		snapshot, snapshotErr := l.nodes().api().TakeSnapshot(ctx, func(_, _ uint64) {})
		if snapshotErr != nil {
			return nil, fmt.Errorf("measure the store: %w", snapshotErr)
		}
		dir = snapshot.GetPath()
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	}

	engine, err := l.deps.ReadEngine(ctx, dir)
	if err != nil {
		return nil, fmt.Errorf("measure the store: %w", err)
	}
	c.Bytes, err = tableSizes(ctx, engine)
	if err := errors.Join(err, engine.Close()); err != nil {
		return nil, fmt.Errorf("measure the store: %w", err)
	}

	if l.deps.Cluster != nil { // the scan has seen about half of the tasks that arrived meanwhile
		c.Tasks = (c.Tasks + float64(l.acks.tasks.Load())) / 2
	}
	return c, nil
}

func tableSizes(ctx context.Context, engine kv.Store) (map[string]float64, error) {
	sizes := map[string]float64{}
	rest := schema.Key(schema.DefaultPrefix).All()

	for more := true; more; {
		err := kv.Read(ctx, engine, kv.Options{}, func(r kv.Reader) error {
			rows, truncated, err := r.Range(rest, kv.RangeOptions{Limit: censusPage}).Wait()
			if err != nil {
				return err
			}

			for _, row := range rows {
				size := float64(len(row.Key) + len(row.Value))
				sizes[tableOf(row.Key)] += size
				sizes[allTables] += size
			}

			if len(rows) > 0 {
				rest.Begin = kv.After(rows[len(rows)-1].Key)
			}
			more = truncated
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return sizes, nil
}

// tableOf names a key's table as package schema does, with the sub-table for the index and the archive.
func tableOf(key []byte) string {
	r := schema.KeyReader{B: bytes.TrimPrefix(key, []byte(schema.DefaultPrefix))}

	table := r.Str()
	if table == schema.TableIndex || table == schema.TableArchive {
		return table + ", " + strconv.FormatUint(r.Uint(), 10)
	}
	return table
}
