package store

import (
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// namesake is what tells whether the wallet that a balance names is a gift card or store credit.
type namesake struct {
	codes []coupon.Code
	// imported is set if the wallet has had a record without a grant name, as Coffer's export has for every wallet.
	imported bool
	// funded is when such a record first gave it a balance, or zero.
	funded time.Time
}

// mayHaveNamesake reports whether w, whose latest version is given, might confuse customer 1001 with card 1001.
func (w *balanceImport) mayHaveNamesake(version int) bool {
	if w.code != nil {
		isNewCode := w.code.old == nil
		return isNewCode && version > 0
	}

	isUnambiguous := w.Grant != "" || strings.HasPrefix(w.Wallet.Key, cardPrefix)
	followsItself := version > 0 && isUnambiguous
	return !w.OfCard && !followsItself
}

func (m *importer) readNamesake(r kv.Reader, wallet ledger.BudgetID) (*namesake, error) {
	keys := m.s.keys
	opening := r.Get(keys.Opening(wallet, ""))
	firstGrant := r.Get(keys.Receipt(wallet.Tenant, ledger.OpeningKey(wallet, "", "1")))

	entries, _, err := r.Range(keys.CodesOf(wallet, coupon.GiftCard).All(), kv.RangeOptions{Limit: cardsPerTarget}).Wait()
	if err != nil {
		return nil, err
	}

	n := &namesake{}
	if _, n.imported, err = opening.Wait(); err != nil {
		return nil, err
	}

	raw, wasFunded, err := firstGrant.Wait()
	if err != nil {
		return nil, err
	}
	if wasFunded {
		receipt, err := schema.DecodeBudgetReceipt(wallet.Tenant, raw)
		if err != nil {
			return nil, schema.Corrupt("budget receipt", err)
		}
		n.funded = receipt.At
	}

	n.codes, err = schema.Codes.ResolveAll(keys, r, entries)
	return n, err
}

// isCard reports whether the wallet is a gift card that takes no balance without its code.
//
// Coffer's own export lists the cards without their codes, which follow in another file. A card that has moved in so also
// takes the rows of the next export, such as a top-up. That does not hold if a code came along with the wallet or its balance.
func (n *namesake) isCard(wallet *ledger.Budget) bool {
	cameAlong := func(c coupon.Code) bool { return !c.Created.After(wallet.Created) || c.Created.Equal(n.funded) }

	movedIn := n.imported && !slices.ContainsFunc(n.codes, cameAlong)
	return len(n.codes) > 0 && !movedIn
}
