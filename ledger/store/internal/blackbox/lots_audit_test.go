package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestAuditFindsPlantedLots(t *testing.T) {
	long.Test(t)
	t.Parallel()
	acme := budgetID("acme")
	inWallet := func(edit func(w *lots.Wallet, last *lots.Lot)) func(*bench) {
		return func(b *bench) {
			b.editBucket(ledger.BucketID{Budget: acme}, func(k *ledger.Bucket) { edit(k.Lots, &k.Lots.Lots[len(k.Lots.Lots)-1]) })
		}
	}
	inCharge := func(edit func(a *lots.Allocation)) func(*bench) {
		return func(b *bench) {
			r, err := b.Charge(t.Context(), "t1", "j")
			if err != nil {
				b.Fatal(storetest.Causes(err))
			}
			edit(&r.Attempts[0].Charge.Allocations[0])
			b.Set(b.Keys.Reservation(r.Key), encodeReservation(r))
		}
	}

	for name, plant := range map[string]func(*bench){
		"credits from nowhere":    inWallet(func(_ *lots.Wallet, l *lots.Lot) { l.Amount++; l.Unspent++ }),
		"a unit in two places":    inWallet(func(_ *lots.Wallet, l *lots.Lot) { l.Removed++ }),
		"an allocation of nobody": inWallet(func(_ *lots.Wallet, l *lots.Lot) { l.Amount++; l.Allocated++ }),
		"a later expiry":          inWallet(func(_ *lots.Wallet, l *lots.Lot) { l.Expires = l.Expires.Add(time.Minute) }),
		"a price from nowhere":    inWallet(func(_ *lots.Wallet, l *lots.Lot) { l.Price = &lots.Price{Booked: lots.Parts{1}} }),
		"another origin":          inWallet(func(_ *lots.Wallet, l *lots.Lot) { l.Free = true }),
		"credits in another lot": inWallet(func(w *lots.Wallet, l *lots.Lot) {
			other := &w.Lots[len(w.Lots)-2]
			l.Amount, l.Unspent, other.Amount, other.Unspent = 11, 11, 9, 9
		}),
		"a debt repaid by another lot": inWallet(func(w *lots.Wallet, l *lots.Lot) { w.Debts[0][0].Paid[0].Source = l.ID }),
		"a charge paid by another lot": inCharge(func(a *lots.Allocation) { a.Source.Number++ }),
		"a charge paid in part":        inCharge(func(a *lots.Allocation) { a.Amount-- }),
		"a lost queued lot":            func(b *bench) { b.Drop(b.Rows(b.Keys.QueuedLots(acme).All())[0].Key) },
		"a lost page of debts":         func(b *bench) { b.Drop(b.Keys.DebtPage("t1", lots.PageID{Wallet: "acme", Level: 1})) },
		"an expiry that nobody finds":  func(b *bench) { b.Tamper(func(tx kv.Tx) { tx.ClearRange(b.Keys.Table(schema.TableExpiry).All()) }) },
	} {
		t.Run(name, func(t *testing.T) {
			b := walletBench{newBench(t)}
			b.Must(wallet("acme", ledger.Policy{Overdraft: 100}))
			b.each(50, func(i int) ledger.Command { return job(ledger.OpCharge, fmt.Sprint("overdraft-", i), 1) })
			b.each(80, reward)
			b.Must(job(ledger.OpCharge, "j", 15))
			b.Audit()

			plant(b.bench)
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
