package blackbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// genGrants generates at least the given number of grants.
func genGrants(t *rapid.T, least int) []ledger.Grant {
	grants := []ledger.Grant{}
	for range rapid.IntRange(least, 4).Draw(t, "how many grants") {
		g := ledger.Grant{
			Seq: rapid.Uint64().Draw(t, "number"), Key: genID.Draw(t, "key"), Priority: rapid.Uint16Range(0, ledger.MaxPriority).Draw(t, "priority"),
			Expires: genTime(t, "grant expires"), Amount: genMoney.Draw(t, "left"),
		}
		for range rapid.IntRange(0, ledger.MaxKinds).Draw(t, "kinds") {
			g.Kinds = append(g.Kinds, genID.Draw(t, "kind"))
		}
		grants = append(grants, g)
	}
	return grants
}

// grant returns a command that adds a grant to wallet acme.
func grant(id string, amount int64, priority uint16, life time.Duration, kinds ...string) ledger.Command {
	c := onBudget(ledger.OpFund, "acme", id, amount)
	c.Priority, c.TTL, c.Kinds = priority, life, kinds
	return c
}

func ofKind(c ledger.Command, kind ...string) ledger.Command {
	if len(kind) > 0 {
		c.Attributes = []ledger.Attribute{{Name: ledger.KindAttribute, Value: kind[0]}}
	}
	return c
}

// grants formats the visible grants of wallet acme.
func (b *bench) grants() (s string) {
	b.Helper()
	v, err := b.Wallet(context.Background(), budgetID("acme"))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	for _, g := range v.Buckets[0].Grants {
		s += fmt.Sprintf("%s %d ", g.Key, g.Amount)
	}
	return s
}

// expireGrants simulates the expiry scanner.
func (b *bench) expireGrants() {
	b.Helper()
	for slot := range uint64(schema.ExpirySlots) {
		blocks, err := b.DueBlocks(context.Background(), slot, schema.DueBlock{}, 100)
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		for _, bl := range blocks {
			for _, k := range bl.Keys {
				c := ledger.Command{Op: ledger.OpExpire, Key: k.OrderKey, Attempt: k.Attempt}
				if k.Grants() {
					c = ledger.Command{Op: ledger.OpBreakage, Budget: bl.Bucket.Budget}
				}
				_ = b.Do(c) // rejected if another index row or the charge already expired the grant
			}
		}
		if err := b.DropDue(context.Background(), blocks); err != nil {
			b.Fatal(storetest.Causes(err))
		}
	}
}

