package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"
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

// withBackup runs a story on a node whose store has a continuous backup.
func withBackup(t *testing.T, seed uint64, configure func(*node.Config), story func(*agent)) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it runs in fake time")
	keys := newKeyring(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, seed, keys)
		defer w.shutDown()
		maps.Copy(w.features, map[string]bool{"restores": true, "archive": true, "encryption": false, "distant store": false})
		w.configure = configure
		w.phase("o", func(a *agent) {
			w.home = w.addSite("eu")
			a.at(w.home).awaitNode() // faults during its start would end it
			story(a.at(w.home))
		})
		if report := w.report(); report != "" {
			t.Error(report)
		}
	})
}

// awaitNode waits until the agent's site answers.
func (a *agent) awaitNode() {
	operator := *a
	operator.role = roleOperator
	cluster := func(c *api, ctx context.Context, _ string) (*cofferv1.GetClusterResponse, error) {
		return c.GetCluster(ctx)
	}
	read(&operator, cluster, "the cluster")
}

// resend sends calls with the mark, and the token of a role.
func (a *agent) resend(role string, calls ...keptCall) {
	marked := *a
	marked.role = "resending " + role
	a.site.addClient(marked.role, a.keys.tokens[role], client.WithResent())
	marked.sendAll(calls...)
}

func (a *agent) sendAll(calls ...keptCall) {
	for _, call := range calls {
		call(a)
	}
}

// lostSale is a sale of whose calls the backup has only the first few.
type lostSale struct {
	*solo
	source
	calls    []keptCall
	backedUp int
	verdict  cofferv1.OrderVerdict
}

func (s *lostSale) currentVerdict() cofferv1.OrderVerdict {
	response, _ := attempt(s.agent, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: s.id}) // a charge has no order
	return response.GetOrder().GetVerdict()
}

// Every route spends every source, and the seed decides where the backup ends. Resending must give the same sales.
func TestSimulationOfResending(t *testing.T) {
	first, last := seeds(t)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			long.Test(t)
			withBackup(t, seed, func(c *node.Config) { c.Restore.Wait = seed%4 != 0 }, resendSales)
		})
	}
}

func resendSales(a *agent) {
	a.features["restored cluster"] = a.seed%3 == 0
	sales := planSales(a)
	for _, s := range sales {
		s.sendAll(s.calls[:s.backedUp]...)
	}
	backup := a.endBackup()
	for _, s := range sales {
		s.sendAll(s.calls[s.backedUp:]...)
		s.verdict = s.currentVerdict()
	}
	a.loseStore(backup, longOutage)

	available := map[string]int64{}
	events := a.eventsDuring(func() {
		for _, s := range sales {
			available[s.id] = a.balances(s.name()).GetAvailableMinor()
			s.resend(roleOperator, s.calls[a.rng.IntN(s.backedUp+1):]...)
		}
	})
	a.goLive()
	a.quiesce(2 * reconcileGrace)

	for _, s := range sales {
		s.check(available[s.id], events)
	}

	// The plan's period has ended during the outage, so its customer cannot spend what has come back.
	want := []string{"REFUND_UNUSABLE/returned-plan/r"}
	if open := caseIDs(a.openCases()); !slices.Equal(open, want) {
		a.abort("the cases %v are open, want %v", open, want)
	}
	a.inspect()
}

func planSales(a *agent) (sales []*lostSale) {
	for _, route := range slices.Sorted(maps.Keys(routes)) {
		for i, from := range slices.Sorted(maps.Keys(sources)) {
			customer := *a
			customer.topic = route + "-" + from
			s := &lostSale{solo: newSolo(&customer)}
			s.source = sources[from](s.solo)
			if s.calls = routes[route](s.solo, s.source); s.calls != nil {
				s.backedUp = (int(a.seed) + i) % len(s.calls)
				sales = append(sales, s)
			}
		}
	}
	return sales
}

