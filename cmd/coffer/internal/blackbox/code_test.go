package blackbox

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// quickWork makes a batch start without the scanner's usual delay.
const quickWork = "COFFER_WORK_INTERVAL=10ms"

func TestCodeFiles(t *testing.T) {
	t.Parallel()
	s := serveEnv(t, t.TempDir(), []string{quickWork})
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "codes.csv")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	rejected := func(words string, args ...string) {
		t.Helper()
		fails(t, exitFailed, words, append(args, "--server", s.url)...)
	}
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	contains(t, s.cli(t, "code", "create", "SPRING", "SAVE20", "--uses", "500"), "SHARED", "0 of 500")
	rejected("must not be empty", "code", "create", "SPRING", "")
	rejected("on line 4 repeats line 2", "code", "import", "SPRING", file("code\nFIRST-ONE\nSECOND\nfirst one\n"))
	rejected("line 2: code \"1.23457E+17\"", "code", "import", "SPRING", file("code\n1.23457E+17\n"))
	rejected("--column code=NAME", "code", "import", "SPRING", file("FIRST-ONE\nSECOND\n"))
	rejected("has no rows", "code", "issue", "SPRING", file("customer\n"))
	long := "code\n"
	for i := range 1000 {
		long += fmt.Sprintf("LONG-%d\n", i)
	}
	rejected("SAVE20 already belongs to budget SPRING (line 1002)", "code", "import", "SPRING", file(long+"save-20\n"))

	good := file("\ufeffGutschein;Customer ID\r\nLONG-1;\r\n'=SUM;c-1\r\n") // the rejected import left LONG-1 free
	for range 2 {
		contains(t, s.cli(t, "code", "import", "SPRING", good, "--column", "code=Gutschein", "--claims"), "COMPLETED", "2 of 2")
	}
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100", "--key", "f")
	contains(t, s.cli(t, "code", "claim", "SPRING", "--customer", "c-2", "--key", "k"), "LONG-1", "ACTIVE")
	contains(t, s.cli(t, "code", "issue", "SPRING", file("customer\nc-2\n"), "--pattern", "HI-######", "--id", "mail"), "1 of 1")
	contains(t, s.cli(t, "code", "list", "--customer", "c-2"), "LONG-1", "HI-")
	contains(t, s.cli(t, "code", "batch", "cancel", "mail"), "CANCELLED")
	out := s.cli(t, "code", "export", "SPRING", "--state", "active")
	if contains(t, out, "code,customer,state,", "\nSAVE20,,ACTIVE,0,", "\n'=SUM,c-1,", "\nLONG-1,c-2,"); strings.Count(out, "\n") != 4 {
		t.Errorf("export:\n%s", out)
	}
	for change, want := range map[string]float64{"created": 4, "claimed": 1, "revoked": 1} {
		until(t, change+" codes to be counted", func() bool { return metricValue(t, s.url, `coffer_codes_total{change="`+change+`"}`) == want })
	}
	contains(t, s.cli(t, "code", "stock", "SPRING", "--json"), `"active":"3"`)
}

// codesEnv sets the number of codes in TestGenerateSurvivesKills and enables TestForegroundDuringGeneration.
const codesEnv = "COFFER_TEST_CODES"

// startGeneration starts the batch "many" on the budget B.
func startGeneration(t *testing.T, c *client.Client, count int) {
	t.Helper()
	if _, err := c.GenerateCodes(t.Context(), &cofferv1.GenerateCodesRequest{Budget: "B", BatchId: "many", Count: int64(count), Pattern: "SP-####-####"}); err != nil {
		t.Fatal(err)
	}
}

// A server is killed three times while it generates a batch, which still ends with exactly its number of codes.
// For a long run, set COFFER_TEST_CODES=1000000.
func TestGenerateSurvivesKills(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("kills processes")
	}
	count, err := strconv.Atoi(os.Getenv(codesEnv))
	if err != nil {
		count = 4000
	}
	dir, start := t.TempDir(), time.Now()
	for round := range 4 {
		cmd, url := child(t, dir, quickWork)
		c := client.New(url, client.WithAttemptTimeout(patience))
		prepare(t, c, round)
		startGeneration(t, c, count)
		var b *cofferv1.CodeBatch
		for b.GetDone() < int64(count*(round+1)/4) {
			res, err := c.GetCodeBatch(t.Context(), &cofferv1.GetCodeBatchRequest{BatchId: "many"})
			if b = res.GetBatch(); err != nil || b.GetEndTime() != nil && b.GetDone() != int64(count) {
				_ = cmd.Process.Kill()
				t.Fatalf("batch: %v, %v", b, err)
			}
			<-time.After(time.Duration(count) * time.Microsecond / 8) // between polls
		}
		t.Logf("%d codes after %s; the server has %.0f MiB", b.GetDone(), time.Since(start), metricValue(t, url, "process_resident_memory_bytes")/(1<<20))
		if round == 3 {
			checkDistinct(t, c, count)
		}
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		c.Close()
	}
	var out strings.Builder
	if code := run(t.Context(), []string{"coffer", "audit", "--store", dir}, &out, &out, nil); code != exitOK {
		t.Errorf("audit:\n%s", &out)
	}
}

