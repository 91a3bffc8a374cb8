package payment

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// A payment starts when it is sent, not while it waits for the customer. Earlier "not found" results and statements
// are inconclusive.
func TestBeginsWhenSent(t *testing.T) {
	b := newFixture(t)
	b.Channel.Window, b.Channel.NotPaidAfter = time.Hour, time.Hour
	r := request("p")
	r.Waits = true
	b.start(r)
	b.Now = t0.Add(7 * 24 * time.Hour)
	if p := b.says("p", ResultAccepted); !p.Started.Equal(b.Now) || p.Shown(b.Now, &b.Channel) != ShownPending {
		t.Errorf("it began at %v and is shown as %s", p.Started, p.Shown(b.Now, &b.Channel))
	}
	if p := b.says("p", ResultNotFound); p.State != Processing {
		t.Errorf("%s", p.State)
	}
	b.told()
}

// An order paid by its second attempt gets its benefits once, even if the first payment later succeeds.
func TestBenefitsOfOneAttempt(t *testing.T) {
	b := newFixture(t)
	b.Channel.TakeLate = true
	b.start(request("p-1"))
	b.says("p-1", ResultFailed)
	again := request("p-2")
	again.Attempt = 2
	b.start(again)
	b.says("p-2", ResultSucceeded)
	b.told("PAYMENT_FAILED p-1", "PAYMENT_SUCCEEDED p-2")
	b.says("p-1", ResultSucceeded)
	b.told()
	b.has("PART_PAID_TWICE/p-1")
}

// An order paid both in parts and in full counts as paid twice.
func TestPaidInPartsAndAsAWhole(t *testing.T) {
	b := newFixture(t)
	b.Channel.TakeLate = true
	b.start(request("whole"))
	b.says("whole", ResultFailed)
	for _, part := range []string{"card", "balance"} {
		r := request(part)
		r.Part, r.Parts, r.Attempt = part, 2, 2
		b.start(r)
		b.says(part, ResultSucceeded)
	}
	b.has()
	b.says("whole", ResultSucceeded)
	b.has("PART_PAID_TWICE/whole")
	b.told("PAYMENT_FAILED whole", "PAYMENT_SUCCEEDED balance")
}

// Benefits stop waiting for the remaining parts once no part is paid.
func TestNothingPaidAnyMore(t *testing.T) {
	b := newFixture(t)
	for _, part := range []string{"card", "balance"} {
		r := request(part)
		r.Part, r.Parts = part, 2
		b.start(r)
	}
	b.says("card", ResultSucceeded)
	b.says("balance", ResultFailed)
	b.gives("card", Return{ID: "r"})
	b.told()
	b.says("card", ResultSucceeded, about("r"))
	b.told("PAYMENT_FAILED card")
}

// An operator's decision closes every case of a payment until the amount changes.
func TestAcceptedByAPerson(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	b.gives("p", Return{ID: "r-1"})
	b.says("p", ResultSucceeded, about("r-1"))
	b.gives("p", Return{ID: "c-1", Amount: 3000, Taken: true})
	b.has("OVER_REFUNDED/p")
	b.says("p", ResultSucceeded, byPerson)
	b.has()
	b.gives("p", Return{ID: "c-2", Amount: 500, Taken: true})
	b.has("OVER_REFUNDED/p")
	b.says("p", ResultSucceeded, byPerson)
	b.has()
}

// A statement that includes the payment resolves a contradicting report.
func TestStatementSettlesADoubt(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	b.says("p", ResultFailed)
	b.has("STATE_DIFFERS/p")
	b.books("p", 10000)
	b.has()
}

// A new refund does not clear the case of an earlier stuck refund.
func TestStuckRefundStaysStuck(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	b.gives("p", Return{ID: "r-1", Amount: 100})
	for range len(DefaultLadder()) {
		b.Now = b.Find("p").Due
		b.keep(b.CheckStatus(b.Find("p")), nil)
	}
	b.has("STUCK_UNKNOWN/p")
	b.gives("p", Return{ID: "r-2", Amount: 200})
	b.has("STUCK_UNKNOWN/p")
	b.Now = b.Find("p").Due
	b.keep(b.CheckStatus(b.Find("p")), nil)
	b.has("STUCK_UNKNOWN/p")
	b.says("p", ResultSucceeded, about("r-1"))
	b.has()
}

// A chargeback seen first in a statement is matched with the merchant's later report, including its benefits.
func TestChargebackToldTwice(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	b.told("PAYMENT_SUCCEEDED p")
	b.books("p", -3000)
	lines := []fact.Line{{Benefit: "coupon", Amount: 30}}
	for range 2 {
		if p := b.gives("p", Return{ID: "dispute", Amount: 3000, Taken: true, Lines: lines}); p.Unrefunded() != 7000 || len(p.Refunds) != 1 {
			t.Errorf("%d are left after %+v", p.Unrefunded(), p.Refunds)
		}
	}
	b.told("REFUND_SUCCEEDED dispute")
	b.gives("p", Return{ID: "another", Amount: 3000, Taken: true})
	if p := b.books("p", -3000); p.Unrefunded() != 4000 {
		t.Errorf("%d are left after %+v", p.Unrefunded(), p.Refunds)
	}
}

// Case IDs are stable, so cases can be found again.
func TestCaseNames(t *testing.T) {
	for k := casefile.PaidAfterAll; k.Valid(); k++ {
		if c := (casefile.Case{Kind: k, Subject: "p"}); k.String() == "UNKNOWN" || !strings.HasSuffix(c.ID(), "/p") {
			t.Errorf("%d is %s", k, c.ID())
		}
	}
}
