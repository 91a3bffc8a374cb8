//go:build long

package explorer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Limits and redemptions are explored without a model, which could share a wrong rule with the product. A game tries
// every sequence of its moves, and judges each step by what the caller has sent and been told. In every game, no figure
// of a closed period changes, and a twin that sends tracing IDs is told the same.

// game describes a search. T is what the caller knows, and must be a value without pointers.
type game[T comparable] struct {
	setUp func(*table) T
	moves []move[T]
	// check returns an error if the store contradicts what the caller knows.
	check func(*table, T) error
}

// move is one thing that a caller or the clock can do. It updates what the caller knows.
type move[T any] struct {
	name string
	play func(*table, *T)
}

// table is a store on which a game is played.
type table struct {
	*storetest.Store
	t      *testing.T
	engine *memkv.Store
	// correlation goes with each command.
	correlation string
	// err is the first error that is no rejection.
	err error
}

func newTable(t *testing.T, correlation string) *table {
	t.Helper()
	engine, clock := new(memkv.Store), &storetest.Clock{}
	clock.Advance(firstDay.Sub(clock.Now()))

	st := storetest.Open(t, engine, store.Options{Now: clock.Now})
	st.Clock = clock
	return &table{Store: st, t: t, engine: engine, correlation: correlation}
}

// send runs a command, and returns the code of its rejection, or "".
func (x *table) send(c ledger.Command) ledger.Code {
	c.Correlation = x.correlation
	return x.codeOf(x.Do(c).Err)
}

func (x *table) codeOf(err error) ledger.Code {
	if err == nil {
		return ""
	}

	r, rejected := errors.AsType[*ledger.Rejection](err)
	if !rejected || r.Code.Info().Class == ledger.ClassInternal {
		x.err = errors.Join(x.err, errors.New(storetest.Causes(err)))
		return ledger.Internal
	}
	return r.Code
}

// spent returns what a reservation costs, and what it holds.
func (x *table) spent(key ledger.OrderKey) (cost, held int64) {
	res, err := x.Reservation(x.t.Context(), key)
	if x.codeOf(err) != "" {
		return 0, 0
	}

	for _, a := range res.Attempts {
		cost += a.Leg.Committed - a.Leg.Reversed
		held += a.Leg.Held
	}
	return cost, held
}

// checkpoint is a table's state.
type checkpoint struct {
	rows memkv.Snapshot
	now  time.Time
}

func (x *table) save() checkpoint { return checkpoint{x.engine.Save(), x.Clock.Now()} }

func (x *table) restore(c checkpoint) {
	x.engine.Restore(c.rows)
	x.Clock.Advance(c.now.Sub(x.Clock.Now()))
}

// firstReport returns the figures of the first day, or "" until that is over. It leaves the store as it is.
func (x *table) firstReport() string {
	period := report.Period{From: firstDay, Cutoff: firstDay.Add(day - time.Hour), Zone: time.UTC}
	if x.Clock.Now().Before(firstDay.Add(day)) {
		return ""
	}
	defer x.restore(x.save())

	var figures strings.Builder
	err := x.Reports().RollForward(x.t.Context(), reports.Query{Tenant: wallets[0].Tenant, Period: period}, func(row *report.Row) error {
		fmt.Fprintf(&figures, "%s %+v\n", row.Budget, row.Figures)
		return nil
	})
	x.codeOf(err)
	return figures.String()
}

// player searches the sequences of a game.
type player[T comparable] struct {
	game[T]
	t           *testing.T
	plain, twin *table
	// steps counts the moves that have changed something, by name.
	steps map[string]int
	total int
}

// play tries all sequences up to a depth. The long tier goes further.
func (g game[T]) play(t *testing.T, quick, deep int) {
	t.Helper()
	testengine.OnlyEmbedded(t, "it has its own engine")

	search := func(t *testing.T, depth int) {
		t.Helper()
		p := &player[T]{game: g, t: t, plain: newTable(t, ""), twin: newTable(t, "$free"), steps: map[string]int{}}
		g.setUp(p.twin)
		p.continueFrom(g.setUp(p.plain), "", nil, depth)

		t.Logf("%d steps: %v", p.total, p.steps)
		for _, m := range g.moves {
			if p.steps[m.name] == 0 {
				t.Errorf("the move %q never changes anything", m.name)
			}
		}
	}

	t.Run("quick", func(t *testing.T) { search(t, quick) })
	t.Run("deep", func(t *testing.T) {
		long.Test(t)
		search(t, deep+setting(t, deeperEnv, 0))
	})
}

func (p *player[T]) continueFrom(known T, closed string, path []string, depth int) {
	plain, twin := p.plain.save(), p.twin.save()

	for _, m := range p.moves {
		p.plain.restore(plain)
		p.twin.restore(twin)

		next, traced := known, known
		m.play(p.plain, &next)
		m.play(p.twin, &traced)

		after := p.plain.save()
		changed := next != known || after.rows.Version() != plain.rows.Version() || !after.now.Equal(plain.now)
		if !changed && next == traced && p.plain.err == nil {
			continue
		}
		p.steps[m.name]++
		p.total++

		path := append(slices.Clip(path), m.name)
		figures := p.plain.firstReport()
		if err := p.judge(next, traced, closed, figures); err != nil {
			p.t.Fatalf("after %s: %v", strings.Join(path, ", "), err)
		}

		if len(path) < depth {
			p.continueFrom(next, figures, path, depth)
		}
	}
}

// judge checks a step. closed and figures are the first day's report before and after it.
func (p *player[T]) judge(known, traced T, closed, figures string) error {
	err := errors.Join(p.check(p.plain, known), p.plain.err, p.twin.err)

	switch {
	case err != nil:
		return err
	case known != traced:
		return fmt.Errorf("the caller knows %+v, but %+v with tracing IDs", known, traced)
	case p.plain.Totals(wallets[0]) != p.twin.Totals(wallets[0]):
		return fmt.Errorf("the wallet has %+v, but %+v with tracing IDs", p.plain.Totals(wallets[0]), p.twin.Totals(wallets[0]))
	case closed != "" && figures != closed:
		return fmt.Errorf("a closed day's report has changed from\n%sto\n%s", closed, figures)
	case p.total%auditEvery == 0:
		return (&product{Store: p.plain.Store, t: p.t}).audit()
	}
	return nil
}
