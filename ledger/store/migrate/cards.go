package migrate

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// EndHolds releases the holds of a revoked gift card, in transactions of its own.
type EndHolds func(ctx context.Context, wallet ledger.BudgetID) error

// markRevokedCards marks the gift cards whose codes were all revoked, or their holders erased, before format 11.
func (m *Migration) markRevokedCards(tx kv.Tx, rows []kv.KeyValue) error {
	mayBeUnmarked := func(b *ledger.Budget) bool { return !b.Codeless && !b.Revoked }

	// A card that is not found here gets its mark from the command that revokes it.
	wallets := m.selectWallets(rows, mayBeUnmarked)
	hasWithdrawnCode, err := db.Gather(tx.Snapshot(), wallets, func(r kv.Reader, id ledger.BudgetID) (bool, error) {
		codes, err := coupons.CodesOfCard(m.keys, r, id)
		if schema.IsCorrupt(err) { // for the audit to report
			return false, nil
		}
		return slices.ContainsFunc(codes, isWithdrawn), err
	})
	if err != nil {
		return err
	}

	var cards []ledger.BudgetID
	for i, id := range wallets {
		if hasWithdrawnCode[i] {
			cards = append(cards, id)
		}
	}
	return coupons.MarkRevokedCards(tx, m.db, cards...)
}

func isWithdrawn(c coupon.Code) bool { return c.IsWithdrawn() }

// selectWallets returns the readable wallets of a page of budgets that satisfy match.
func (m *Migration) selectWallets(rows []kv.KeyValue, match func(*ledger.Budget) bool) (wallets []ledger.BudgetID) {
	for _, row := range rows {
		key := m.keys.Read(row.Key, schema.TableBudget)
		id := key.Budget()

		b, err := schema.DecodeBudget(id, row.Value)
		if err == nil && key.End() == nil && b.Kind == ledger.KindWallet && match(b) {
			wallets = append(wallets, id)
		}
	}
	return wallets
}

// holdEnder ends the holds that calls without a code have taken from the cards that markRevokedCards has marked.
type holdEnder struct {
	*Migration
	// ended lists the cards of the current page whose holds have ended.
	ended []ledger.BudgetID
}

func (m *Migration) newHoldEnder() *holdEnder { return &holdEnder{Migration: m} }

func (e *holdEnder) endHolds(tx kv.Tx, rows []kv.KeyValue) error {
	isLeft := func(b *ledger.Budget) bool { return b.Revoked && !slices.Contains(e.ended, b.ID) }

	cards := e.selectWallets(rows, isLeft)
	isHeld, err := db.Gather(tx.Snapshot(), cards, func(r kv.Reader, id ledger.BudgetID) (bool, error) {
		bucketID := ledger.BucketID{Budget: id}
		raw, _, err := r.Get(e.keys.Bucket(bucketID)).Wait()
		bucket, unreadable := schema.DecodeBucket(bucketID, raw)
		return unreadable == nil && bucket.Reserved > 0, err
	})
	if err != nil {
		return err
	}

	first := slices.Index(isHeld, true)
	if first < 0 {
		e.ended = nil
		return nil
	}
	return preparation(func(ctx context.Context) error {
		e.ended = append(e.ended, cards[first])
		return e.endRevokedHolds(ctx, cards[first])
	})
}
