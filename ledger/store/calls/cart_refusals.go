package calls

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// CartRefusal identifies the calls of PriceCart or HoldCart in which one order was refused one benefit for one reason.
//
// Its row is that of a rejected HoldOrder, so nodes of every release can show, expire and erase it. The attempt 0, which no
// command has, marks it. The ID holds the rest of the identity, and the detail a whole sentence.
type CartRefusal struct {
	// Order has no benefit if a code was refused, because the benefit's key would name the code's campaign.
	Order  ledger.OrderKey
	Reason ledger.Code
	// Cause is the exact reason of a CODE_REFUSED. CodeID is empty unless the code exists.
	Cause  ledger.CodeReason
	CodeID string
	// Variant tells apart refusals that agree in all else.
	Variant uint32
}

// Key returns the key of the refusal's row.
func (r *CartRefusal) Key() schema.CallKey {
	id := fmt.Sprintf("%s/%x/%s", r.Cause, r.Variant, r.CodeID)
	return schema.CallKey{OrderKey: r.Order, Op: ledger.OpHoldOrder, ID: id, Reason: r.Reason}
}

// CartRefusalOf is the inverse of [CartRefusal.Key], but for the variant. It returns false for the key of other calls.
func CartRefusalOf(k *schema.CallKey) (CartRefusal, bool) {
	if !isCartRefusal(k) {
		return CartRefusal{}, false
	}

	cause, rest, _ := strings.Cut(k.ID, "/")
	_, codeID, _ := strings.Cut(rest, "/")
	return CartRefusal{Order: k.OrderKey, Reason: k.Reason, Cause: ledger.CodeReason(cause), CodeID: codeID}, true
}

func isCartRefusal(k *schema.CallKey) bool { return k.Op == ledger.OpHoldOrder && k.Attempt == 0 }
