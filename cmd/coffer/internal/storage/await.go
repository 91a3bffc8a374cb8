package storage

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

// Await opens the engine for writing, as Open does, but waits until ctx is done for a database that is not ready. onWait
// receives the error of each attempt. With mustExist, it creates no tables in PostgreSQL.
func (l Location) Await(ctx context.Context, mustExist bool, onWait func(error)) (kv.Store, error) {
	if l.Kind == "postgres" {
		return l.openPostgres(ctx, pgkv.Options{MustExist: mustExist, OnWait: onWait})
	}
	return awaitCluster(ctx, func() (kv.Store, error) { return l.Open(ctx, false) }, onWait)
}

// awaitCluster does not wait for a locked database. That is being restored, which an operator must see to the end.
func awaitCluster(ctx context.Context, open func() (kv.Store, error), onWait func(error)) (kv.Store, error) {
	for {
		engine, err := open()
		if err != nil && ctx.Err() != nil {
			return nil, ctx.Err()
		}

		notReady := errors.Is(err, fdbkv.ErrUnreachable) || errors.Is(err, fdbkv.ErrUnavailable)
		if !notReady {
			return engine, err
		}

		onWait(err)
		pause.For(ctx, time.Second)
	}
}
