package convert

import (
	"cmp"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// grantMessage encodes the grant of a redemption, which may be nil. Its sender and paying order are those of the reserve.
func grantMessage(c *ledger.Command) *cofferv1.GrantRequest {
	if c == nil {
		return nil
	}

	terms := cmp.Or(c.Terms, &ledger.Terms{})
	m := &cofferv1.GrantRequest{
		Wallet: c.Budget.String(), IdempotencyKey: cmp.Or(c.CallerKey, c.ID), AmountMinor: c.Amount, Currency: c.Currency,
		Priority: uint32(c.Priority), Kinds: c.Kinds, ExpiresIn: durationpb.New(c.TTL),
		StartTime: Timestamp(terms.Starts), ExpireTime: Timestamp(terms.Ends), Free: terms.Free, Notice: durationpb.New(terms.Notice),
	}
	if c.Price.Stated() {
		m.PriceMinor, m.PriceCurrency = new(c.Price.Amount), c.Price.Currency
	}
	return m
}

// readGrant adds the grant that grantMessage encoded to its reserve.
func readGrant(m *cofferv1.GrantRequest, reserve *ledger.Command) *ledger.Rejection {
	if m == nil {
		return nil
	}

	grant, r := GrantOf(reserve.Key.Tenant, m)
	grant.Terms = cmp.Or(grant.Terms, &ledger.Terms{})
	grant.Terms.PaidBy = reserve.Key.Order
	grant.By = reserve.By

	reserve.Grant = &grant
	return cmp.Or(r, grant.AcceptCallerKey())
}
