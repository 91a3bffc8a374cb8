package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// The campaigns are on different nodes, so the calls meet between the phases of each other's changes.
func TestTabsRaceWithTheirPayment(t *testing.T) {
	long.Test(t)
	first, last := seeds(t)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withBackup(t, seed, nil, func(a *agent) { raceTabs(a, (*tabShopper).getBenefits) })
		})
		t.Run(fmt.Sprint(seed, " with a remembered coupon"), func(t *testing.T) {
			withBackup(t, seed, nil, func(a *agent) { raceTabs(a, (*tabShopper).getRememberedCoupon) })
		})
	}
}

func raceTabs(a *agent, prepare func(*tabShopper)) {
	s := newTabShopper(a)
	prepare(s)
	a.separate(s.payers[ofDiscount], s.payers[ofCoupon])
	a.features["duplicates"] = false
	a.faulty.Store(true)

	s.openTabs(1000, 2000, 1000, 3000)
	page := pick(a, s.openTabs(3000, 3000, 1000)...)

	a.fork(func(a *agent) {
		a.pause(0, 50*time.Millisecond)
		late, refused := send(a, (*api).HoldCart, s.cartOf(2000), ledger.OrderPaid)
		if refused == "" && late.GetDueMinor() != s.dueOf(2000) {
			a.abort("the last tab has the page %v, want %d due", late, s.dueOf(2000))
		}
	})
	a.pause(0, 100*time.Millisecond)
	s.payPage(page)

	a.faulty.Store(false)
	a.quiesce(time.Hour)
	a.judge()
}

// With a distant store, a second tab and then a payment arrive at each round trip of a hold in turn.
func TestCartIsOvertakenAtEveryStep(t *testing.T) {
	long.Test(t)
	withBackup(t, 0, nil, func(a *agent) {
		const roundTrip = 10 * time.Millisecond
		s := newTabShopper(a)
		s.getBenefits()
		a.site.distance, a.site.overlapping = roundTrip, false
		a.separate(s.payers[ofDiscount], s.payers[ofCoupon])

		hold := func(a *agent, price int64) *cofferv1.HoldCartResponse {
			page, refused := send(a, (*api).HoldCart, s.cartOf(price), ledger.OrderPaid)
			if refused == "" && page.GetDueMinor() != s.dueOf(price) {
				a.fail(s.id, "goods of %d have the page %v, want %d due", price, page, s.dueOf(price))
			}
			return page
		}

		for lead := time.Duration(0); lead < 16*roundTrip; lead += roundTrip / 4 {
			id := fmt.Sprint("o-", lead)
			s.cart.OrderId = id

			a.fork(func(a *agent) { hold(a, 3000) })
			a.sleep(lead)
			page := hold(a, 1000)
			a.sleep(time.Second)

			a.fork(func(a *agent) { hold(a, 2000) })
			a.sleep(lead)
			must(a, (*api).CommitOrder, paymentOf(page))
			a.sleep(time.Second)
			a.expectVerdict(id, cofferv1.OrderVerdict_ORDER_VERDICT_SHIP)

			// The next order needs the code and the funds.
			send(a, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: id}, ledger.IllegalState)
			must(a, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: id, RefundId: "all", Everything: true})
		}
	})
}

func TestWaitingStoreAnswersNoCart(t *testing.T) {
	withBackup(t, 0, func(c *node.Config) { c.Restore.Wait = true }, func(a *agent) {
		cart := newTabShopper(a).cartOf(1000)
		must(a, (*api).HoldCart, cart)
		a.loseStore(a.endBackup(), time.Minute)

		isRefused := func(a *agent) {
			_, err := attempt(a, (*api).HoldCart, cart)
			if client.ReasonOf(err) != ledger.Unavailable {
				a.abort("the %s gets the error %v, want UNAVAILABLE", a.role, err)
			}
		}
		a.sendAll(isRefused)
		a.resend(roleOperator, isRefused)

		a.goLive()
		must(a, (*api).HoldCart, cart)
	})
}

func TestNoEventOrLogHasACardOfACart(t *testing.T) {
	withBackup(t, 0, nil, func(a *agent) {
		var log strings.Builder
		a.site.current().crash()
		verbose := a.site.launch(a.site.config(), func(_ *process, deps *node.Deps) { deps.Log = zerolog.New(zerolog.SyncWriter(&log)) })
		a.site.processes = append(a.site.processes, verbose)

		s := newTabShopper(a)
		s.getBenefits()
		card := s.cart.GetCodes()[1]
		s.cart.Codes = append(s.cart.Codes, card+"X")

		events := a.eventsDuring(func() {
			s.payPage(s.openTabs(1000)[0])
			s.cart.OrderId = "with-an-empty-card"
			must(a, (*api).HoldCart, s.cartOf(1000))
		})
		history := read(a, explainOrder, s.id)

		verbose.crash()
		a.wait(func() { <-verbose.done })

		secret, _, _ := strings.Cut(card, "-")
		traces := map[string]string{"events": s.payers[ofCard], "history": s.payers[ofCard], "log": "HoldCart"}
		for name, text := range map[string]string{"events": fmt.Sprint(events), "history": history.String(), "log": log.String()} {
			if !strings.Contains(text, traces[name]) {
				t.Errorf("%s is not in the %s", traces[name], name)
			}
			if strings.Contains(strings.ToUpper(text), secret) {
				t.Errorf("the card's text is in the %s: %s", name, text)
			}
		}
	})
}
