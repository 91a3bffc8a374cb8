package blackbox

import (
	"io"
	"testing"
	"time"
)

// An accountant who exports on 1 May means April, and must not post the first hours of May under May's journal number.
func TestPostingsNeedTheirPeriod(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	first := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	s.cli(t, "card", "sell", "--amount", "50.00", "--currency", "BRL", "--key", "sale-1")
	last := time.Now().UTC().Format("2006-01")
	s.advance(t, "32d")

	for _, flags := range [][]string{nil, {"--daily"}, {"--from", first}} {
		fails(t, exitFailed, "--month", append([]string{"export", "postings", "--server", s.url}, flags...)...)
	}
	contains(t, s.cli(t, "export", "postings", "--from", first, "--to", last), "Gift cards sold,BRL,2,5000,")
}
