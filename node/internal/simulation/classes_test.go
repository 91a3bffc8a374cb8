package simulation

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// fewCustomers fills a page of the console. Each has a gift card and a paid checkout.
	fewCustomers = 60
	// slack allows for what depends on chance, such as the partitions that are in use. One operation for every twentieth
	// customer exceeds it.
	slack = 24
)

// Every read call, console page and idle scanner has a class, and keeps to it when the customers grow tenfold.
func TestCostsKeepToTheirClasses(t *testing.T) {
	long.Test(t)
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	for _, name := range slices.Concat(readCalls(), consolePages(t)) {
		wantClass(t, name)
	}

	small, large := measureOperations(t, fewCustomers), measureOperations(t, 10*fewCustomers)
	for _, op := range operations {
		before, after := small[op], large[op]
		allowed := before.reads + slack
		if op.class == search {
			allowed += before.reads
		}
		if grew := after.reads > allowed; grew != (op.class == fullScan) {
			t.Errorf("%s %s: %d reads become %d, which does not fit its class", op.name, op.args, before.reads, after.reads)
		}
		if after.writes > before.writes+slack {
			t.Errorf("%s %s: %d writes become %d", op.name, op.args, before.writes, after.writes)
		}
		if op.class == scanner && before.reads == 0 {
			t.Errorf("the scanner %s did not run", op.name)
		}
	}
}

func wantClass(t *testing.T, name string) {
	t.Helper()
	if !slices.ContainsFunc(operations, func(op operation) bool { return op.name == name }) {
		t.Errorf("%s has no class; add it to operations", name)
	}
}

func readCalls() (names []string) {
	for name, m := range apiMethods() {
		options, _ := m.Options().(*descriptorpb.MethodOptions)
		if options.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
			names = append(names, name)
		}
	}
	return names
}

// consolePages finds the pages in the console's source, because it exports no list of them.
func consolePages(t *testing.T) (paths []string) {
	source, err := os.ReadFile("../../console/console.go")
	for _, m := range regexp.MustCompile(`(?m)^\t"([\w-]+)": `).FindAllSubmatch(source, -1) {
		paths = append(paths, "/"+string(m[1]))
	}
	if !slices.Contains(paths, "/budgets") {
		t.Fatalf("the console's table of pages has moved: %v", err)
	}
	return paths
}

func measureOperations(t *testing.T, customers int) map[operation]cost {
	keys, costs := newKeyring(t), map[operation]cost{}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, keys)
		defer w.shutDown()
		w.features["archive"], w.features["distant store"], w.features["overlapping batches"] = true, false, false
		w.meter = &meter{costs: map[string]cost{}}
		w.configure = func(c *node.Config) {
			defaults := node.DefaultConfig().Archive
			c.Archive.Retention, c.Archive.MinEntries = defaults.Retention, defaults.MinEntries
		}

		w.phase("classes", func(a *agent) {
			w.home = w.addSite("eu")
			a.site = w.home
			ids := loadTenant(a, customers)
			a.measureScanners(costs)
			a.measureCalls(costs, ids)

			a.skip(node.DefaultConfig().Archive.Retention + 60*24*time.Hour)
			a.sleep(3 * time.Minute)
			a.measureScanners(costs)
		})
		for _, p := range w.problems {
			t.Error(p)
		}
	})
	return costs
}

// measureScanners adds the cost of two idle minutes.
func (a *agent) measureScanners(costs map[operation]cost) {
	for name, c := range a.meter.during(func() { a.sleep(2 * time.Minute) }) {
		switch name {
		case upkeep:
		case "":
			a.t.Errorf("an idle node makes %d reads that would count as those of calls", c.reads)
		default:
			wantClass(a.t, name)
			op := operation{class: scanner, name: name}
			costs[op] = cost{costs[op].reads + c.reads, costs[op].writes + c.writes}
		}
	}
}

func (a *agent) measureCalls(costs map[operation]cost, ids *strings.Replacer) {
	browser := a.login()
	for _, op := range operations {
		if op.class == scanner {
			continue
		}

		args := ids.Replace(op.args)
		costs[op] = a.meter.during(func() {
			switch {
			case strings.HasPrefix(op.name, "/"):
				a.page(browser, op.name+"?"+args, nil)
			case apiMethods()[op.name].IsStreamingServer():
				a.stream(op.name, "{"+args+"}")
			default:
				a.post(op.name, "{%s}", args)
			}
		})[""]
	}
}

