package kv

import (
	"context"
	"errors"
	"time"
)

// Observer learns how the engine has answered each attempt of [Transact]. It must be quick and safe for concurrent use.
// Attempts with PriorityBatch are left out, because an engine delays them on purpose.
type Observer interface {
	Observe(Observation)
}

// Observation describes the end of an attempt.
type Observation struct {
	// Commit reports whether the attempt tried to commit writes.
	Commit bool
	// Took is the duration of that commit, or else of the attempt after Store.Begin.
	Took time.Duration
	// Err is the engine's error, if any.
	Err error
}

// stopwatch times an attempt for an Observer. The zero value does nothing.
type stopwatch struct {
	observer           Observer
	began, commitBegan time.Time
}

func startStopwatch(ctx context.Context, o Observer) stopwatch {
	if o == nil || PriorityOf(ctx) == PriorityBatch {
		return stopwatch{}
	}
	return stopwatch{observer: o, began: time.Now()}
}

func (s *stopwatch) startCommit() {
	if s.observer != nil {
		s.commitBegan = time.Now()
	}
}

func (s *stopwatch) stop(stamp Stamp, inCommit bool, err error) {
	if s.observer == nil {
		return
	}

	_, fromEngine := errors.AsType[*Error](err)
	switch {
	case inCommit || stamp.Version() != 0:
		s.observer.Observe(Observation{Commit: true, Took: time.Since(s.commitBegan), Err: err})
	case err == nil || fromEngine:
		s.observer.Observe(Observation{Took: time.Since(s.began), Err: err})
	}
}
