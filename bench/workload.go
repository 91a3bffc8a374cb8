package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// tenant is the tenant of all benchmark data.
const tenant = "bench"

// currency is the currency of all benchmark budgets.
const currency = "BRL"

// holdTTL is the TTL of holds that should not expire.
const holdTTL = time.Hour

// ampleFunds is an amount that no run can exhaust, in minor units.
const ampleFunds = int64(1) << 50

// budgetSpec describes a budget to create before the load.
type budgetSpec struct {
	id      ledger.BudgetID
	buckets int
	funded  int64 // minor units
	policy  ledger.Policy
	limits  []*ledger.Limit // sorted by name
	wallet  bool
}

// step is one call of a task, with one or more commands.
type step struct {
	op       string // name under which the call's latency is reported
	commands []ledger.Command
	// cart, if set, is sent in place of commands.
	cart *cartCall
	// If duplicate is set, the call is sent twice concurrently. If lost is set, the response is dropped and the call is
	// retried. Each command must still take effect only once.
	duplicate, lost bool
	// settles marks a commit, release, refund or settle, which an application retries if it is refused.
	settles bool
	// effects lists what the call does to balances if it is accepted. It is set if the workload's check needs it.
	effects []effect
}

// effect is a change to a budget's balances, in minor units. spent is net of refunds.
type effect struct {
	budget      ledger.BudgetID
	held, spent int64
}

// task is the sequence of calls for one arrival. It stops at the first rejection.
type task []step

// workload generates tasks. All methods except "expect" and "check" are pure functions of the config and the round.
type workload interface {
	// budgets returns the budgets to create and fund before the load.
	budgets() []budgetSpec
	// task returns task i, counting from 0. It is called concurrently.
	task(i uint64) task
	// tasks returns the number of tasks, or 0 if unlimited.
	tasks() uint64
	// expect reports whether a rejection with this code is a normal outcome of the workload rather than a failure.
	expect(code ledger.Code) bool
	// check verifies the outcome after the load.
	check(ctx context.Context, t Target, tally *tally) ([]Check, error)
}

// preloader is a workload that stores data before the load.
type preloader interface {
	preload(ctx context.Context, t Target, progress func(done, total int)) error
}

// phasedWorkload is a workload whose phases are measured separately.
type phasedWorkload interface {
	// phase returns the name of the phase for a task's intended start time, or "" if it belongs to none.
	phase(at time.Time) string
	// until returns the end time of the load.
	until() time.Time
}

// workloadTable lists all workloads.
var workloadTable = []struct {
	name, help string
	make       func(Config, int) (workload, error)
}{
	{"storefront", "PriceCart at 4 or 5 views of a cart; 6 shoppers in 10 then send HoldCart, and 5 commit", newStorefront},
	{"checkout", "check a shared code, hold it with a wallet, revise, commit; 10 % are released, 5 % refunded", newCheckout},
	{"stacked", "like checkout, with free shipping from a second campaign in each cart", newStacked},
	{"hold-cart", "HoldCart with a shared code and store credit, then commit", newHoldCart},
	{"meter", "metered calls on --budgets wallets: hold an estimate, then settle the cost", newMeter},
	{"shopping", "like checkout, with a total, quotes and UUIDs; half of the carts expire", newShopping},
	{"member", "like meter, with three attributes and UUIDs; half of the calls are for one wallet", newMember},
	{"flash-sale", "checkouts until a budget for --orders orders is spent; 10 % of the carts expire and are resold", newFlashSale},
	{"hot", "one budget, one bucket: reserves", newHot},
	{"cart", "like hot, with HoldOrder of one benefit", newCart(1)},
	{"cart3", "three budgets: HoldOrder of one benefit from each", newCart(3)},
	{"limits", "like hot, with three limits: per customer, per customer and code, and global", newLimited},
	{"unique-codes", "like hot, but each reserve redeems a different coupon code; --preload sets how many are imported", newUniqueCodes},
	{"shared-code", "like hot, but all reserves redeem one coupon code", newSharedCode},
	{"claims", "one stock of --preload coupon codes: claims", newClaims},
	{"spread", "one budget of 16 buckets: reserve and commit", newSpread},
	{"zipf", "many budgets, few of them popular: reserves", newZipf},
	{"lifecycle", "reserve, then commit, release or expiry, then refunds; with duplicates and lost responses", newLifecycle},
	{"batch", "16 buckets: many reserves in one call", newBatch},
	{"exhaust", "the last 1 % of a budget, EXACT and STRICT", newExhaust},
	{"expiry-storm", "reserves while many holds expire at once", newStorm},
	{"grown", "like spread, on a store preloaded with many reservations", newGrown},
	{"file", "the orders of a CSV file: reserve and commit", newFile},
}

