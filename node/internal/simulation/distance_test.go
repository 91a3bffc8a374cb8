package simulation

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	farAway = 30 * time.Millisecond
	// slowestCall is the time that any call or page may take at that distance.
	slowestCall = 5 * time.Second
	// rowsEnv sets the number of rows in each list; 1000 fills the largest page. The default is enough for any read
	// loop to exceed testengine.MaxRounds.
	rowsEnv = "COFFER_TEST_ROWS"
	// few is the number of rows in lists that stay short in practice.
	few = testengine.MaxRounds + 4
)

// atADistance loads data into a node whose store is near, moves the store away, and runs check.
func atADistance(t *testing.T, load, check func(*agent)) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	keys := newKeyring(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, keys)
		defer w.shutDown()
		w.features["archive"], w.features["distant store"], w.features["overlapping batches"] = false, false, false
		w.phase("distance", func(a *agent) {
			w.home = w.addSite("eu")
			a.site = w.home
			load(a)
			a.site.processes[0].SetRoundTrip(farAway)
			check(a)
		})
		for _, p := range w.problems {
			t.Error(p)
		}
	})
}

func TestExpiryAtADistance(t *testing.T) {
	long.Test(t)
	const holds, paying = 500, 416
	atADistance(t, func(a *agent) {
		a.post("CreateBudget", `{"budget":"B","currency":"BRL"}`)
		a.post("FundBudget", `{"budget":"B","currency":"BRL","amount_minor":%d,"idempotency_key":"f"}`, holds)
		var commands []*cofferv1.Command
		for i := range holds {
			commands = append(commands, &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: &cofferv1.HoldOrderRequest{
				OrderId: fmt.Sprint("o-", i), Revision: 1, Currency: currency, Ttl: durationpb.New(time.Minute),
				Lines: goods(10), Benefits: []*cofferv1.CartBenefit{benefit("b", "B", 1)},
			}}})
		}
		must(a, (*api).Execute, commands)
		for i := range paying {
			a.post("StartPayment", `{"payment_id":"p-%d","order_id":"o-%[1]d","revision":1,"amount_minor":9,"currency":"BRL","channel":"acme"}`, i)
		}
	}, func(a *agent) {
		a.skip(time.Minute + time.Second)
		a.sleep(3 * scanInterval)
		if held := a.balances("B").GetReservedMinor(); held != paying {
			a.fail("expiry", "%d holds are left, want the %d with open payments", held, paying)
		}
	})
}

// query is an API call, and the number of items in the longest list of its response.
type query struct {
	method, fields string
	items          int
}

