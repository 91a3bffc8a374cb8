package blackbox

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
)

// 90 campaigns have over 10,000 rows in 115 months. That limits only the report that shows them.
func TestReportsThatShowNoCampaignIgnoreTheirNumber(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	from := time.Now().UTC().Format("2006-01")

	for i := range 90 {
		name := fmt.Sprint("visa/c", i)
		s.cli(t, "campaign", "create", name, "--currency", "USD")
		s.cli(t, "campaign", "fund", name, "--amount", "10", "--key", name)
	}
	s.cli(t, "wallet", "create", "acme", "--currency", "USD")
	s.cli(t, "wallet", "grant", "acme", "--amount", "20", "--price", "12.34", "--key", "pack")
	s.cli(t, "clock", "advance", "3500d")

	fails(t, exitFailed, "too many rows", "report", "--from", from, "--server", s.url)
	contains(t, s.cli(t, "report", "--from", from, "--revenue"), "12.34")
	contains(t, s.cli(t, "report", "--from", from, "--by", "origin"), "BOUGHT", "20.00")
	contains(t, s.cli(t, "report", "--from", from, "--by", "funder"), "visa", "900.00")
}
