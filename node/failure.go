package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// failureReporter is a storage engine that can report a permanent failure.
type failureReporter interface {
	// Failed returns a channel that is closed when the engine fails.
	Failed() <-chan struct{}
	// Failure returns the cause of the failure.
	Failure() error
}

// watchEngine returns an error when the engine fails permanently, for example after a disk fault. The node then
// exits, and recovers when its supervisor restarts it.
func watchEngine(ctx context.Context, engine kv.Store) error {
	e, ok := engine.(failureReporter)
	if !ok {
		return nil
	}
	select {
	case <-ctx.Done():
		return nil
	case <-e.Failed():
		return storeFailedError{e.Failure()}
	}
}

// readFaultLogInterval is the minimum time between log lines about disk read errors.
const readFaultLogInterval = time.Minute

// logReadFaults logs the engine's non-fatal disk read errors. Clients only see a retryable error, so a persistent
// error would otherwise go unnoticed.
func logReadFaults(ctx context.Context, log zerolog.Logger, engine any) {
	e, ok := engine.(readFaultReporter)
	if !ok {
		return
	}
	for {
		select {
		case <-ctx.Done():
			return
		case err := <-e.ReadFaults():
			log.Error().Err(err).Msg("cannot read a store file; requests that need it are rejected with UNAVAILABLE: check the disk")
		}
		if !pause.For(ctx, readFaultLogInterval) {
			return
		}
	}
}

// storeFailedError is the error with which the node exits after a store failure.
type storeFailedError struct{ cause error }

// Error returns the causes and the remedy. It omits the message that the engine wraps around the causes, because that
// message is written for a process that keeps running.
func (e storeFailedError) Error() string {
	s := "store failed: "
	if m, ok := e.cause.(interface{ Unwrap() []error }); ok {
		var reasons []string
		for _, r := range m.Unwrap() {
			reasons = append(reasons, r.Error())
		}
		s += strings.Join(reasons, ": ")
	} else {
		s += e.cause.Error()
	}
	if errors.Is(e.cause, kv.ErrDamaged) {
		return s
	}
	return s + "; acknowledged writes are on disk: free space or repair the disk, then restart the node"
}

// Unwrap returns the engine's failure.
func (e storeFailedError) Unwrap() error { return e.cause }

// closeEngine closes the engine and joins any error to err. It drops the close error if err already reports a store
// failure.
func closeEngine(engine kv.Store, err error) error {
	cerr := engine.Close()
	var failed storeFailedError
	if cerr == nil || errors.As(err, &failed) {
		return err
	}
	return errors.Join(err, fmt.Errorf("close store: %w", cerr))
}