func TestLargestPagesAtADistance(t *testing.T) {
	long.Test(t)
	n, err := strconv.Atoi(cmp.Or(os.Getenv(rowsEnv), "40"))
	if err != nil || n < few || n > 1000 {
		t.Fatalf("%s is %q (allowed: %d to 1000)", rowsEnv, os.Getenv(rowsEnv), few)
	}
	queries := []query{
		{"ListBudgets", ``, n},
		{"ListWallets", ``, n},
		{"ListImportTargets", ``, n},
		{"ListLimits", ``, few},
		{"ListLimitExceptions", `"limit":"l-0"`, 0},
		{"ListBudgetChanges", `"budget":"b-1"`, few},
		{"ListEntries", `"budget":"w-0"`, min(n+2, 1000)},
		{"Statement", `"wallet":"w-0","from_time":"1999-01-01T00:00:00Z"`, min(n+1, 1000)},
		{"ListReservations", `"budget":"b-0"`, n},
		{"FindReservations", `"id":"campaign"`, n},
		{"ListRefusals", `"budget":"b-0","customer":"c-1"`, 0},
		{"ListCodes", `"budget":"b-1"`, n},
		{"ListCustomerCodes", `"customer":"c-1"`, n},
		{"ListCodeBatches", ``, n},
		{"FindGiftCards", `"suffix":"NONE"`, 0},
		{"ListPayments", ``, n},
		{"ListChannels", ``, few},
		{"ListStatements", `"channel":"c-0"`, few},
		{"ListFacts", `"state":"FACT_STATE_PENDING"`, n},
		{"ListOwingOrders", ``, 0},
		{"ListOrdersToCollect", ``, 0},
		{"ListOrders", ``, 0},
		{"GetSales", ``, 1},
		{"GetCodeSales", `"budget":"b-0"`, 1},
		{"ListSagas", ``, min(n, 128)},
		{"ListQueues", ``, few + 2},
		{"ListJobs", `"queue":"steps"`, n},
		{"ListDeadLetters", `"queue":"mail"`, n},
		{"ListApprovals", ``, n},
		{"ListCases", `"kind":"APPROVAL_ASKED"`, n},
		{"ListParked", `"sink":"hook"`, 0},
		{"ListSkipped", `"sink":"hook"`, 0},
		{"GetSink", `"name":"hook"`, 16},
		{"RewindSink", `"name":"hook","start":{"time":"2000-01-01T00:00:10Z"}`, 0},
		{"GetSpending", `"budget":"b-0","period":"60s","points":100`, 100},
		{"GetBuckets", `"budget":"b-0"`, few},
		{"Replay", `"budget":"b-0"`, few},
		{"VerifyChain", `"budget":"b-0"`, few},
		{"Reconcile", ``, 0},
		{"ExplainOrder", `"order_id":"o-0"`, 4},
	}
	for name, m := range apiMethods() {
		if m.Input().Fields().ByName("page_size") != nil && !slices.ContainsFunc(queries, func(q query) bool { return q.method == name }) {
			t.Errorf("%s has pages and needs a line in queries", name)
		}
	}
	atADistance(t, func(a *agent) {
		loadShortLists(a)
		loadLongLists(a, n)
		a.sleep(4 * scanInterval)
	}, func(a *agent) {
		for _, q := range queries {
			if apiMethods()[q.method].Input().Fields().ByName("page_size") != nil {
				q.fields = strings.TrimPrefix(q.fields+`,"page_size":1000`, ",")
			}
			longest := 0
			a.timed(q.method, func() {
				fields := a.post(q.method, "{%s}", q.fields)
				if q.method == "Reconcile" { // only its differences count, not the IDs that one page has skipped
					delete(fields, "reservations")
				}
				for _, field := range fields {
					list, _ := field.([]any)
					longest = max(longest, len(list))
				}
			})
			if longest != q.items {
				a.fail(q.method, "%s returns %d items, want %d", q.method, longest, q.items)
			}
		}
		a.browse()
		a.inspect()
	})
}

func loadShortLists(a *agent) {
	a.post("CreateBudget", `{"budget":"b-0","currency":"BRL","buckets":%d}`, few)
	a.post("FundBudget", `{"budget":"b-0","currency":"BRL","amount_minor":%d,"idempotency_key":"f"}`, plenty)
	a.post("CreateBudget", `{"budget":"b-1","currency":"BRL"}`)
	a.post("CreateSink", `{"name":"hook","config":{"webhook":{"url":%q,"insecure":true,"keys":[{"id":"1","secret":%q}]}},"start":{"beginning":true}}`,
		a.handle("/events", func(http.ResponseWriter, *http.Request) {}), signingSecret)
	a.post("PauseSink", `{"name":"hook"}`)
	for i := range few {
		a.post("UpdateBudget", `{"budget":"b-1","display_name":"name %d","idempotency_key":"u-%[1]d"}`, i)
		a.post("CreateLimit", `{"limit":{"limit":"l-%d","max":5}}`, i)
		a.post("SetChannel", `{"config":{"channel":"c-%d","statements":true}}`, i)
		a.post("CloseStatement", `{"statement":{"channel":"c-0","statement_id":"s-%d","from_date":"1999-12-%02[2]d","to_date":"1999-12-%02[2]d"}}`, i, i+1)
		a.post("Enqueue", `{"queue":"q-%d","jobs":[{"job_id":"j"}]}`, i)
	}
}

