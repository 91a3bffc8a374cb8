package blackbox

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// prelotsStory is the life of a wallet that began before lots. The saved stores have the wallet of each story once for each
// "|" in its steps, as the old rules left it there. Whatever the place, today's rules must finish the story alike.
type prelotsStory struct {
	name, steps string
	// want is the available balance with its general part, or the code of the last step's rejection.
	want string
}

// Each plan grants 100 a day, and its number is the cap of its rollover. All wallets have an overdraft of 60.
var prelotsStories = map[string][]prelotsStory{
	"wallets-format4": {
		{"rolled-over-pays-first", "plan 100, day | charge a 100 | void", "0, general 0"},
		{"void-into-debt", "plan 100, day | charge a 130 | void", "-30, general -30"},
		{"void-and-renewal", "plan 100, day | charge a 30 | void | day", "170, general 0"},
		{"refund-after-void", "plan 100, day | charge a 130 | void | refund a", "100, general 0"},
		{"void-of-unspent", "plan 100, day | charge a 30 | void-unspent", "70, general 0"},
		{"void-after-defund", "plan 100, day, defund out 30 | void", "100, general 0"},
		{"release-rolls-over", "plan 100, hold a 40 | day | release a", "200, general 0"},
		{"releases-share-cap", "plan 70, hold a 20, hold b 20 | day | release a | release b", "170, general 0"},
		{"release-after-periods", "plan 500, hold a 40 | day 2 | day | release a", "400, general 0"},
		{"release-after-void", "plan 100, hold a 40 | day | void | release a", "100, general 0"},
		{"void-after-release", "plan 100, hold a 40 | day | release a | void", "100, general 0"},
		{"reclaim-of-rolled-over", "plan 100, charge a 40 | day | refund a | reclaim a", "160, general 0"},
		{"reclaim-of-lapsed", "plan 100, charge a 30 | refund a | day | day | reclaim a", "200, general 0"},
		{"reclaim-of-voided", "plan 100, day, charge a 130 | void-unspent | refund a | reclaim a", "0, general 0"},
		{"reclaim-after-void", "plan 100, day, charge a 30 | refund a | void-unspent | reclaim a", "70, general 0"},
		{"long-hold", "plan 99000, hold a 40, day 80 | release a, day", "8200, general 0"},

		// A refund returns to the grants that have repaid its debt. The wallet remembers 16 of them, with the largest.
		{"repaid-debt", "charge a 60 | grant g 40 9, fund f 20 | refund a", "60, general 20"},
		{"small-repayments", "charge a 60, grant g 40 9, ones small 20 | refund a", "60, general 5"},
		{"repaid-void", "grant g 30 9, charge a 30 | void g | grant h 30 9 | refund a", "30, general 0"},

		{"expired-grant", "grant g 50 1, charge a 30 | day 2 | refund a", "0, general 0"},
		{"expired-grant-pays", "grant g 50 1, charge a 30 | day 2 | refund a | reclaim a", "0, general 0"},

		// Of a grant of 100, 30 are spent and 20 paid out. The void takes the other 50, and recovers only the 30.
		{"void-spares-payout", "grant g 100 999, charge a 30, defund out 20 | fund f 500 | void g", "470, general 470"},

		// 130 periods lapse, of which the wallet remembers 64. A void never takes forgotten credits for spent ones.
		{"old-grant", "grant g 100 999, charge a 30, defund out 20, plan 0, day 130 | void g", "70, general 0"},
		{"forgotten-grant", "grant g 100 2, charge a 30, defund out 20, plan 0, day 130 | void g", "GRANT_ILLEGAL_STATE"},
	},

	// Store format 3 recorded no periods, and a void also took the credits that had rolled over.
	"wallets-format3": {
		{"rolled-over-pays-first", "plan 100, day | charge a 100, void", "0, general 0"},
		{"release-rolls-over", "plan 100, hold a 40 | day, release a", "200, general 0"},
		{"refund-after-void", "plan 100, day, charge a 30, void | day, refund a", "100, general 0"},
		{"void-spares-payout", "grant g 100 999, charge a 30, defund out 20 | fund f 500 | void g", "470, general 470"},
	},
}

// prelotsWallet is a story that was interrupted at one place.
type prelotsWallet struct {
	name         string
	saved, later []string
}

func (s prelotsStory) wallets() (all []prelotsWallet) {
	parts := strings.Split(s.steps, " | ")
	steps := func(parts []string) []string { return strings.Split(strings.Join(parts, ", "), ", ") }

	for cut := 1; cut < len(parts); cut++ {
		all = append(all, prelotsWallet{name: fmt.Sprint(s.name, "-", cut), saved: steps(parts[:cut]), later: steps(parts[cut:])})
	}
	return all
}

// play runs a step such as "hold a 40", and returns its rejection.
func (w prelotsWallet) play(b *bench, step string) error {
	var verb, name string
	var amount, days int64
	_, _ = fmt.Sscan(step, &verb, &name, &amount, &days) // all but the verb are optional
	key := w.name + "." + name

	switch verb {
	case "day":
		b.Clock.Advance(day)
		b.Do(ledger.Command{Op: ledger.OpBreakage, Budget: budgetID(w.name)}) // rejected if nothing is due
		return nil
	case "fund":
		return b.Do(onBudget(ledger.OpFund, w.name, key, amount)).Err
	case "grant":
		c := onBudget(ledger.OpFund, w.name, key, amount)
		c.TTL = time.Duration(days) * day
		return b.Do(c).Err
	case "void", "void-unspent":
		terms := ledger.Terms{Name: key}
		if verb != "void" {
			terms.Spent = ledger.KeepSpent
		}
		if name == "" {
			terms.Name = "pro/" + b.Now().Format(time.DateOnly)
		}
		return b.Do(onWallet(ledger.OpVoidGrant, w.name, key+".void", 0, terms)).Err
	}

	ops := map[string]ledger.Op{
		"hold": ledger.OpHold, "charge": ledger.OpCharge, "release": ledger.OpRelease, "refund": ledger.OpRefund, "reclaim": ledger.OpReclaimCharge,
	}
	c := job(ops[verb], key, amount)
	if c.Op.Opens() {
		c.Budget = budgetID(w.name)
	}
	return b.Do(c).Err
}

// finish plays the later steps, and describes the result like [prelotsStory.want].
func (w prelotsWallet) finish(b *bench) string {
	for _, step := range w.later {
		times := 1
		_, _ = fmt.Sscanf(step, "day %d", &times) // other steps run once

		for range times {
			if r, rejected := errors.AsType[*ledger.Rejection](w.play(b, step)); rejected {
				return string(r.Code)
			}
		}
	}

	v, err := b.Wallet(context.Background(), budgetID(w.name))
	if err != nil {
		b.Fatal(err)
	}
	general := v.Total.Available
	for _, g := range v.Buckets[0].Grants {
		general -= g.Amount
	}
	return fmt.Sprintf("%d, general %d", v.Total.Available, general)
}

func TestStoriesFromBeforeLotsGoOn(t *testing.T) {
	t.Parallel()
	for file, stories := range prelotsStories {
		for _, story := range stories {
			t.Run(file+"/"+story.name, func(t *testing.T) {
				t.Parallel()
				for _, w := range story.wallets() {
					b := &bench{Store: openSaved(t, file+"/"+w.name)}
					if got := w.finish(b); got != story.want {
						t.Errorf("%q after the saved %q gives %s, want %s", w.later, w.saved, got, story.want)
					}
					b.Audit()
				}
			})
		}
	}
}
