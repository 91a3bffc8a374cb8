package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// paidTTL ends within the shortest retention, so expiry meets each hold before the archive does, as in production.
	paidTTL = 45 * time.Second
	// unpaidTTL is the TTL of a cart that nobody pays.
	unpaidTTL = 5 * time.Second

	teamMembers, teamModels = 20, 3
)

// uuid returns an ID of task i that sorts at random. Its last group is i.
func (n names) uuid(kind string, i uint64) string {
	r := rand.NewPCG(ledger.Hash64(0, n.prefix, kind), i)
	a, b := r.Uint64(), r.Uint64()

	return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", uint32(a), uint16(a>>32), uint16(a>>48), uint16(b), i)
}

// taskOfUUID is the inverse of names.uuid.
func taskOfUUID(id string) (i uint64, ok bool) {
	const length, lastGroup = 36, 24
	if len(id) != length {
		return 0, false
	}

	i, err := strconv.ParseUint(id[lastGroup:], 16, 64)
	return i, err == nil
}

// shopping is a checkout with quotes and UUIDs. Every second cart is left to expire.
type shopping struct{ *checkout }

func newShopping(cfg Config, round int) (workload, error) {
	return shopping{checkoutOf(cfg, round)}, nil
}

func (w shopping) task(i uint64) task {
	r := w.rand(i)
	abandoned := i%2 == 1

	o := w.order(w.names.uuid("order", i), w.names.uuid("customer", i), r.Uint64())
	o.ttl = w.cfg.Pause + paidTTL
	if abandoned {
		o.ttl = w.cfg.Pause + unpaidTTL
	}

	t := task{o.check(), o.quotedHold("hold", amount(r)), o.quotedHold("revise", amount(r))}
	if abandoned {
		return t
	}

	commit := o.commit()
	commit.commands[0].ID = w.names.uuid("payment", i)

	return append(t, commit)
}

// quotedHold is like hold. Each benefit pays share, which its quote divides over the two lines.
func (o *checkoutOrder) quotedHold(op string, share int64) step {
	s := o.hold(op, share, share)
	quote := &ledger.Quote{Lines: []ledger.QuoteLine{
		{ID: "jacket", Quantity: 1, Amount: share - share/4},
		{ID: "scarf", Quantity: int64(o.revision), Amount: share / 4},
	}}

	cart := s.commands[0].Order
	for i := range cart.Benefits {
		cart.Benefits[i].Quote = quote
	}

	return s
}

func (w shopping) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	return w.checkSpent(ctx, t, tally)
}

// member is a metered call with three attributes and a UUID. Every second call is for one large team.
type member struct{ baseWorkload }

func newMember(cfg Config, round int) (workload, error) {
	w := &member{newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	w.specs = w.newWallets()

	return w, nil
}

func (w *member) task(i uint64) task {
	r := w.rand(i)

	team := 0
	if i%2 == 1 {
		team = r.IntN(len(w.specs))
	}

	return meteredCall(w.names.uuid("call", i), w.specs[team].id, amount(r), w.cfg.Pause+paidTTL, []ledger.Attribute{
		{Name: "member", Value: "m-" + strconv.Itoa(r.IntN(teamMembers))},
		{Name: "model", Value: "model-" + strconv.Itoa(r.IntN(teamModels))},
		{Name: "team", Value: "t-" + strconv.Itoa(team)},
	})
}

func (w *member) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	return w.checkSpent(ctx, t, tally)
}

// checkSpent compares the balances with the responses, except for holds, which expire without one.
func (p *baseWorkload) checkSpent(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	balances, err := p.checkBalances(ctx, t, tally, (*budgetTally).explainsSpent)
	if err != nil {
		return nil, err
	}

	return []Check{balances}, nil
}
