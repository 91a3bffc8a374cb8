package simulation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	globalBudget = "WORLD"
	globalFunds  = 300_000

	travellers = 40
	// misdirectedPercent of all calls go to another region than their order's.
	misdirectedPercent = 10
)

// TestSimulationOfRegions has shoppers of three regions share a campaign, while calls go astray and regions are cut off.
func TestSimulationOfRegions(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	first, last := seeds(t)
	keys := newKeyring(t)

	outcomes := make(chan map[string]int, last-first+1)
	t.Cleanup(func() {
		total := map[string]int{}
		for range len(outcomes) {
			for name, n := range <-outcomes {
				total[name] += n
			}
		}

		for _, name := range []string{
			"followed calls", "payments that did not arrive", "payments accepted in the wrong region", "cards sold twice", "redirected sales",
			"redirected fundings", "fundings made twice", "unconfirmed discounts",
		} {
			t.Log(total[name], name)
			if total["seeds"] >= enoughSeeds && total[name] == 0 {
				t.Errorf("no seed exercised %s", name)
			}
		}
	})

	for seed := first; seed <= last; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			if seed > first && os.Getenv(seedsEnv) == "" {
				long.Test(t)
			}
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed, keys)
				w.runRegions()
				if report := w.report(); report != "" {
					t.Error(report)
				}
				outcomes <- w.counts
			})
		})
	}
}

// traveller is a shopper whose calls can go astray.
type traveller struct {
	id     string
	region *site
	// price is the discount of the last revision that was held. It is 0 if there is none.
	price    int64
	revision uint64
	// paid is set if the provider has taken the money, and arrived if it has told the order's region.
	paid, arrived bool
}

func (w *world) runRegions() {
	defer w.shutDown()
	w.counts["seeds"]++

	// An archived order can no longer be paid.
	w.configure = func(c *node.Config) { c.Archive.Retention = 24 * time.Hour }

	var shoppers []*traveller
	var retries []*retriedCall
	var percent float64

	w.phase("setup", func(a *agent) {
		a.openGlobalCampaign()
		w.faulty.Store(true)

		for i := range travellers {
			shopper := &traveller{id: fmt.Sprint("o-", i), region: pick(a, a.sites...)}
			shoppers = append(shoppers, shopper)
			a.spawn(shopper.id, shopper.region, roleShop, shopper.shop)
		}
		for i := range 4 {
			retries = append(retries, cardSale(i, fmt.Sprint("CARD-7Q4M-2X9K-", i)), cardSale(4+i, ""), campaignFunding(i))
		}
		for _, call := range retries {
			a.spawn(call.key, a.home, roleOperator, call.sendTwice)
		}
		a.spawn("discounts", a.home, roleOperator, func(a *agent) { percent = a.changeDiscounts() })
		a.spawn("partitions", a.home, roleOperator, cutRegionsOff)
	})
	w.faulty.Store(false)

	w.phase("closing", func(a *agent) {
		for range 3 {
			a.quiesce(10 * time.Minute)
		}
	})
	w.phase("oracle", func(a *agent) {
		a.judgeTravellers(shoppers, globalFunds+addedFunds(retries))
		a.judgeRetries(retries)
		a.judgeDiscount(percent)
	})
	w.phase("repairs", func(a *agent) {
		for _, shopper := range shoppers {
			if shopper.paid && !shopper.arrived {
				must(a.at(shopper.region), (*api).CommitOrder, shopper.commit())
				shopper.arrived = true
			}
		}

		for range 2 {
			a.quiesce(10 * time.Minute)
		}
		a.judgeTravellers(shoppers, globalFunds+addedFunds(retries))
	})
}

func (a *agent) openGlobalCampaign() {
	for _, name := range []string{"eu", "us", "asia"} {
		a.addSite(name)
	}
	a.home, a.site = a.sites[0], a.sites[0]

	for _, s := range a.sites {
		there := a.at(s)
		policy := &cofferv1.BudgetPolicy{Region: s.name, LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}
		must(there, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: globalBudget, Currency: currency, Policy: policy})

		for _, other := range a.sites {
			if other != s {
				must(there, func(c *api, ctx context.Context, name string) (*cofferv1.SetRegionResponse, error) {
					return c.SetRegion(ctx, name, other.url())
				}, other.name)
			}
		}
	}

	must(a, (*api).FundBudget, &cofferv1.FundBudgetRequest{Budget: globalBudget, AmountMinor: globalFunds, Currency: currency, IdempotencyKey: "initial"})
	a.until("every region to have a share", func() bool {
		return !slices.ContainsFunc(a.sites, func(s *site) bool { return a.at(s).balances(globalBudget).GetAvailableMinor() == 0 })
	})
}

