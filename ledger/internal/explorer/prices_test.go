package explorer

import (
	"cmp"
	"fmt"
	"math/big"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// compareBooks compares the wallets' books with the model's exact figures. Each lot with a price may be a minor unit off.
func (p *product) compareBooks(s *model.State) error {
	if !p.hasBooks {
		return nil
	}

	var got lots.Flows
	for _, id := range wallets {
		v, err := p.Budget(p.t.Context(), id)
		if err != nil {
			return err
		}
		for i, amount := range v.Buckets[0].Books().Totals {
			got[i] += amount
		}
	}

	want := s.Money()
	compare := func(name string, got int64, want *big.Rat, rounding int) error {
		off := new(big.Rat).Sub(big.NewRat(got, 1), want)
		if off.Abs(off).Cmp(big.NewRat(int64(rounding), 1)) > 0 {
			return fmt.Errorf("%s is %d, want %s", name, got, want.FloatString(2))
		}
		return nil
	}

	// The model renews each day. A store that catches up sells a missed period after its end, so no close has deferred it.
	if p.scansDaily {
		ended, err := p.endedAt(timeOf(s.Today))
		if err := cmp.Or(err, compare("ended", ended, &want.Ended, want.PricedLots)); err != nil {
			return err
		}
	}

	err := cmp.Or(
		compare("sold", got[lots.Sold], &want.Sold, 0),
		compare("transferred", got[lots.Transferred], new(big.Rat), 0),
		compare("deferred", got.Net(), &want.Deferred, want.PricedLots),
		compare("spent", got[lots.Revenue]+got[lots.Redeemed], &want.Spent, want.PricedLots),
		compare("breakage", got[lots.Breakage], &want.Breakage, want.PricedLots),
		compare("taken back", got[lots.TakenBack], &want.TakenBack, want.PricedLots),
	)
	if err != nil || !want.Split {
		return err
	}
	return cmp.Or(
		compare("redeemed", got[lots.Redeemed], &want.Redeemed, want.PricedLots),
		compare("discount", got[lots.Discount], &want.Discount, want.PricedLots),
	)
}

// endedAt returns the breakage that the blocks date at a midnight, or in the moments after it.
func (p *product) endedAt(midnight time.Time) (money int64, _ error) {
	for _, id := range wallets {
		for _, row := range p.Rows(p.Keys.BlocksAfter(ledger.BucketID{Budget: id}, 0)) {
			b, err := p.Keys.ReadBlock(row.Key, row.Value)
			if err != nil {
				return 0, err
			}

			for _, e := range b.Ended {
				if e.At.Equal(midnight) || e.At.Equal(midnight.Add(lots.EndPrecision)) {
					money += e.Money
				}
			}
		}
	}
	return money, nil
}
