package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOrderFileMayIncludeGiftCards(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())

	run := func(line string) string {
		_, stdout, stderr := coffer(t, append(strings.Fields(line), "--server", s.url)...)
		return stdout + stderr
	}
	write := func(content string) string {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	run("wallet create CARD --currency USD")
	run("wallet grant CARD --amount 100 --key g")
	for _, order := range []string{"first", "last"} {
		run("order hold " + order + " --revision 1 --total 90 --benefit card,wallet=CARD,amount=50")
		run("order commit " + order + " --revision 1 --paid --payment-amount 40 --payment " + order)
	}

	// The two orders are compared in different calls.
	var between strings.Builder
	for i := range 100 {
		fmt.Fprintf(&between, "o-%d,cancelled,0,0\n", i)
	}
	compare := func(first, last int, flags string) string {
		file := fmt.Sprintf("order_id,state,paid,refunded\nfirst,paid,%d,0\n%slast,paid,%d,0\n", first, &between, last)
		return run("reconcile --currency USD --grace 0s --orders " + write(file) + " " + flags)
	}

	contains(t, compare(90, 90, ""), "warning: the file agrees with 2 orders only if", "--includes-gift-cards", "reconcile: ok")
	contains(t, compare(90, 40, ""), "PAYMENT_DIFFERS/first", "102 orders compared")
	contains(t, compare(40, 90, ""), "PAYMENT_DIFFERS/last", "102 orders compared")

	layout := write("kind: orders\nincludes_gift_cards: false\nstates: {paid: paid, cancelled: cancelled}\n")
	contains(t, compare(90, 90, "--layout "+layout), "PAYMENT_DIFFERS/first", "PAYMENT_DIFFERS/last")
}
