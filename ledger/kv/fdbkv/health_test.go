package fdbkv

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// statusWith returns the status of a cluster that can lose one zone, with more fields.
func statusWith(fields string) []byte {
	return []byte(`{"cluster": {"fault_tolerance": {
		"max_zone_failures_without_losing_availability": 1, "max_zone_failures_without_losing_data": 2}` + fields + `}}`)
}

func TestParseHealth(t *testing.T) {
	const regions = `, "configuration": {"usable_regions": 2}, "datacenter_lag": {"seconds": 1.5}`
	const recovering = `, "recovery_state": {"name": "accepting_commits"}`
	const backups = `, "layers": {"_valid": true, "backup": {"tags": {
		"old": {"last_restorable_seconds_behind": 9000}, "default": {"last_restorable_seconds_behind": 12}, "new": {}}}}`
	const disks = `, "processes": {
		"a": {"disk": {"free_bytes": 1, "total_bytes": 4}}, "b": {"disk": {"free_bytes": 4, "total_bytes": 8}}, "new": {}}`
	never := math.Inf(1)
	for fields, want := range map[string]Health{
		"":                   {1, never, 0, 0},
		recovering:           {1, never, 0, 0},
		disks:                {1, never, 0, 0.75},
		backups:              {1, 12, 0, 0},
		regions:              {1, never, 1.5, 0},
		regions + recovering: {1, never, never, 0},
	} {
		if got := parseHealth(statusWith(fields)); got == nil || *got != want {
			t.Errorf("%s: got %+v, want %+v", fields, got, want)
		}
	}
	for _, status := range []string{"", `{"cluster": {"layers": {"_valid": false}}}`} {
		if got := parseHealth([]byte(status)); got != nil {
			t.Errorf("%q: got %+v, want nothing", status, got)
		}
	}
}

func TestWarningsOfHealth(t *testing.T) {
	for health, want := range map[*Health]string{
		nil:                    "",
		{1, 600, 5, 0.85}:      "",
		{0, 0, 0, 0}:           "cannot lose another machine",
		{1, math.Inf(1), 0, 0}: "no backup",
		{1, 0, 6, 0}:           "second region",
		{1, 0, 0, 0.9}:         "90 % full",
	} {
		got := health.warnings()
		if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%+v: got %q, want %q", health, got, want)
		}
	}
}

// Callers never wait, share one request, and do not keep seeing a healthy cluster that has stopped responding.
func TestHealthCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cache healthCache
		responses := make(chan []byte)
		requests := 0
		want := func(known bool, wantRequests int) {
			t.Helper()
			synctest.Wait()
			got := cache.get(func() []byte {
				requests++
				return <-responses
			})
			synctest.Wait()
			if (got != nil) != known || requests != wantRequests {
				t.Errorf("got %+v after %d requests, want known: %t after %d", got, requests, known, wantRequests)
			}
		}
		want(false, 1)
		want(false, 1)
		responses <- statusWith("")
		want(true, 1)
		time.Sleep(healthInterval)
		want(true, 2)
		responses <- nil
		want(false, 2)
	})
}
