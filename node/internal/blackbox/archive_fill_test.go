package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
)

// sell pays orders that have a total, a discount and store credit.
func (m *mall) sell(from, to, wallets int) {
	key := func(i int) ledger.OrderKey { return ledger.OrderKey{Tenant: "t1", Order: fmt.Sprint("o-", i)} }
	m.each(from, to, func(i int) ledger.Command {
		cart := &ledger.OrderCommand{Revision: 1, Total: new(int64(100)), Lines: oneLine(100), Currency: "BRL", Benefits: []ledger.CartBenefit{
			{Key: "coupon", Budget: storetest.Budget("spring"), Amount: 10, Currency: "BRL"},
			{Key: "credit", Budget: storetest.Budget(walletNumber(i * 97 % wallets)), Wallet: true, Amount: 1, Currency: "BRL"},
		}}
		return ledger.Command{Op: ledger.OpHoldOrder, Key: key(i), TTL: time.Hour, Order: cart, Attributes: []ledger.Attribute{customerNumber(i)}}
	})
	m.each(from, to, func(i int) ledger.Command {
		cart := &ledger.OrderCommand{Revision: 1, Paid: true, Amount: new(int64(89))}
		return ledger.Command{Op: ledger.OpCommitOrder, Key: key(i), ID: fmt.Sprint("pay-", i), Order: cart}
	})
}

// sellInSteps returns the period in which it has sold.
func (m *mall) sellInSteps(steps int, step time.Duration, orders, wallets int) report.Period {
	began := m.Now()
	m.openWallets(0, wallets)
	for i := range steps {
		m.sell(i*orders, (i+1)*orders, wallets)
		m.age(began.Add(time.Duration(i+1) * step).Sub(m.Now()))
	}
	return report.Period{From: began, Cutoff: m.Now(), Zone: time.UTC}
}

// archiveInSteps runs a pass whenever another step of a period has become due.
func (m *mall) archiveInSteps(p report.Period, step time.Duration) {
	m.age(p.From.Add(scan.DefaultArchiveConfig().Retention).Sub(m.Now()))
	for range p.Cutoff.Sub(p.From) / step {
		m.archiveAfter(step)
	}
}

func TestArchiveFilesCoverADay(t *testing.T) {
	long.Test(t)
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	period := m.sellInSteps(24, 3*time.Hour, 2, 4)
	m.archiveInSteps(period, 3*time.Hour)

	hours := map[bool][]float64{}
	for f, err := range m.files.List(t.Context()) {
		m.check(err)
		hours[f.Shared != nil] = append(hours[f.Shared != nil], f.Until.Sub(period.From).Hours())
	}
	m.expect("the ends of the campaign's files", hours[false], []int{24, 48, 72})
	m.expect("the ends of the wallets' files", hours[true], []int{3, 15, 39, 63})
}