// check takes what the source had available before the calls were resent, and the events of all resent calls.
func (s *lostSale) check(available int64, events []*cofferv1.Event) {
	b := s.balances(s.name())
	if spent := b.GetCommittedMinor() - b.GetReversedMinor(); spent != 600 {
		s.fail(s.id, "%d are spent, want 600", spent)
	}

	// What returns to an expired card or grant is spendable for 30 days.
	if s.id == "returned-card" || s.id == "returned-grant" {
		available += 200
	}
	if s.wallet != "" && b.GetAvailableMinor() != available {
		s.fail(s.id, "the wallet has %d, want %d: the credits that have expired pay", b.GetAvailableMinor(), available)
	}
	if got := s.currentVerdict(); got != s.verdict {
		s.fail(s.id, "the verdict is %s, but the shop was told %s", got, s.verdict)
	}

	own := 0
	for _, e := range events {
		if e.GetEntry().GetOrderId()+e.GetMilestone().GetOrderId() != s.id {
			continue
		}
		own++
		if !e.GetResent() {
			s.fail(s.id, "the event %s is not marked as resent", e.GetType())
		}
	}
	if own == 0 {
		s.fail(s.id, "the resent calls have no event")
	}
}

// eventsDuring returns what a subscriber receives while a function runs.
func (a *agent) eventsDuring(run func()) (events []*cofferv1.Event) {
	ctx, stop := context.WithCancel(a.ctx)
	defer stop()
	subscriber := a.site.clients[roleOperator]
	request := &cofferv1.SubscribeRequest{Filter: &cofferv1.EventFilter{Types: []string{"coffer.*", "coffer.order.*", "coffer.payment.*"}}}
	a.daemons.Go(func() {
		_ = subscriber.Subscribe(ctx, request, func(e *cofferv1.Event) error {
			a.mu.Lock()
			defer a.mu.Unlock()
			events = append(events, e)
			return nil
		}, nil)
	})

	a.sleep(time.Second)
	run()
	a.sleep(scanInterval)
	return events
}

func TestResentPaymentAfterItsHoldExpired(t *testing.T) {
	long.Test(t)
	const ships, isShort = cofferv1.OrderVerdict_ORDER_VERDICT_SHIP, cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID
	for name, tc := range map[string]struct {
		// idle is the time between the hold and the end of the backup.
		idle                                  time.Duration
		unmarked, withoutRole, live, hasRival bool
		// overtaken is set if an unmarked retry of the payment arrives first.
		overtaken bool
		want      cofferv1.OrderVerdict
		wantMark  bool
	}{
		"in the outage":       {want: ships, wantMark: true},
		"before the backup":   {idle: longHold, want: isShort, wantMark: true},
		"funds taken":         {hasRival: true, want: isShort, wantMark: true},
		"store is live":       {live: true, want: isShort, wantMark: true},
		"overtaken":           {overtaken: true, want: ships, wantMark: true},
		"overtaken, too late": {overtaken: true, idle: longHold, want: isShort},
		"not marked":          {unmarked: true, want: isShort},
		"without the role":    {withoutRole: true, want: isShort},
	} {
		configure := func(c *node.Config) {
			keepEvents(c)
			c.Restore.Wait = !tc.withoutRole
		}
		t.Run(name, func(t *testing.T) {
			withBackup(t, 0, configure, func(a *agent) {
				s := newSolo(a)
				card := endingCard(s)
				a.sendAll(s.keptHold(card, 1, 600))
				a.quiesce(tc.idle)
				a.loseStore(a.endBackup(), longOutage)

				if tc.hasRival { // the first cart was abandoned, so its resent hold must not take the card again
					rival := s.another("rival")
					a.resend(roleOperator, s.keptHold(card, 1, 600), rival.keptHold(card, 1, 1000), rival.keptPayment(1000))
					a.expectVerdict(rival.id, ships)
				}
				if tc.overtaken {
					a.sendAll(s.keptPayment(600))
					a.expectVerdict(s.id, isShort)
				}
				if tc.live {
					a.goLive()
				}

				events := a.eventsDuring(func() {
					switch {
					case tc.unmarked:
						a.sendAll(s.keptPayment(600))
					case tc.withoutRole:
						a.resend(roleShop, s.keptPayment(600))
					default:
						a.resend(roleOperator, s.keptPayment(600))
					}
				})
				a.expectVerdict(s.id, tc.want)
				if got := slices.ContainsFunc(events, (*cofferv1.Event).GetResent); got != tc.wantMark {
					a.abort("an event is marked as resent: %t, want %t", got, tc.wantMark)
				}
			})
		})
	}
}

