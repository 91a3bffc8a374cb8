package bench

import (
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
)

// limitedCustomers is the number of customers, large enough that few reach a limit.
const limitedCustomers = 1_000_000

// limited is the hot workload with three limits: a monthly amount per customer, daily uses per customer and code, and
// a global count.
type limited struct{ baseWorkload }

func newLimited(cfg Config, round int) (workload, error) {
	l := &limited{newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	name := func(s string) string { return l.names.prefix + s }
	l.specs[0].limits = []*ledger.Limit{
		{Tenant: tenant, Name: name("daily"), By: []string{"code", "customer"}, Max: 3, Per: ledger.PerDay, Zone: "America/Sao_Paulo"},
		{Tenant: tenant, Name: name("everybody"), Max: ampleFunds},
		{Tenant: tenant, Name: name("monthly"), By: []string{"customer"}, Max: 50_000, Currency: currency, Per: ledger.PerMonth, Zone: "America/Sao_Paulo"},
	}
	return l, nil
}

func (l *limited) task(i uint64) task {
	t, r := l.singleReserve(i), l.rand(^i)
	t[0].commands[0].Attributes = []ledger.Attribute{
		{Name: "code", Value: "SPRING" + strconv.Itoa(r.IntN(10))},
		{Name: "customer", Value: "c-" + strconv.Itoa(r.IntN(limitedCustomers))},
	}
	return t
}

func (l *limited) expect(code ledger.Code) bool { return code == ledger.LimitReachedCode }
