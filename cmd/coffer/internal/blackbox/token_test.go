package blackbox

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// newToken creates a token in file and returns it. Its person is its ID, unless more names another.
func newToken(t *testing.T, file, id, tenant, roles string, more ...string) string {
	t.Helper()
	if !slices.Contains(more, "--person") {
		more = append(more, "--person", id)
	}
	return strings.TrimSpace(must(t, append([]string{"token", "new", "--id", id, "--tenant", tenant, "--role", roles, "--file", file}, more...)...))
}

// as runs a command with a token against the server.
func (s *served) as(t *testing.T, token string, args ...string) (code int, out, errs string) {
	t.Helper()
	return cofferEnv(t, []string{"COFFER_SERVER=" + s.url, "COFFER_TOKEN=" + token}, args...)
}

// may runs a command with a token and requires it to succeed.
func (s *served) may(t *testing.T, token string, args ...string) string {
	t.Helper()
	code, out, errs := s.as(t, token, args...)
	if code != exitOK {
		t.Fatalf("coffer %s: exit code %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// mayNot runs a command with a token and requires it to fail with an error that contains words.
func (s *served) mayNot(t *testing.T, token, words string, args ...string) {
	t.Helper()
	if code, out, errs := s.as(t, token, args...); code != exitFailed || !strings.Contains(errs, words) {
		t.Errorf("coffer %s: exit code %d, must say %q:\n%s%s", strings.Join(args, " "), code, words, out, errs)
	}
}

// Tenant isolation and roles are enforced from the CLI to the ledger. Removing a token from the file revokes it
// without a restart.
func TestTokensEndToEnd(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	ops := newToken(t, file, "ops", "*", "operator")
	checkout := newToken(t, file, "checkout", "shop", "service", "--expires", "90d", "--comment", "the shop's checkout")
	other := newToken(t, file, "other", "other", "operator,auditor")
	night := newToken(t, file, "night", "*", "auditor")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("%v, %v", info, err)
	}
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + file}, "--log-level", "debug")

	s.may(t, ops, "campaign", "create", "SPRING", "--currency", "BRL", "--tenant", "shop")
	s.may(t, ops, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "k1", "--tenant", "shop")
	contains(t, s.may(t, checkout, "order", "reserve", "o-1", "coupon", "--budget", "SPRING", "--amount", "12.50"), "RESERVED")
	contains(t, s.may(t, checkout, "order", "commit", "o-1", "coupon", "--tenant", "shop"), "COMMITTED")
	s.mayNot(t, checkout, "PERMISSION_DENIED: role service of token checkout may not call /coffer.v1.BudgetService/FundBudget (allowed: operator, proposer, marketing)",
		"campaign", "fund", "SPRING", "--amount", "1.00", "--key", "k2")
	s.mayNot(t, checkout, `PERMISSION_DENIED: Coffer-Tenant "other" is not the tenant of token checkout (allowed: "shop", or no such header)`, "campaign", "list", "--tenant", "other")
	web := s.may(t, other, "key", "create", "web", "--role", "finance", "--funder", "acme", "--rate", "500", "--expires", "90d")
	s.mayNot(t, web, "is restricted to", "campaign", "get", "SPRING")
	rotated := s.may(t, other, "key", "rotate", "web", "--overlap", "0s")
	s.mayNot(t, web, "UNAUTHENTICATED", "campaign", "list")
	s.may(t, rotated, "campaign", "list")
	contains(t, s.may(t, other, "key", "list"), "web", "ACTIVE", "finance", "acme/*", "500")
	contains(t, s.may(t, other, "key", "revoke", "web"), "REVOKED")
	s.mayNot(t, "", "UNAUTHENTICATED: Authorization \"\" must be sent as a header", "campaign", "list")

	contains(t, s.may(t, other, "campaign", "list"), "the token's tenant (default, if the token covers all tenants) has no campaigns")
	s.mayNot(t, other, "BUDGET_NOT_FOUND", "campaign", "get", "SPRING")
	s.mayNot(t, other, "RESERVATION_NOT_FOUND", "order", "get", "o-1", "coupon")
	s.mayNot(t, other, `a token for all tenants, "*"`, "audit")
	// A page token gives no access to another tenant.
	s.may(t, ops, "campaign", "create", "WINTER", "--currency", "BRL", "--tenant", "shop")
	page := decode[struct{ NextPageToken string }](t, s.may(t, checkout, "campaign", "list", "--rows", "1", "--json")).NextPageToken
	if page == "" {
		t.Fatal("the list has no second page")
	}
	s.mayNot(t, other, "BAD_PAGE_TOKEN", "campaign", "list", "--page", page)
	contains(t, s.may(t, night, "audit"), "audit: ok")
	s.mayNot(t, night, "PERMISSION_DENIED: role auditor", "order", "release", "o-1", "coupon", "--tenant", "shop")

	held := filepath.Join(t.TempDir(), "held")
	if err := os.WriteFile(held, []byte(checkout+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	contains(t, s.cli(t, "campaign", "get", "SPRING", "--token-file", held), "SPRING")
	if code, _, errs := cofferEnv(t, []string{"COFFER_SERVER=" + s.url, "COFFER_TOKEN=" + night, "COFFER_TOKEN_FILE=" + held}, "campaign", "get", "SPRING"); code != exitOK {
		t.Errorf("COFFER_TOKEN_FILE: %s", errs)
	}
	s.may(t, ops, "bench", "--target", "server", "--workload", "hot", "--tasks", "20", "--warmup", "0s", "--callers", "2")
	s.mayNot(t, "", "UNAUTHENTICATED", "bench", "--target", "server", "--workload", "hot", "--tasks", "20", "--warmup", "0s", "--callers", "2")

	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	from, to := strings.Index(string(raw), `  - id: "checkout"`), strings.Index(string(raw), `  - id: "other"`)
	if err := os.WriteFile(file, append(raw[:from:from], raw[to:]...), 0o600); err != nil {
		t.Fatal(err)
	}
	until(t, "the token to be revoked", func() bool {
		_, _, errs := s.as(t, checkout, "campaign", "list")
		return strings.Contains(errs, "UNAUTHENTICATED: Authorization as sent does not contain a known token")
	})
	s.may(t, ops, "campaign", "list")
	s.end(t)
	log := s.log.String()
	contains(t, log, `"token":"checkout"`, `"token":"ops"`, `"reason":"PERMISSION_DENIED"`)
	for _, token := range []string{ops, checkout, other, night} {
		if strings.Contains(log+string(raw), token[len(token)-20:]) {
			t.Errorf("the log or the file has the secret of %.20s", token)
		}
	}
}

// A new token is shown once, and its entry is either printed or added to the file.
func TestTokenNew(t *testing.T) {
	t.Parallel()
	code, out, errs := coffer(t, "token", "new", "--id", "checkout", "--tenant", "shop", "--role", "service,monitor", "--expires", "12h")
	if code != exitOK || access.IDOf(strings.TrimSpace(out)) != "checkout" || strings.Count(out, "\n") != 1 {
		t.Fatalf("exit code %d\n%s%s", code, out, errs)
	}
	_, entry, _ := strings.Cut(errs, "\n\n")
	set, err := access.Parse([]byte("tokens:\n" + entry))
	if err != nil || set.Find(strings.TrimSpace(out)) == nil || set.Entries()[0].Roles != access.Service|access.Monitor {
		t.Errorf("the entry is no good: %v\n%s", err, errs)
	}
	if left := time.Until(set.Entries()[0].NotAfter); left > 12*time.Hour || left < 11*time.Hour {
		t.Errorf("it is good for %s", left)
	}
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	if err := os.WriteFile(file, []byte("# ours\ntokens:\n"+entry), 0o640); err != nil {
		t.Fatal(err)
	}
	made := decode[struct {
		Token, ID, Tenant, SHA256 string
		Roles                     []string
	}](t, must(t, "token", "new", "--json", "--id", "b", "--tenant", "*", "--role", "operator", "--file", file))
	raw, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(raw), made.SHA256) || !strings.HasPrefix(string(raw), "# ours\ntokens:\n"+entry) || made.Roles[0] != "operator" {
		t.Errorf("%+v, %v\n%s", made, err, raw)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) != 1 {
		t.Errorf("%v, %v", left, err)
	}
	contains(t, must(t, "token", "list", "--file", file), "checkout", "shop", "service, monitor", "valid", "operator")
	contains(t, must(t, "token", "list", "--file", file, "--json"), `{"tokens":[{"expired":false,"id":"checkout"`, `"tenant":"*"`)
	fails(t, exitFailed, `id "b" is already used on line`, "token", "new", "--id", "b", "--tenant", "x", "--role", "operator", "--file", file)
	if again, err := os.ReadFile(file); err != nil || string(again) != string(raw) {
		t.Errorf("a refused token changed the file: %v\n%s", err, again)
	}
	fails(t, exitFailed, "no such file", "token", "list", "--file", file+"x")
	for _, c := range []struct{ words, args string }{
		{"--id is \"A\" (allowed: 1 to 64 lowercase letters, digits and hyphens)", "--id A --tenant x --role service"},
		{"--role is \"boss\" (allowed: service, operator, auditor, monitor, approver, proposer, region, checkout, marketing, support, finance, limiter, resender, gateway)", "--id a --tenant x --role boss"},
		{`--expires is "1y" (allowed: 1s or more, as a number with a unit`, "--id a --tenant x --role service --expires 1y"},
		{"--expires is 0s (allowed: 1s or more)", "--id a --tenant x --role service --expires 0d"},
		{"missing flags: --id=ID", "--tenant x --role service"},
		{"tenant is a string of 129 bytes (allowed: ", "--id a --role service --tenant " + strings.Repeat("t", 129)},
	} {
		fails(t, exitUsage, c.words, append([]string{"token", "new"}, strings.Fields(c.args)...)...)
	}
}

// A token is never sent to another host in plain text, and a malformed token is rejected without being echoed.
func TestTokenOfCaller(t *testing.T) {
	t.Parallel()
	token, _, err := access.New("a")
	if err != nil {
		t.Fatal(err)
	}
	sent := make(chan string, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case sent <- r.Header.Get("Authorization"):
		default:
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	defer srv.Close()
	// The CLI treats an address with a zone as remote, although this one is the test's own server.
	remote := strings.Replace(srv.URL, "127.0.0.1", "[::ffff:127.0.0.1%251]", 1)
	for _, c := range []struct {
		words string
		env   []string
		args  string
	}{
		{`--server is "` + remote + `" and the token would be sent in plain text (allowed: https://, this machine, or --insecure`, []string{"COFFER_TOKEN=" + token}, "campaign list --server " + remote},
		{"COFFER_TOKEN contains no token (allowed: coffer_ID_SECRET", []string{"COFFER_TOKEN=" + token[:30]}, "campaign list"},
		{"--insecure has no effect here (allowed: with a token)", nil, "campaign list --insecure"},
		{"--token-file is empty", nil, "campaign list --token-file="},
	} {
		code, out, errs := cofferEnv(t, append(c.env, "COFFER_SERVER="+srv.URL), strings.Fields(c.args)...)
		if code != exitUsage || !strings.Contains(errs, c.words) || strings.Contains(errs, token[10:30]) {
			t.Errorf("%s: exit code %d, must say %q:\n%s%s", c.args, code, c.words, out, errs)
		}
	}
	fails(t, exitFailed, "read token: open nowhere", "campaign", "list", "--token-file", "nowhere", "--server", srv.URL)
	if len(sent) > 0 {
		t.Fatal("a refused command reached the server")
	}
	code, _, errs := cofferEnv(t, []string{"COFFER_TOKEN=" + token}, "campaign", "list", "--server", remote, "--insecure")
	if code != exitFailed || strings.Contains(errs, "plain text") || len(sent) == 0 || <-sent != "Bearer "+token {
		t.Errorf("with --insecure: exit code %d\n%s", code, errs)
	}
}

// An invalid token file prevents startup, and all of its errors are listed. Nodes without certificates cannot use
// tokens.
func TestServeRefusesBadTokens(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	if err := os.WriteFile(file, []byte("tokens:\n  - {id: a, tenant: shop, roles: [boss], sha256: x}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	start := []string{"serve", "--listen", "127.0.0.1:0", "--store", t.TempDir(), "--tokens", file}
	fails(t, exitFailed, "line 2: role is \"boss\"", start...)
	fails(t, exitFailed, "line 2: sha256 has 1 characters", start...)
	code, _, errs := cofferEnv(t, []string{"COFFER_CLUSTER_ADVERTISE=auto"}, start...)
	if code != exitUsage || !strings.Contains(errs, "cluster.ca_file is \"\" (allowed: the nodes' CA") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestExpiredKeyIsRenewed(t *testing.T) {
	long.Test(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	ops := newToken(t, file, "ops", "*", "operator")
	s := serve(t, t.TempDir(), "--tokens", file)

	old := strings.TrimSpace(s.may(t, ops, "key", "create", "web", "--role", "service", "--expires", "1s"))
	until(t, "the key expires", func() bool { return strings.Contains(s.may(t, ops, "key", "list"), "EXPIRED") })
	s.mayNot(t, ops, "--expires", "key", "rotate", "web", "--overlap", "1h")

	_, renewed, notes := s.as(t, ops, "key", "rotate", "web", "--overlap", "1h", "--expires", "90d")
	contains(t, notes, "the key expires at")
	s.may(t, strings.TrimSpace(renewed), "campaign", "list")

	s.mayNot(t, old, "expired at", "campaign", "list")
	contains(t, s.log.String(), `"key":"web"`, "refusing calls with an expired token")
}
