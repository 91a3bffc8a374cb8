package channels

import (
	"context"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// A signed query reaches the endpoint and its response is returned. After five consecutive failures the channel backs
// off exponentially.
func TestAsk(t *testing.T) {
	key, err := receiver.ParseKey("1", "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz")
	if err != nil {
		t.Fatal(err)
	}
	fail, long := false, false
	endpoint, err := receiver.NewStatusHandler(func(_ context.Context, q payment.Question) (payment.Answer, error) {
		if fail {
			return payment.Answer{}, errors.New("in maintenance")
		}
		if long {
			return payment.Answer{Result: "succeeded", Reference: strings.Repeat("x", 200)}, nil
		}
		return payment.Answer{Result: "succeeded", Reference: "ch-" + q.Payment, Amount: q.Amount}, nil
	}, key)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(endpoint)
	defer srv.Close()
	now := time.Now()
	a := New(outbound.Deps{Private: true, Now: func() time.Time { return now }})
	defer a.caller.Close()
	c := payment.Channel{Tenant: "t", Name: "acme", URL: srv.URL, KeyID: "1", Secret: "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz", Rate: 2}
	q := payment.Question{Payment: "p", Amount: 9990, Currency: "BRL"}
	if r := a.Ask(t.Context(), &c, &q); r.Result != payment.ResultSucceeded || r.Ref != "ch-p" || r.Amount != 9990 {
		t.Errorf("%+v", r)
	}
	if d := [3]time.Duration{a.Wait(&c), a.Wait(&c), a.Wait(&c)}; d != [3]time.Duration{0, 0, time.Second} {
		t.Errorf("at two questions a second the waits are %v", d)
	}
	fail = true
	for range failureThreshold {
		if r := a.Ask(t.Context(), &c, &q); r.Result != payment.ResultNothing || !strings.Contains(r.Text, "status 503") {
			t.Errorf("%+v", r)
		}
	}
	if d := a.Wait(&c); d != minBackoff {
		t.Errorf("left alone for %s", d)
	}
	a.Ask(t.Context(), &c, &q)
	if d := a.Wait(&c); d != 2*minBackoff {
		t.Errorf("left alone for %s", d)
	}
	fail = false
	a.Ask(t.Context(), &c, &q)
	now = now.Add(time.Second)
	if d := a.Wait(&c); d != 0 {
		t.Errorf("left alone for %s once it answers", d)
	}
	long = true
	if r := a.Ask(t.Context(), &c, &q); r.Result != payment.ResultNothing || !strings.Contains(r.Text, "channel_reference") {
		t.Errorf("an answer that no payment takes is reported as %+v", r)
	}
	other := c
	other.Secret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI0"
	if r := a.Ask(t.Context(), &other, &q); !strings.Contains(r.Text, "status 401") {
		t.Errorf("%+v", r)
	}
}
