package receiver_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// This example serves status queries for a payment channel by looking up each payment.
func ExampleNewStatusHandler() {
	key, err := receiver.ParseKey("1", "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz") // as in the channel's configuration
	if err != nil {
		panic(err)
	}
	charges := map[string]string{"p-1": "succeeded", "p-2": "failed"}
	endpoint, err := receiver.NewStatusHandler(func(_ context.Context, q payment.Question) (payment.Answer, error) {
		if q.Refund != "" {
			return payment.Answer{}, errors.New("ask the channel about refunds here")
		}
		if result, ok := charges[q.Payment]; ok {
			return payment.Answer{Result: result, Reference: "ch-" + q.Payment}, nil
		}
		return payment.Answer{Result: "not_found"}, nil
	}, key)
	if err != nil {
		panic(err)
	}
	// A real service calls http.ListenAndServe(":8080", endpoint). Here we print the responses.
	for _, id := range []string{"p-1", "p-2", "p-3"} {
		body := fmt.Appendf(nil, `{"payment_id":%q,"amount_minor":"9990","currency":"BRL"}`, id)
		req := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(body))
		key.Sign(req.Header, id, time.Now(), body)
		res := httptest.NewRecorder()
		endpoint.ServeHTTP(res, req)
		fmt.Print(res.Code, " ", res.Body)
	}
	// Output:
	// 200 {"result":"succeeded","channel_reference":"ch-p-1"}
	// 200 {"result":"failed","channel_reference":"ch-p-2"}
	// 200 {"result":"not_found"}
}
