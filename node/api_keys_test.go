package node

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A key that is revoked on one node ends on another, also on an idle stream and in a run of commands on one connection.
// The identity provider is down throughout.
func TestRevokedKeyEndsEverywhere(t *testing.T) {
	long.Test(t)
	t.Parallel()
	provider := httptest.NewServer(http.NotFoundHandler())
	defer provider.Close()
	file, token := tokensFile(t, access.Operator)
	_, urls, pool := pair(t, func(c *Config) {
		c.Tokens = file
		c.OIDC.Issuer, c.OIDC.ConsoleURL, c.OIDC.ClientID, c.OIDC.Groups = provider.URL, provider.URL, "coffer", "sre=*:operator"
	})
	connect := func(url, token string, opts ...client.Option) *client.Client {
		c := client.New(url, append(opts, client.WithTLS(&tls.Config{RootCAs: pool}), client.WithToken(token))...)
		t.Cleanup(func() { c.Close() })
		return c
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	ops := connect(urls[0], token)
	fund(t, ops, 1)
	create := func(name string, rate uint32) string {
		res, err := ops.CreateKey(ctx, &cofferv1.CreateKeyRequest{Name: name, Roles: []string{"service"}, Rate: rate})
		if err != nil {
			t.Fatal(err)
		}
		return res.GetToken()
	}
	key, slow := create("shop", 0), connect(urls[1], create("slow", 1), client.WithMaxAttempts(1))
	until(t, "the rate limit", func() bool {
		_, err := slow.GetBudget(ctx, "B")
		return client.ReasonOf(err) == ledger.Overloaded
	})

	opened, ended := make(chan struct{}), make(chan error, 1)
	open, subscriber := sync.OnceFunc(func() { close(opened) }), connect(urls[1], key)
	go func() {
		defer open()
		idle := &cofferv1.SubscribeRequest{Filter: &cofferv1.EventFilter{Budgets: []string{"none"}}}
		ended <- subscriber.Subscribe(ctx, idle, func(*cofferv1.Event) error { return nil }, func(*cofferv1.Heartbeat) { open() })
	}()
	<-opened
	until(t, "the last use", func() bool {
		res, err := ops.ListKeys(ctx)
		return err == nil && res.GetKeys()[0].GetLastUseTime() != nil
	})

	conn, err := tls.Dial("tcp", strings.TrimPrefix(urls[1], "https://"), &tls.Config{RootCAs: pool})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	in := bufio.NewReader(conn)
	status := func() int {
		const body = `{"order_id":"o","benefit_key":"b","budget":"B","amount_minor":"1","currency":"BRL","ttl":"900s"}`
		fmt.Fprintf(conn, "POST /coffer.v1.ReservationService/Reserve HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\n"+
			"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", key, len(body), body)
		res, err := http.ReadResponse(in, nil)
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, res.Body)
		return res.StatusCode
	}
	for range 20 { // enough for the fast path to take the connection
		until(t, "a reserve", func() bool { return status() == http.StatusOK })
	}
	if _, err := ops.RevokeKey(ctx, &cofferv1.RevokeKeyRequest{Name: "shop"}); err != nil {
		t.Fatal(err)
	}
	revoked := time.Now()
	until(t, "the connection to be refused", func() bool { return status() == http.StatusUnauthorized })
	t.Log("commands ended after", time.Since(revoked))
	if err := <-ended; client.ReasonOf(err) != ledger.Unauthenticated {
		t.Errorf("the stream ended with %v", err)
	}
	t.Log("the stream ended after", time.Since(revoked))
}