// stream calls a streaming method, which must succeed.
func (a *agent) stream(method, message string) {
	url := fmt.Sprintf("%s/%s/%s", a.site.url(), apiMethods()[method].Parent().FullName(), method)
	envelope := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	request, _ := http.NewRequest(http.MethodPost, url, bytes.NewReader(envelope))
	request.Header.Set("Content-Type", "application/connect+json")

	status, body, err := a.fetch(a.site.http, request)
	if err != nil || status != http.StatusOK || bytes.Contains(body, []byte(`{"error":`)) {
		a.abort("%s %s answers %d, %v: %.300s", method, message, status, err, body)
	}
}

// loadTenant creates a few of everything, and the customers. It returns the IDs that the table of operations leaves open.
func loadTenant(a *agent, customers int) *strings.Replacer {
	loadShortLists(a)
	loadLongLists(a, 3)
	a.post("ResumeSink", `{"name":"hook"}`)
	a.post("EraseCustomer", `{"erasure_id":"e","customer":"nobody"}`)
	a.post("CreateLimit", `{"limit":{"limit":"once","max":1,"by":["customer"]}}`)
	a.post("CreateBudget", `{"budget":"summer","currency":"BRL","limits":["once"]}`)
	a.post("FundBudget", `{"budget":"summer","currency":"BRL","amount_minor":%d,"idempotency_key":"summer"}`, plenty)
	a.post("CreateCode", `{"budget":"summer","code":"SUMMER","kind":"CODE_KIND_SHARED"}`)

	refuse := a.handle("/broken", func(w http.ResponseWriter, r *http.Request) {
		if event, _ := io.ReadAll(r.Body); bytes.Contains(event, []byte("cart-7")) {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	})
	a.post("CreateSink", `{"name":"broken","filter":{"budgets":["acct-7","acct-8"]},"config":{"webhook":{"url":%q,"insecure":true,"keys":[{"id":"1","secret":%q}]}}}`,
		refuse, signingSecret)
	a.post("CreateBudget", `{"budget":"shared","currency":"BRL","policy":{"region":"eu"}}`)

	for i := range customers {
		a.post("SellGiftCard", `{"wallet":"acct-%d","idempotency_key":"sale-%[1]d","amount_minor":50,"currency":"BRL","customer":"c-%[1]d"}`, i)
		a.post("HoldOrder", `{"order_id":"cart-%d","revision":1,"ttl":"600s","currency":"BRL","attributes":{"channel":"web","customer":"c-%[1]d"},
			"lines":[{"line_id":"coat","price_minor":64}],
			"benefits":[{"benefit_key":"coupon","code":"SUMMER","code_type":"CODE_TYPE_COUPON","amount_minor":5},{"benefit_key":"card","wallet":"acct-%[1]d","amount_minor":%d}]}`, i, 50-i%2)
		a.post("StartPayment", `{"payment_id":"pay-%d","order_id":"cart-%[1]d","revision":1,"amount_minor":%d,"currency":"BRL","channel":"bank"}`, i, 9+i%2)
		a.post("ReportPayment", `{"payment_id":"pay-%d","result":"PAYMENT_RESULT_SUCCEEDED"}`, i)
	}
	a.quiesce(time.Hour)
	a.sleep(3 * time.Minute)

	return strings.NewReplacer(
		"$approval", must(a, (*api).ListApprovals, &cofferv1.ListApprovalsRequest{}).GetApprovals()[0].GetApprovalId(),
		"$case", must(a, (*api).ListCases, &cofferv1.ListCasesRequest{Kind: "APPROVAL_ASKED"}).GetCases()[0].GetCaseId(),
		"$code", must(a, (*api).ListCodes, &cofferv1.ListCodesRequest{Budget: "summer"}).GetCoupons()[0].GetCodeId(),
		"$parked", must(a, (*api).ListParked, &cofferv1.ListParkedRequest{Sink: "broken"}).GetKeys()[0].GetKey(),
	)
}
