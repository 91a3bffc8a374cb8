package blackbox

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
)

// dialect is what a provider's documentation says about its responses, for an account that is set up as the manual says.
// Claims are JSON, in which NAME stands for the person.
type dialect struct {
	idToken, userinfo, service string
	// person and serviceName are the expected actors for Ana and for the service.
	person, serviceName string
}

var dialects = map[string]dialect{
	"Keycloak": {
		idToken: `{"sub":"f3a1-NAME","typ":"ID","azp":"coffer","preferred_username":"NAME.Silva","email":"NAME@shop.example",
			"email_verified":true,"groups":["/leads"]}`,
		userinfo: `{"sub":"f3a1-NAME","preferred_username":"NAME.Silva","email":"NAME@shop.example","email_verified":true}`,
		service: `{"sub":"d952","typ":"Bearer","aud":["coffer-api","account"],"azp":"till","client_id":"till",
			"preferred_username":"service-account-till","email_verified":false,"groups":["/tills"]}`,
		person: "Ana.Silva", serviceName: "service-account-till",
	},
	// The code flow yields a thin ID token.
	"Okta": {
		idToken:  `{"sub":"00uNAME","ver":1,"idp":"00o1","amr":["pwd"],"preferred_username":"NAME@shop.example","email":"NAME@shop.example"}`,
		userinfo: `{"sub":"00uNAME","email":"NAME@shop.example","email_verified":true,"groups":["Everyone","Leads, Europe"]}`,
		service:  `{"sub":"0oa2Till","ver":1,"aud":"api://default","cid":"0oa2Till","scp":["coffer"]}`,
		person:   "ana@shop.example", serviceName: "service:0oa2Till",
	},
	// The subject differs by application, and there is no email_verified.
	"Entra ID": {
		idToken: `{"sub":"pairwise-NAME","oid":"7c1e-NAME","tid":"TENANT_ID","ver":"2.0","preferred_username":"NAME@shop.example",
			"email":"NAME@shop.example","roles":["Leads"]}`,
		userinfo: `{"sub":"pairwise-NAME","name":"NAME","email":"NAME@shop.example"}`,
		service:  `{"sub":"9b2f","oid":"9b2f","tid":"TENANT_ID","ver":"2.0","aud":"APPLICATION_ID","azp":"TILL_APPLICATION_ID","roles":["Till"]}`,
		person:   "7c1e-Ana", serviceName: "9b2f",
	},
	"Google": {
		idToken:  `{"sub":"1076NAME","azp":"1234-coffer.apps.googleusercontent.com","hd":"shop.example","email":"NAME@shop.example","email_verified":true}`,
		userinfo: `{"sub":"1076NAME","hd":"shop.example","email":"NAME@shop.example","email_verified":true}`,
		service: `{"sub":"SERVICE_ACCOUNT_UNIQUE_ID","azp":"SERVICE_ACCOUNT_UNIQUE_ID","aud":"https://coffer.shop.example",
			"email":"till@shop.iam.gserviceaccount.com","email_verified":true}`,
		person: "ana@shop.example", serviceName: "till@shop.iam.gserviceaccount.com",
	},
	"Auth0": {
		idToken:  `{"sub":"auth0|65NAME","nickname":"NAME","email":"NAME@shop.example","email_verified":true,"https://shop.example/roles":["leads"]}`,
		userinfo: `{"sub":"auth0|65NAME","email":"NAME@shop.example","email_verified":true}`,
		service:  `{"sub":"TILL_CLIENT_ID@clients","azp":"TILL_CLIENT_ID","aud":"https://coffer.shop.example","gty":"client-credentials"}`,
		person:   "ana@shop.example", serviceName: "service:TILL_CLIENT_ID",
	},
}

var mockKey = sync.OnceValue(func() jose.JSONWebKey {
	key, _ := rsa.GenerateKey(rand.Reader, 2048)
	return jose.JSONWebKey{Key: key, KeyID: "1"}
})

// mockProvider speaks a dialect on loopback. It accepts each code and refresh token once.
type mockProvider struct {
	dialect
	name, url, issuer, clientID, redirect string

	mu                            sync.Mutex
	grants                        map[string]url.Values // authorization requests, by code or refresh token
	tokenChanges, userinfoChanges string
	failingPath                   string
	refreshes                     int
}

// mockClaims merges JSON objects, in which null removes a claim.
func mockClaims(person string, layers ...string) map[string]any {
	all := map[string]any{}
	for _, layer := range layers {
		err := json.Unmarshal([]byte(strings.ReplaceAll(layer, "NAME", person)), &all)
		if err != nil && layer != "" {
			panic(err)
		}
	}
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	return all
}