// Workloads returns the names of all workloads.
func Workloads() []string {
	var names []string
	for _, m := range workloadTable {
		names = append(names, m.name)
	}
	return names
}

// WorkloadHelp returns a workload's description.
func WorkloadHelp(name string) string {
	for _, m := range workloadTable {
		if m.name == name {
			return m.help
		}
	}
	return ""
}

func newWorkload(cfg Config, round int) (workload, error) {
	i := slices.Index(Workloads(), cfg.Workload)
	if i < 0 {
		return nil, fmt.Errorf("workload %q is unknown", cfg.Workload)
	}
	return workloadTable[i].make(cfg, round)
}

// baseWorkload holds the state and defaults that all workloads share.
type baseWorkload struct {
	cfg   Config
	names names
	specs []budgetSpec
}

func newBaseWorkload(cfg Config, round, buckets int, policy ledger.Policy) baseWorkload {
	n := names{prefix: cfg.RunID + "-" + strconv.Itoa(round) + "-"}
	if cfg.Buckets > 0 {
		buckets = cfg.Buckets
	}
	return baseWorkload{cfg: cfg, names: n, specs: []budgetSpec{{id: n.budget("main"), buckets: buckets, funded: ampleFunds, policy: policy}}}
}

func (p *baseWorkload) budgets() []budgetSpec     { return p.specs }
func (p *baseWorkload) tasks() uint64             { return 0 }
func (p *baseWorkload) expect(_ ledger.Code) bool { return false }

func (p *baseWorkload) check(context.Context, Target, *tally) ([]Check, error) { return nil, nil }

// rand returns the random source for task i.
func (p *baseWorkload) rand(i uint64) *rand.Rand { return rand.New(rand.NewPCG(p.cfg.Seed, i)) }

// amount returns a typical benefit amount, in minor units.
func amount(r *rand.Rand) int64 { return 100 + r.Int64N(4900) }

func (p *baseWorkload) reserve(b ledger.BudgetID, order string, minor int64, ttl time.Duration) ledger.Command {
	return ledger.Command{
		Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: tenant, Order: order, Benefit: benefit},
		Budget: b, Amount: minor, Currency: currency, TTL: ttl,
	}
}

// followUp returns a command that applies op to the reservation that the given reserve command creates.
func followUp(op ledger.Op, reserve ledger.Command) ledger.Command {
	return ledger.Command{Op: op, Key: reserve.Key, Budget: reserve.Budget}
}

// reserveAndCommit returns a task that sends the reserve r and its commit, in one call or, with Config.Apart, in two.
func (p *baseWorkload) reserveAndCommit(r ledger.Command) task {
	c := followUp(ledger.OpCommit, r)
	if p.cfg.Apart {
		return task{{op: "reserve", commands: []ledger.Command{r}}, {op: "commit", commands: []ledger.Command{c}}}
	}
	return task{{op: "pair", commands: []ledger.Command{r, c}}}
}

// benefit is the benefit key of all benchmark orders.
const benefit = "coupon:BENCH"

// names generates the budget and order names of one round.
type names struct{ prefix string }

func (n names) budget(s string) ledger.BudgetID {
	return ledger.BudgetID{Tenant: tenant, Key: n.prefix + s}
}

// order returns the fixed-length name of order i.
func (n names) order(i uint64) string {
	b := make([]byte, 0, len(n.prefix)+10)
	b = append(b, n.prefix...)
	for d := uint64(1_000_000_000); d > 0; d /= 10 {
		b = append(b, '0'+byte(i/d%10))
	}
	return string(b)
}
