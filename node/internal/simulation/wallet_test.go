package simulation

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	credits   = "CREDIT"
	grantLife = 8 * time.Second
)

// unpaidWork is work that was delivered although its price exceeded the wallet's debt cap.
var unpaidWork = incident{name: "work beyond the debt cap", kinds: []string{"UNPAID_WORK", "FACT_EXCEPTION"}, short: true}

// wallet is the customer's own record of their credits.
type wallet struct {
	*agent
	name, unit string
	// own holds the credits that never expire.
	own     int64
	debtCap int64
	jobs    []*job
}

// job is one piece of work that a wallet pays for.
type job struct {
	*account
	price int64
	// fromGrant is the part of the price that an expiring grant paid.
	fromGrant int64
}

func startWallets(a *agent) {
	startBilling(a)
	if !a.has("wallets", 75) {
		return
	}
	for i, customer := range []func(*wallet){useExpiringGrants, useExpiringGrants, runIntoDebt} {
		w := a.createWallet(fmt.Sprint("w-", i), a.between(5, 9)*100, pick[int64](a, 100, 1000))
		a.spawn(w.name, a.home, roleShop, func(a *agent) {
			w.agent = a
			a.pause(0, arrivalPeriod/2)
			customer(w)
		})
		a.preparations = append(a.preparations, func(a *agent) { w.grant(a, plenty, "for repairs") })
		a.finalChecks = append(a.finalChecks, w.check)
	}
}

func (a *agent) createWallet(name string, own, debtCap int64) *wallet {
	return a.createWalletIn(credits, name, own, debtCap)
}

func (a *agent) createWalletIn(unit, name string, own, debtCap int64) *wallet {
	w := &wallet{name: name, unit: unit, debtCap: debtCap}
	must(a, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: name, Currency: w.unit, Policy: &cofferv1.WalletPolicy{DebtCapMinor: new(debtCap)}})
	a.budgets[name] = &budget{}
	w.grant(a, own, "initial")
	return w
}

func (w *wallet) grant(a *agent, amount int64, key string) {
	must(a, (*api).Grant, &cofferv1.GrantRequest{Wallet: w.name, AmountMinor: amount, Currency: w.unit, IdempotencyKey: w.name + " " + key})
	w.own += amount
}

// check requires that each delivered job cost its price once, and the others nothing. All grants have expired by now.
func (w *wallet) check(a *agent) {
	want := w.own
	for _, j := range w.jobs {
		if j.byHand {
			return
		}
		if j.received[w.name] > 0 {
			want -= max(0, j.received[w.name]-j.fromGrant)
		}
	}
	if got := read(a, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: w.name}).GetWallet().GetBalanceMinor(); got != want {
		a.fail(w.name, "the balance is %d, but the customer should have %d left", got-plenty, want-plenty)
	}
}

// useExpiringGrants runs each job on a fresh grant, which often expires before the job has ended.
func useExpiringGrants(w *wallet) {
	for i := range 2 {
		request := &cofferv1.GrantRequest{
			Wallet: w.name, AmountMinor: pick[int64](w.agent, 100, 1000), Currency: w.unit, IdempotencyKey: fmt.Sprint(w.name, " trial ", i), ExpiresIn: durationpb.New(grantLife),
		}
		operator := *w.agent
		operator.role = roleOperator
		var expires time.Time
		for _, g := range must(&operator, (*api).Grant, request).GetWallet().GetGrants() {
			if g.GetGrant() == request.GetIdempotencyKey() {
				expires = g.GetExpireTime().AsTime()
			}
		}
		j, charged := w.charge(w.between(15, 25) * 10)
		if charged.Before(expires) {
			j.fromGrant = min(j.price, request.GetAmountMinor())
		}
		if w.finish(j) && j.fromGrant > 0 && w.now().After(expires) {
			w.counts["late successes after a grant expired"]++
		}
		w.sleep(max(0, expires.Sub(w.now())))
		// A success that is still pending would be charged to the next grant.
		w.until("the job's facts", func() bool {
			pending := read(&operator, (*api).ListFacts, &cofferv1.ListFactsRequest{State: cofferv1.FactState_FACT_STATE_PENDING, PageSize: 1000})
			return !slices.ContainsFunc(pending.GetFacts(), func(f *cofferv1.Fact) bool { return f.GetFact().GetOrderId() == j.id })
		})
	}
}

// runIntoDebt spends the refund of a failed job on other work, and then the failed job succeeds after all.
func runIntoDebt(w *wallet) {
	first, _ := w.charge(w.own - 100)
	w.signal(first, false)
	w.until("the refund", func() bool {
		return read(w.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: w.name}).GetWallet().GetBalanceMinor() == w.own
	})
	second := w.holdAndSettle(w.between(2, 5) * 100)
	if first.price+second.received[w.name] > w.own+w.debtCap {
		first.suffer(unpaidWork)
	}
	w.counts["late successes into debt"]++
	w.signal(first, true)
}