func checkDistinct(t *testing.T, c *client.Client, count int) {
	t.Helper()
	distinct, listed := map[string]bool{}, 0
	for req := (&cofferv1.ListCodesRequest{Budget: "B", PageSize: 1000}); ; {
		page, err := c.ListCodes(t.Context(), req)
		if err != nil {
			t.Error(err)
		}
		for _, code := range page.GetCoupons() {
			distinct[code.GetCode()] = true
			listed++
		}
		if req.PageToken = page.GetNextPageToken(); req.PageToken == "" {
			break
		}
	}
	if listed != count || len(distinct) != count {
		t.Errorf("%d codes, %d distinct, want %d", listed, len(distinct), count)
	}
}

// measuredCodes is the number of codes that TestForegroundDuringGeneration generates beside orders, which slow a batch
// down. They come last, when the store is largest.
const measuredCodes = 300_000

// This test logs the latency of reserves and code lookups before, during and after the generation of a large batch.
// For a measurement, set COFFER_TEST_CODES=10000000.
func TestForegroundDuringGeneration(t *testing.T) {
	count, err := strconv.Atoi(os.Getenv(codesEnv))
	if err != nil {
		t.Skip("set " + codesEnv)
	}
	cmd, url := child(t, t.ArtifactDir(), quickWork)
	defer func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }()
	c := client.New(url, client.WithAttemptTimeout(patience))
	defer c.Close()
	prepare(t, c, 0)
	sample := func(batch string) []*cofferv1.Coupon {
		if _, err := c.WaitCodeBatch(t.Context(), batch, nil); err != nil {
			t.Fatal(err)
		}
		page, err := c.ListCodes(t.Context(), &cofferv1.ListCodesRequest{Budget: "B", BatchId: batch, PageSize: 1000})
		if err != nil {
			t.Fatal(err)
		}
		return page.GetCoupons()
	}
	if _, err := c.GenerateCodes(t.Context(), &cofferv1.GenerateCodesRequest{Budget: "B", BatchId: "few", Count: 1000}); err != nil {
		t.Fatal(err)
	}
	codes := sample("few") // spread evenly over all later codes
	quiet := func(phase string) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		logForeground(ctx, t, c, phase, codes)
	}
	quiet("before")
	start, measured := time.Now(), min(count, measuredCodes)
	if count > measured {
		if _, err := c.GenerateCodes(t.Context(), &cofferv1.GenerateCodesRequest{Budget: "B", BatchId: "most", Count: int64(count - measured)}); err != nil {
			t.Fatal(err)
		}
		sample("most")
		t.Logf("%d codes in %s, without orders", count-measured, time.Since(start))
		for range 6 { // the engine catches up on its compactions
			quiet("settling")
		}
	}
	start = time.Now()
	startGeneration(t, c, measured)
	running, done := context.WithCancel(t.Context())
	go func() { defer done(); _, _ = c.WaitCodeBatch(running, "many", nil) }()
	logForeground(running, t, c, "during", codes)
	t.Logf("%d codes in %s", measured, time.Since(start))
	quiet("after")
	if stock, err := c.GetCodeStock(t.Context(), &cofferv1.GetCodeStockRequest{Budget: "B"}); stock.GetInStock() != int64(count)+1000 {
		t.Errorf("stock: %v, %v", stock, err)
	}
}

// logForeground sends a reserve and a lookup 200 times a second until ctx ends, and logs their latencies.
func logForeground(ctx context.Context, t *testing.T, c *client.Client, phase string, codes []*cofferv1.Coupon) {
	t.Helper()
	var reserves, lookups []time.Duration
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for i := 0; i == 0 || ctx.Err() == nil; i++ {
		<-tick.C
		start := time.Now()
		_, err := c.Reserve(t.Context(), &cofferv1.ReserveRequest{OrderId: fmt.Sprint(phase, i), BenefitKey: "b", Budget: "B", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour)})
		reserved := time.Now()
		if err == nil {
			_, err = c.GetCode(t.Context(), &cofferv1.GetCodeRequest{Code: codes[i%len(codes)].GetCode()})
		}
		if err != nil {
			t.Fatal(err)
		}
		reserves, lookups = append(reserves, reserved.Sub(start)), append(lookups, time.Since(reserved))
	}
	slices.Sort(reserves)
	slices.Sort(lookups)
	n := len(reserves)
	t.Logf("%s: reserves p50 %s, p99 %s; lookups p50 %s, p99 %s; %d of each", phase, reserves[n/2], reserves[n*99/100], lookups[n/2], lookups[n*99/100], n)
}
