package nodecmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	// loginTimeout is how long a person may take in the browser.
	loginTimeout = 10 * time.Minute
	// browserTimeout bounds the browser's request to the command.
	browserTimeout = 5 * time.Second
)

// Login is the command "coffer login".
type Login struct {
	NoBrowser bool   `help:"Only print the address of the login page."`
	Port      uint16 `help:"Loopback port to which the browser returns (default: a free one). Over SSH, forward it." placeholder:"PORT" range:"1 to 65535"`
	Console   string `help:"URL of the server's console, if it is on another host than --server." placeholder:"URL"`

	cli.ServerFlags `embed:""`
}

// Help returns the extended help text.
func (Login) Help() string {
	return `Opens the server's identity provider in a browser. Later commands for the same --server
act as you, unless they are given a token. The login is stored in a private file under
~/.config/coffer, and refreshed for as long as the server and the provider allow.

The result arrives on a loopback port, with PKCE. With offline_access in oidc.scopes, a
command that starts after half of the session renews it with the person's current groups, for
as long as the provider honors its refresh token. Without that scope, people log in again
after each session. "coffer logout" ends the session, and revokes the refresh token if the
provider has an endpoint for that; Entra ID has none. Logout leaves the provider's session
open. Sessions and keys work while the provider is down.

Examples:
  coffer login --server https://coffer.shop.example
  coffer login --no-browser --port 7499`
}

// Run executes "coffer login".
func (l *Login) Run(c *cli.Context) error {
	if c.TokenFile != "" {
		return cli.UnusedFlagError("token-file", "with other commands, instead of a login")
	}

	secret := rand.Text()
	callback, err := l.authorize(c, secret)
	if err != nil {
		return err
	}

	var login cli.Login
	callback.Set("secret", secret)
	if err := c.LoginStep("finish", callback, &login); err != nil {
		return err
	}
	if err := c.SaveLogin(login); err != nil {
		return fmt.Errorf("store the login: %w", err)
	}

	for _, name := range []string{"COFFER_TOKEN", "COFFER_TOKEN_FILE"} {
		if value, _ := c.LookupEnv(name); value != "" {
			c.Notef("%s is set, and commands use it instead of the login\n", name)
		}
	}
	out := map[string]any{"server": c.Server, "person": login.Person, "expire_time": login.Expires.UTC().Format(time.RFC3339)}
	return c.Show(out, func() { c.Printf("logged in to %s as %s\n", c.Server, login.Person) })
}

// authorize sends the person to the provider, and returns the parameters with which their browser comes back.
func (l *Login) authorize(c *cli.Context, secret string) (url.Values, error) {
	listener, err := new(net.ListenConfig).Listen(c.Ctx, "tcp", "127.0.0.1:"+strconv.Itoa(int(l.Port)))
	if err != nil {
		return nil, err
	}
	defer listener.Close() //nolint:errcheck // its server may have closed it
	_, port, _ := net.SplitHostPort(listener.Addr().String())

	var begun struct{ URL, Console string }
	if err := c.LoginStep("begin", url.Values{"secret": {secret}, "port": {port}}, &begun); err != nil {
		return nil, err
	}
	if err := l.checkConsole(begun.Console); err != nil {
		return nil, err
	}
	page, err := url.Parse(begun.URL)
	if err != nil || client.PlainToken(begun.URL) || page.Scheme != "https" && page.Scheme != "http" {
		return nil, fmt.Errorf("the server's login page is %.80q (allowed: an https URL, or http on loopback)", begun.URL)
	}

	_, _ = fmt.Fprintf(c.Err, "log in at this address:\n%s\n", page) // also with --json
	if !l.NoBrowser {
		openBrowser(c, page.String())
	}

	callback, err := awaitBrowser(c.Ctx, listener, page.Query().Get("state"))
	if err != nil {
		return nil, err
	}
	return callback, l.checkConsole(callback.Get("console"))
}

// checkConsole refuses a login for another installation. A server could otherwise pass on the login page of another,
// and receive the code that opens a session there.
func (l *Login) checkConsole(console string) error {
	if hostOf(console) != hostOf(cmp.Or(l.Console, l.Server)) {
		return fmt.Errorf("the login is for the console at %.200q; if that belongs to %s, pass it as --console", console, l.Server)
	}
	return nil
}

// hostOf returns the host of a URL, with one name for all of loopback.
func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	if net.ParseIP(u.Hostname()).IsLoopback() {
		return "localhost"
	}
	return strings.ToLower(u.Hostname())
}

// awaitBrowser returns the parameters of the first request with the login's state.
func awaitBrowser(ctx context.Context, listener net.Listener, state string) (url.Values, error) {
	const text = "You can close this page. The terminal shows the result of the login.\n"
	arrived := make(chan url.Values, 1)
	receive := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("state") != state {
			http.NotFound(w, r)
			return
		}

		// The response must be complete before the server closes.
		w.Header().Set("Content-Length", strconv.Itoa(len(text)))
		_, _ = io.WriteString(w, text)
		_ = http.NewResponseController(w).Flush()

		select {
		case arrived <- r.URL.Query():
		default:
		}
	}

	server := &http.Server{Handler: http.HandlerFunc(receive), ReadHeaderTimeout: browserTimeout}
	go server.Serve(listener) //nolint:errcheck // ends with Close
	defer server.Close()      //nolint:errcheck // nothing is left to send

	select {
	case callback := <-arrived:
		return callback, nil
	case <-time.After(loginTimeout):
		return nil, fmt.Errorf("the browser did not return within %s", loginTimeout)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// openBrowser tries to open a page. If that fails, the person still has its printed address.
func openBrowser(c *cli.Context, page string) {
	chosen, _ := c.LookupEnv("BROWSER")
	command := strings.Fields(chosen)
	switch {
	case len(command) > 0:
	case runtime.GOOS == "darwin":
		command = []string{"open"}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	default:
		command = []string{"xdg-open"}
	}

	browser := exec.Command(command[0], append(command[1:], page)...)
	go browser.Run() //nolint:errcheck // it may outlive the command
}

// Logout is the command "coffer logout".
type Logout struct {
	cli.ServerFlags `embed:""`
}

// Help returns the extended help text.
func (Logout) Help() string {
	return `Ends the session on every node, revokes its refresh token if the provider supports that,
and removes the stored login.

Example:
  coffer logout --server https://coffer.shop.example`
}

// Run executes "coffer logout".
func (*Logout) Run(c *cli.Context) error {
	if c.TokenFile != "" {
		return cli.UnusedFlagError("token-file", "with other commands, instead of a login")
	}

	found, err := c.Logout()
	if err != nil {
		return err
	}

	return c.Show(map[string]any{"server": c.Server, "logged_out": found}, func() {
		if found {
			c.Printf("logged out of %s\n", c.Server)
		} else {
			c.Printf("not logged in to %s\n", c.Server)
		}
	})
}
