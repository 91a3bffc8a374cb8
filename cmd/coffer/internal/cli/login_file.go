package cli

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// Login is the stored result of "coffer login" for one server.
type Login struct {
	Server       string    `json:"server"`
	Person       string    `json:"person"`
	Token        string    `json:"token"`
	RefreshToken string    `json:"refresh_token,omitempty"`
	Expires      time.Time `json:"expire_time"`
	// RefreshAt is halfway through the session, which leaves the other half for long commands and outages.
	RefreshAt time.Time `json:"refresh_time"`
}

// loginFile is the private file with the login for one server.
type loginFile struct {
	server string
	path   string // empty if the user has no home directory
}

func (c *Context) loginFile() loginFile {
	f := loginFile{server: canonicalServer(c.Server)}

	dir := cmp.Or(c.getenv("XDG_CONFIG_HOME"), c.getenv("APPDATA"), filepath.Join(c.getenv("HOME"), ".config"))
	if filepath.IsAbs(dir) {
		sum := sha256.Sum256([]byte(f.server))
		f.path = filepath.Join(dir, "coffer", "logins", fmt.Sprintf("%x.json", sum[:16]))
	}
	return f
}

// canonicalServer returns one spelling for a server's scheme, host, port and path.
func canonicalServer(server string) string {
	u, err := url.Parse(server)
	if err != nil {
		return server
	}

	defaultPort := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	host := strings.TrimSuffix(strings.ToLower(u.Host), defaultPort)
	return u.Scheme + "://" + host + strings.TrimRight(u.EscapedPath(), "/")
}

// exists reports whether there is a login. A home directory that cannot be read has none.
func (f loginFile) exists() bool {
	_, err := os.Stat(f.path)
	return err == nil
}

// lock keeps other commands from changing the login, since a provider may accept each refresh token only once.
func (f loginFile) lock() (unlock func(), err error) {
	if f.path == "" {
		return nil, errors.New("there is no directory for logins; set HOME or XDG_CONFIG_HOME")
	}
	if err := os.MkdirAll(filepath.Dir(f.path), 0o700); err != nil {
		return nil, err
	}
	return LockFile(f.path + ".lock")
}

// checkPrivate refuses a login that other users can reach. Windows protects the user's directory without mode bits.
func (f loginFile) checkPrivate() error {
	info, err := os.Stat(f.path)
	if err != nil {
		return err
	}

	if info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" {
		return fmt.Errorf("other users have access to the login in %s; run coffer login to replace it", f.path)
	}
	return nil
}

func (f loginFile) read() (l Login, err error) {
	raw, err := ReadBounded(f.path, maxLoginBytes)
	if err != nil {
		return l, err
	}

	err = json.Unmarshal(raw, &l)
	if err != nil || l.Server != f.server {
		return Login{}, fmt.Errorf("%s contains no login for %s; run coffer login", f.path, f.server)
	}
	return l, nil
}

// write replaces the file atomically. The caller holds the lock.
func (f loginFile) write(l Login) error {
	l.Server = f.server
	l.RefreshAt = time.Now().Add(time.Until(l.Expires) / 2)

	next, err := os.CreateTemp(filepath.Dir(f.path), "new-") // with mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(next.Name()) //nolint:errcheck // gone once it is renamed

	err = errors.Join(json.NewEncoder(next).Encode(l), next.Sync(), next.Close())
	if err != nil {
		return err
	}
	return os.Rename(next.Name(), f.path)
}

func (f loginFile) remove() error {
	err := os.Remove(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