// The audit detects corruption injected into a wallet's grants and into the records of which grants paid. The saved store
// has format 4. Its grant short has expired, and the charge j has taken all 50 of gpu and 20 of the 50 of plan.
func TestAuditFindsPlantedGrants(t *testing.T) {
	t.Parallel()
	id := ledger.BucketID{Budget: budgetID("acme")}
	plan := func(edit func(gpu, plan *lots.Lot)) func(b *bench) {
		return func(b *bench) {
			b.editBucket(id, func(k *ledger.Bucket) {
				named := func(grant string) *lots.Lot {
					return &k.Lots.Lots[slices.IndexFunc(k.Lots.Lots, func(l lots.Lot) bool { return l.Grant == grant })]
				}
				edit(named("gpu"), named("plan"))
			})
		}
	}
	paid := func(edit func(g []ledger.Grant)) func(b *bench) {
		return func(b *bench) {
			r, err := b.Charge(context.Background(), "t1", "j")
			if err != nil {
				b.Fatal(storetest.Causes(err))
			}
			edit(r.Attempts[0].Receipts[0].Grants)
			b.Set(b.Keys.Reservation(r.Key), encodeReservation(r))
		}
	}
	for name, plant := range map[string]func(b *bench){
		"money from one grant to another": plan(func(gpu, plan *lots.Lot) { gpu.Amount++; gpu.Unspent++; plan.Amount--; plan.Unspent-- }),
		"a grant that lasts longer":       plan(func(_, plan *lots.Lot) { plan.Expires = plan.Expires.Add(time.Hour) }),
		"a grant that never expires":      plan(func(_, plan *lots.Lot) { plan.Expires = time.Time{} }),
		"a grant that is spent later":     plan(func(_, plan *lots.Lot) { plan.Priority++ }),
		"a grant for other jobs":          plan(func(_, plan *lots.Lot) { plan.Kinds = []string{"gpu"} }),
		"a grant that is gone":            plan(func(_, plan *lots.Lot) { plan.Plain = true }),
		"a job paid by another grant":     paid(func(g []ledger.Grant) { g[0].Seq = g[1].Seq }),
		"a job that its grant paid less":  paid(func(g []ledger.Grant) { g[0].Amount-- }),
		"an expiry that nobody finds":     func(b *bench) { b.Tamper(func(tx kv.Tx) { tx.ClearRange(b.Keys.Table(schema.TableExpiry).All()) }) },
		"a breakage of another grant": func(b *bench) {
			b.rewrite(id, func(es []ledger.Entry) []ledger.Entry {
				for i := range es {
					if es[i].Type == ledger.EntryBreakage {
						es[i].RefersTo++
					}
				}
				return es
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := &bench{Store: openSaved(t, "three-grants")}
			if got := b.grants(); got != "gpu 0 plan 30 " {
				t.Fatalf("the wallet has %s", got)
			}
			b.Audit()
			plant(b)
			rep, err := auditBothWays(t, b.Auditor())
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			if checkOf(rep, "wallet_grants").Problems == 0 {
				t.Errorf("nothing found; the report: %s", storetest.Failures(rep))
			}
		})
	}
}

// A rebuilt expiry index includes all expired grants.
func TestRebuiltExpiryHasGrants(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(grant("plan", 50, 0, time.Hour), grant("bonus", 7, 0, 2*time.Hour))
	held := job(ledger.OpHold, "j", 3)
	held.TTL = 3 * time.Hour
	b.Must(held)
	if err := b.Auditor().RebuildExpiry(context.Background(), nil); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.Audit()
	b.Clock.Advance(time.Hour)
	b.expireGrants()
	if got := b.grants(); got != "bonus 7 " {
		t.Errorf("the wallet has %s", got)
	}
	b.Must(job(ledger.OpRelease, "j", 0)) // releases into an expired grant that has no index row
	b.Audit()
	b.expireGrants()
	if got := b.Totals(budgetID("acme")); got != (ledger.Balances{Funded: 107, Available: 107}) {
		t.Errorf("%+v", got)
	}
	b.Audit()
}

// Grants add no reads or writes to a charge.
func TestCostOfGrants(t *testing.T) {
	t.Parallel()
	b, engine := newCounted(t)
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "f", 100))
	at := ledger.BucketID{Budget: budgetID("acme")}
	cost := func(name string) [2]int64 {
		engine.reset()
		b.Batch(at, job(ledger.OpCharge, name, 1))
		return [2]int64{engine.reads.Load(), engine.writes.Load()}
	}
	if got := cost("plain"); got != [2]int64{5, 5} {
		t.Errorf("a charge costs %v reads and writes", got)
	}
	b.Must(grant("g", 10, 0, time.Hour))
	if got := cost("by a grant"); got != [2]int64{5, 5} {
		t.Errorf("a charge by a grant costs %v reads and writes", got)
	}
	b.Audit()
}

// A duplicate wallet command reports the same grants as the original.
func TestRepeatsTellOfGrants(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(wallet("acme", ledger.Policy{}))
	for _, c := range []ledger.Command{grant("gift", 10, 1, time.Hour, "gpu"), onBudget(ledger.OpFund, "acme", "own", 5), onBudget(ledger.OpDefund, "acme", "out", 12)} {
		first := b.Must(c)
		b.Must(grant("after "+c.ID, 1, 0, 0, "cpu"), onBudget(ledger.OpDefund, "acme", "less "+c.ID, 1))
		if again := b.Must(c); !again.Replayed || fmt.Sprint(again.Grants) != fmt.Sprint(first.Grants) || len(again.Grants) == 0 {
			t.Errorf("%s: %+v, then %+v", c.ID, first.Grants, again.Grants)
		}
	}
	b.Audit()
}

