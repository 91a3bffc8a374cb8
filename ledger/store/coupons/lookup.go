package coupons

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Lookup returns, for each text, the code that now has it, or nil.
func (s *Store) Lookup(ctx context.Context, tenant string, texts ...string) ([]*coupon.Code, error) {
	return db.ReadEach(ctx, s.db, texts, db.MaxPageSize, func(r kv.Reader, text string) (*coupon.Code, error) {
		canonical, _ := coupon.Canonical("", text)
		secret, err := s.SecretIn(r)
		if secret == nil || canonical == "" {
			return nil, err
		}
		return schema.LatestCode(s.keys, r, tenant, secret.ID(tenant, canonical))
	})
}

// LatestID returns the ID of the code that now has a text, or "". It rejects a text that no code can have.
func (s *Store) LatestID(ctx context.Context, tenant, text string) (string, error) {
	if _, rej := coupon.Canonical("code", text); rej != nil {
		return "", rej
	}
	found, err := s.Lookup(ctx, tenant, text)
	if err != nil || found[0] == nil {
		return "", err
	}
	return found[0].ID, nil
}

// Masker returns a replacer that masks the unique codes and gift cards that occur in texts. Its results reveal which
// codes exist, so show them only to callers who may look codes up.
func (s *Store) Masker(ctx context.Context, tenant string, texts ...string) (*strings.Replacer, error) {
	var parts, pairs []string
	for _, text := range texts {
		parts = append(parts, coupon.Candidates(text)...)
	}
	slices.Sort(parts)
	parts = slices.Compact(parts)
	slices.Reverse(parts) // a code must be replaced before a shorter one that it starts with
	found, err := s.Lookup(ctx, tenant, parts...)
	for i, c := range found {
		if c != nil && c.Kind != coupon.Shared {
			pairs = append(pairs, parts[i], c.Masked())
		}
	}
	return strings.NewReplacer(pairs...), err
}

// FindCards returns one page of the gift cards whose masked codes show suffix, which may start with a mask.
func (s *Store) FindCards(ctx context.Context, tenant, suffix string, p db.Page) ([]View, string, error) {
	suffix, rej := coupon.Canonical("suffix", strings.TrimLeft(suffix, "….*• -"))
	if rej != nil {
		return nil, "", rej
	}
	return s.page(ctx, schema.CardsBySuffix.Prefix(s.keys, tenant, suffix), func(*View) bool { return true }, p)
}

// Cards returns one page of the codes of all gift cards, sorted by their last characters.
func (s *Store) Cards(ctx context.Context, tenant string, p db.Page) ([]View, string, error) {
	return s.page(ctx, schema.CardsBySuffix.Prefix(s.keys, tenant), func(*View) bool { return true }, p)
}

// CustomerUsage returns what the customer in attributes has used of a code, or nil if the code does not count that.
func (s *Store) CustomerUsage(ctx context.Context, c *coupon.Code, attributes []ledger.Attribute) (u *limits.Usage, err error) {
	if use := c.Counters(attributes)[0]; use.Of != 0 {
		err = s.db.Read(ctx, func(r kv.Reader) error {
			u, err = s.limits.UsageIn(r, new(c.CustomerLimit()), &use, attributes)
			return err
		})
	}
	return u, err
}

// topCodes is the length of Redemptions.Top.
const topCodes = 8

// Redemptions sums the uses of a budget's codes.
type Redemptions struct {
	Total int64
	// Top lists the most used shared codes.
	Top []View
	// Incomplete is set until the order index has counted the codes that predate it.
	Incomplete bool
}

// Redemptions reads each of a budget's shared codes, and takes the uses of the others from the order index.
func (s *Store) Redemptions(ctx context.Context, b ledger.BudgetID) (sum Redemptions, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		budgetRead, backfillRead := r.Get(s.keys.Budget(b)), r.Get(s.keys.CodeBackfill())
		if sum.Total, err = count(r, s.keys.Redemptions(b)); err != nil {
			return err
		}
		if _, err := awaitBudget(budgetRead, b); err != nil {
			return err
		}
		cursor, started, err := backfillRead.Wait()
		sum.Incomplete = !started || len(cursor) > 0
		return err
	})
	for p, more := (db.Page{Size: db.MaxPageSize}), true; more && err == nil; more = p.Token != "" {
		var shared []View
		shared, p.Token, err = s.page(ctx, s.keys.CodesOf(b, coupon.Shared), func(*View) bool { return true }, p)
		for i := range shared {
			sum.Total += shared[i].Used
		}
		sum.Top = append(sum.Top, shared...)
		slices.SortFunc(sum.Top, func(x, y View) int { return cmp.Or(cmp.Compare(y.Used, x.Used), cmp.Compare(x.Text, y.Text)) })
		sum.Top = sum.Top[:min(len(sum.Top), topCodes)]
	}
	return sum, err
}

// Redeemed returns how many codes of each batch have a use, according to the order index.
func (s *Store) Redeemed(ctx context.Context, batches []coupon.Batch) ([]int64, error) {
	return db.ReadEach(ctx, s.db, batches, db.MaxPageSize, func(r kv.Reader, b coupon.Batch) (int64, error) {
		return count(r, s.keys.RedeemedCodes(b.Budget, b.ID))
	})
}

// CardsOfSale returns the codes of the gift card whose sale or top-up has the given idempotency key.
func (s *Store) CardsOfSale(ctx context.Context, tenant, key string, p db.Page) ([]View, string, error) {
	sale := ledger.Command{ID: key}
	if r := sale.AcceptCallerKey(); r != nil {
		return nil, "", r
	}

	var receipt *ledger.BudgetReceipt
	err := s.db.Read(ctx, func(r kv.Reader) error {
		raw, exists, err := r.Get(s.keys.Receipt(tenant, sale.ID)).Wait()
		if err != nil || !exists {
			return err
		}
		receipt, err = schema.DecodeBudgetReceipt(tenant, raw)
		return schema.CorruptIf("budget receipt", err)
	})
	if err != nil || receipt == nil || receipt.Op != ledger.OpFund {
		return nil, "", err
	}
	return s.page(ctx, s.keys.CodesOf(receipt.Budget, coupon.GiftCard), func(*View) bool { return true }, p)
}
