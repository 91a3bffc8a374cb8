package node

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// unreadableEngine is an engine that cannot read a file.
type unreadableEngine struct{ faults chan error }

func (f unreadableEngine) ReadFaults() <-chan error { return f.faults }

// Disk read errors are logged with the file name, and rate-limited.
func TestReadFaultsAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		ctx, cancel := context.WithCancel(t.Context())
		e := unreadableEngine{make(chan error, 1)}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			logReadFaults(ctx, zerolog.New(&log), e)
		}()
		tell := func(what string) {
			select {
			case e.faults <- errors.New(what):
			default:
			}
			synctest.Wait()
		}
		for range 100 {
			tell("read 000012.sst: input/output error")
		}
		time.Sleep(readFaultLogInterval)
		synctest.Wait()
		cancel()
		<-ended
		const line = `{"level":"error","error":"read 000012.sst: input/output error","message":"cannot read a store file; requests that need it are rejected with UNAVAILABLE: check the disk"}` + "\n"
		if log.String() != line+line { // the first error, and one from during the pause
			t.Errorf("log %s\nwant twice %s", &log, line)
		}
		logReadFaults(t.Context(), zerolog.New(&log), struct{}{}) // an engine without ReadFaults
	})
}
