package blackbox

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func TestLimitsRoundTrip(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(t *rapid.T) {
		l := &ledger.Limit{
			Tenant: "t", Name: genID.Draw(t, "name"), Created: genTime(t, "created"), Version: rapid.Uint64().Draw(t, "version"), Currency: "BRL",
			By: []string{"code", "customer"}, Max: genMoney.Draw(t, "max"), Exceptions: []ledger.Exception{}, Per: ledger.PerDay, Zone: "Asia/Tokyo",
			Starts: genTime(t, "starts"), Ends: genTime(t, "ends"), Paused: rapid.Bool().Draw(t, "paused"),
		}
		for range rapid.IntRange(0, 3).Draw(t, "exceptions") {
			subject := []ledger.Attribute{{Name: "code", Value: genID.Draw(t, "code")}, {Name: "customer", Value: genID.Draw(t, "customer")}}
			l.Exceptions = append(l.Exceptions, ledger.Exception{Subject: subject, Max: genMoney.Draw(t, "other max")})
		}
		got, err := schema.DecodeLimit("t", l.Name, schema.EncodeLimit(l))
		same(t, l, got, err)
	})
}