func cutRegionsOff(a *agent) {
	for range 3 {
		a.pause(0, arrivalPeriod/3)
		s := pick(a, a.sites...)
		a.tell("", "%s cannot reach the others", s.name)

		s.isolated.Store(true)
		a.pause(2*time.Second, 15*time.Second)
		s.isolated.Store(false)
	}
}

func (s *traveller) shop(a *agent) {
	a.pause(0, arrivalPeriod)
	for revision := range uint64(a.between(1, 2)) {
		s.hold(a, revision+1)
		a.pause(0, 3*time.Second)
	}

	switch {
	case s.price == 0:
	case a.chance(20):
		route(a, s, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: s.id, Revision: s.revision}, true)
	default:
		// Some providers give up instead of following.
		s.paid = true
		s.arrived = route(a, s, (*api).CommitOrder, s.commit(), a.chance(70)) != nil
		if !s.arrived {
			a.note("payments that did not arrive")
		}
	}
}

func (s *traveller) hold(a *agent, revision uint64) {
	price := a.between(100, 500)
	request := &cofferv1.HoldOrderRequest{
		OrderId: s.id, Revision: revision, Ttl: durationpb.New(5 * time.Minute), Currency: currency, Lines: goods(price + cartDue),
		Attributes: map[string]string{ledger.HomeAttribute: s.region.name},
		Benefits:   []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: globalBudget, AmountMinor: price}},
	}

	if route(a, s, (*api).HoldOrder, request, true) != nil {
		s.price, s.revision = price, revision
	}
}

func (s *traveller) commit() *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: s.revision, PaymentId: "p-" + s.id, AmountMinor: new(int64(cartDue)), Paid: true}
}

// route sends a call, sometimes to the wrong region, and may follow the answer. It returns the order if the right region
// has accepted the call.
func route[Q any](a *agent, s *traveller, method func(*api, context.Context, Q) (*cofferv1.Order, error), request Q, follows bool) *cofferv1.Order {
	if a.chance(misdirectedPercent) {
		wrong := pick(a, slices.DeleteFunc(slices.Clone(a.sites), func(other *site) bool { return other == s.region })...)

		named := ""
		order, _ := sendOnce(a.at(wrong), func(c *api, ctx context.Context, request Q) (*cofferv1.Order, error) {
			order, err := method(c, ctx, request)
			named = order.GetRegion()
			if e, rejected := errors.AsType[*client.Error](err); rejected {
				named = e.Region()
			}
			return order, err
		}, request, ledger.WrongRegion)

		if named != "" && named != s.region.name || order.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
			a.abort("%s named region %q for an order of %s, with the verdict %s", wrong.name, named, s.region.name, order.GetVerdict())
		}
		if named == "" && s.paid {
			a.note("payments accepted in the wrong region")
		}
		if named == "" || !follows {
			return nil
		}
		a.note("followed calls")
	}

	order, _ := sendOnce(a.at(s.region), method, request, ledger.InsufficientBudget)
	return order
}

// casesOfAllRegions returns the open cases.
func (a *agent) casesOfAllRegions() (all []*cofferv1.Case) {
	for _, s := range a.sites {
		request := &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: 200}
		all = append(all, read(a.at(s), (*api).ListCases, request).GetCases()...)
	}
	return all
}

// judgeTravellers requires that each paid order is spent once or has a case that names its region, and that all regions
// agree on the totals.
func (a *agent) judgeTravellers(shoppers []*traveller, funds int64) {
	cases := a.casesOfAllRegions()

	var want int64
	for _, s := range shoppers {
		own := slices.DeleteFunc(slices.Clone(cases), func(c *cofferv1.Case) bool { return c.GetOrderId() != s.id })
		lost := s.paid && !s.arrived

		switch {
		case lost && (len(own) != 1 || !strings.Contains(own[0].GetEvidence(), "region "+s.region.name+" has the order")):
			a.fail(s.id, "its payment has not reached %s, and it has the cases %v", s.region.name, own)
		case !lost && len(own) > 0:
			a.fail(s.id, "it needs no case, and has %v", own)
		case s.arrived:
			want += s.price
		}
	}

	for _, s := range a.sites {
		var spent int64
		a.until("the regions to agree", func() bool {
			totals := read(a.at(s), (*api).GetShares, &cofferv1.GetSharesRequest{Budget: globalBudget})
			spent = 0
			for _, share := range totals.GetShares() {
				spent += share.GetBalances().GetCommittedMinor()
			}
			return totals.GetFundedMinor() == funds && len(totals.GetShares()) == len(a.sites)
		})

		if spent != want {
			a.fail(globalBudget, "%s counts %d as spent, want %d", s.name, spent, want)
		}
	}
}
