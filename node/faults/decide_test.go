//go:build long

package faults

import (
	"slices"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A request's fault depends only on the seed, the request and the attempt number.
func TestDecide(t *testing.T) {
	const requests = 16_000
	all := func(seed uint64) (kinds []Kind) {
		for request := range uint64(requests) {
			for nth := 1; nth <= maxFaultyAttempts+2; nth++ {
				k, _ := decide(seed, request, nth, callKinds)
				if nth > maxFaultyAttempts && k != "" {
					t.Fatalf("seed %d: request %d meets %q when it comes for the %dth time", seed, request, k, nth)
				}
				kinds = append(kinds, k)
			}
		}
		return kinds
	}
	seven := all(7)
	if !slices.Equal(seven, all(7)) {
		t.Error("seed 7 decides in two ways")
	}
	same := 0
	for i, k := range all(8) {
		if k != "" && k == seven[i] {
			same++
		}
	}
	times := map[Kind]int{}
	for _, k := range seven {
		times[k]++
	}
	// Each kind hits one request in 16, and two seeds agree on one in 16 of those.
	for _, k := range callKinds {
		if n, want := times[k], requests*maxFaultyAttempts/oneIn; n < want*9/10 || n > want*11/10 {
			t.Errorf("%q happens %d times, want about %d", k, n, want)
		}
	}
	if want := requests * maxFaultyAttempts * len(callKinds) / oneIn / oneIn; same > 2*want {
		t.Errorf("seeds 7 and 8 decide the same %d times, want about %d", same, want)
	}
}

// A request's identity does not depend on its correlation ID or on batching.
func TestContent(t *testing.T) {
	one := &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "b", CorrelationId: "first"}
	again := &cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "b"}}}
	want := `{"order_id":"o-1","benefit_key":"b"}`
	if a, b := string(canonicalJSON(one)), string(canonicalJSON(unwrapCommand(again))); a != want || b != want {
		t.Errorf("content is %s and %s, want %s", a, b, want)
	}
	if name := nameOf(unwrapCommand(again)); name != "Commit" || one.GetCorrelationId() != "first" {
		t.Errorf("the call is %s, and the request now %v", name, one)
	}
}
