package bench

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sinkTarget is a target that delivers events.
type sinkTarget interface {
	// startSink has every event delivered to a webhook on loopback, which accepts and discards it.
	startSink(ctx context.Context, name string) (stop func() error, err error)
}

func (r *remote) startSink(ctx context.Context, name string) (stop func() error, err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for webhooks: %w", err)
	}

	server := &http.Server{Handler: http.HandlerFunc(discardEvent), ReadHeaderTimeout: drainTimeout}
	go server.Serve(listener) //nolint:errcheck // a failure shows as the relay's lag

	key := &cofferv1.WebhookKey{Id: "bench", Secret: "whsec_" + base64.StdEncoding.EncodeToString([]byte(rand.Text()))}
	webhook := &cofferv1.WebhookSink{Url: "http://" + listener.Addr().String(), Insecure: true, Keys: []*cofferv1.WebhookKey{key}}
	config := &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: webhook}}
	_, err = r.client.CreateSink(ctx, &cofferv1.CreateSinkRequest{Name: name, Config: config})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create sink: %w", err), server.Close())
	}

	// The store may outlive the run, and a sink without a receiver would keep its outbox from being trimmed.
	return func() error {
		return errors.Join(r.client.DeleteSink(context.WithoutCancel(ctx), name), server.Close())
	}, nil
}

func discardEvent(w http.ResponseWriter, req *http.Request) {
	_, _ = io.Copy(io.Discard, req.Body) // keeps the connection open
	w.WriteHeader(http.StatusNoContent)
}
