package blackbox

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node"
)

// distanceEnv sets a round-trip time to the store, such as 30ms, for the manual's commands and for
// TestLargestListsAtADistance. Both then run in real time.
const distanceEnv = "COFFER_TEST_DISTANCE"

// serveDistant starts a node on the distant engine, with the round-trip time of distanceEnv.
func serveDistant(t *testing.T, env []string) (s *served, far *distant.Store, prefix []byte) {
	t.Helper()
	roundTrip, err := time.ParseDuration(os.Getenv(distanceEnv))
	if err != nil {
		t.Fatalf("%s: %v", distanceEnv, err)
	}
	cfg := node.DefaultConfig()
	if _, err := cfg.LoadEnv(env); err != nil {
		t.Fatal(err)
	}
	cfg.Listen, cfg.Store = "127.0.0.1:0", t.TempDir()
	engine, prefix := testengine.Open(t)
	far = testengine.Distant(t, engine, roundTrip)
	ctx, cancel := context.WithCancel(context.Background())
	s = &served{log: newAnnounced(), stop: cancel, done: make(chan int, 1)}
	n, err := node.New(cfg, node.Deps{
		OpenStore: func(context.Context) (kv.Store, error) { return far, nil }, StoreKind: testengine.Name(), Prefix: prefix,
		Log: zerolog.New(s.log),
	})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		if err := n.Run(ctx); err != nil {
			t.Error(err)
		}
		s.done <- exitOK
	}()
	t.Cleanup(func() { s.end(t) })
	select {
	case s.url = <-s.log.url:
	case <-time.After(patience):
		t.Fatalf("the node did not start:\n%s", s.log)
	}
	return s, far, prefix
}

// call posts a JSON request that must get the given status, and returns the response.
func (s *served) call(ctx context.Context, status int, method, body string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+"/coffer.v1."+method, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	out, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != status {
		err = fmt.Errorf("%s returns %d: %s", method, res.StatusCode, out)
	}
	return string(out), err
}

// The commands with --rows. TestLargestListsAtADistance fills a page of each of the full lists.
var (
	fullLists = []string{
		"campaign list", "limit list", "order list B", "order find campaign", "wallet list", "wallet statement W", "queue list steps",
		"queue dead list mail", "fact list --state pending", "payment list", "payment channel list", "approval list",
		"case list", "ledger entries W", "events tail --beginning", "code list B", "code batch list",
		"campaign list", "limit exceptions monthly", "order owing", "order to-collect", "charge list W",
	}
	shortLists = []string{
		"saga list", "campaign history B", "statement list acme", "events parked list hook", "events parked skipped hook",
	}
)

func TestLargestListsAreComplete(t *testing.T) {
	for _, section := range strings.Split(readPage(t, "docs/reference/commands.md"), "\n### coffer ") {
		name, _, _ := strings.Cut(section, "\n")
		covers := func(command string) bool { return strings.HasPrefix(command, name) }
		if strings.Contains(section, "`--rows=") && !slices.ContainsFunc(slices.Concat(fullLists, shortLists), covers) {
			t.Errorf("coffer %s has --rows and is missing from fullLists and shortLists", name)
		}
	}
}

