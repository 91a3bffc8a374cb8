package blobstore

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// fakeCloud serves the credentials of each kind of role, and a bucket that records who signed the last request.
type fakeCloud struct {
	lifetime time.Duration
	issued   atomic.Int32
	signer   atomic.Value
}

var signedBy = regexp.MustCompile(`Credential=([^/]*)`)

func (c *fakeCloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const (
		roles  = "/latest/meta-data/iam/security-credentials/"
		asJSON = `{"Code":"Success","AccessKeyId":"%s-%d","SecretAccessKey":"hush","Token":"+token","Expiration":"%s"}`
		asXML  = `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
			<AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>%s-%d</AccessKeyId>
			<SecretAccessKey>hush</SecretAccessKey><SessionToken>+token</SessionToken><Expiration>%s</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`
	)
	issue := func(format, id string) {
		fmt.Fprintf(w, format, id, c.issued.Add(1), time.Now().Add(c.lifetime).Format(time.RFC3339))
	}
	switch path := r.URL.Path; {
	case path == "/latest/api/token", path == roles:
		fmt.Fprint(w, "x")
	case path == roles+"x" && r.Header.Get("X-aws-ec2-metadata-token") == "x":
		issue(asJSON, "instance")
	case path == "/container" && r.Header.Get("Authorization") == "proof":
		issue(asJSON, "container")
	case path == "/sts" && r.FormValue("WebIdentityToken") == "proof" && r.FormValue("RoleArn") == "arn":
		issue(asXML, "web")
	case path == "/ledger/":
		c.signer.Store(signedBy.FindString(r.Header.Get("Authorization")) + r.Header.Get("X-Amz-Security-Token"))
		new(fakeS3).list(w, "", "")
	default:
		refuse(w, http.StatusForbidden, "AccessDenied")
	}
}

// newCloud replaces the process's AWS settings with ones that point every service at a fakeCloud. In the additional
// settings, {url} is its address and {dir} a directory of files.
func newCloud(t *testing.T, lifetime time.Duration, settings string) *fakeCloud {
	c := &fakeCloud{lifetime: lifetime}
	srv := httptest.NewServer(c)
	t.Cleanup(srv.Close)
	dir := writeTree(t, map[string]string{
		"token":                 "proof",
		"broken":                "[default]\nhush\n",
		"home/.aws/credentials": "[default]\naws_access_key_id=file\naws_secret_access_key=hush\n",
		"home/.aws/config": "[default]\nregion=x\n[profile chained]\nrole_arn=arn\n" +
			"[profile shop]\naws_access_key_id=shop\naws_secret_access_key=hush\n",
	})
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	settings = "HOME={dir} AWS_REGION=us-east-1 AWS_ENDPOINT_URL={url}/ AWS_ENDPOINT_URL_STS={url}/sts " +
		"AWS_EC2_METADATA_SERVICE_ENDPOINT={url} " + settings
	for v := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, strings.NewReplacer("{url}", srv.URL, "{dir}", dir).Replace(value))
	}
	return c
}

// writeTree returns a new directory with the given files.
func writeTree(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		os.MkdirAll(filepath.Dir(path), 0o700)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// outcome lists the bucket twice, and returns the last signer or the error.
func (c *fakeCloud) outcome(t *testing.T) string {
	s, err := NewSnapshots("s3://ledger", os.Getenv)
	for i := 0; i < 2 && err == nil; i++ {
		_, err = s.List(t.Context())
	}
	if err != nil {
		return err.Error()
	}
	return c.signer.Load().(string)
}

func TestCredentialChain(t *testing.T) {
	const (
		container = "AWS_CONTAINER_CREDENTIALS_FULL_URI={url}/container "
		profile   = container + "HOME={dir}/home "
		web       = profile + "AWS_WEB_IDENTITY_TOKEN_FILE={dir}/token AWS_ROLE_ARN=arn "
	)
	for _, tc := range []struct{ name, settings, want string }{
		{"keys", web + "AWS_ACCESS_KEY_ID=env AWS_SECRET_ACCESS_KEY=hush", "Credential=env"},
		{"web identity", web, "Credential=web-1+token"},
		{"default profile", profile, "Credential=file"},
		{"named profile", profile + "AWS_PROFILE=shop", "Credential=shop"},
		{"task", container + "AWS_CONTAINER_AUTHORIZATION_TOKEN=proof", "Credential=container-1+token"},
		{"pod", container + "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE={dir}/token", "Credential=container-1+token"},
		{"instance", "AWS_CONFIG_FILE={dir}/home/.aws/config", "Credential=instance-1+token"},
		{"half a key", web + "AWS_ACCESS_KEY_ID=env", "AWS_SECRET_ACCESS_KEY is not set"},
		{"refused identity", web + "AWS_ROLE_ARN=other", "get credentials from the web identity"},
		{"refused container", container, "the container's role: 403"},
		{"unknown profile", profile + "AWS_PROFILE=typo", `AWS_PROFILE is "typo"`},
		{"chained role", profile + "AWS_PROFILE=chained", "has role_arn"},
		{"broken file", "AWS_SHARED_CREDENTIALS_FILE={dir}/broken", "not a valid INI file"},
		{"disabled", "AWS_EC2_METADATA_DISABLED=true", "there is no profile or role"},
		{"endpoint with a path", "AWS_ENDPOINT_URL_S3={url}/ledger", "a URL without a path"},
		{"endpoint with a query", "AWS_ENDPOINT_URL_S3={url}?key=hush", "a URL without a path"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := newCloud(t, time.Hour, tc.settings).outcome(t)
			if !strings.Contains(got, tc.want) || strings.Contains(got, "hush") {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestExpiredCredentialsAreRenewed(t *testing.T) {
	if got := newCloud(t, -time.Minute, "").outcome(t); got != "Credential=instance-2+token" {
		t.Error(got)
	}
}

// The guard accepts only loopback addresses, so it rejects even the name of a mock that would answer.
func TestTestsGetCredentialsOnlyFromLoopback(t *testing.T) {
	const setting = "AWS_EC2_METADATA_SERVICE_ENDPOINT"
	c := newCloud(t, time.Hour, "")
	t.Setenv(setting, strings.Replace(os.Getenv(setting), "127.0.0.1", "localhost", 1))
	if got := c.outcome(t); !strings.Contains(got, "only from a loopback address") || c.issued.Load() > 0 {
		t.Error(got)
	}
}
