package oidc

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/rs/zerolog"
	"golang.org/x/oauth2"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const issuer = "http://127.0.0.1:1"

var config = Config{
	Issuer: issuer, ClientID: "coffer", ConsoleURL: "http://127.0.0.1:2", Audience: "api", PersonClaim: "sub", GroupsClaim: "groups",
	Groups: "care=shop:support+approver, sre=*:operator",
}

type object = map[string]any

// fake is a provider in memory.
type fake struct {
	key     jose.JSONWebKey
	down    bool
	fetches int
	logins  map[string]url.Values // by unused code
}

func start(t *testing.T, cfg Config) (*fake, *Provider) {
	f := &fake{logins: map[string]url.Values{}}
	f.rotate()
	p, err := New(cfg, f)
	if err != nil {
		t.Fatal(err)
	}
	return f, p
}

func (f *fake) rotate() {
	_, key, _ := ed25519.GenerateKey(nil)
	f.key = jose.JSONWebKey{Key: key, KeyID: rand.Text(), Algorithm: string(jose.EdDSA)}
}

// token signs valid claims with some changes.
func (f *fake) token(changes object) string {
	claims := object{"iss": issuer, "aud": "api", "sub": "ana", "exp": time.Now().Add(time.Hour).Unix(), "groups": []string{"care", "canteen"}}
	maps.Copy(claims, changes)
	payload, _ := json.Marshal(claims)
	signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(f.key.Algorithm), Key: f.key}, nil)
	signed, _ := signer.Sign(payload)
	text, _ := signed.CompactSerialize()
	return text
}

func (f *fake) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.down {
		return nil, errors.New("connection refused")
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	body := object{"issuer": issuer, "authorization_endpoint": issuer + "/auth", "token_endpoint": issuer + "/token", "jwks_uri": issuer + "/keys"}
	switch r.URL.Path {
	case "/keys":
		f.fetches++
		body = object{"keys": []any{object{"kty": "unknown"}, f.key.Public()}}
	case "/token":
		login := f.logins[r.FormValue("code")]
		delete(f.logins, r.FormValue("code"))
		body = object{"access_token": "a", "id_token": f.token(object{"aud": "coffer", "nonce": login.Get("nonce")})}
		if login.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
			w.WriteHeader(http.StatusBadRequest)
			body = object{"error": "invalid_grant"}
		}
	}
	json.NewEncoder(w).Encode(body)
	return w.Result(), nil
}

// want returns a function that checks for an identity or an error with some text.
func want(t *testing.T, text string) func(access.Identity, error) {
	return func(id access.Identity, err error) {
		t.Helper()
		if got := fmt.Sprintln(id.Person, id.Groups, err); !strings.Contains(got, text) {
			t.Errorf("got %q, want %q", got, text)
		}
	}
}

const ana = "ana [care] <nil>"

func TestTokens(t *testing.T) {
	f, p := start(t, config)
	forger := &fake{}
	forger.rotate()
	forger.key.KeyID = f.key.KeyID
	symmetric := &fake{key: jose.JSONWebKey{Key: []byte(f.key.Public().Key.(ed25519.PublicKey)), KeyID: f.key.KeyID, Algorithm: "HS256"}}
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(f.token(nil), ".")[1] + "."
	for _, c := range [][2]string{
		{f.token(nil), ana},
		{f.token(object{"groups": "care"}), ana},
		{f.token(object{"groups": []any{object{}, 1}}), "ana [] <nil>"},
		{f.token(object{"sub": "ben/web"}), "ben%2Fweb"},
		{f.token(object{"sub": ""}), "names no person"},
		{f.token(object{"exp": time.Now().Unix() - 1}), "expired"},
		{f.token(object{"nbf": time.Now().Unix() + 1800}), "not before"},
		{f.token(object{"aud": "coffer"}), "expected audience"},
		{f.token(object{"iss": issuer + "/other"}), "different provider"},
		{forger.token(nil), "failed to verify signature"},
		{symmetric.token(nil), "no asymmetric signature"},
		{unsigned, "no asymmetric signature"},
	} {
		want(t, c[1])(p.Verify(t.Context(), c[0]))
	}
	p.cfg.PersonClaim, p.cfg.GroupsClaim = "email", "realm.roles"
	claims := object{"email": "Ana@shop.example", "realm": object{"roles": []string{"sre"}}}
	want(t, "no verified email")(p.Verify(t.Context(), f.token(claims)))
	claims["email_verified"] = true
	want(t, "ana@shop.example [sre] <nil>")(p.Verify(t.Context(), f.token(claims)))
	p.cfg.Audience = ""
	want(t, "accepts no JWTs")(p.Verify(t.Context(), f.token(claims)))
}

func TestRotationAndOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, p := start(t, config)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		old := f.token(nil)
		f.down = true
		want(t, "unavailable")(p.Verify(ctx, old))
		f.down = false
		want(t, ana)(p.Verify(ctx, old))
		f.down = true
		want(t, ana)(p.Verify(ctx, old))
		f.down = false

		f.rotate()
		fresh := f.token(nil)
		want(t, ana)(p.Verify(ctx, fresh))
		var flood sync.WaitGroup
		for range 50 {
			flood.Go(func() { want(t, "failed to verify signature")(p.Verify(ctx, old)) })
		}
		if flood.Wait(); f.fetches != 3 {
			t.Errorf("%d fetches, want 3", f.fetches)
		}

		// A withdrawn key ends even if nobody sends its successor.
		f.rotate()
		go p.Run(ctx, zerolog.Nop())
		time.Sleep(refreshInterval / 2)
		want(t, "failed to verify signature")(p.Verify(ctx, fresh))
	})
}

func TestLogin(t *testing.T) {
	f, p := start(t, config)
	ctx := t.Context()
	begin := func(secret string) url.Values {
		page, err := p.LoginURL(ctx, secret)
		if err != nil || strings.Contains(page, secret) {
			t.Fatal(page, err)
		}
		u, _ := url.Parse(page)
		code := rand.Text()
		f.logins[code] = u.Query()
		return url.Values{"code": {code}, "state": u.Query()["state"]}
	}
	callback := begin("first")
	want(t, "another browser")(p.Exchange(ctx, "second", callback))
	want(t, "another browser")(p.Exchange(ctx, "", url.Values{"state": {derive("state", "")}}))
	want(t, ana)(p.Exchange(ctx, "first", callback))
	want(t, "invalid_grant")(p.Exchange(ctx, "first", callback))

	callback["code"] = begin("second")["code"]
	want(t, "invalid_grant")(p.Exchange(ctx, "first", callback))

	callback = begin("third")
	f.logins[callback.Get("code")].Set("nonce", "other")
	want(t, "another login")(p.Exchange(ctx, "third", callback))
}

func TestValidate(t *testing.T) {
	for text, change := range map[string]func(*Config){
		"<nil>":             func(*Config) {},
		"an https URL":      func(c *Config) { c.Issuer = "http://login.example" },
		`issuer is ""`:      func(c *Config) { c.Issuer = "" },
		`console_url is ""`: func(c *Config) { c.ConsoleURL = "" },
		"GROUP=TENANT":      func(c *Config) { c.Groups = "care=support" },
		`role is "boss"`:    func(c *Config) { c.Groups = "care=shop:boss" },
	} {
		cfg := config
		change(&cfg)
		if got := fmt.Sprint(cfg.Validate()); !strings.Contains(got, text) {
			t.Errorf("got %s, want %s", got, text)
		}
	}
}
