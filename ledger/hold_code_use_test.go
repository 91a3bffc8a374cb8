package ledger

import (
	"bytes"
	"testing"
	"time"
)

// The store need not keep the request of an ordinary reserve with a code.
func TestImpliedRequestHasTheCode(t *testing.T) {
	now, budget := time.UnixMilli(1e12), BudgetID{Tenant: "t", Key: "b"}
	c := Command{
		Op: OpReserve, Budget: budget, Amount: 5, Currency: "EUR", TTL: time.Minute,
		CodeID: "cd_1", Attributes: []Attribute{{Name: CustomerAttribute, Value: "c-1"}},
	}
	a := &Attempt{
		Created: now, Leg: Leg{Bucket: BucketID{Budget: budget}, Amount: 5, Currency: "EUR"},
		Attributes: c.Attributes, Uses: []Use{{Limit: "once"}, CodeUse(c.CodeID, false)},
	}
	r := Receipt{Op: OpReserve, Outcome: Outcome{Expires: now.Add(time.Minute)}}
	if got, want := r.ImpliedRequest(a), c.Canonical(); !bytes.Equal(got, want) {
		t.Errorf("implied request is %q, want %q", got, want)
	}
}
