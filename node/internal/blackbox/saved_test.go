package blackbox

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// savedStores has stores of older formats, which this version cannot write. The test that opens one describes it.
const savedStores = "testdata/saved"

func openSaved(t *testing.T, name string) *storetest.Store {
	t.Helper()
	return storetest.OpenSaved(t, filepath.Join(savedStores, name+".gz"))
}

// loadSaved is like openSaved, and leaves the raise to the test.
func loadSaved(t *testing.T, name string) *storetest.Store {
	t.Helper()
	return storetest.LoadSaved(t, storetest.ReadSaved(t, filepath.Join(savedStores, name+".gz")))
}

// copySavedArchive copies the archive files of a saved store into dir.
func copySavedArchive(t *testing.T, name, dir string) {
	t.Helper()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(savedStores, name))); err != nil {
		t.Fatal(err)
	}
}
