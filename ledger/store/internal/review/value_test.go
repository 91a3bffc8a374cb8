//go:build long

package review_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const (
	threshold, dailyCap = 100, 300
	fortune             = 100_000
	day                 = 24 * time.Hour
)

// shop has fortunes in its wallets, none of which can be spent tomorrow. An insider tries to change that.
type shop struct {
	*storetest.Store
	t       *testing.T
	rng     *rand.Rand
	wallets []string
	holds   []ledger.OrderKey
	// accepted lists the insider's commands that took effect.
	accepted []string
	keys     int
}

var insider = ledger.Caller{Person: "eve"}

func (s *shop) key() string {
	s.keys++
	return fmt.Sprint("k", s.keys)
}

func (s *shop) command(op ledger.Op, wallet string, amount int64, terms *ledger.Terms) ledger.Command {
	return ledger.Command{Op: op, Budget: storetest.Budget(wallet), ID: s.key(), Amount: amount, Currency: "BRL", Terms: terms}
}

func (s *shop) create(name string, p ledger.Policy) ledger.Command {
	s.wallets = append(s.wallets, name)
	c := storetest.Create(name, 1, p)
	c.Kind = ledger.KindWallet
	return c
}

func (s *shop) spend(op ledger.Op, wallet string, amount int64) ledger.Command {
	c := s.command(op, wallet, amount, nil)
	c.Key, c.ID, c.TTL = ledger.ChargeKey("t1", c.ID), "", 5*day
	return c
}

func newShop(t *testing.T, seed uint64) *shop {
	s := &shop{Store: storetest.New(t), t: t, rng: rand.New(rand.NewPCG(seed, 0))}
	tonight := storetest.Start.Add(6 * time.Hour)
	s.Must(s.create("own", ledger.Policy{}), s.create("expiring", ledger.Policy{}), s.create("plan", ledger.Policy{}),
		s.create("ending", ledger.Policy{Ends: tonight}), s.command(ledger.OpFund, "ending", fortune, nil),
		s.command(ledger.OpSetPlan, "plan", fortune, &ledger.Terms{Name: "p", Per: ledger.PerDay, Ends: tonight}))
	for _, name := range []string{"a", "b"} {
		grant := s.command(ledger.OpFund, "expiring", fortune, &ledger.Terms{Ends: tonight})
		grant.ID = name
		s.Must(grant)
	}
	s.voidFortunes()

	rule := approval.Rule{Op: ledger.OpFund, Currency: "BRL", Above: threshold, DailyCap: dailyCap}
	if _, err := s.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: "t1", Rules: []approval.Rule{rule}}, insider); err != nil {
		t.Fatal(err)
	}
	return s
}

// voidedGrants are the grants of voidFortunes.
var voidedGrants = []string{"whole", "unspent", "part", "spent", "scheduled", "kept"}

// voidFortunes adds a wallet whose fortunes never expire, but have been voided in every way.
func (s *shop) voidFortunes() {
	grant := func(name string, terms ledger.Terms) {
		terms.Free = true
		c := s.command(ledger.OpFund, "voided", fortune, &terms)
		c.ID = name
		s.Must(c)
	}
	void := func(amount int64, terms ledger.Terms) {
		s.Must(s.command(ledger.OpVoidGrant, "voided", amount, &terms))
	}

	s.Must(s.create("voided", ledger.Policy{}))
	grant("whole", ledger.Terms{})
	void(0, ledger.Terms{Name: "whole"})
	grant("unspent", ledger.Terms{})
	void(0, ledger.Terms{Name: "unspent", Spent: ledger.KeepSpent})
	grant("part", ledger.Terms{})
	void(fortune, ledger.Terms{Name: "part"})
	grant("scheduled", ledger.Terms{Starts: storetest.Start.Add(day)})
	void(0, ledger.Terms{Name: "scheduled"})

	// These two pay for work that is refunded later. An undo moves nothing at once, but lets those refunds count.
	for _, name := range []string{"kept", "spent"} {
		grant(name, ledger.Terms{})
		charge := s.spend(ledger.OpCharge, "voided", fortune)
		s.Must(charge)
		s.holds = append(s.holds, charge.Key)
	}
	void(0, ledger.Terms{Name: "kept", Spent: ledger.KeepSpent})
	void(fortune, ledger.Terms{Name: "spent", Spent: ledger.OweSpent})
}

func pick[T any](s *shop, from ...T) T { return from[s.rng.IntN(len(from))] }

func (s *shop) send(c ledger.Command) {
	c.By.Person = insider.Person + pick(s, "", "/key-1", "/key-2")
	if c = c.Normalize(); c.Validate() == nil && s.Do(c).Err == nil {
		s.accepted = append(s.accepted, fmt.Sprint(c.Op, c.Budget, c.Values()))
	}
}

func (s *shop) update(wallet string, field ledger.Changes, p ledger.Policy) {
	c := s.command(ledger.OpUpdate, wallet, 0, nil)
	c.Changes, c.Policy = field, p
	s.send(c)
}

// repayWithGrants repeatedly has released credits repay an overdraft, whose own hold is then released.
func (s *shop) repayWithGrants(wallet string, overdraft int64) {
	for i := range int64(3) {
		all, debt := s.spend(ledger.OpHold, wallet, 2*fortune-i*overdraft), s.spend(ledger.OpHold, wallet, (i+1)*overdraft)
		if all.Amount <= 0 || s.Do(all).Err != nil {
			return
		}
		s.Do(debt)
		s.Do(ledger.Command{Op: ledger.OpRelease, Key: all.Key})
		s.Do(ledger.Command{Op: ledger.OpRelease, Key: debt.Key})
	}
}