// Every command with --rows works at its maximum, and so do the commands that read a whole ledger.
func TestLargestListsAtADistance(t *testing.T) {
	if os.Getenv(distanceEnv) == "" {
		t.Skip("set " + distanceEnv + "=30ms to run it")
	}
	const rows = 1000
	s, far, prefix := serveDistant(t, []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_LISTS_INTERVAL=100ms"})
	far.SetRoundTrip(0)
	st, err := store.Open(t.Context(), far, store.Options{Prefix: prefix})
	if err != nil {
		t.Fatal(err)
	}
	loadOwingOrders(t, s, rows) // before refunds need approval
	loadOrdersToCollect(t, s, rows)
	refunds := approval.Policy{Tenant: "default", Rules: []approval.Rule{{Op: ledger.OpReverse}}}
	if _, err := st.Approvals.SetPolicy(t.Context(), refunds, ledger.Caller{Person: "admin"}); err != nil {
		t.Fatal(err)
	}
	loadLists(t, s, rows)
	until(t, "the order index", func() bool {
		return strings.Count(s.cli(t, "order", "list", "B", "--rows", "1000"), "row-") >= rows
	})
	until(t, "the batches of codes", func() bool {
		return strings.Count(s.cli(t, "code", "list", "B", "--rows", "1000"), "mail-") >= rows
	})
	until(t, "the index of charges", func() bool {
		return strings.Count(s.cli(t, "charge", "list", "W", "--rows", "1000"), "j-") >= rows
	})
	until(t, "the orders that owe money", func() bool {
		return strings.Count(s.cli(t, "order", "owing", "--rows", "1000"), "cart-") >= rows
	})
	until(t, "the orders with money to collect", func() bool {
		return strings.Count(s.cli(t, "order", "to-collect", "--rows", "1000"), "parcel-") >= rows
	})
	roundTrip, _ := time.ParseDuration(os.Getenv(distanceEnv))
	far.SetRoundTrip(roundTrip)

	for _, command := range slices.Concat(fullLists, shortLists) {
		code, out, errs := coffer(t, append(strings.Fields(command), "--rows", "1000", "--server", s.url)...)
		if lines := strings.Count(out, "\n"); code != exitOK || lines < rows && slices.Contains(fullLists, command) {
			t.Errorf("coffer %s: exit code %d and %d lines, want %d rows\n%.300s%s", command, code, lines, rows, out, errs)
		}
	}
	for _, command := range []string{"reconcile", "ledger replay B", "ledger verify B", "report", "export entries", "export orders", "code export B", "audit"} {
		start, before := time.Now(), far.Counts()
		var out, errs strings.Builder
		// These commands visit 2,000 budgets and wallets, so only their own timeouts apply.
		if code := run(t.Context(), strings.Fields("coffer "+command+" --server "+s.url), &out, &errs, nil); code != exitOK {
			t.Errorf("coffer %s: exit code %d\n%.300s%s", command, code, &out, &errs)
		}
		t.Logf("coffer %s: %s, with %+v", command, time.Since(start), far.Counts().Sub(before))
	}
}

// loadRow sends requests, each a method and a body in which # stands for the row's number. Each must get the given status.
func loadRow(t *testing.T, s *served, row, status int, requests ...[2]string) {
	t.Helper()
	for _, r := range requests {
		method, body := r[0], strings.ReplaceAll(r[1], "#", fmt.Sprint(row))
		if _, err := s.call(t.Context(), status, method, body); err != nil {
			t.Fatal(err)
		}
	}
}

// loadOwingOrders adds the given number of paid orders whose goods have come back.
func loadOwingOrders(t *testing.T, s *served, rows int) {
	t.Helper()
	requests := [][2]string{
		{"ReservationService/HoldCart", `{"order_id":"cart-#","currency":"BRL","lines":[{"line_id":"socks","price_minor":9}]}`},
		{"ReservationService/CommitOrder", `{"order_id":"cart-#","revision":1,"payment_id":"pay-#","amount_minor":9,"paid":true}`},
		{"ReservationService/RefundOrder", `{"order_id":"cart-#","refund_id":"r","lines":[{"line_id":"socks","quantity":1}]}`},
	}

	for i := range rows {
		loadRow(t, s, i, http.StatusOK, requests...)
	}
}

// loadOrdersToCollect adds the given number of orders that are paid on delivery.
func loadOrdersToCollect(t *testing.T, s *served, rows int) {
	t.Helper()
	date := time.Now().AddDate(0, 0, 14).Format(time.RFC3339)
	requests := [][2]string{
		{"ReservationService/HoldCart", `{"order_id":"parcel-#","currency":"BRL","lines":[{"line_id":"socks","price_minor":9}]}`},
		{"ReservationService/CommitOrder", `{"order_id":"parcel-#","revision":1,"amount_minor":0,"collect_by_time":"` + date + `"}`},
	}

	for i := range rows {
		loadRow(t, s, i, http.StatusOK, requests...)
	}
}

// loadLists adds the given number of rows to each other list that can grow long.
func loadLists(t *testing.T, s *served, rows int) {
	t.Helper()
	for _, command := range []string{
		"campaign create B --currency BRL", "campaign fund B --amount 1000.00", "wallet create W --currency CREDIT", "wallet grant W --amount 1000",
		"payment channel set acme --statements", "events sinks create hook --webhook " + s.url + "/none", "events sinks pause hook --reason test",
		"limit create monthly --by customer --uses 5 --per month",
	} {
		s.cli(t, strings.Fields(command)...)
	}
	requests := [][2]string{
		{"BudgetService/CreateBudget", `{"budget":"b-#","currency":"BRL"}`},
		{"CreditService/CreateWallet", `{"wallet":"w-#","currency":"CREDIT"}`},
		{"LimitService/CreateLimit", `{"limit":{"limit":"l-#","max":5}}`},
		{"LimitService/UpdateLimit", `{"limit":"monthly","exceptions":[{"attributes":{"customer":"c-#"},"max":9}]}`},
		{"CouponService/IssueCodes", `{"budget":"B","batch_id":"mail-#","rows":[{"customer":"c-#"}]}`},
		{"CreditService/Charge", `{"job_id":"j-#","wallet":"W","amount_minor":1,"currency":"CREDIT"}`},
		{"ReservationService/Reserve", `{"order_id":"row-#","benefit_key":"b","budget":"B","amount_minor":5,"currency":"BRL","ttl":"600s","correlation_id":"campaign"}`},
		{"ReservationService/Commit", `{"order_id":"row-#","benefit_key":"b"}`},
		{"PaymentService/SetChannel", `{"config":{"channel":"c-#"}}`},
		{"PaymentService/StartPayment", `{"payment_id":"p-#","order_id":"open-#","amount_minor":9,"currency":"BRL","channel":"c-#"}`},
		{"FactService/SubmitFacts", `{"facts":[{"source":"shop","event_id":"e-#","kind":"FACT_KIND_PAYMENT_SUCCEEDED","order_id":"early-#","reference_id":"p"}]}`},
		{"SagaService/StartSaga", `{"saga_id":"s-#","definition":"{\"name\":\"checkout\",\"steps\":[{\"name\":\"shipment\",\"queue\":\"steps\"}]}"}`},
		{"QueueService/Enqueue", `{"queue":"mail","jobs":[{"job_id":"m-#"}]}`},
	}
	refund := [2]string{"ReservationService/Reverse", `{"order_id":"row-#","benefit_key":"b","refund_id":"r","amount_minor":1}`}

	for i := range rows {
		loadRow(t, s, i, http.StatusOK, requests...)
		loadRow(t, s, i, http.StatusBadRequest, refund) // it waits for approval

		out, err := s.call(t.Context(), http.StatusOK, "QueueService/Lease", `{"queue":"mail","worker":"w","lease":"60s"}`)
		if err != nil {
			t.Fatal(err)
		}
		job := decode[struct {
			Jobs []struct{ JobID, LeaseToken string }
		}](t, out).Jobs[0]
		failure := fmt.Sprintf(`{"queue":"mail","job_id":%q,"lease_token":%q,"error":"no such user","permanent":true}`, job.JobID, job.LeaseToken)
		if _, err := s.call(t.Context(), http.StatusOK, "QueueService/Fail", failure); err != nil {
			t.Fatal(err)
		}
	}
}
