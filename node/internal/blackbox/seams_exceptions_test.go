package blackbox

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// capsOf gives each customer n from first to before end the maximum 1000+n.
func capsOf(first, end int) *cofferv1.UpdateLimitRequest {
	req := &cofferv1.UpdateLimitRequest{Limit: "each"}
	for n := first; n < end; n++ {
		req.Exceptions = append(req.Exceptions, &cofferv1.LimitException{Attributes: cappedCustomer(n), Max: new(int64(1000 + n))})
	}
	return req
}

func cappedCustomer(n int) map[string]string {
	return map[string]string{"customer": fmt.Sprint("c", n)}
}

func regionsWithCaps(t *testing.T) (eu, us *testRegion) {
	regions := openRegions(t, 1000, "eu", "us")
	for _, l := range regions {
		l.limit(&cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: new(int64(1))})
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

// Regions exchange 500 changes of a limit's exceptions, so each of two may have 250 that are unconfirmed.
func TestManyExceptionsReachEveryRegion(t *testing.T) {
	long.Test(t)
	t.Parallel()
	eu, us := regionsWithCaps(t)
	for first := 0; first < 750; first += 250 {
		eu.confirmedBy(eu.changeLimit(capsOf(first, first+250)).GetRegions(), "us", "")
	}
	us.wantCaps(750)

	cutOff(true, eu, us)
	eu.confirmedBy(eu.changeLimit(capsOf(750, 950)).GetRegions(), "", "us")
	eu.refused(lastError(eu.client.UpdateLimit(t.Context(), capsOf(950, 1001))), ledger.OperationLimit)
	eu.changeLimit(&cofferv1.UpdateLimitRequest{Limit: "each", Max: new(int64(2))})

	cutOff(false, eu, us)
	passes(eu, us)
	us.wantCaps(950)
	eu.confirmedBy(eu.changeLimit(capsOf(950, 1200)).GetRegions(), "us", "")
	if left := us.left("each", cappedCustomer(1199)); left != 2199 {
		t.Errorf("the last customer has %d left, want 2199", left)
	}
}

func TestExceptionsOfRegionsThatWereCutOffAllArrive(t *testing.T) {
	long.Test(t)
	t.Parallel()
	eu, us := regionsWithCaps(t)
	eu.changeLimit(capsOf(0, 250))
	eu.changeLimit(capsOf(250, 300))
	passes(eu, us)

	cutOff(true, eu, us)
	total := 300
	for _, l := range []*testRegion{eu, us, eu, us, eu, us} {
		_, err := l.client.UpdateLimit(t.Context(), capsOf(total, total+100))
		if err != nil {
			l.refused(err, ledger.OperationLimit)
			continue
		}
		total += 100
	}
	if total != 700 {
		t.Errorf("the regions have accepted %d exceptions, want 700", total)
	}

	cutOff(false, eu, us)
	passes(eu, us)
	eu.wantCaps(total)
	us.wantCaps(total)
}

// The store of a test fails a transaction that reads the limits one after another.
func TestRegionAdoptsTheChangesOfAllLimitsTogether(t *testing.T) {
	t.Parallel()
	regions := openRegions(t, 1000, "eu", "us")
	eu, us := regions[0], regions[1]
	ending := &cofferv1.LimitException{Attributes: cappedCustomer(0), Max: new(int64(5)), EndTime: timestamppb.New(eu.clock.Now().Add(time.Hour))}

	var names []string
	for n := range ledger.MaxLimits {
		names = append(names, fmt.Sprint("limit-", n))
	}
	for _, l := range regions {
		for _, name := range names {
			limit := &cofferv1.Limit{Limit: name, By: []string{"customer"}, Max: new(int64), Exceptions: []*cofferv1.LimitException{ending}}
			if _, err := l.client.CreateLimit(t.Context(), limit); err != nil {
				t.Fatal(err)
			}
		}

		attach := &cofferv1.UpdateBudgetRequest{Budget: "SPRING", IdempotencyKey: "all", Limits: &cofferv1.BudgetLimits{Names: names}}
		if _, err := l.client.UpdateBudget(t.Context(), attach); err != nil {
			t.Fatal(err)
		}
	}

	cutOff(true, eu, us)
	for _, name := range names {
		eu.changeLimit(&cofferv1.UpdateLimitRequest{Limit: name, Exceptions: capsOf(1, 2).GetExceptions()})
	}
	cutOff(false, eu, us)
	passes(eu, us)

	for _, name := range names {
		if left := us.left(name, cappedCustomer(1)); left != 1001 {
			t.Errorf("%d of %s are left, want 1001", left, name)
		}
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
