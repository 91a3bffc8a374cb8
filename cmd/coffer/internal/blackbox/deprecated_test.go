//nolint:staticcheck // these tests use what is deprecated
package blackbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc"
)

func TestReleasedGoExample(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "budget", "create", "SPRING", "--currency", "BRL", "--tenant", "shop")
	s.cli(t, "budget", "fund", "SPRING", "--amount", "100", "--tenant", "shop")
	var out strings.Builder
	exampleOfFirstRelease(s.url, &out)
	if want := "RESERVATION_STATE_COMMITTED 1250\nRESERVATION_STATE_PARTLY_REVERSED <nil>\n"; out.String() != want {
		t.Errorf("the example prints\n%s\nwant\n%s", &out, want)
	}
}

// exampleOfFirstRelease is ExampleClient from 0.1.0, adapted to the test's address, output and timeout.
func exampleOfFirstRelease(url string, out io.Writer) {
	client := rpc.NewClient(url, rpc.WithTenant("shop"))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()

	hold := &cofferv1.ReserveRequest{
		OrderId: "o-1001", BenefitKey: "coupon:SPRING", Budget: "SPRING",
		AmountMinor: 1250, Currency: "BRL", Ttl: durationpb.New(15 * time.Minute),
	}
	_, err := client.Reserve(ctx, hold)
	switch {
	case err == nil:
	case rpc.ReasonOf(err) == ledger.InsufficientBudget:
		fmt.Fprintln(out, "the budget is spent: sell without the coupon")
		return
	case errors.Is(err, rpc.ErrOutcomeUnknown):
		res, err := client.Resolve(ctx, &cofferv1.ResolveRequest{
			OrderId: "o-1001", BenefitKey: "coupon:SPRING", Operation: cofferv1.Operation_OPERATION_RESERVE,
		})
		fmt.Fprintln(out, res.GetResolution(), err)
		return
	default:
		fmt.Fprintln(out, err)
		return
	}

	paid, err := client.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o-1001", BenefitKey: "coupon:SPRING", PaymentId: "pay-77"})
	if err != nil {
		fmt.Fprintln(out, err)
		return
	}
	fmt.Fprintln(out, paid.GetState(), paid.GetCommittedMinor())

	refund, err := client.Reverse(ctx, &cofferv1.ReverseRequest{
		OrderId: "o-1001", BenefitKey: "coupon:SPRING", RefundId: "refund-5", AmountMinor: 500,
	})
	fmt.Fprintln(out, refund.GetState(), err)
}

