package node_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// capsOf gives each customer n from first to before end the maximum 1000+n.
func capsOf(first, end int) *cofferv1.UpdateLimitRequest {
	req := &cofferv1.UpdateLimitRequest{Limit: "each"}
	for n := first; n < end; n++ {
		req.Exceptions = append(req.Exceptions, &cofferv1.LimitException{Attributes: cappedCustomer(n), Max: int64(1000 + n)})
	}
	return req
}

func cappedCustomer(n int) map[string]string {
	return map[string]string{"customer": fmt.Sprint("c", n)}
}

func regionsWithCaps(t *testing.T) (eu, us *testRegion) {
	regions := openRegionsAt(t, schema.Format6, 1000, "eu", "us")
	for _, l := range regions {
		l.limit(&cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: 1})
	}
	passes(regions...)
	return regions[0], regions[1]
}

func (l *testRegion) wantCaps(want int) {
	l.Helper()
	res, err := l.client.ListLimitExceptions(l.Context(), &cofferv1.ListLimitExceptionsRequest{Limit: "each", PageSize: 1000})
	if got := len(res.GetExceptions()); err != nil || got != want {
		l.Errorf("region %s has %d exceptions, %v; want %d", l.name, got, err, want)
	}
}

// Regions exchange about 500 settings of a limit, so a change is refused while it would displace an unconfirmed one.
func TestManyExceptionsReachEveryRegion(t *testing.T) {
	t.Parallel()
	eu, us := regionsWithCaps(t)
	for first := 0; first < 600; first += 300 {
		eu.confirmedBy(eu.changeLimit(capsOf(first, first+300)).GetRegions(), "us", "")
	}
	us.wantCaps(600)

	cutOff(true, eu, us)
	eu.confirmedBy(eu.changeLimit(capsOf(600, 900)).GetRegions(), "", "us")
	eu.refused(lastError(eu.client.UpdateLimit(t.Context(), capsOf(900, 1200))), ledger.OperationLimit)

	cutOff(false, eu, us)
	passes(eu, us)
	us.wantCaps(900)
	eu.confirmedBy(eu.changeLimit(capsOf(900, 1200)).GetRegions(), "us", "")
	if left := us.left("each", cappedCustomer(1199)); left != 2199 {
		t.Errorf("the last customer has %d left, want 2199", left)
	}
}

func TestExceptionEndsInEveryRegion(t *testing.T) {
	t.Parallel()
	eu, us := regionsWithCaps(t)
	wantLeft := func(want int64) {
		t.Helper()
		if left := us.left("each", cappedCustomer(0)); left != want {
			t.Errorf("%d are left, want %d", left, want)
		}
	}

	ending := capsOf(0, 1)
	ending.Exceptions[0].EndTime = timestamppb.New(us.clock.Now().Add(time.Hour))
	eu.changeLimit(capsOf(0, 1))
	eu.confirmedBy(eu.changeLimit(ending).GetRegions(), "us", "")
	wantLeft(1000)

	us.clock.Advance(time.Hour)
	wantLeft(1)

	eu.confirmedBy(eu.changeLimit(capsOf(0, 1)).GetRegions(), "us", "")
	wantLeft(1000)
}
