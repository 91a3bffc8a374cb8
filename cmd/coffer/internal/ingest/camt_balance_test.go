//go:build long

package ingest

import (
	"fmt"
	"strings"
	"testing"
)

func TestStatementMustAddUpOverItsPages(t *testing.T) {
	page := func(number int, last bool, closing string) string {
		pagination := fmt.Sprintf("<Stmt><StmtPgntn><PgNb>%d</PgNb><LastPgInd>%t</LastPgInd></StmtPgntn>", number, last)
		head := strings.Replace(fmt.Sprintf(camtHead, "08", closing), "<Stmt>", pagination, 1)
		return head + entry(fmt.Sprint("e", number), "30.00", "CRDT", "<Sts><Cd>BOOK</Cd></Sts>", "") + camtTail
	}

	for _, c := range []struct{ file, want string }{
		{page(1, true, "131.00"), "a difference of 1.00 EUR"},
		{page(1, false, "160.00") + page(2, true, "160.00"), "<nil>"},
		{page(1, false, "157.50") + page(2, true, "157.50"), "a difference of -2.50 EUR"},
		{page(1, false, "190.00") + page(3, true, "190.00"), "<nil>"},
	} {
		_, _, err := read(t, c.file, Layout{})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}