func (w *wallet) newJob(price int64) *job {
	j := &job{account: w.openAccount(fmt.Sprint(w.name, "-j", len(w.jobs))), price: price}
	w.topics[j.id] = w.name
	w.jobs = append(w.jobs, j)
	w.counts["jobs"]++
	return j
}

func (w *wallet) charge(price int64) (*job, time.Time) {
	j := w.newJob(price)
	outcome, refused := send(w.agent, (*api).Charge, &cofferv1.ChargeRequest{JobId: j.id, Wallet: w.name, AmountMinor: new(price), Currency: w.unit}, ledger.Gone)

	// The response was lost, and the retry came after the retention period. The charge must have been made, but the
	// customer cannot tell when, and so which grant has paid. The story ends there.
	if refused == ledger.Gone {
		j.received[w.name], j.byHand = price, true
		w.note("charges archived before their retry")
		runtime.Goexit()
	}
	return j, outcome.GetTime().AsTime()
}

// holdAndSettle holds an estimate, and settles for less.
func (w *wallet) holdAndSettle(estimate int64) *job {
	j := w.newJob(estimate - w.between(0, 50))
	must(w.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: j.id, Wallet: w.name, AmountMinor: estimate, Currency: w.unit, Ttl: durationpb.New(longHold)})
	w.pause(0, 3*time.Second)
	must(w.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: j.id, AmountMinor: new(j.price)})
	j.received[w.name] = j.price
	return j
}

// finish does a job's work, and reports whether it succeeded only after it had been given up.
func (w *wallet) finish(j *job) (late bool) {
	if w.may("queued work", 25) {
		w.workFromQueue(j, w.chance(60))
		return false
	}
	results := pick(w.agent, []bool{true}, []bool{false}, []bool{true, false}, []bool{false, true}, []bool{false, true}, []bool{false, true, false})
	for _, success := range results {
		w.pause(0, 10*time.Second)
		w.signal(j, success)
	}
	return len(results) > 1 && results[1]
}

// signal reports a job's outcome to the ledger, by a command or a fact.
func (w *wallet) signal(j *job, success bool) {
	var refused ledger.Code
	switch {
	case w.may("job facts", 40):
		kind := map[bool]cofferv1.FactKind{true: cofferv1.FactKind_FACT_KIND_JOB_SUCCEEDED, false: cofferv1.FactKind_FACT_KIND_JOB_FAILED}[success]
		must(w.agent, submitFact, &cofferv1.NewFact{Source: "worker", EventId: fmt.Sprint(j.id, "-", w.rng.Uint32()), Kind: kind, OrderId: j.id})
	case success:
		_, refused = send(w.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: j.id}, ledger.DebtCapReached, ledger.ApprovalRequired, ledger.Gone)
	default:
		_, refused = send(w.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: j.id}, ledger.JobDelivered, ledger.Gone)
	}
	j.touch()
	if success {
		j.received[w.name] = j.price
	}
	if refused == ledger.Gone { // the worker sees the rejection, and must settle with the customer
		j.byHand, j.unjudged = true, true
	}
}

// workFromQueue runs the job on a queue worker, so that the queue reports the outcome.
func (w *wallet) workFromQueue(j *job, success bool) {
	w.counts["queued jobs"]++
	must(w.agent, func(c *api, ctx context.Context, task *cofferv1.NewJob) ([]*cofferv1.EnqueueResult, error) {
		results, err := c.Enqueue(ctx, j.id, task)
		if err != nil {
			return nil, err
		}
		return results, refusal(results[0].GetError())
	}, &cofferv1.NewJob{JobId: j.id, ChargeJobId: j.id, Policy: &cofferv1.JobPolicy{MaxAttempts: 100, BackoffMax: durationpb.New(time.Second)}})
	j.touch()
	w.until("the queued job to end", func() bool {
		tasks, _ := sendOnce(w.agent, (*api).Lease, &cofferv1.LeaseRequest{Queue: j.id, MaxJobs: 1, Lease: durationpb.New(10 * time.Second), Worker: "worker"})
		if len(tasks) == 0 {
			return false
		}
		w.pause(0, 8*time.Second)
		var refused ledger.Code
		if token := tasks[0].GetLeaseToken(); success {
			_, refused = send(w.agent, (*api).Complete, &cofferv1.CompleteRequest{Queue: j.id, JobId: j.id, LeaseToken: token}, ledger.LeaseLost)
		} else {
			_, refused = send(w.agent, (*api).Fail, &cofferv1.FailRequest{Queue: j.id, JobId: j.id, LeaseToken: token, Permanent: true}, ledger.LeaseLost)
		}
		return refused == ""
	})
	if success {
		j.received[w.name] = j.price
		return
	}
	w.closers = append(w.closers, func(a *agent) {
		must(a, func(c *api, ctx context.Context, id string) (*cofferv1.DiscardDeadLetterResponse, error) {
			return c.DiscardDeadLetter(ctx, id, id, "the customer was refunded")
		}, j.id)
	})
}
