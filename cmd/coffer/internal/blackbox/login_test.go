package blackbox

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// loggedInAtMock returns Ana's command line at a site that has the budget B.
func loggedInAtMock(t *testing.T) (ssoShell, *mockProvider) {
	s, m := mockedSite(t, "Keycloak")
	s.start()
	ana := s.logIn("Ana", "logged in")
	ana.says("campaign create B --currency BRL", "BRL")
	return ana, m
}

// checkLogoutEndsCopies checks that neither the session nor the refresh token survives a logout.
func checkLogoutEndsCopies(s ssoShell) {
	s.age()
	path, _ := s.stored()
	copied := readFile(s.t, path)
	s.says("logout", "logged out of")

	os.WriteFile(path, []byte(copied), 0o600)
	s.says("campaign list", "the login has ended; run coffer login")
}

func TestLogoutEndsCopiesAndStreams(t *testing.T) {
	t.Parallel()
	ana, _ := loggedInAtMock(t)
	_, login := ana.stored()
	subscriber := client.New(ana.url, client.WithToken(login.Token))
	defer subscriber.Close()

	logOut := sync.OnceFunc(func() { checkLogoutEndsCopies(ana) })
	ignore := func(*cofferv1.Event) error { return nil }
	err := subscriber.Subscribe(t.Context(), &cofferv1.SubscribeRequest{}, ignore, func(*cofferv1.Heartbeat) { logOut() })
	if client.ReasonOf(err) != ledger.Unauthenticated {
		t.Errorf("the stream ended with %v", err)
	}
}

func TestLoginIsPrivateAndForOneServer(t *testing.T) {
	t.Parallel()
	ana, _ := loggedInAtMock(t)
	ana.says("campaign get B --server "+ana.url+"/", "BRL")
	ana.says("campaign get B --server "+ana.console, "must be sent as a header")

	path, _ := ana.stored()
	info, _ := os.Stat(path)
	if info.Mode() != 0o600 {
		t.Errorf("the file has mode %s", info.Mode())
	}

	os.Chmod(path, 0o644)
	ana.says("campaign get B", "other users have access")
	ana.says("logout", "logged out of")
}

func TestLoginRefresh(t *testing.T) {
	t.Parallel()
	ana, m := loggedInAtMock(t)

	// Concurrent commands use the refresh token once.
	ana.age()
	var commands sync.WaitGroup
	for range 4 {
		commands.Go(func() { ana.says("campaign get B", "BRL") })
	}
	commands.Wait()
	m.locked(func() {
		if m.refreshes != 1 {
			t.Errorf("%d refreshes, want 1", m.refreshes)
		}
	})

	// The session outlasts an outage.
	m.locked(func() { m.failingPath = "/token" })
	ana.age()
	ana.says("campaign get B", "BRL")
	m.locked(func() { m.failingPath = "" })

	// A session that has ended gets a successor.
	b := ana.newBrowser()
	b.read(b.PostForm(ana.url+"/cli/logout", url.Values{"token": {ana.age().Token}}))
	ana.says("campaign get B", "BRL")

	m.locked(func() { m.tokenChanges = `{"groups":[]}` })
	ana.age()
	ana.says("campaign get B", "none of the groups")
}

func TestLoginWithoutOfflineAccess(t *testing.T) {
	t.Parallel()
	s, _ := mockedSite(t, "Keycloak")
	delete(s.settings, "scopes")
	s.start()

	_, login := s.logIn("Ana", "logged in").stored()
	if login.RefreshToken != "" {
		t.Error("the login has a refresh token")
	}
}

func TestLoginChecksTheServer(t *testing.T) {
	t.Parallel()
	fails(t, exitFailed, "offers no login", "login", "--no-browser", "--server", serve(t, t.TempDir()).url)

	for want, answer := range map[string]string{
		"pass it as --console":  `{"url":"http://localhost","console":"https://other.example"}`,
		"allowed: an https URL": `{"url":"file://localhost/page","console":"http://localhost"}`,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }))
		fails(t, exitFailed, want, "login", "--no-browser", "--server", server.URL)
		server.Close()
	}
}
