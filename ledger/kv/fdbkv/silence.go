//go:build fdb

package fdbkv

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// minSilence is how long the cluster must fail to respond to any request before it counts as unresponsive.
const minSilence = time.Second

// responses tracks when the cluster last responded to any request. The client library reports the same timeout for a
// slow transaction and a dead cluster, so this time is needed to tell them apart.
type responses struct {
	opened time.Time
	last   atomic.Int64 // nanoseconds since opened
}

func (r *responses) record() { r.last.Store(int64(time.Since(r.opened))) }

// explain returns err. If err is a timeout, explain first adds a note that says whether the cluster has been responding
// since the operation began.
func (r *responses) explain(err error, began time.Time) error {
	var e *kv.Error
	if !errors.As(err, &e) || e.Code != kv.CodeTimedOut {
		return err
	}
	last := r.opened.Add(time.Duration(r.last.Load()))
	switch silence := min(time.Since(last), time.Since(began)); {
	case silence >= minSilence:
		e.Note = fmt.Sprintf("FoundationDB has not responded to any request for %s; it is down, recovering or unreachable", silence.Round(time.Second))
	case last.After(began):
		e.Note = "FoundationDB is responding, but this transaction took too long"
	}
	return err
}
