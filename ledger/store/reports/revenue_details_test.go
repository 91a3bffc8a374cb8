package reports

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/report"
)

func TestScanCreditSales(t *testing.T) {
	fund := func(key string) ledger.Entry { return ledger.Entry{Type: ledger.EntryFund, Cause: key} }
	void := func(key, reference string) ledger.Entry {
		return ledger.Entry{Type: ledger.EntryVoid, Cause: key, Correlation: reference}
	}
	charge := ledger.Entry{Type: ledger.EntryCharge, Cause: "call"}

	// Only the last block of a transaction has totals and flows.
	part := func(entries ...ledger.Entry) ledger.Block {
		return ledger.Block{Entries: entries, Wallet: ledger.WalletTotals{PriceCurrency: "USD"}}
	}
	last := func(sold int64, entries ...ledger.Entry) ledger.Block {
		b := part(entries...)
		b.Wallet.Known, b.Flows[lots.Sold] = true, sold
		return b
	}

	type blocks = []ledger.Block
	for _, c := range []struct {
		name   string
		blocks blocks
		want   string
	}{
		{"two transactions", blocks{last(5, fund("a")), last(7, fund("b"))}, "[[a] sell 5 by entry 1 [b] sell 7 by entry 2]"},
		{"three blocks of one", blocks{part(fund("a")), part(fund("b")), last(9, fund("c"))}, "[[a b c] sell 9 by entry 3]"},
		{"a key in two blocks", blocks{part(fund("a")), last(9, fund("a"))}, "[[a] sell 9 by entry 2]"},
		{"a reference", blocks{last(9, void("a", "re-1"), void("a", "re-1"), void("b", "$free"))}, "[[a re-1 b] sell 9 by entry 3]"},
		{"a last block without a key", blocks{part(fund("a")), last(9, charge, charge)}, "[[a] sell 9 by entry 3]"},
		{"after a transaction that sells nothing", blocks{part(fund("a")), last(0, fund("b")), last(9, fund("c"))}, "[[c] sell 9 by entry 3]"},
		{"after a block without books", blocks{{Entries: []ledger.Entry{fund("a")}}, last(9, fund("b"))}, "[[b] sell 9 by entry 2]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var rows []string
			err := scanCreditSales(&ledger.Budget{}, report.Wallet, numbered(c.blocks), func(s *CreditSale) error {
				rows = append(rows, fmt.Sprintf("%v sell %d by entry %d", s.Keys, s.Sold, s.Seq))
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}

			if got := fmt.Sprint(rows); got != c.want {
				t.Errorf("the rows are %s, want %s", got, c.want)
			}
		})
	}
}

// numbered returns a scanner of the blocks that numbers their entries from 1.
func numbered(blocks []ledger.Block) func(func(*ledger.Block) error) error {
	return func(visit func(*ledger.Block) error) (err error) {
		var seq uint64
		for i := 0; i < len(blocks) && err == nil; i++ {
			for j := range blocks[i].Entries {
				seq++
				blocks[i].Entries[j].Seq = seq
			}
			err = visit(&blocks[i])
		}
		return err
	}
}

func TestBalanceFromTheLastBlock(t *testing.T) {
	type totals = ledger.WalletTotals
	held := ledger.HeldCredits{Free: 2, Overdraft: 1}

	for _, c := range []struct {
		name, unit          string
		available, reserved int64
		stored, want        totals
	}{
		{"no totals", "USD", 50, 20, totals{}, totals{}},
		{"no totals and a debt", "USD", -5, 0, totals{}, totals{Debt: 5}},
		{"a hold is no debt yet", "USD", -5, 3, totals{}, totals{Debt: 2}},
		{"credits without a price", "CREDIT", 50, 0, totals{Known: true}, totals{Known: true}},
		{
			"bought money at face value", "USD", 50, 20,
			totals{Known: true, Debt: 8, Free: 4, Held: held},
			totals{Known: true, Debt: 8, Free: 4, Held: held, PriceCurrency: "USD", Deferred: 71},
		},
		{
			"money with a price", "USD", 50, 0,
			totals{Known: true, PriceCurrency: "EUR", Deferred: 40},
			totals{Known: true, PriceCurrency: "EUR", Deferred: 40},
		},
	} {
		b := Balance{Wallet: &ledger.Budget{Currency: c.unit}, Balances: ledger.Balances{Available: c.available, Reserved: c.reserved}}
		b.complete(c.stored, b.LastEntry)

		if b.WalletTotals != c.want {
			t.Errorf("%s: the totals are %+v, want %+v", c.name, b.WalletTotals, c.want)
		}
	}
}
