//go:build fdb

package fdbkv

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/apple/foundationdb/bindings/go/src/fdb"
)

// The client library's environment variables.
const (
	envLibrary   = "FDB_NETWORK_OPTION_EXTERNAL_CLIENT_LIBRARY"
	envDirectory = "FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY"
	envTempDir   = "FDB_NETWORK_OPTION_CLIENT_TMP_DIR"
)

// registerLinkedLibrary registers the linked client library as an external one, because several threads disable the
// local client. The caller must call remove after its first connection, which loads the libraries.
func registerLinkedLibrary() (remove func(), err error) {
	linked := linkedLibrary()
	hasOthers := os.Getenv(envLibrary) != "" || os.Getenv(envDirectory) != ""

	switch {
	case linked == "" && hasOthers:
		return func() {}, nil
	case linked == "":
		return nil, fmt.Errorf("the path of libfdb_c is unknown; set %s", envLibrary)
	case !hasOthers:
		return func() {}, fdb.Options().SetExternalClientLibrary(linked)
	}

	// The client ignores a second library with the same file name, and during an upgrade both are libfdb_c.so. It
	// resolves symbolic links, so only a copy has another name.
	copied, err := copyLibrary(linked, os.Getenv(envTempDir))
	if err != nil {
		return nil, fmt.Errorf("copy %s: %w", linked, err)
	}

	if err := fdb.Options().SetExternalClientLibrary(copied); err != nil {
		return nil, errors.Join(err, os.Remove(copied))
	}
	return func() { _ = os.Remove(copied) }, nil
}

// linkedLibrary returns the path of this process's libfdb_c, or "" outside Linux.
func linkedLibrary() string {
	mappings, _ := os.ReadFile("/proc/self/maps")
	for line := range strings.Lines(string(mappings)) {
		if i := strings.IndexByte(line, '/'); i >= 0 && strings.HasPrefix(filepath.Base(line), "libfdb_c") {
			return strings.TrimSpace(line[i:])
		}
	}
	return ""
}

// copyLibrary copies a library to a new file in dir, or in the temporary directory if dir is "".
func copyLibrary(path, dir string) (string, error) {
	from, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer from.Close() //nolint:errcheck // it is only read

	to, err := os.CreateTemp(dir, "coffer-libfdb_c-*.so")
	if err != nil {
		return "", err
	}

	_, err = io.Copy(to, from)
	if err := errors.Join(err, to.Close()); err != nil {
		return "", errors.Join(err, os.Remove(to.Name()))
	}
	return to.Name(), nil
}
