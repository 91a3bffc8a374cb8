package views

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// codeNames returns the masked text of each coupon code that the reservations redeem, by ID.
func (s *Views) codeNames(ctx context.Context, tenant string, reservations []ledger.Reservation) (map[string]string, error) {
	var ids []string
	for i := range reservations {
		for j := range reservations[i].Attempts {
			if id := reservations[i].Attempts[j].RedeemedCode(); id != "" && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	codes, err := db.ReadEach(ctx, s.db, ids, maxExplained, func(r kv.Reader, id string) (*coupon.Code, error) {
		return schema.Codes.Get(s.keys, r, s.keys.Code(tenant, id))
	})
	names := make(map[string]string, len(codes))
	for i, code := range codes {
		if names[ids[i]] = ids[i]; code != nil {
			names[ids[i]] = code.Masked()
		}
	}
	return names, err
}

// describeCode returns a suffix for a receipt's timeline text that describes the effect on the attempt's coupon code.
// code is the masked code, or "" if the attempt has none.
func describeCode(code string, rc *ledger.Receipt) string {
	switch state := rc.Outcome.State; {
	case code == "" || rc.Void:
		return ""
	case rc.CodeReason != "":
		return "; " + rc.CodeReason.Describe(code)
	case rc.Op.Opens():
		return "; with code " + code
	case rc.ID == ownid.Revocation:
		return fmt.Sprintf("; code %s was revoked", code)
	case rc.Outcome.Seq > 0 && !state.HoldsMoney():
		return fmt.Sprintf("; the use of code %s is restored", code)
	}
	return ""
}
