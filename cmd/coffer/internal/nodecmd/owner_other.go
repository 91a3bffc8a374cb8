//go:build !unix

package nodecmd

import (
	"io/fs"
	"os"
)

// keepOwner is a no-op on systems without Unix file ownership.
func keepOwner(*os.File, fs.FileInfo) error { return nil }