func loadLongLists(a *agent, n int) {
	a.createWallet("w-0", plenty, 0)
	a.post("SetApprovalPolicy", `{"policy":{"rules":[{"operation":"APPROVAL_OPERATION_REFUND"}]}}`)
	for i := range n {
		a.sleep(20 * time.Second / time.Duration(n))
		a.post("CreateBudget", `{"budget":"b-%d","currency":"BRL"}`, min(i+2, n-1))
		a.post("CreateWallet", `{"wallet":"w-%d","currency":"CREDIT"}`, max(i, 1))
		a.post("IssueCodes", `{"budget":"b-1","batch_id":"mail-%d","rows":[{"customer":"c-1"}]}`, i)
		a.post("Charge", `{"job_id":"j-%d","wallet":"w-0","amount_minor":1,"currency":"CREDIT"}`, i)
		a.post("Reserve", `{"order_id":"o-%d","benefit_key":"b","budget":"b-0","amount_minor":5,"currency":"BRL","ttl":"600s","correlation_id":"campaign"}`, i)
		a.post("Commit", `{"order_id":"o-%d","benefit_key":"b"}`, i)
		send(a, (*api).Reverse, &cofferv1.ReverseRequest{OrderId: fmt.Sprint("o-", i), BenefitKey: "b", RefundId: "r", AmountMinor: 1}, "APPROVAL_REQUIRED")
		a.post("HoldOrder", `{"order_id":"unpaid-%d","revision":1,"total_minor":9,"currency":"BRL"}`, i)
		a.post("StartPayment", `{"payment_id":"p-%d","order_id":"unpaid-%[1]d","revision":1,"amount_minor":9,"currency":"BRL","channel":"c-1"}`, i)
		a.post("SubmitFacts", `{"facts":[{"source":"shop","event_id":"e-%d","kind":"FACT_KIND_PAYMENT_SUCCEEDED","order_id":"early-%[1]d","reference_id":"p"}]}`, i)
		a.post("StartSaga", `{"saga_id":"s-%d","definition":%q}`, i, `{"name":"checkout","steps":[{"name":"shipment","queue":"steps"}]}`)
		a.post("Enqueue", `{"queue":"mail","jobs":[{"job_id":"m-%d"}]}`, i)
		job := must(a, (*api).Lease, &cofferv1.LeaseRequest{Queue: "mail", Worker: "w", Lease: durationpb.New(time.Minute)})[0]
		must(a, (*api).Fail, &cofferv1.FailRequest{Queue: "mail", JobId: job.GetJobId(), LeaseToken: job.GetLeaseToken(), Error: "no such user", Permanent: true})
	}
}

var link = regexp.MustCompile(`href="([a-z][^"#:]*)"`)

// browse opens the first link to each page of the console.
func (a *agent) browse() {
	browser, seen := a.login(), map[string]bool{}
	for next := []string{"", "search?q=campaign", "limit?id=l-0"}; len(next) > 0; next = next[1:] {
		path, _, _ := strings.Cut(next[0], "?")
		if seen[path] {
			continue
		}
		seen[path] = true
		a.timed("/"+next[0], func() {
			for _, m := range link.FindAllStringSubmatch(a.page(browser, "/"+next[0], nil), -1) {
				next = append(next, html.UnescapeString(m[1]))
			}
		})
	}
	for _, path := range strings.Fields("budgets budget entries proof orders order wallets wallet payments payment cases case events sink queues queue sagas saga cluster approvals approval") {
		if !seen[path] {
			a.fail("console", "no link leads to the page %s", path)
		}
	}
}

// timed fails the test if call takes too much fake time.
func (a *agent) timed(name string, call func()) {
	start := time.Now()
	call()
	a.t.Logf("%8s %s", time.Since(start), name)
	if time.Since(start) > slowestCall {
		a.fail(name, "%s takes %s (allowed: %s)", name, time.Since(start), slowestCall)
	}
}

// apiMethods returns the API's methods by name. Of two with the same name, it has the one whose service sorts first.
var apiMethods = sync.OnceValue(func() map[string]protoreflect.MethodDescriptor {
	all := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				m := methods.Get(j)
				if name := string(m.Name()); all[name] == nil || m.Parent().FullName() < all[name].Parent().FullName() {
					all[name] = m
				}
			}
		}
		return true
	})
	return all
})

// post calls a method with a JSON request that must succeed, and returns the response.
func (a *agent) post(method, format string, args ...any) (fields map[string]any) {
	url := fmt.Sprintf("%s/%s/%s", a.site.url(), apiMethods()[method].Parent().FullName(), method)
	a.until(method, func() bool {
		request, _ := http.NewRequest(http.MethodPost, url, bytes.NewReader(fmt.Appendf(nil, format, args...)))
		request.Header.Set("Content-Type", "application/json")
		status, body, err := a.fetch(a.site.http, request)
		if err == nil && (status != http.StatusOK || json.Unmarshal(body, &fields) != nil) {
			a.abort("%s answers %d: %.300s", method, status, body)
		}
		return err == nil // otherwise the node is still starting
	})
	return fields
}

// fetch sends a request as the operator.
func (a *agent) fetch(c *http.Client, request *http.Request) (status int, body []byte, err error) {
	request.Header.Set("Authorization", "Bearer "+a.keys.tokens[roleOperator])
	a.wait(func() {
		var response *http.Response
		if response, err = c.Do(request); err == nil {
			defer response.Body.Close()
			status = response.StatusCode
			body, err = io.ReadAll(response.Body)
		}
	})
	return status, body, err
}
