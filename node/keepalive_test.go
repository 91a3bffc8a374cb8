package node

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A connection that has sent a long run of commands is still authenticated, counted and drained like any other.
func TestRunOfPlainCommands(t *testing.T) {
	cfg := testConfig()
	var token string
	cfg.Tokens, token = tokensFile(t, access.Operator)
	n, err := New(cfg, testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, n, nil)
	c := client.New(r.url, client.WithToken(token))
	defer c.Close()
	fund(t, c, 1) // enough for 40 reserves
	conn := dial(t, r.url)
	in, orders := bufio.NewReader(conn), 0
	call := func(line, token, body string, status int, want string) {
		t.Helper()
		_, _ = fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", line, token, len(body), body)
		res, err := http.ReadResponse(in, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := io.ReadAll(res.Body); res.StatusCode != status || !strings.Contains(string(got), want) {
			t.Fatalf("%s returned %s %.300s, want %d with %s", line, res.Status, got, status, want)
		}
	}
	reserve := func(times int, token string, status int, want string) {
		t.Helper()
		for range times {
			orders++
			body := fmt.Sprintf(`{"order_id":"o-%d","benefit_key":"b","budget":"B","amount_minor":"25000000","currency":"BRL","ttl":"900s"}`, orders)
			call("POST /coffer.v1.ReservationService/Reserve", token, body, status, want)
		}
	}
	reserve(20, token, http.StatusOK, `"held_minor":"25000000"`)
	reserve(2, "wrong", http.StatusUnauthorized, `"reason":"UNAUTHENTICATED"`)
	reserve(20, token, http.StatusOK, `"held_minor":"25000000"`)
	reserve(1, token, http.StatusBadRequest, `"reason":"INSUFFICIENT_BUDGET"`)
	call("GET /metrics", token, "", http.StatusOK, `coffer_rpc_requests_total{code="ok",procedure="/coffer.v1.ReservationService/Reserve"} 40`)
	reserve(20, token, http.StatusBadRequest, `"reason":"INSUFFICIENT_BUDGET"`)
	r.stop()
	if err := r.ended(t); err != nil {
		t.Error(err)
	}
	waitClosed(t, conn)
}
