package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnAdvanceEndsOnlyAfterItsCallerLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		caller, leave := context.WithCancel(t.Context())
		advance, cancel := outlast(caller, advanceGrace)
		defer cancel()

		time.Sleep(10 * advanceGrace)
		leave()
		time.Sleep(advanceGrace - time.Second)
		if advance.Err() != nil {
			t.Error("the advance ended before a retry could join it")
		}

		time.Sleep(2 * time.Second)
		if advance.Err() == nil {
			t.Error("the advance goes on without a caller")
		}
	})
}
