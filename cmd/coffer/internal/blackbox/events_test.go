package blackbox

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/eventcmd"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type cliEvent struct {
	ID, Type, Key, Sequence string
	Entry                   struct{ OrderID string }
}

// TestEventCommands runs the lifecycle of a sink and a parked event through the CLI.
func TestEventCommands(t *testing.T) {
	t.Parallel()
	var refuse atomic.Bool
	refuse.Store(true)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		if refuse.Load() && strings.Contains(string(b), `"o-1"`) {
			w.WriteHeader(http.StatusUnprocessableEntity)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	defer hook.Close()
	s := serveEnv(t, t.TempDir(), []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_RELAY_TRIES=1"})
	contains(t, s.cli(t, "events", "sinks", "list"), "no sinks")
	fails(t, exitUsage, "a configuration is required; pass --webhook URL or --config FILE", "events", "sinks", "create", "shop", "--server", s.url)
	contains(t, s.cli(t, "events", "sinks", "create", "shop", "--webhook", hook.URL, "--beginning", "--type", "coffer.reservation.*"), "shop", "webhook", "RUNNING", "coffer.reservation.*")
	contains(t, s.cli(t, "events", "sinks", "ping", "shop"), "the receiver of sink shop is reachable")
	s.cli(t, "campaign", "create", "A", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "A", "--amount", "10", "--key", "f")
	s.cli(t, "order", "reserve", "o-1", "coupon", "--budget", "A", "--amount", "1.50")
	s.cli(t, "order", "commit", "o-1", "coupon")

	out := s.cli(t, "events", "tail", "--beginning", "--rows", "2", "--type", "coffer.reservation.*")
	contains(t, out, "reservation.reserved  o-1 coupon (1)  available -1.50  reserved +1.50  BRL", "reservation.committed  o-1 coupon (2)")
	lines := strings.Split(strings.TrimSpace(s.cli(t, "events", "tail", "--beginning", "--rows", "2", "--type", "coffer.reservation.*", "--json")), "\n")
	if len(lines) != 2 {
		t.Fatalf("%d lines", len(lines))
	}
	first, second := decode[cliEvent](t, lines[0]), decode[cliEvent](t, lines[1])
	if first.Sequence != "1" || second.Type != "coffer.reservation.committed.v1" || first.Entry.OrderID != "o-1" {
		t.Errorf("events are %+v, %+v", first, second)
	}
	after := decode[cliEvent](t, s.cli(t, "events", "tail", "--after", first.ID, "--rows", "1", "--json"))
	if after != second {
		t.Errorf("after the first comes %+v", after)
	}

	const key = "default/reservations/o-1/coupon"
	waitFor(t, func() bool { return strings.Contains(s.cli(t, "events", "parked", "list", "shop"), key) })
	contains(t, s.cli(t, "events", "sinks", "get", "shop"), "events are parked", "status 422")
	contains(t, s.cli(t, "events", "parked", "get", "shop", key), "status 422", "reservation.reserved  o-1 coupon (1)")
	contains(t, s.cli(t, "events", "parked", "skip", "shop", key, "--event", first.ID, "--reason", "a test"), "skipped "+first.ID)
	contains(t, s.cli(t, "events", "parked", "skipped", "shop"), first.ID, "a test")
	refuse.Store(false)
	if code, _, errs := coffer(t, "events", "parked", "retry", "shop", key, "--server", s.url); code != exitOK && !strings.Contains(errs, "PARKED_NOT_FOUND") {
		t.Errorf("retry: %s", errs)
	}
	waitFor(t, func() bool {
		return strings.Contains(s.cli(t, "events", "parked", "list", "shop"), "nothing is parked")
	})

	contains(t, s.cli(t, "events", "sinks", "get", "shop"), "delivered", "1-0")
	shown := s.cli(t, "events", "sinks", "get", "shop", "--json")
	contains(t, shown, `"secret":"***"`)
	contains(t, s.cli(t, "events", "sinks", "pause", "shop", "--reason", "maintenance"), "PAUSED", "maintenance")
	contains(t, s.cli(t, "events", "sinks", "resume", "shop"), "RUNNING")
	fails(t, exitUsage, "specify one of --beginning, --since, --after and --now", "events", "sinks", "rewind", "shop", "--server", s.url)
	contains(t, s.cli(t, "events", "sinks", "rewind", "shop", "--since", "1h"), "sink shop was repositioned")
	file := filepath.Join(t.TempDir(), "config.json")
	config := `{"webhook":{"url":"` + hook.URL + `","insecure":true,"keys":[{"id":"1","secret":"***"}],"timeout":"3s"}}`
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	contains(t, s.cli(t, "events", "sinks", "update", "shop", "--config", file), "shop", "webhook")
	fails(t, exitFailed, "SINK_CHANGED: version 1", "events", "sinks", "update", "shop", "--webhook", hook.URL+"/moved", "--version", "1", "--server", s.url)
	hook.Close()
	fails(t, exitFailed, "the receiver of sink shop cannot be reached", "events", "sinks", "ping", "shop", "--server", s.url)
	contains(t, s.cli(t, "events", "sinks", "delete", "shop"), "sink shop is deleted")
	fails(t, exitFailed, "SINK_NOT_FOUND", "events", "sinks", "get", "shop", "--server", s.url)
}

// A webhook secret is shown once, with its key ID. An existing sink must be updated, because its secret cannot be
// resent.
func TestWebhookSecret(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	shown := regexp.MustCompile(`key id 1, secret (whsec_[A-Za-z0-9+/=]+): the receiver requires both`)
	secret := func(private bool, args ...string) string {
		t.Helper()
		code, _, errs := coffer(t, append(args, "--server", s.url)...)
		m := shown.FindStringSubmatch(errs)
		if code != exitOK || m == nil || strings.Contains(errs, "relay.private_webhooks") != private {
			t.Fatalf("%v: exit code %d\n%s", args, code, errs)
		}
		return m[1]
	}
	hook := "http://" + nowhere() + "/hook"
	first := secret(true, "events", "sinks", "create", "shop", "--webhook", hook)
	again := []string{"events", "sinks", "create", "shop", "--webhook", hook, "--server", s.url}
	fails(t, exitFailed, `IDEMPOTENCY_CONFLICT: sink shop exists; "coffer events sinks update shop --webhook `+hook+` --new-secret" sets this URL and generates a new secret`, again...)
	fails(t, exitFailed, `sink shop exists with different values for types, which an update cannot change; "coffer events sinks update`, append(again, "--type", "coffer.job.*")...)
	_, out, _ := coffer(t, append(again, "--json")...)
	if e := decode[cliError](t, out).Error; e.Detail.Reason != "IDEMPOTENCY_CONFLICT" || !slices.Equal(e.Detail.DifferingFields, []string{"config"}) {
		t.Errorf("%s", out)
	}
	if second := secret(true, "events", "sinks", "update", "shop", "--webhook", hook, "--new-secret"); second == first {
		t.Errorf("the update gave the secret %s again", first)
	}
	// With --json the secret is part of the output, because scripts read only stdout.
	for _, step := range [][2]string{{"create", "--webhook=" + hook}, {"update", "--new-secret"}} {
		verb := step[0]
		_, out, errs := coffer(t, "events", "sinks", verb, "json", step[1], "--json", "--server", s.url)
		made := decode[struct {
			Name       string
			Sink       struct{ Name string }
			WebhookKey struct{ ID, Secret string }
		}](t, out)
		if made.Name+made.Sink.Name != "json" || made.WebhookKey.ID != "1" {
			t.Errorf("%s: %s", verb, out)
		}
		if m := shown.FindStringSubmatch(errs); m == nil || m[1] != made.WebhookKey.Secret {
			t.Errorf("%s: the answer has the secret %q, and %s", verb, made.WebhookKey.Secret, errs)
		}
	}

	// The server resolves a name, and knows which hosts it allows.
	named := strings.Replace(hook, "127.0.0.1", "localhost", 1)
	secret(true, "events", "sinks", "create", "named", "--webhook", named)

	s = serveEnv(t, t.TempDir(), []string{"COFFER_RELAY_PRIVATE_HOSTS=localhost"})
	secret(false, "events", "sinks", "create", "named", "--webhook", named)
	secret(true, "events", "sinks", "create", "other", "--webhook", hook)
}

// After a receiver recovers, one command redelivers all parked events.
func TestRetryAllThatIsParked(t *testing.T) {
	t.Parallel()
	var refuse atomic.Bool
	refuse.Store(true)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if refuse.Load() {
			w.WriteHeader(http.StatusUnprocessableEntity)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	defer hook.Close()
	s := serveEnv(t, t.TempDir(), []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_RELAY_TRIES=1"})
	s.cli(t, "events", "sinks", "create", "shop", "--webhook", hook.URL, "--type", "coffer.reservation.*")
	contains(t, s.cli(t, "events", "parked", "retry", "shop", "--all"), "the events of 0 keys will be redelivered")
	fails(t, exitUsage, "specify one of <key> and --all", "events", "parked", "retry", "shop", "--server", s.url)
	fails(t, exitUsage, "specify one of <key> and --all", "events", "parked", "retry", "shop", "a/key", "--all", "--server", s.url)
	fails(t, exitFailed, "SINK_NOT_FOUND", "events", "parked", "retry", "nobody", "--all", "--server", s.url)
	s.cli(t, "campaign", "create", "A", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "A", "--amount", "10", "--key", "f")
	for _, order := range []string{"o-1", "o-2", "o-3"} {
		s.cli(t, "order", "reserve", order, "coupon", "--budget", "A", "--amount", "1.50")
	}
	parked := func() int {
		return strings.Count(s.cli(t, "events", "parked", "list", "shop"), "default/reservations/o-")
	}
	waitFor(t, func() bool { return parked() == 3 })
	refuse.Store(false)
	if got, want := s.cli(t, "events", "parked", "retry", "shop", "--all", "--json"), `{"keys":3}`; strings.TrimSpace(got) != want {
		t.Errorf("printed %s, want %s", got, want)
	}
	waitFor(t, func() bool { return parked() == 0 })
}

// "events tail" resumes after a node restart and exits cleanly when interrupted.
func TestEventsTailGoesOn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	var target atomic.Pointer[url.URL] // the node's URL, which changes on restart
	point := func(s *served) {
		u, err := url.Parse(s.url)
		if err != nil {
			t.Fatal(err)
		}
		target.Store(u)
	}
	point(s)
	proxy := httptest.NewServer(&httputil.ReverseProxy{FlushInterval: -1, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target.Load()) }})
	defer proxy.Close()
	s.cli(t, "campaign", "create", "A", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "A", "--amount", "10", "--key", "f")
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	out := newAnnounced()
	code := make(chan int, 1)
	go func() {
		code <- run(ctx, []string{"coffer", "events", "tail", "--beginning", "--server", proxy.URL}, out, io.Discard, nil)
	}()
	waitFor(t, func() bool { return strings.Contains(out.String(), "budget.funded") })
	s.end(t)
	s = serve(t, dir)
	point(s)
	s.cli(t, "order", "reserve", "o-1", "coupon", "--budget", "A", "--amount", "1.50")
	waitFor(t, func() bool { return strings.Contains(out.String(), "o-1 coupon (1)") })
	cancel()
	select {
	case c := <-code:
		if c != exitOK {
			t.Errorf("exit code %d", c)
		}
	case <-time.After(patience):
		t.Fatal("the tail did not end")
	}
	if n := strings.Count(out.String(), "budget.created"); n != 1 {
		t.Errorf("the first event was printed %d times:\n%s", n, out)
	}
}

// waitFor polls until ok returns true.
func waitFor(t *testing.T, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !ok(); {
		if time.Now().After(deadline) {
			t.Fatal("it never was so")
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// Each delivery error of a sink is shown once, in full.
func TestSinkTroubles(t *testing.T) {
	t.Parallel()
	at := func(s int64) *timestamppb.Timestamp { return timestamppb.New(time.Unix(s, 0)) }
	down := "webhook: " + strings.Repeat("long ", 20) + "connection refused"
	got := eventcmd.DeliveryErrors([]*cofferv1.SinkCursor{
		{Partition: 0, Trouble: down, TroubleTime: at(20)},
		{Partition: 1},
		{Partition: 2, Trouble: "status 500", TroubleTime: at(30)},
		{Partition: 15, Trouble: down, TroubleTime: at(10)},
	})
	want := []string{
		"\nerror in partitions 0, 15 since 1970-01-01T00:00:10.000Z:\n  " + down,
		"\nerror in partitions 2 since 1970-01-01T00:00:30.000Z:\n  status 500",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A stream that ends mid-message is treated like any other disconnect.
func TestTailOfACutStream(t *testing.T) {
	t.Parallel()
	cut := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/connect+proto")
		_, _ = w.Write([]byte{0, 0, 0}) // part of the five-byte message prefix
		_ = http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	}))
	defer cut.Close()
	c := client.New(cut.URL)
	defer c.Close()
	err := c.Subscribe(t.Context(), &cofferv1.SubscribeRequest{}, nil, nil)
	seen := &eventcmd.Tail{Cursors: map[uint64]string{1: "x"}}
	if !seen.ShouldReconnect(err) {
		t.Errorf("the tail ends with %v", err)
	}
	if new(eventcmd.Tail).ShouldReconnect(err) {
		t.Error("a tail that saw nothing goes on")
	}
}

// The events of 40 orders are spread over the partitions, and the ID of one earlier event leads to them all.
func TestTailResumesInEveryPartition(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	tail := func(args ...string) (events []cliEvent) {
		out := s.cli(t, append([]string{"events", "tail", "--json", "--type", "coffer.order.paid.v1"}, args...)...)
		for line := range strings.Lines(out) {
			events = append(events, decode[cliEvent](t, line))
		}
		return events
	}

	const earlier, later = 5, 40
	for i := range earlier {
		sellFor45(t, s, fmt.Sprint("old-", i), fmt.Sprint("p-old-", i))
	}
	sellFor45(t, s, "last", "p-last")
	seen := tail("--beginning", "--rows", fmt.Sprint(earlier+1))
	last := seen[slices.IndexFunc(seen, func(e cliEvent) bool { return strings.Contains(e.Key, "last") })]

	for i := range later {
		sellFor45(t, s, fmt.Sprint("new-", i), fmt.Sprint("p-new-", i))
	}

	keys, partitions := map[string]bool{}, map[string]bool{}
	for _, e := range tail("--after", last.ID, "--rows", fmt.Sprint(later)) {
		if !strings.Contains(e.Key, "new-") {
			t.Errorf("the event of %s came again", e.Key)
		}
		keys[e.Key], partitions[strings.Split(e.ID, "-")[1]] = true, true
	}
	if len(keys) != later {
		t.Errorf("the events of %d orders came, want %d", len(keys), later)
	}
	if len(partitions) < 2 {
		t.Errorf("the events are in %d partitions, want several", len(partitions))
	}
}
