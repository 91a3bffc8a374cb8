//go:build !unix

package folder

import (
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// readLock does nothing, because this platform has no shared lock for read-only users.
func readLock(vfs.FS, string) (io.Closer, error) { return nil, nil }
