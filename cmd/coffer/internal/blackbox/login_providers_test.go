package blackbox

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

var (
	approvalID  = regexp.MustCompile(`\b[0-9a-f]{16}\b`)
	apiKeyToken = regexp.MustCompile(`coffer_key-\S+`)
)

const ownRequest = "submitted or changed this request and cannot approve it"

// requireApprovals creates the budget B, and a rule for funding.
func (s ssoShell) requireApprovals(rule string) {
	s.t.Helper()
	s.says("campaign create B --currency BRL --json", `"budget":`)
	s.says("approval policy set fund --currency BRL --json "+rule, `"rules":`)
}

// requestFunding returns the ID of a new request.
func (s ssoShell) requestFunding() string {
	s.t.Helper()
	return approvalID.FindString(s.says("campaign fund B --amount 1000000.00 --key "+rand.Text(), "APPROVAL_REQUIRED"))
}

// checkLogins takes two people through the command line and the console.
func checkLogins(s *ssoSite, first, second, firstActor string) {
	ana := s.logIn(first, "as "+firstActor+"\n")
	ana.requireApprovals("--above 100.00")
	request := "seen=1&id=" + ana.requestFunding()
	contains(s.t, s.openConsole(first).confirm("approve", request), ownRequest)
	contains(s.t, s.openConsole(second).confirm("approve", request), "You approved the request")

	before := ana.age()
	ana.says("campaign get B --json", `"available_minor":"100000000"`)
	_, after := ana.stored()
	if after.Expires.Equal(before.Expires) {
		s.t.Error("the login was not refreshed")
	}

	ana.says("logout", "logged out of")
	ana.says("campaign get B", "UNAUTHENTICATED")
	ana.says("logout", "not logged in")
}

func TestLoginWithTheManualsSettings(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for provider := range dialects {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			s, m := mockedSite(t, provider)
			s.start()
			checkLogins(s, "Ana", "Ben", m.person)

			service := mockClaims("", m.service)
			service["padding"] = strings.Repeat("as long as many groups ", 1000)
			till := s.withToken(m.sign(service))
			till.says("campaign get B", "BRL")
			till.says("key revoke web", m.serviceName+" may not call")

			service["azp"] = "another"
			s.withToken(m.sign(service)).says("campaign get B", "not in oidc.clients")
		})
	}
}

// By default, oidc-provider issues opaque access tokens, and ID tokens with no claim about the person but sub.
func TestLoginAtOIDCProvider(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const script = repoRoot + "/rpc/typescript/dist/test/provider.js"
	if _, err := os.Stat(script); err != nil {
		t.Skip("the OpenID provider is not built: run npm ci in rpc/typescript")
	}

	for actor, settings := range map[string]map[string]string{
		"ana":              {"scopes": "openid offline_access", "groups_claim": "sub", "groups": "ana=shop:operator, ben=shop:approver"},
		"ana@shop.example": {"scopes": "openid email groups offline_access", "person_claim": "email", "groups": "managers=shop:operator"},
	} {
		t.Run(actor, func(t *testing.T) {
			s := newSSOSite(t)
			provider := exec.Command("node", script, s.console+"/callback")
			in, _ := provider.StdinPipe()
			out, _ := provider.StdoutPipe()
			if err := provider.Start(); err != nil {
				t.Fatal(err)
			}
			defer provider.Wait()
			defer in.Close()

			found := false
			for lines := bufio.NewScanner(out); !found && lines.Scan(); {
				settings["issuer"], found = strings.CutPrefix(lines.Text(), "issuer ")
			}
			settings["client_id"] = "coffer"
			maps.Copy(s.settings, settings)
			s.start()

			checkLogins(s, "ana", "ben", actor)
			checkLogoutEndsCopies(s.logIn("ana", "logged in"))
		})
	}
}

func TestLoginClaims(t *testing.T) {
	t.Parallel()
	s, m := mockedSite(t, "Entra ID")
	s.settings["person_claim"], s.settings["groups_claim"] = "email", "roles, groups"
	s.start()

	for _, c := range []struct{ token, userinfo, failing, want string }{
		{want: "no verified email address"},
		{token: `{"xms_edov":true}`, want: "as ana@shop.example"},
		{token: `{"xms_edov":true}`, failing: "/userinfo", want: "as ana@shop.example"},
		{failing: "/userinfo", want: "the identity provider is unavailable"},
		{token: `{"xms_edov":true,"azp":"other"}`, want: "issued to another client"},
		{token: `{"xms_edov":true,"roles":null}`, want: "none of the groups"},
		{token: `{"xms_edov":true,"roles":null,"_claim_names":{"groups":"src1"},"_claim_sources":{"src1":{}}}`, want: "group overage"},
		{token: `{"xms_edov":true,"roles":null,"hasgroups":true}`, want: "group overage"},
		{token: `{"xms_edov":true,"email":null}`, want: "no verified email address"},
		{token: `{"email":"ben@shop.example"}`, userinfo: `{"email_verified":true}`, want: "as ana@shop.example"},
		{userinfo: `{"sub":"other","email_verified":true}`, want: "about another subject"},
	} {
		m.locked(func() { m.tokenChanges, m.userinfoChanges, m.failingPath = c.token, c.userinfo, c.failing })
		s.logIn("Ana", c.want)
	}
}