// postJSON makes a plain JSON call, as curl would.
func postJSON(t *testing.T, s *served, call, body string) (status int, answer string) {
	t.Helper()
	res, err := http.Post(s.url+"/coffer.v1."+call, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, strings.NewReplacer(`": `, `":`, `, "`, `,"`).Replace(string(raw)) // protojson randomizes white space
}

func TestSinkJSONOfFirstRelease(t *testing.T) {
	t.Parallel()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	s := serveEnv(t, t.TempDir(), []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true"})
	config := func(kind, timeout string) string {
		return fmt.Sprintf(`{"kind":%q,"webhook":{"url":%q,"insecure":true,"timeout": %q,"circuit":{"open":"1m30s"},
			"keys":[{"id":"{\"open\":\"1m\"","secret":"whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"}]}}`, kind, receiver.URL, timeout)
	}
	for _, tc := range []struct {
		call, config string
		status       int
		want         []string
	}{
		{"CreateSink", config("webhook", "500ms"), 200, []string{`"kind":"webhook"`, `"timeout":"0.500s"`, `"open":"90s"`, `"id":"{\"open\":\"1m\""`}},
		{"UpdateSink", config("webhook", "1.5s"), 200, []string{`"timeout":"1.500s"`}},
		{"UpdateSink", config("webhook", "soon"), 400, []string{"timeout", "soon"}},
		{"UpdateSink", config("pigeon", "1s"), 400, []string{"kind", "pigeon"}},
	} {
		status, answer := postJSON(t, s, "SinkService/"+tc.call, `{"name":"shop","config":`+tc.config+`}`)
		if contains(t, answer, tc.want...); status != tc.status {
			t.Errorf("%s: status %d, want %d: %s", tc.call, status, tc.status, answer)
		}
	}
	file := filepath.Join(t.TempDir(), "sink.json")
	if err := os.WriteFile(file, []byte(strings.Replace(config("webhook", "250ms"), `{\"open\":\"1m\"`, "1", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	contains(t, s.cli(t, "events", "sinks", "create", "other", "--config", file, "--json"), `"0.250s"`)
}

func TestCutoffOfNowWaits(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "acme", "--currency", "CREDIT")
	s.cli(t, "wallet", "grant", "acme", "--amount", "100", "--key", "k")
	for call, field := range map[string]string{"LedgerService/Replay": "budget", "CreditService/Statement": "wallet"} {
		now := time.Now().Add(time.Millisecond).UTC().Format(time.RFC3339Nano)
		if status, answer := postJSON(t, s, call, fmt.Sprintf(`{%q:"acme","cutoffTime":%q}`, field, now)); status != 200 || !strings.Contains(answer, `"100"`) {
			t.Errorf("%s: status %d: %s", call, status, answer)
		}
	}
}

func TestCasesOfFirstRelease(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	run := func(line string) string { return s.cli(t, strings.Fields(line)...) }
	refused := func(reason, line string) { fails(t, exitFailed, reason, strings.Fields(line+" --server "+s.url)...) }
	for _, line := range []string{
		"budget create B --currency BRL --late-commit case", "budget fund B --amount 100",
		"order reserve o coupon/7 --budget B --amount 1", "order release o coupon/7", "order reserve o coupon/7 --attempt 2 --budget B --amount 4 --ttl 1s",
		"wallet create acme --currency CREDIT", "wallet grant acme --amount 30 --key k",
		"job charge j-1 --wallet acme --amount 30", "job refund j-1", "job charge j-2 --wallet acme --amount 30",
		"payment start p --order x --amount 1 --currency BRL --channel acme", "payment report p --result succeeded", "payment report p --result failed",
	} {
		run(line)
	}
	refused("", "job reclaim j-1")
	until(t, "the hold expires", func() bool { return strings.Contains(run("order get o coupon/7"), "EXPIRED") })
	refused("LATE_COMMIT_CASE", "order commit o coupon/7 --attempt 2")

	c := rpc.NewClient(s.url)
	t.Cleanup(c.Close)
	describe := func(k *cofferv1.Case) string {
		return fmt.Sprintln(k.GetOrderId(), k.GetBenefitKey(), k.GetAttempt(), k.GetAmountMinor(), k.GetState())
	}
	const want = "o coupon/7 2 400 RESERVATION_STATE_EXPIRED\nj-1 $job 1 30 RESERVATION_STATE_REVERSED\n"
	for _, size := range []uint32{0, 1, 2} {
		got, req := "", &cofferv1.ListCasesRequest{PageSize: size}
		for more := true; more; more = req.GetPageToken() != "" {
			page, err := c.Ledger().ListCases(t.Context(), req)
			if err != nil || size > 0 && len(page.GetCases()) > int(size) {
				t.Fatalf("a page of %d: %v, %v", size, page, err)
			}
			for _, k := range page.GetCases() {
				got += describe(k)
			}
			req.PageToken = page.GetNextPageToken()
		}
		if got != want {
			t.Errorf("pages of %d list\n%swant\n%s", size, got, want)
		}
	}
	if all, err := c.ListCases(t.Context(), &cofferv1.ListCasesRequest{OrderId: "o"}); err != nil || !strings.HasPrefix(want, describe(all.GetCases()[0])) {
		t.Errorf("CaseService lists %v, %v", all, err)
	}
	refused("BAD_PAGE_TOKEN", "ledger cases --page nonsense")
	contains(t, run("ledger cases --limit 1"), "coupon/7", "4.00", "EXPIRED", "--page")

	for order, want := range map[string]string{"o": "coupon/7 2 OPERATION_COMMIT", "j-1": "$job 1 OPERATION_RECLAIM_CHARGE"} {
		story, err := c.ExplainOrder(t.Context(), order, "")
		got := ""
		for _, e := range story.GetTimeline() {
			if e.GetAbout() == "case" {
				got += fmt.Sprint(e.GetBenefitKey(), " ", e.GetAttempt(), " ", e.GetOperation())
			}
		}
		if err != nil || got != want {
			t.Errorf("the case in the timeline of %s is %q, %v; want %q", order, got, err, want)
		}
	}
}

func TestHelpLeavesDeprecatedOut(t *testing.T) {
	t.Parallel()
	for deprecated, command := range map[string]string{"cases": "ledger", "--limit": "budget list"} {
		if text := must(t, strings.Fields(command+" --help")...); strings.Contains(text, deprecated) {
			t.Errorf("the help of %s has %s:\n%s", command, deprecated, text)
		}
	}
}
