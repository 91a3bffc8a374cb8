package blackbox

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestStatementFromAPipe(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	w.WriteString(recent(readFile(t, "testdata/inputs/44-from-a-pipe.csv")))
	w.Close()
	serve(t, t.TempDir()).script(t, "shop", inputUnknown+strings.Replace(inputColumns, "FILE", fmt.Sprintf("/dev/fd/%d", r.Fd()), 1)+inputSettled)
}
