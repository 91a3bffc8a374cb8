package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/rpc/files/table"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// ArchiveFiles opens the archive at a directory or S3 URL.
func (c *Context) ArchiveFiles(where string) (*blobstore.Files, error) {
	return blobstore.New(where, c.getenv)
}

// SnapshotFiles returns the uploaded snapshots at a location.
func (c *Context) SnapshotFiles(where string) (*blobstore.Snapshots, error) {
	return blobstore.NewSnapshots(where, c.getenv)
}

func (c *Context) getenv(name string) string {
	v, _ := c.LookupEnv(name)
	return v
}

// ErrTooLarge reports a file that exceeds its size limit. Its text is a fragment, which ReadBounded completes to
// "FILE is larger than N bytes".
var ErrTooLarge = errors.New("is larger than")

// ReadBounded reads a file, or standard input for "-". It returns ErrTooLarge if the input exceeds limit bytes.
func ReadBounded(path string, limit int64) ([]byte, error) {
	in := os.Stdin
	if path != "-" {
		var err error
		if in, err = os.Open(path); err != nil {
			return nil, err
		}
		defer in.Close() //nolint:errcheck // read only
	}
	raw, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err == nil && int64(len(raw)) > limit {
		return nil, fmt.Errorf("%s %w %d bytes", path, ErrTooLarge, limit)
	}
	return raw, err
}

// ReadText is like ReadBounded but converts the input to UTF-8 without a byte order mark.
func ReadText(path string, limit int64) ([]byte, error) {
	raw, err := ReadBounded(path, limit)
	if err != nil {
		return nil, err
	}
	text, err := table.Format{}.Text(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return []byte(text), nil
}

// MaxTokenFile is the maximum size in bytes of a file that holds one token or secret. A JWT with many groups can
// take most of the 64 KiB that a node allows for headers.
const MaxTokenFile = 60 << 10

// AccessToken returns the access token from the token file, the environment or the stored login, or "" if there is none.
// No flag takes the token itself, because command lines are visible to other users of the machine.
func (c *Context) AccessToken() (string, error) {
	source, file := "COFFER_TOKEN", c.TokenFile
	if file == "" {
		file, _ = c.LookupEnv("COFFER_TOKEN_FILE")
	}
	token, _ := c.LookupEnv(source)
	if file != "" {
		source = file
		raw, err := ReadText(file, MaxTokenFile)
		if err != nil {
			return "", fmt.Errorf("read token: %w", err)
		}
		token = string(raw)
	} else if token == "" {
		return c.loginToken()
	}
	token = strings.TrimSpace(token)
	if access.IDOf(token) == "" && !access.IsJWT(token) {
		return "", Usagef("%s contains no token (allowed: coffer_ID_SECRET, as printed by coffer token new)", source)
	}
	return token, nil
}
