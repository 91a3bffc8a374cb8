package client

import (
	"context"
	"errors"
	"net/http"
	"path"
	"testing"
	"testing/synctest"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// silentServer records the method of the last request, and never responds.
type silentServer struct{ method string }

func (s *silentServer) RoundTrip(r *http.Request) (*http.Response, error) {
	s.method = path.Base(r.URL.Path)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func withEmptyRequest[Req, Res any](send func(context.Context, *Req) (Res, error)) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := send(ctx, new(Req))
		return err
	}
}

func TestOrdersHaveADefaultDeadline(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := &silentServer{}
		orders := New("http://127.0.0.1", WithHTTPClient(&http.Client{Transport: server}), WithoutBatching(), WithAttemptTimeout(0)).Orders()

		for method, send := range map[string]func(context.Context) error{
			"CheckCode": func(ctx context.Context) error {
				_, err := orders.CheckGiftCard(ctx, GiftCardCheck{})
				return err
			},
			"PriceCart":      withEmptyRequest(orders.PriceCart),
			"HoldCart":       withEmptyRequest(orders.HoldCart),
			"CommitOrder":    withEmptyRequest(orders.CommitOrder),
			"ReleaseOrder":   withEmptyRequest(orders.ReleaseOrder),
			"RefundOrder":    withEmptyRequest(orders.RefundOrder),
			"ReversePayment": withEmptyRequest(orders.ReversePayment),
			"GetOrder":       withEmptyRequest(orders.GetOrder),
		} {
			began := time.Now()
			if err := send(t.Context()); err == nil {
				t.Errorf("%s has succeeded without a response", method)
			}
			if waited := time.Since(began); waited != 5*time.Second {
				t.Errorf("%s has waited %v of fake time, want 5s", method, waited)
			}
			if server.method != method {
				t.Errorf("%s has called %s", method, server.method)
			}
		}

		patient, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		_, err := orders.HoldCart(patient, &cofferv1.HoldCartRequest{})
		if !errors.Is(err, ErrOutcomeUnknown) {
			t.Errorf("the error is %v, want an unknown outcome", err)
		}
		if patient.Err() == nil {
			t.Error("the call has ended before the caller's own deadline")
		}
	})
}
