package blackbox

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"
)

// runLine runs a command line against the server, and checks that its output has the given parts.
func (s *served) runLine(t *testing.T, line string, parts ...string) string {
	t.Helper()
	out := s.cli(t, strings.Fields(line)...)
	contains(t, out, parts...)
	return out
}

// refusesLine runs a command line that must fail with the given words.
func (s *served) refusesLine(t *testing.T, line, words string) {
	t.Helper()
	code, _, stderr := coffer(t, append(strings.Fields(line), "--server", s.url)...)
	if code == 0 || !strings.Contains(stderr, words) {
		t.Errorf("%s ended with %d, want %q:\n%s", line, code, words, stderr)
	}
}

// When an advance returns, everything that was due has happened, and nothing else.
func TestClockAdvance(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	signed := make(chan string, 1)
	channel := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case signed <- r.Header.Get("Webhook-Timestamp"):
		default:
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer channel.Close()
	const reserve = " b --budget B --amount 1.00 --attribute customer=ann --ttl "
	for _, line := range []string{
		"limit create daily --by customer --uses 3 --per day --anchor " + time.Now().UTC().Format(time.RFC3339),
		"campaign create B --currency BRL --limit daily --ends " + time.Now().AddDate(0, 0, 20).Format(time.RFC3339),
		"campaign fund B --amount 100.00",
		"code create B SAVE20 --ends " + time.Now().AddDate(0, 0, 3).Format(time.RFC3339),
		"order reserve paid" + reserve + "1h",
		"order commit paid b",
		"order reserve due" + reserve + "2h",
		"order reserve later" + reserve + "2h10m",
		"wallet create acme --currency CREDIT",
		"wallet grant acme --amount 20 --expires-in 2d",
		"wallet plan set acme pro --amount 1000 --every week",
		"payment channel set bank --url " + channel.URL,
		"payment start p --order o --amount 1.00 --currency BRL --channel bank",
	} {
		s.runLine(t, line)
	}
	s.runLine(t, "clock advance 2h", "ahead  2h") // the index has rounded the expiry up
	s.runLine(t, "order get due b", "EXPIRED")
	s.runLine(t, "order get later b", "RESERVED")
	s.runLine(t, "payment get p", "UNKNOWN")
	if len(signed) == 0 {
		t.Fatal("the channel was not asked")
	}
	if at, err := strconv.ParseInt(<-signed, 10, 64); err != nil || at > time.Now().Unix() {
		t.Errorf("the query was signed for %d, which its receiver would reject; %v", at, err)
	}

	s.runLine(t, "clock advance 166h", "ahead  7 days") // the scanner would spread the renewal
	s.runLine(t, "order get later b", "EXPIRED")
	s.runLine(t, "code get SAVE20", "EXPIRED")
	entries := s.runLine(t, "ledger entries acme")
	if strings.Count(entries, "BREAKAGE") != 2 || strings.Count(entries, "ISSUE") != 2 {
		t.Errorf("want the grant and the first week expired, and a second week granted:\n%s", entries)
	}
	for _, order := range []string{"a", "b", "c"} { // the limit has a new period
		s.runLine(t, "order reserve "+order+reserve+"1h")
	}

	s.runLine(t, "clock advance 31d")
	s.runLine(t, "campaign get B", "ENDED")
	s.runLine(t, "case list --older 20d", "STUCK_UNKNOWN")
	s.runLine(t, "events tail --beginning --type coffer.reservation.expired.v1 --rows 1", "due")
	checkAudit(t, s.cli(t, "audit"))
}

func TestClockSurvivesARestartAndIsForDevOnly(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	s.refusesLine(t, "clock advance 1h", `"coffer dev"`)
	s.runLine(t, "clock get", "ahead  0s")
	s.end(t)

	s = dev(t, io.Discard, "--dir", dir)
	s.runLine(t, "clock advance 31d --key month", "ahead  31 days")
	s.runLine(t, "wallet create acme --currency CREDIT")
	s.runLine(t, "wallet plan set acme pro --amount 1000 --every year")
	s.end(t)
	checkAudit(t, must(t, "audit", "--store", dir))
	fails(t, exitFailed, "test clock was advanced", "serve", "--listen", "127.0.0.1:0", "--store", dir)

	s = dev(t, io.Discard, "--dir", dir)
	s.runLine(t, "clock get", "ahead  31 days")
	s.runLine(t, "clock advance 31d --key month", "ahead  31 days")
	s.refusesLine(t, "clock advance 1d --key month", "IDEMPOTENCY_CONFLICT")
	s.refusesLine(t, "clock advance 0s", "duration")
	s.refusesLine(t, "clock advance 4000d", "duration")
	for range 4 {
		s.runLine(t, "clock advance 3660d")
	}
	s.refusesLine(t, "clock advance 3660d", "50 years")
}

// An advance has no deadline but the one that the user sets.
func TestClockAdvanceHasNoDefaultTimeout(t *testing.T) {
	t.Parallel()
	timeouts := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		timeouts <- r.Header.Get("Connect-Timeout-Ms")
		w.Header().Set("Content-Type", "application/proto")
	}))
	defer server.Close()

	timeoutOf := func(flags string) string {
		args := strings.Fields("coffer clock advance 1h --server " + server.URL + " " + flags)
		if code := run(t.Context(), args, io.Discard, t.Output(), nil); code != exitOK {
			t.Fatalf("exit code %d", code)
		}
		return <-timeouts
	}

	if got := timeoutOf(""); got != "" {
		t.Errorf("without --timeout, the call may take %s ms", got)
	}
	if got, _ := time.ParseDuration(timeoutOf("--timeout 10h") + "ms"); got.Round(time.Hour) != 10*time.Hour {
		t.Errorf("with --timeout 10h, the call may take %s", got)
	}
}