// Each of Ana's credentials proposes, and each tries to approve.
func TestLoginNoPairOfCredentialsApproves(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, claim := range []string{"sub", "email", "preferred_username"} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			s, m := mockedSite(t, "Auth0")
			s.settings["person_claim"], s.settings["clients"] = claim, ""
			m.locked(func() { m.tokenChanges = `{"preferred_username":"NAME.Sá"}` })
			name := map[string]string{"sub": "auth0|65Ana", "email": "Ana@shop.example", "preferred_username": "Ana.Sa\u0301"}
			voters := []ssoShell{s.fileToken("exact", name[claim]), s.fileToken("lower", strings.ToLower(name[claim]))}
			s.start()

			ana, ben, console := s.logIn("Ana", "logged in"), s.logIn("Ben", "logged in"), s.openConsole("Ana")
			jwt := mockClaims("Ana", m.idToken, `{"aud":"https://coffer.shop.example","preferred_username":"ANA.SÁ"}`)
			voters = append(voters, ana, s.withToken(m.sign(jwt)))
			ana.requireApprovals("--above 100.00")

			ben.says("key create rotated --role operator", "coffer_")
			keys := []ssoShell{
				s.withToken(apiKeyToken.FindString(ana.says("key create own --role operator", "coffer_"))),
				s.withToken(apiKeyToken.FindString(voters[1].says("key rotate rotated --overlap 1h", "coffer_"))),
			}

			console.confirm("fund", "id=B&amount=500&reason=launch")
			requests := []string{approvalID.FindString(ana.says("approval list", "500.00"))}
			for _, proposer := range append(keys, voters...) {
				requests = append(requests, proposer.requestFunding())
			}

			for _, id := range requests {
				approve := "approval approve --seen 1 " + id
				for _, voter := range voters {
					voter.says(approve, ownRequest)
				}
				for _, key := range keys {
					key.says(approve, "requires a person")
				}
				contains(t, console.confirm("approve", "seen=1&id="+id), ownRequest)
				ben.says(approve, "approved and done")
			}
		})
	}
}

// Ana's names have nothing in common but her account.
func TestLoginLinksDifferentNames(t *testing.T) {
	t.Parallel()
	s, m := mockedSite(t, "Keycloak")
	others := []ssoShell{s.fileToken("address", "ana@shop.example"), s.fileToken("subject", "f3a1-Ana")}
	s.start()

	ana := s.logIn("Ana", "as Ana.Silva")
	ana.requireApprovals("--above 100.00")
	m.locked(func() { m.tokenChanges = `{"preferred_username":"costa","email":"costa@shop.example"}` })
	others = append(others, s.logIn("Ana", "as costa"))

	for _, other := range others {
		ana.says("approval approve --seen 1 "+other.requestFunding(), ownRequest)
		other.says("approval approve --seen 1 "+ana.requestFunding(), ownRequest)
	}
}

func TestLoginServiceIsNoPerson(t *testing.T) {
	t.Parallel()
	s, m := mockedSite(t, "Okta")
	s.settings["groups"] = "0oa2Till=shop:operator"
	s.start()

	till := s.withToken(m.sign(mockClaims("", m.service)))
	till.requireApprovals("--above 100.00")
	till.says("approval approve --seen 1 "+till.requestFunding(), "requires a person")
	till.says("key create web --role service", "requires a person")
}

func TestLoginSharesTheDailyCap(t *testing.T) {
	t.Parallel()
	s, _ := mockedSite(t, "Keycloak")
	token := s.fileToken("laptop", "ana.silva")
	s.start()
	token.requireApprovals("--daily-cap 100.00")

	const fund = "campaign fund B --amount 60.00 --json --key %d"
	token.says(fmt.Sprintf(fund, 1), `"6000"`)
	s.logIn("Ana", "as Ana.Silva").says(fmt.Sprintf(fund, 2), "APPROVAL_REQUIRED")
}
