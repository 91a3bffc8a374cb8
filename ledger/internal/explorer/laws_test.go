//go:build long

package explorer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
)

// futureEvents is the length of the random future in which a detour must make no difference.
const futureEvents = 5

// A hold and its release, a charge and its refund, a refund or a void and its undo, and a merge into an empty wallet
// change nothing, now or later. This compares the store with itself, so it also finds a fault that the model shares.
func TestDetoursChangeNothing(t *testing.T) {
	long.Test(t)
	t.Parallel()
	eachScenario(t, func(x *search, sc *scenario) {
		random, tried := rand.New(rand.NewPCG(1, 1)), 0
		x.explore(sc, sc.depth/2+setting(x.t, deeperEnv, 0), func(at *position) error {
			for _, detour := range x.detours(at) {
				tried++
				x.passes(x.compareFutures(sc, random, at, detour))
			}
			return nil
		})

		x.t.Logf("%d detours", tried)
		if tried == 0 {
			x.t.Error("no law applies")
		}
	})
}

// detours returns the position after each sequence that must change nothing.
func (x *search) detours(from *position) (all []*position) {
	add := func(first model.Event, rest ...model.Event) {
		at := x.follow(from, first)
		if at.state == from.state { // refused
			return
		}
		for _, e := range rest {
			at = x.follow(at, e)
		}
		all = append(all, at)
	}

	s := from.state
	if !s.Wallets[0].Merged {
		add(hold2, model.Event{Kind: model.Release, Charge: len(s.Charges)})
		add(special, model.Event{Kind: model.Fail, Charge: len(s.Charges)})
	}
	for _, e := range slices.Concat(s.Targets(refund1), s.Targets(event(model.Refund, 2))) {
		if c := &s.Charges[e.Charge]; c.Order {
			add(e, model.Event{Kind: model.Undo, Charge: e.Charge, Return: len(c.Returns)})
		}
	}

	// A void grant can be forgiven too, and the undo would then be that of the first void.
	forgiving := slices.DeleteFunc(s.Targets(forgive), func(e model.Event) bool { return s.Lots[e.Lot-1].Voided })
	for _, e := range slices.Concat(s.Targets(void), s.Targets(voidUnspent), forgiving) {
		add(e, model.Event{Kind: model.UndoVoid, Lot: e.Lot})
	}
	for _, e := range slices.Concat(s.Targets(voidIntoDebt), s.Targets(forgivePart)) {
		// An undo names no void. Beside earlier partial voids, it may give back what they took in another wallet.
		sameGrant := func(other model.Event) bool { return other.Lot == e.Lot }
		if !slices.ContainsFunc(s.Targets(undoPart), sameGrant) {
			add(e, model.Event{Kind: model.UndoPart, Lot: e.Lot, Amount: e.Amount})
		}
	}
	if !slices.ContainsFunc(from.path, involvesSecond) {
		add(merge)
	}
	return all
}

func involvesSecond(e model.Event) bool {
	return e.Wallet == 1 || e.Kind == model.Merge || e.Kind == model.Transfer
}

// compareFutures sends the same random events after both positions. It returns where the detour's future ended, and any
// difference.
func (x *search) compareFutures(sc *scenario, random *rand.Rand, direct, detour *position) (*position, error) {
	before, after := direct.state, detour.state
	start := len(direct.path) + 1
	merged := before.Wallets[0].Merged != after.Wallets[0].Merged
	counterpart := [2]int{0, 1}
	if merged {
		counterpart = [2]int{1, 0}
	}

	for range futureEvents {
		for w := range wallets {
			x.restore(direct)
			want := x.holdings(w)
			x.restore(detour)
			if got := x.holdings(counterpart[w]); !got.equal(want) {
				return detour, fmt.Errorf("wallet %d has %+v, but %+v without the detour at event %d", w, got, want, start)
			}
		}

		choices := slices.DeleteFunc(sc.enabled(direct.state), func(e model.Event) bool { return merged && involvesSecond(e) })
		e := choices[random.IntN(len(choices))]
		direct = x.follow(direct, e)

		// What the detour has created shifts the numbers of later charges and lots.
		if e.Charge >= len(before.Charges) {
			e.Charge += len(after.Charges) - len(before.Charges)
		}
		if e.Lot > len(before.Lots) {
			e.Lot += len(after.Lots) - len(before.Lots)
		}
		e.Wallet = counterpart[e.Wallet]
		detour = x.follow(detour, e)
	}
	return detour, nil
}