// The command line learns the currency of a code from one of these calls.
func TestResentDryRunsAcceptAnEndedCode(t *testing.T) {
	withBackup(t, 0, keepEvents, func(a *agent) {
		s := newSolo(a)
		coupon := endingCoupon(s)
		a.loseStore(a.endBackup(), longOutage)

		a.resend(roleOperator, func(a *agent) {
			check := must(a, (*api).CheckCode, &cofferv1.CheckCodeRequest{Code: coupon.code, OrderId: s.id})
			if got := check.GetCurrency(); got != currency {
				t.Errorf("the check has the currency %q, want %q", got, currency)
			}

			hold := &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: s.cartRequest(1, longHold, coupon.benefit(600))}}
			preview := must(a, (*api).Preview, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: hold}})
			if rejection := preview.GetResult().GetError(); rejection != nil {
				t.Errorf("the preview is rejected: %v", rejection)
			}
		})
	})
}

// keepEvents gives events their default retention, which outlasts the outage.
func keepEvents(c *node.Config) { c.Relay.Retention = node.DefaultConfig().Relay.Retention }

func TestResentCallGetsNothingThatEndedBeforeTheBackup(t *testing.T) {
	withBackup(t, 0, keepEvents, func(a *agent) {
		s := newSolo(a)
		campaign, wallet := endingCampaign(s).campaign, endingGrant(s).wallet
		a.quiesce(fundsLife)
		s.give(wallet, "first", &cofferv1.GrantRequest{AmountMinor: 100, Priority: 1})
		s.give(wallet, "ending", &cofferv1.GrantRequest{AmountMinor: 50, Priority: 2, ExpiresIn: durationpb.New(fundsLife)})
		s.give(wallet, "last", &cofferv1.GrantRequest{AmountMinor: 20, Priority: 3})
		a.loseStore(a.endBackup(), longOutage)

		a.resend(roleOperator, func(a *agent) {
			mustFail(a, (*api).Reserve, s.reserveRequest(campaign, 10), ledger.BudgetEnded)
			mustFail(a, (*api).Charge, s.another("large").chargeRequest(wallet, "cpu", 171), ledger.InsufficientBudget)
			must(a, (*api).Charge, s.chargeRequest(wallet, "cpu", 130))
		})
		s.expectCredits(wallet, 20, map[string]int64{"last": 20})
	})
}

func TestErasureAfterARestoreListsTheLostArchive(t *testing.T) {
	withBackup(t, 0, nil, func(a *agent) {
		s := newSolo(a)
		a.budgets[couponBudget] = &budget{}
		must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: couponBudget, Currency: currency})
		a.fund(couponBudget, plenty, "initial")
		backup := a.endBackup()

		a.sendAll(s.keptReserve(source{campaign: couponBudget}, 600), keep((*api).Commit, s.commitRequest("", 0)))
		a.awaitArchivedCoupon()
		lost := a.site.files.List()[0]
		a.loseStore(backup, time.Minute)
		a.goLive()

		must(a, (*api).EraseCustomer, &cofferv1.EraseCustomerRequest{ErasureId: "ticket", Customer: s.id})
		a.until("the erasure to list "+lost, func() bool {
			return strings.Contains(fmt.Sprint(read(a, (*api).GetErasure, "ticket").GetNotReached()), lost)
		})
	})
}