// startMock starts a provider for the settings, and points their issuer at it.
func startMock(t *testing.T, name string, settings map[string]string) *mockProvider {
	m := &mockProvider{
		dialect: dialects[name], name: name, clientID: settings["client_id"], redirect: settings["console_url"] + "/callback",
		grants: map[string]url.Values{},
	}
	server := httptest.NewUnstartedServer(m)
	documented, _ := url.Parse(settings["issuer"])
	m.url = "http://" + server.Listener.Addr().String()
	m.issuer = m.url + documented.Path
	settings["issuer"] = m.issuer

	server.Start()
	t.Cleanup(server.Close)
	return m
}

func (m *mockProvider) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *mockProvider) sign(claims map[string]any) string {
	claims["iss"], claims["exp"] = m.issuer, time.Now().Add(time.Hour).Unix()
	payload, _ := json.Marshal(claims)
	signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: mockKey()}, nil)
	signed, _ := signer.Sign(payload)
	text, _ := signed.CompactSerialize()
	return text
}

func (m *mockProvider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()

	w.Header().Set("Content-Type", "application/json")
	out := json.NewEncoder(w)
	switch r.URL.Path {
	case m.failingPath:
		w.WriteHeader(http.StatusBadGateway)
	case "/keys":
		key := mockKey()
		out.Encode(map[string]any{"keys": []any{key.Public()}})
	case "/authorize":
		m.authorize(w, r)
	case "/token":
		m.token(w, r)
	case "/userinfo":
		person := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer opaque-")
		out.Encode(mockClaims(person, m.userinfo, m.userinfoChanges))
	case "/revoke":
		delete(m.grants, r.FormValue("token"))
	default:
		out.Encode(m.discovery())
	}
}

func (m *mockProvider) scopes() []string {
	if m.name == "Google" {
		return []string{"openid", "email", "profile"}
	}
	return []string{"openid", "email", "profile", "offline_access"}
}

func (m *mockProvider) discovery() map[string]any {
	d := map[string]any{
		"issuer": m.issuer, "jwks_uri": m.url + "/keys", "authorization_endpoint": m.url + "/authorize", "token_endpoint": m.url + "/token",
		"userinfo_endpoint": m.url + "/userinfo", "revocation_endpoint": m.url + "/revoke", "scopes_supported": m.scopes(),
	}
	if m.name == "Entra ID" {
		d["cloud_instance_name"] = "microsoftonline.com"
		delete(d, "revocation_endpoint")
	}
	return d
}

func (m *mockProvider) authorize(w http.ResponseWriter, r *http.Request) {
	request := r.URL.Query()
	if !request.Has("name") {
		return // the login form
	}

	answer := url.Values{"state": request["state"]}
	unknown := func(scope string) bool { return !slices.Contains(m.scopes(), scope) }
	switch {
	case request.Get("redirect_uri") != m.redirect:
		answer.Set("error", "invalid_request")
	case slices.ContainsFunc(strings.Fields(request.Get("scope")), unknown):
		answer.Set("error", "invalid_scope")
	case m.name == "Entra ID" && request.Has("prompt"):
		answer.Set("error", "access_denied")
	default:
		answer.Set("code", rand.Text())
		m.grants[answer.Get("code")] = request
	}
	http.Redirect(w, r, m.redirect+"?"+answer.Encode(), http.StatusFound)
}

func (m *mockProvider) token(w http.ResponseWriter, r *http.Request) {
	grant := r.FormValue("code") + r.FormValue("refresh_token")
	request := m.grants[grant]
	delete(m.grants, grant)

	_, secret, _ := r.BasicAuth()
	isRefresh := r.FormValue("grant_type") == "refresh_token"
	proven := isRefresh || request.Get("code_challenge") == oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier"))
	if request == nil || !proven || secret != "secret" {
		w.WriteHeader(http.StatusBadRequest)
		json.NewEncoder(w).Encode(map[string]string{"error": "invalid_grant"})
		return
	}

	claims := mockClaims(request.Get("name"), m.idToken, m.tokenChanges)
	claims["aud"] = m.clientID
	if isRefresh {
		m.refreshes++
	} else {
		claims["nonce"] = request.Get("nonce")
	}

	answer := map[string]string{"access_token": "opaque-" + request.Get("name"), "id_token": m.sign(claims)}
	offline := strings.Contains(request.Get("scope"), "offline_access") || request.Get("access_type") == "offline"
	if offline || m.name == "Keycloak" {
		answer["refresh_token"] = rand.Text()
		m.grants[answer["refresh_token"]] = request
	}
	json.NewEncoder(w).Encode(answer)
}
