package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// noteDemand remembers a rejection that another region could remedy with funds or uses. budget and r may be nil.
//
// Its row is written without being read, so it costs no round trip and conflicts with nothing.
func (b *batch) noteDemand(c *ledger.Command, budget *ledger.Budget, r *ledger.Rejection) error {
	newlyRejected := r != nil && !r.Replayed
	sharedByRegions := budget != nil && budget.Policy.Region != ""
	if !newlyRejected || !sharedByRegions {
		return nil
	}

	shortages, err := b.shortages(c, r)
	if err != nil {
		return err
	}

	for _, s := range shortages {
		b.demand = append(b.demand, kv.KeyValue{
			Key:   b.s.keys.RefusedAmounts(budget.ID).Str(s.Name).Uint(region.RefusalSlot(c)),
			Value: schema.EncodeRefusedAmount(&region.Refusal{Amount: s.Amount, UpTo: c.UpTo, At: b.now}),
		})
	}
	return nil
}

// shortages returns what the rejected command c has lacked, of the things that regions can send each other.
func (b *batch) shortages(c *ledger.Command, r *ledger.Rejection) ([]region.Shortage, error) {
	codeUsedUp := r.Code == ledger.CodeRefused && r.CodeReason == ledger.CodeUsedUp
	if !codeUsedUp {
		return region.Shortages(c, r), nil
	}

	code, err := b.codes.Latest(redeem.Key{Tenant: c.Key.Tenant, ID: c.CodeID}) // the decision has loaded it
	if err != nil || code == nil || code.Kind != coupon.Shared {
		return nil, err
	}
	return []region.Shortage{{Name: region.CodeName(code), Amount: 1}}, nil
}

func writeDemand(tx kv.Tx, rows []kv.KeyValue) {
	for _, row := range rows {
		tx.Set(row.Key, row.Value)
	}
}
