package blackbox

import (
	"os"
	"path/filepath"
	"testing"
)

func TestNodeSellsIfItCannotMakeItsStorePrivate(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "store")

	// Not even root can change the mode of a link to itself.
	if err := os.Symlink(dir+"-snapshots", dir+"-snapshots"); err != nil {
		t.Fatal(err)
	}

	s := serve(t, dir)
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	contains(t, s.log.String(), "other users may have access to the store")
}
