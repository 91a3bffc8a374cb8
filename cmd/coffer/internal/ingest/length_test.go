//go:build long

package ingest

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The first row is invalid, so the error shows that no row was parsed.
func TestLongFileIsRefusedBeforeItsRows(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "long.csv")
	content := "day,ref,cur,amount,order_id,state\n" + strings.Repeat("x\n", maxLines)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}

	const want = "it has more than 10000000 lines; split it"
	if _, err := (&Statement{Path: path, Layout: plain}).Check(io.Discard, nil); err == nil || err.Error() != want {
		t.Errorf("a statement: %v, want %s", err, want)
	}
	if _, err := (&Orders{Path: path}).Read(io.Discard, nil); err == nil || err.Error() != want {
		t.Errorf("an order file: %v, want %s", err, want)
	}
}
