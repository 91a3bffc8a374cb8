package server

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/promauto"
)

func TestScansWaitForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := newScanMemory(promauto.With(nil), 100)
		finish, results := make(chan struct{}), make(chan error)
		var started atomic.Int64
		scan := func(ctx context.Context, tenant string, bytes int64) {
			go func() {
				release, err := memory.reserve(ctx, tenant, bytes)
				if err == nil {
					started.Add(1)
					<-finish
					release()
				}
				results <- err
			}()
			synctest.Wait()
		}
		expect := func(want error, wantStarted int64) {
			t.Helper()
			err := <-results
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
			time.Sleep(time.Second)
			if got := started.Load(); got != wantStarted {
				t.Errorf("%d scans have started, want %d", got, wantStarted)
			}
		}

		scan(t.Context(), "", 500) // more than there is

		ctx, cancel := context.WithCancel(t.Context())
		scan(ctx, "cancelled", 10)
		cancel()
		expect(context.Canceled, 1)

		scan(t.Context(), "patient", 10)
		time.Sleep(time.Hour)
		finish <- struct{}{}
		expect(nil, 2)
		finish <- struct{}{}
		expect(nil, 2)

		if left := memory.limit.InUse(); left != 0 {
			t.Errorf("%d bytes stay reserved", left)
		}
	})
}

func TestAnAuditReservesMemory(t *testing.T) {
	b := newBusy(t)
	ended := make(chan error, 1)
	if err := b.unary(ended, func() error { _, err := b.client(t, "t").Audit(t.Context(), nil); return err }); err != nil {
		t.Fatal(err)
	}

	families, err := b.reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	reserved := 0.0
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == "coffer_rpc_memory_bytes" && m.GetLabel()[0].GetValue() == "scan" {
				reserved = m.GetGauge().GetValue()
			}
		}
	}
	if reserved != 128<<20 {
		t.Errorf("%.0f bytes are reserved, want 128 MiB", reserved)
	}

	close(b.hold)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
