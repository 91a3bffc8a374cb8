package blobstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// credentialTimeout bounds each request for a role's credentials.
const credentialTimeout = 10 * time.Second

var errNoKeys = errors.New("AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY is not set")

// findCredentials returns the first configured source of AWS's standard chain: keys in the environment, a web identity,
// a profile, a container's role, or the instance's role. The library's own chain would hide a source's failure, and
// continue with another identity or none.
func findCredentials(getenv func(string) string) (*credentials.Credentials, error) {
	id, secret := getenv("AWS_ACCESS_KEY_ID"), getenv("AWS_SECRET_ACCESS_KEY")
	if id != "" && secret != "" {
		return credentials.NewStaticV4(id, secret, getenv("AWS_SESSION_TOKEN")), nil
	}
	if id != "" || secret != "" {
		return nil, errNoKeys
	}
	role := &credentials.IAM{Region: region(getenv)}
	if file := getenv("AWS_WEB_IDENTITY_TOKEN_FILE"); file != "" {
		role.Endpoint = cmp.Or(getenv("AWS_ENDPOINT_URL_STS"), getenv("AWS_ENDPOINT_URL"))
		role.EKSIdentity.TokenFile = file
		role.EKSIdentity.RoleARN = getenv("AWS_ROLE_ARN")
		return credentials.New(provider{role, "the web identity"}), nil
	}
	if profile, err := findProfile(getenv); profile != nil || err != nil {
		return profile, err
	}
	// The library takes the container's authorization token from the process's environment.
	role.Container.CredentialsRelativeURI = getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
	role.Container.CredentialsFullURI = getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if role.Container.CredentialsRelativeURI != "" || role.Container.CredentialsFullURI != "" {
		return credentials.New(provider{role, "the container's role"}), nil
	}
	role.Endpoint = strings.TrimRight(getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	disabled := strings.EqualFold(getenv("AWS_EC2_METADATA_DISABLED"), "true")
	if disabled || role.Endpoint == "" && testing.Testing() { // see credentialProxy
		return nil, fmt.Errorf("%w, and there is no profile or role", errNoKeys)
	}
	return credentials.New(provider{role, "the instance's role (no keys, profile or other role are set)"}), nil
}

func region(getenv func(string) string) string {
	return cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"))
}

// profileKeys are the settings with which a profile supplies credentials.
var profileKeys = []string{"aws_access_key_id", "aws_secret_access_key", "credential_process", "sso_role_name"}

// findProfile returns the credentials of the selected profile, or nil if the default profile has none.
func findProfile(getenv func(string) string) (found *credentials.Credentials, err error) {
	name := cmp.Or(getenv("AWS_PROFILE"), "default")
	config, keys := getenv("AWS_CONFIG_FILE"), getenv("AWS_SHARED_CREDENTIALS_FILE")
	if home := getenv("HOME"); home != "" {
		config = cmp.Or(config, filepath.Join(home, ".aws", "config"))
		keys = cmp.Or(keys, filepath.Join(home, ".aws", "credentials"))
	}
	for _, path := range []string{config, keys} { // the last wins
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		file, err := ini.Load(text)
		if err != nil { // not wrapped, because it quotes a line that may hold a secret
			return nil, fmt.Errorf("%s is not a valid INI file", path)
		}
		for _, section := range []*ini.Section{file.Section(name), file.Section("profile " + name)} {
			if section.HasKey("role_arn") {
				return nil, fmt.Errorf("profile %s in %s has role_arn (allowed: keys, credential_process or SSO)", name, path)
			}
			if slices.ContainsFunc(profileKeys, section.HasKey) {
				profile := &credentials.FileAWSCredentials{Filename: path, Profile: name}
				found = credentials.New(provider{profile, "profile " + name})
			}
		}
	}
	if found == nil && name != "default" {
		return nil, fmt.Errorf("AWS_PROFILE is %q (allowed: a profile with credentials)", name)
	}
	return found, nil
}

// provider gives a source of credentials its own HTTP client, and names the source in errors.
type provider struct {
	credentials.Provider
	name string
}

// RetrieveWithCredContext implements credentials.Provider.
func (p provider) RetrieveWithCredContext(caller *credentials.CredContext) (credentials.Value, error) {
	transport := &http.Transport{Proxy: credentialProxy, DisableKeepAlives: true}
	client := &http.Client{Transport: transport, Timeout: credentialTimeout}
	v, err := p.Provider.RetrieveWithCredContext(&credentials.CredContext{Client: client, Context: caller.Context})
	if err == nil && (v.AccessKeyID == "" || v.SecretAccessKey == "") {
		err = errors.New("there are no keys")
	}
	if err != nil {
		return v, fmt.Errorf("get credentials from %s: %w", p.name, err)
	}
	return v, nil
}

// credentialProxy routes a request for credentials. Metadata services are local and unencrypted, so they bypass any
// proxy. A test binary may ask only loopback: whatever its environment, it must not assume the role of its machine.
func credentialProxy(r *http.Request) (*url.URL, error) {
	if testing.Testing() && !net.ParseIP(r.URL.Hostname()).IsLoopback() {
		return nil, errors.New("tests get credentials only from a loopback address")
	}
	if r.URL.Scheme == "http" {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}