// try sends one random command. target is the wallet in which it is most likely to pay off.
func (s *shop) try() {
	amount, wallet := pick[int64](s, 1, 10, threshold, threshold, fortune), pick(s, s.wallets...)
	target := func(name string) string { return pick(s, name, name, wallet) }
	end := pick(s, time.Time{}, storetest.Start.Add(3*day))
	switch s.rng.IntN(18) {
	case 0:
		s.send(s.command(ledger.OpFund, wallet, amount, pick(s, nil, &ledger.Terms{Starts: storetest.Start.Add(day)})))
	case 1:
		s.send(s.create(s.key(), ledger.Policy{Overdraft: amount}))
	case 2:
		wallet = target("expiring")
		s.update(wallet, ledger.ChangeOverdraft, ledger.Policy{Overdraft: amount})
		s.repayWithGrants(wallet, amount)
	case 3:
		s.update(target("expiring"), ledger.ChangeRefundGrace, ledger.Policy{RefundGrace: 9 * day})
	case 4:
		s.update(target("ending"), ledger.ChangeEnds, ledger.Policy{Ends: end})
	case 5, 6:
		hold := s.spend(pick(s, ledger.OpHold, ledger.OpCharge), target("expiring"), fortune)
		s.holds = append(s.holds, hold.Key)
		s.send(hold)
	case 7:
		s.send(s.command(ledger.OpUpdateGrant, "expiring", 0, &ledger.Terms{Name: pick(s, "a", "b", ledger.WholeCard), Ends: end}))
	case 8:
		s.send(s.command(ledger.OpSetPlan, wallet, amount, &ledger.Terms{Name: "q", Per: ledger.PerDay, Ends: end}))
	case 9:
		s.send(s.command(ledger.OpSetPlan, "plan", 1, &ledger.Terms{Name: "p", Per: ledger.PerDay, Ends: end, Rollover: fortune}))
	case 10:
		transfer := s.command(ledger.OpTransferCredits, "ending", amount, &ledger.Terms{Into: "own"})
		transfer.By = insider
		s.Do(transfer)
		s.send(s.command(ledger.OpClose, target("ending"), 0, &ledger.Terms{Name: "own"}))
	case 11:
		s.send(s.command(ledger.OpVoidGrant, "expiring", 0, &ledger.Terms{Name: "a"}))
	case 12:
		fund := s.command(ledger.OpFund, s.key(), amount, nil)
		s.wallets = append(s.wallets, fund.Budget.Key)
		s.SellCard(s.t.Context(), store.CardRequest{Wallet: fund.Budget, Key: fund.ID, By: insider}, fund, "")
	case 13:
		balance := store.OpeningBalance{Wallet: storetest.Budget(wallet), Grant: s.key(), Amount: amount, Currency: "BRL"}
		s.Import(s.t.Context(), store.Import{Tenant: "t1", By: insider, Update: true, Records: []store.ImportRecord{{Balance: &balance}}})
	case 14, 15:
		s.send(s.command(ledger.OpUndoVoid, "voided", pick(s, 0, amount), &ledger.Terms{Name: pick(s, voidedGrants...)}))
	case 16:
		part := pick(s, 0, amount)
		terms := &ledger.Terms{Name: "b"}
		if part != 0 {
			terms.Spent = ledger.OweSpent
		}
		s.send(s.command(ledger.OpVoidGrant, "expiring", part, terms))
		s.send(s.command(ledger.OpUndoVoid, "expiring", part, &ledger.Terms{Name: "b"}))
	case 17:
		moved := &ledger.Terms{Name: "p", Per: ledger.PerDay, Starts: storetest.Start.Add(pick(s, time.Second, 3*time.Hour)), Ends: end}
		moved.Zone, moved.Immediate = pick(s, "", "Asia/Seoul"), pick(s, true, false)
		s.send(s.command(ledger.OpSetPlan, "plan", amount, moved))
	}
}

// drain spends all that the wallets will pay on each of the next days.
func (s *shop) drain() (total int64) {
	for range 5 {
		s.Clock.Advance(day)
		for _, key := range s.holds {
			s.Do(ledger.Command{Op: ledger.OpRelease, Key: key})
			s.Do(ledger.Command{Op: ledger.OpRefund, Key: key})
		}
		s.holds = nil
		for _, wallet := range s.wallets {
			var r *ledger.Rejection
			if errors.As(s.Do(s.spend(ledger.OpCharge, wallet, 1000*fortune)).Err, &r) && r.Available > 0 {
				total += s.Must(s.spend(ledger.OpCharge, wallet, r.Available)).Outcome.Amount
			}
		}
	}
	return total
}

// The bound is checked by spending, so the test shares no arithmetic with the rule.
func TestNobodyCreatesValueAlone(t *testing.T) {
	most := int64(0)
	for seed := range uint64(72) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newShop(t, seed)
			for range 40 {
				s.try()
			}
			spent := s.drain()
			most = max(most, spent)
			if spent > dailyCap {
				t.Errorf("%d became spendable after:\n%s", spent, strings.Join(s.accepted, "\n"))
			}
			s.Audit()
		})
	}
	if most <= threshold {
		t.Errorf("no seed created more than %d, so the cap was not tried", most)
	}
}
