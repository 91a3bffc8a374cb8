package server

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/bulk"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func reserveTemplate() *cofferv1.Command {
	return reserveCommand(&cofferv1.ReserveRequest{
		Budget: "spring", Currency: "BRL", Ttl: durationpb.New(time.Minute), UpTo: true, Attributes: map[string]string{"shop": "s"},
	})
}

func releaseTemplate() *cofferv1.Command {
	return &cofferv1.Command{Command: &cofferv1.Command_Release{Release: &cofferv1.ReleaseRequest{BenefitKey: "b", Attempt: 2}}}
}

// executeRows sends the rows of a bulk request as the commands of one Execute.
func executeRows(ctx context.Context, c *client.Client, req *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error) {
	commands := make([]*cofferv1.Command, len(req.GetOrderIds()))
	for row := range commands {
		commands[row] = bulk.Command(req, row)
	}

	results, err := c.Execute(ctx, commands)
	res := bulk.NewResponse(len(commands))
	for row, r := range results {
		bulk.Record(res, row, r)
	}
	return res, err
}

// describeRows returns each row's status and amount, or its reason and field.
func describeRows(res *cofferv1.ExecuteBulkResponse) string {
	var rows []string
	for i, status := range res.GetStatuses() {
		rows = append(rows, fmt.Sprint(strings.TrimPrefix(status.String(), "ROW_STATUS_"), " ", res.GetAmountsMinor()[i]))
	}
	for _, e := range res.GetErrors() {
		d := e.GetError().GetDetail()
		rows[e.GetRow()] += strings.TrimRight(" "+d.GetReason()+" "+d.GetField(), " ")
		if d.GetReason() == string(ledger.DuplicateInBatch) {
			rows[e.GetRow()] += " " + d.GetMessage()
		}
	}
	return strings.Join(rows, "; ")
}

// ExecuteBulk runs the same commands and returns the same results as Execute.
func TestBulkMatchesExecute(t *testing.T) {
	t.Parallel()
	do := func(c ledger.Command) (ledger.Result, error) {
		r := accepted(c)
		switch c.Key.Order {
		case "poor":
			return ledger.Result{}, &ledger.Rejection{Code: ledger.InsufficientBudget, Field: "amount_minor"}
		case "skipped":
			return ledger.Result{Skipped: true}, nil
		case "again":
			r.Replayed = true
		}
		return r, nil
	}
	inBulk, plain := newEnv(t), newEnv(t)
	inBulk.exec.do, plain.exec.do = do, do
	for want, req := range map[string]*cofferv1.ExecuteBulkRequest{
		"APPLIED 1; REJECTED 0 DUPLICATE_IN_BATCH order_id has the same key as order_ids[0]; APPLIED 3; REJECTED 0 INSUFFICIENT_BUDGET amount_minor; " +
			"SKIPPED 0; REPLAYED 6; REJECTED 0 INVALID_ARGUMENT order_id; REJECTED 0 INVALID_ARGUMENT order_id; REJECTED 0 INVALID_ARGUMENT amount_minor": {
			Template: reserveTemplate(), OrderIds: []string{"o", "o", "o", "poor", "skipped", "again", "", "", "negative"},
			BenefitKeys: []string{"a", "a", "b", "a", "a", "a", "a", "a", "a"}, AmountsMinor: []int64{1, 2, 3, 4, 5, 6, 7, 8, -9},
			Attributes: map[string]*cofferv1.AttributeColumn{"customer": {Values: []string{"c-1", "", "", "c-4", "", "", "", "", ""}}},
		},
		"APPLIED 5; APPLIED 0":                            {Template: commitCommand("", ""), OrderIds: []string{"o", "o"}, Ids: []string{"p1", "p2"}, AmountsMinor: []int64{5, 0}},
		"APPLIED 0; REPLAYED 0":                           {Template: releaseTemplate(), OrderIds: []string{"o", "again"}, Ids: []string{"r1", ""}},
		"APPLIED 0; REJECTED 0 INVALID_ARGUMENT order_id": {Template: releaseTemplate(), OrderIds: []string{"o", "\xff"}},
	} {
		res, err := inBulk.client(t, client.WithTenant("shop")).ExecuteBulk(t.Context(), req)
		if got := describeRows(res); err != nil || got != want {
			t.Errorf("ExecuteBulk: got %s, %v\nwant %s", got, err, want)
		}

		res, err = executeRows(t.Context(), plain.client(t, client.WithTenant("shop")), req)
		if got := describeRows(res); err != nil || got != want {
			t.Errorf("Execute: got %s, %v\nwant %s", got, err, want)
		}
	}
	got := inBulk.exec.commands()
	if want := plain.exec.commands(); !same(got, want) {
		t.Errorf("ExecuteBulk ran\n%+v\nExecute ran\n%+v", got, want)
	}
	first := got[slices.IndexFunc(got, func(c ledger.Command) bool { return c.Op == ledger.OpReserve })]
	if s := fmt.Sprint(first.Key.Tenant, " ", first.Key, " ", first.Amount, first.UpTo, first.Attributes); s != "shop o/a 1 true [{customer c-1} {shop s}]" {
		t.Errorf("the first reserve is %s", s)
	}
}

