package blackbox

import (
	"bufio"
	"context"
	"encoding/json"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

// ssoSite is a node with single sign-on. A proxy gives its console an address before the node starts.
type ssoSite struct {
	*served
	t               *testing.T
	proxy           *httptest.Server
	console, tokens string
	settings        map[string]string
}

// manualSettings returns the oidc settings below a heading of the manual.
func manualSettings(t *testing.T, heading string) map[string]string {
	t.Helper()
	_, section, _ := strings.Cut(readFile(t, repoRoot+"/docs/operate/login.md"), "# "+heading+"\n")
	_, block, _ := strings.Cut(section, "```yaml\n")
	block, _, _ = strings.Cut(block, "```")

	var config struct{ OIDC map[string]string }
	err := yaml.Unmarshal([]byte(block), &config)
	if err != nil || config.OIDC == nil {
		t.Fatalf("the manual has no settings for %s: %v", heading, err)
	}
	return config.OIDC
}

func privateFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func newSSOSite(t *testing.T) *ssoSite {
	s := &ssoSite{t: t, proxy: httptest.NewUnstartedServer(nil), tokens: privateFile(t, ""), settings: manualSettings(t, "Single sign-on")}
	t.Cleanup(s.proxy.Close)
	s.console = "http://" + s.proxy.Listener.Addr().String()
	s.settings["console_url"] = s.console
	s.settings["client_secret_file"] = privateFile(t, "secret\n")
	s.fileToken("bootstrap", "bootstrap")
	return s
}

// mockedSite returns a site with the manual's settings for a provider, and that provider's mock.
func mockedSite(t *testing.T, provider string) (*ssoSite, *mockProvider) {
	s := newSSOSite(t)
	maps.Copy(s.settings, manualSettings(t, provider))
	return s, startMock(t, provider, s.settings)
}

func (s *ssoSite) start() {
	config, _ := yaml.Marshal(map[string]any{"tokens": s.tokens, "oidc": s.settings})
	s.served = serve(s.t, s.t.TempDir(), "--config", privateFile(s.t, string(config)))

	node, _ := url.Parse(s.url)
	forward := httputil.NewSingleHostReverseProxy(node)
	forward.Transport = &http.Transport{DisableKeepAlives: true}
	s.proxy.Config.Handler = forward
	s.proxy.Start()
}

// ssoShell is a command line with one credential.
type ssoShell struct {
	*ssoSite
	home, tokenFile string
}

func (s *ssoSite) withToken(token string) ssoShell {
	return ssoShell{ssoSite: s, tokenFile: privateFile(s.t, token)}
}

// fileToken adds an operator's token. Call it before start.
func (s *ssoSite) fileToken(id, person string) ssoShell {
	return s.withToken(must(s.t, "token", "new", "--id", id, "--person", person, "--tenant", "shop", "--role", "operator", "--file", s.tokens))
}

func (s ssoShell) env() []string {
	return []string{"COFFER_SERVER=" + s.url, "HOME=" + s.home, "COFFER_TOKEN_FILE=" + s.tokenFile}
}

// says runs a command, checks that its output contains a text, and returns the output.
func (s ssoShell) says(command, want string) string {
	s.t.Helper()
	_, out, errs := cofferEnv(s.t, s.env(), words(command)...)
	contains(s.t, out+errs, want)
	return out + errs
}

// logIn runs "coffer login" in a new home directory, and checks that its output contains a text.
func (s *ssoSite) logIn(person, want string) ssoShell {
	s.t.Helper()
	shell := ssoShell{ssoSite: s, home: s.t.TempDir()}
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()

	output, terminal := io.Pipe()
	go func() {
		run(ctx, []string{"coffer", "login", "--no-browser"}, terminal, terminal, shell.env())
		terminal.Close()
	}()

	var said string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		said += lines.Text() + "\n"
		if strings.HasPrefix(lines.Text(), "http://") {
			contains(s.t, s.newBrowser().logIn(lines.Text(), person), "You can close this page")
		}
	}
	contains(s.t, said, want)
	return shell
}

func (s ssoShell) stored() (path string, login cli.Login) {
	s.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(s.home, ".config/coffer/logins/*"))
	if len(paths) != 1 {
		s.t.Fatalf("the stored logins are %q", paths)
	}
	return paths[0], decode[cli.Login](s.t, readFile(s.t, paths[0]))
}

// age makes the stored login due for a refresh, and returns it.
func (s ssoShell) age() cli.Login {
	path, login := s.stored()
	login.RefreshAt = time.Time{}
	raw, _ := json.Marshal(login)
	os.WriteFile(path, raw, 0o600)
	return login
}

// ssoBrowser follows redirects and keeps cookies.
type ssoBrowser struct {
	*ssoSite
	http.Client
}

func (s *ssoSite) newBrowser() *ssoBrowser {
	jar, _ := cookiejar.New(nil)
	return &ssoBrowser{s, http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}}
}

func (s *ssoSite) openConsole(person string) *ssoBrowser {
	b := s.newBrowser()
	b.logIn(s.console+"/sso", person)
	return b
}

func (b *ssoBrowser) read(res *http.Response, err error) string {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	return html.UnescapeString(string(body))
}

// logIn follows a link to the provider's form, enters a name, and returns the last page.
func (b *ssoBrowser) logIn(link, person string) string {
	res, err := b.Get(link)
	b.read(res, err)

	form := res.Request.URL
	form.RawQuery += "&name=" + person
	return b.read(b.Get(form.String()))
}

var hiddenInput = regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)"`)

// confirm opens the page of an action, submits it, and returns the result.
func (b *ssoBrowser) confirm(action, query string) string {
	form, _ := url.ParseQuery(query)
	page := b.read(b.Get(b.console + "/" + action + "?" + query))
	for _, input := range hiddenInput.FindAllStringSubmatch(page, -1) {
		form.Set(input[1], input[2])
	}
	return b.read(b.PostForm(b.console+"/"+action, form))
}
