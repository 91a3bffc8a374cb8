//go:build long

package totals

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// cmd/coffer/internal/scripts runs the sample, so the commands that a fault prints are known to lead to the same order.
func TestPrintsScripts(t *testing.T) {
	t.Parallel()
	s := &search{product: newProduct(t, world{})}
	events := []event{
		checkCode, upTo(hold(12, 3, 3)), expire, pay(p1, 1, 7), accept, refund(p1, 1, 2, 0), refund(p1, 1, 0, 1), undo(2), cancel(p1, 1),
		undo(3), chargeback(p1, 0),
	}

	var stories []string
	tell := func(s *search, events []event) {
		at, f := s.follow(events)
		if f != nil {
			t.Fatalf("%s is wrong: %s\n%s", f.what, f.detail, at.script())
		}
		stories = append(stories, fmt.Sprintf("story\n----\n\n%s\norder get o | order.total_minor order.difference_minor\n----\n"+
			"total_minor=%d difference_minor=%d\n", at.script(), at.seen.total, at.seen.difference))
	}

	for via := range routes {
		tell(s, routed(events, via))
	}
	tell(&search{product: newProduct(t, world{priced: true})}, []event{
		pricedCart(5, 8), buy(p1, 30), withFee(shoesBack, 1), storeCredit(7), undo(2), upTo(exchange(14)), buy(p3, asTold),
		withPayout(sockBack, 5), goodwill(7), wait, payout(p1, 18), withFee(allBack, 3),
	})

	const path = "../testdata/totals.txt"
	printed := strings.Join(stories, "\n")
	if os.Getenv("COFFER_TEST_SAMPLES") == "write" {
		s.must(os.WriteFile(path, []byte(printed), 0o600))
	}
	if stored, err := os.ReadFile(path); err != nil || string(stored) != printed {
		t.Errorf("%s is outdated (%v); COFFER_TEST_SAMPLES=write replaces it with\n%s", path, err, printed)
	}
}
