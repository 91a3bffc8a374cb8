package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// TestPlainJSONAllocations counts the allocations of a call from the HTTP handler to the executor and back. It is not
// parallel, because the count covers the whole process.
func TestPlainJSONAllocations(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the race detector makes sync.Pool drop items")
	}
	deps := emptyDeps(t, noop{})
	deps.Registerer = prometheus.NewRegistry()
	s, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		t.Fatal(err)
	}
	const key = `{"order_id":"o-1","benefit_key":"coupon","budget":"spring"`
	for _, tc := range []struct {
		procedure, body string
		limit           float64
	}{
		{cofferv1connect.ReservationServiceReserveProcedure, key + `,"amount_minor":"1250","currency":"BRL","ttl":"900s"}`, 56},
		{cofferv1connect.ReservationServiceCommitProcedure, key + `}`, 48},
		{cofferv1connect.ReservationServiceReleaseProcedure, key + `}`, 48},
	} {
		body, w := strings.NewReader(""), httptest.NewRecorder()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, tc.procedure, io.NopCloser(body))
		r.Header.Set("Content-Type", "application/json")
		got := testing.AllocsPerRun(20, func() {
			body.Reset(tc.body)
			w.Body.Reset()
			s.ServeHTTP(w, r)
		})
		if !strings.HasPrefix(w.Body.String(), `{"outcome":{"order_id":"o-1",`) {
			t.Errorf("%s returned %s", tc.procedure, w.Body)
		}
		if got > tc.limit {
			t.Errorf("%s allocates %v times, want at most %v", tc.procedure, got, tc.limit)
		}
	}
}

func TestACheckoutHasOnlyPlainCalls(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method, mediaType string
		want              bool
	}{
		{"CouponService/CheckCode", "application/json; charset=utf-8", true},
		{"CouponService/CheckCodes", "application/proto", true},
		{"ReservationService/HoldCart", "application/json", true},
		{"ReservationService/CommitOrder", "application/json", true},
		{"CouponService/CheckCode", "application/grpc", false},
		{"EventService/Subscribe", "application/json", false},
	} {
		r := &http.Request{URL: &url.URL{Path: "/coffer.v1." + c.method}, Header: http.Header{"Content-Type": {c.mediaType}}}
		if got := IsPlainCommand(r) || IsPlainCheck(r); got != c.want {
			t.Errorf("%s as %s: plain is %t, want %t", c.method, c.mediaType, got, c.want)
		}
	}
}
