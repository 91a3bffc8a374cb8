package blackbox

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// postJSON makes a plain JSON call, as curl would.
func postJSON(t *testing.T, s *served, call, body string) (status int, answer string) {
	t.Helper()
	res, err := http.Post(s.url+"/coffer.v1."+call, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, strings.NewReplacer(`": `, `":`, `, "`, `,"`).Replace(string(raw)) // protojson randomizes white space
}

func TestCutoffOfNowWaits(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "acme", "--currency", "CREDIT")
	s.cli(t, "wallet", "grant", "acme", "--amount", "100", "--key", "k")
	for call, field := range map[string]string{"LedgerService/Replay": "budget", "CreditService/Statement": "wallet"} {
		now := time.Now().Add(time.Millisecond).UTC().Format(time.RFC3339Nano)
		if status, answer := postJSON(t, s, call, fmt.Sprintf(`{%q:"acme","cutoffTime":%q}`, field, now)); status != 200 || !strings.Contains(answer, `"100"`) {
			t.Errorf("%s: status %d: %s", call, status, answer)
		}
	}
}