// A statement shows which grants paid and how much expired.
func TestStatementOfGrants(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(grant("gift", 10, 0, time.Hour), job(ledger.OpCharge, "a", 15), job(ledger.OpCharge, "b", 5), job(ledger.OpRefund, "a", 0))
	b.Clock.Advance(time.Hour)
	b.expireGrants()
	v, _, err := b.Statement(context.Background(), budgetID("acme"), time.Time{}, time.Time{}, db.Page{})
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	got := ""
	for _, r := range v.Rows {
		got += fmt.Sprintf("%s %d", r.Type, r.Delta.Available)
		for _, g := range v.Grants[r.Seq] {
			got += fmt.Sprintf(" (%s %d)", g.Key, -g.Amount)
		}
		got += "; "
	}
	if want := "FUND 100; FUND 10; CHARGE -15 (gift -10); CHARGE -5; REFUND 15 (gift 10); BREAKAGE -10; "; got != want {
		t.Errorf("the statement is\n%s, want\n%s", got, want)
	}
}

// Each late refund to a grant gets its own expiry. The parts expire separately, and the audit accounts for all of
// them even before the scanner runs.
func TestLateRefundsOfOneGrant(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(wallet("acme", ledger.Policy{RefundGrace: 3 * time.Hour}), grant("g", 10, 0, time.Hour),
		job(ledger.OpCharge, "a", 3), job(ledger.OpCharge, "b", 3))
	for _, name := range []string{"a", "b"} {
		b.Clock.Advance(4 * time.Hour)
		b.Must(job(ledger.OpRefund, name, 0))
	}
	if got := b.grants(); got != "g 3 " { // the unexpired part
		t.Errorf("the wallet has %s", got)
	}
	b.Audit()
}

// The audit passes after random grants, charges, clock advances and scanner runs.
func TestAuditOfRandomGrants(t *testing.T) {
	long.Test(t)
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		b := newBench(t)
		b.Must(wallet("acme", ledger.Policy{
			LateCommit: ledger.LateReclaim, Overdraft: 5, DebtCap: 50, OverCommit: ledger.OverCommit{Percent: 100},
			RefundGrace: time.Duration(rapid.IntRange(0, 1).Draw(rt, "grace")) * 3 * time.Hour,
		}))
		ops := []ledger.Op{ledger.OpCharge, ledger.OpCharge, ledger.OpHold, ledger.OpRefund, ledger.OpRefund, ledger.OpReclaimCharge, ledger.OpSettle, ledger.OpRelease}
		for step := range 50 {
			kinds := rapid.SampledFrom([][]string{nil, {"gpu"}}).Draw(rt, "kinds")
			amount := rapid.Int64Range(1, 20).Draw(rt, "amount")
			var c ledger.Command
			switch rapid.IntRange(0, 9).Draw(rt, "what") {
			case 0, 1, 2:
				life := time.Duration(rapid.IntRange(0, 4).Draw(rt, "life")) * time.Hour
				c = grant(fmt.Sprint("g", step), amount, rapid.Uint16Range(0, 2).Draw(rt, "priority"), life, kinds...)
			case 3:
				b.Clock.Advance(time.Hour)
				continue
			case 4:
				b.expireGrants()
				continue
			case 5:
				c = onBudget(ledger.OpDefund, "acme", fmt.Sprint("d", step), amount/3+1)
			default:
				c = job(rapid.SampledFrom(ops).Draw(rt, "op"), fmt.Sprint("j", rapid.IntRange(0, 9).Draw(rt, "job")), amount)
				switch {
				case c.Op.Opens():
					c = ofKind(c, kinds...)
				case c.Op != ledger.OpSettle:
					c.Amount = 0
				}
			}
			if code := codeOf(rt, b.Do(c).Err); code == ledger.Corrupt || code == ledger.Internal {
				rt.Fatalf("%s: %s", c.Op, code)
			}
		}
		b.Audit()
	})
}