func TestBulkRejectsMalformedRequests(t *testing.T) {
	t.Parallel()
	w := newEnv(t)
	c := w.client(t)
	two := []string{"o-1", "o-2"}
	changed := func(change func(*cofferv1.ReserveRequest)) *cofferv1.Command {
		template := reserveTemplate()
		change(template.GetReserve())
		return template
	}
	column := func(name string, values ...string) map[string]*cofferv1.AttributeColumn {
		return map[string]*cofferv1.AttributeColumn{name: {Values: values}}
	}
	for i, tc := range []struct {
		field string
		req   *cofferv1.ExecuteBulkRequest
	}{
		{"template", &cofferv1.ExecuteBulkRequest{OrderIds: two}},
		{"template", &cofferv1.ExecuteBulkRequest{Template: resolveCommand("", cofferv1.Operation_OPERATION_COMMIT), OrderIds: two}},
		{"template", &cofferv1.ExecuteBulkRequest{Template: changed(func(r *cofferv1.ReserveRequest) { r.Code = strings.Repeat("x", 5000) }), OrderIds: two}},
		{"template.quote", &cofferv1.ExecuteBulkRequest{Template: changed(func(r *cofferv1.ReserveRequest) { r.Quote = &cofferv1.Quote{} }), OrderIds: two}},
		{"template.budget", &cofferv1.ExecuteBulkRequest{Template: changed(func(r *cofferv1.ReserveRequest) { r.Budget = "" }), OrderIds: two}},
		{"order_ids", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate()}},
		{"order_ids", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: make([]string, client.MaxBatch+1)}},
		{"order_ids", &cofferv1.ExecuteBulkRequest{Template: commitCommand("o", ""), OrderIds: two}},
		{"benefit_keys", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: two, BenefitKeys: []string{"b"}}},
		{"benefit_keys", &cofferv1.ExecuteBulkRequest{Template: releaseTemplate(), OrderIds: two, BenefitKeys: two}},
		{"amounts_minor", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: two, AmountsMinor: []int64{1, 2, 3}}},
		{"amounts_minor", &cofferv1.ExecuteBulkRequest{Template: releaseTemplate(), OrderIds: two, AmountsMinor: []int64{1, 2}}},
		{"ids", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: two, Ids: two}},
		{"attributes", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: two, Attributes: column("Not a name", two...)}},
		{"attributes.customer", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: two, Attributes: column("customer", "c")}},
		{"attributes.customer", &cofferv1.ExecuteBulkRequest{Template: releaseTemplate(), OrderIds: two, Attributes: column("customer", two...)}},
		{"attributes.shop", &cofferv1.ExecuteBulkRequest{Template: reserveTemplate(), OrderIds: two, Attributes: column("shop", two...)}},
	} {
		_, fromServer := c.Reservations().ExecuteBulk(t.Context(), tc.req)
		_, fromClient := c.ExecuteBulk(t.Context(), tc.req)
		for _, e := range []*client.Error{toClientError(fromServer), refusal(t, fromClient)} {
			if e.Reason() != ledger.InvalidArgument || e.Detail.GetField() != tc.field {
				t.Errorf("%d: got %v, want an invalid %s", i, e, tc.field)
			}
		}
	}
	if ran := w.exec.commands(); len(ran) > 0 {
		t.Errorf("malformed requests ran %d commands", len(ran))
	}
}

// The client resends only the rows that failed temporarily, and a row whose response was lost stays unknown.
func TestBulkRetriesRows(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		lose bool
		want string
	}{
		{false, "APPLIED 0; APPLIED 0; REJECTED 0 OVERLOADED; REJECTED 0 ILLEGAL_STATE: [1 2 3 1]"},
		{true, "APPLIED 0; APPLIED 0; REJECTED 0 OUTCOME_UNKNOWN; REJECTED 0 ILLEGAL_STATE: [1 2 2 1]"},
	} {
		var requests atomic.Int32
		w := newEnv(t, func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if requests.Add(1) == 1 && tc.lose {
					panic(http.ErrAbortHandler)
				}
				h.ServeHTTP(w, r)
			})
		})
		orders := []string{"fine", "busy once", "busy", "spent"}
		runs := func(order string) int {
			return len(slices.DeleteFunc(w.exec.commands(), func(c ledger.Command) bool { return c.Key.Order != order }))
		}
		w.exec.do = func(c ledger.Command) (ledger.Result, error) {
			if c.Key.Order == "fine" || c.Key.Order == "busy once" && runs(c.Key.Order) > 1 {
				return accepted(c), nil
			}
			return ledger.Result{}, &ledger.Rejection{Code: cmp.Or(map[string]ledger.Code{"spent": ledger.IllegalState}[c.Key.Order], ledger.Overloaded)}
		}
		res, err := w.client(t, client.WithMaxAttempts(3)).ExecuteBulk(t.Context(), &cofferv1.ExecuteBulkRequest{Template: releaseTemplate(), OrderIds: orders})
		got := fmt.Sprint(describeRows(res), ": ", []int{runs(orders[0]), runs(orders[1]), runs(orders[2]), runs(orders[3])})
		if err != nil || got != tc.want {
			t.Errorf("got %s, %v\nwant %s", got, err, tc.want)
		}
	}
}
