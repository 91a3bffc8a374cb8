package convert

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// fieldsOf lists the operations that use each command field. An unlisted field applies to every operation, so a new
// field fails the test until it is forwarded.
var fieldsOf = map[string][]ledger.Op{
	"ID": {
		ledger.OpCommit, ledger.OpExtend, ledger.OpRelease, ledger.OpExpire, ledger.OpReclaim, ledger.OpReverse, ledger.OpReinstate,
		ledger.OpResolve, ledger.OpSettle, ledger.OpRefund,
	},
	"Amount": {
		ledger.OpReserve, ledger.OpCommit, ledger.OpReclaim, ledger.OpReverse, ledger.OpCharge, ledger.OpHold, ledger.OpSettle, ledger.OpRefund,
	},
	"Currency": {ledger.OpReserve, ledger.OpCharge, ledger.OpHold, ledger.OpSettle},
	"TTL":      {ledger.OpReserve, ledger.OpExtend, ledger.OpHold},
	"Partial":  {ledger.OpCommit, ledger.OpSettle},
	// A charge's attributes also select the grants that may pay for it.
	"Attributes": {ledger.OpReserve, ledger.OpCharge, ledger.OpHold, ledger.OpSettle},
	"Quote":      {ledger.OpReserve, ledger.OpCommit},
	"Lines":      {ledger.OpReverse},
	"UpTo":       {ledger.OpReserve},
	"Wallet":     {ledger.OpReserve},
	"ZeroCost":   {ledger.OpReserve, ledger.OpReverse},
	"Increase":   {ledger.OpCommit},
	"Delivered":  {ledger.OpCharge},
	"Usage":      {ledger.OpCharge, ledger.OpSettle},
	"Stage":      {ledger.OpSettle},
	"Target":     {ledger.OpResolve},
	// Commands on budgets are not forwarded.
	"Kind": nil, "Priority": nil, "Kinds": nil, "Buckets": nil, "Policy": nil, "Limits": nil, "Changes": nil, "Version": nil,
	"From": nil, "To": nil, "CallerKey": nil, "Terms": nil, "Price": nil, "ExpectedVersion": nil,
	// The executor replaces a code with its ID before it forwards the command.
	"Code":     nil,
	"CodeType": {ledger.OpReserve},
}

// domain generates domain values with every field set. It overrides the types whose Go representation allows invalid
// values.
var domain = rapid.MakeConfig{
	Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[time.Time](): rapid.Custom(func(t *rapid.T) any {
			if ms := rapid.Int64Range(0, 1<<42).Draw(t, "ms"); ms > 0 {
				return time.UnixMilli(ms).UTC()
			}
			return time.Time{}
		}),
		reflect.TypeFor[time.Duration](): rapid.Int64Min(0).AsAny(),
		reflect.TypeFor[ledger.BudgetID](): rapid.Custom(func(t *rapid.T) any {
			name := rapid.StringMatching(`[^/]{1,9}(/[^/]{1,9})?`)
			return ledger.ParseBudget("shop", name.Draw(t, "budget"))
		}),
		reflect.TypeFor[ledger.Op]():           rapid.SampledFrom([]ledger.Op{ledger.OpReserve, ledger.OpReverse, ledger.OpSettle}).AsAny(),
		reflect.TypeFor[ledger.CodeType]():     rapid.SampledFrom([]ledger.CodeType{0, ledger.CodeTypeCoupon, ledger.CodeTypeGiftCard}).AsAny(),
		reflect.TypeFor[ledger.Code]():         rapid.SampledFrom([]ledger.Code{ledger.InsufficientBudget, ledger.Overloaded, ledger.Internal}).AsAny(),
		reflect.TypeFor[ledger.State]():        rapid.Uint8Range(0, uint8(ledger.StateVoid)).AsAny(),
		reflect.TypeFor[ledger.Stage]():        rapid.Uint8Range(0, uint8(ledger.StageFinal)).AsAny(),
		reflect.TypeFor[ledger.Rounding]():     rapid.Uint8Range(0, uint8(ledger.RoundUp)).AsAny(),
		reflect.TypeFor[[]ledger.QuoteLine]():  some[ledger.QuoteLine](),
		reflect.TypeFor[[]ledger.Funder]():     some[ledger.Funder](),
		reflect.TypeFor[[]ledger.RefundLine](): some[ledger.RefundLine](),
		reflect.TypeFor[[]string]():            some[string](),
		reflect.TypeFor[ledger.Omission](): rapid.SampledFrom([]ledger.Omission{
			{}, {Kind: ledger.OmitsPayment}, {Kind: ledger.OmitsAmount}, {Kind: ledger.OmitsPriceOfLine, Item: 3},
		}).AsAny(),
		reflect.TypeFor[*ledger.ModelUsage](): rapid.Custom(func(t *rapid.T) any {
			return usageOf(UsageMessage(rapid.Make[*ledger.ModelUsage]().Draw(t, "usage")))
		}),
		reflect.TypeFor[[]ledger.Attribute](): rapid.Custom(func(t *rapid.T) any {
			return AttributesOf(rapid.MapOfN(rapid.String(), rapid.String(), 0, 3).Draw(t, "attributes"))
		}),
		reflect.TypeFor[[]ledger.LimitReached](): rapid.Custom(func(t *rapid.T) any {
			return readLimitUsages(limitUsages([]ledger.LimitReached{{
				Limit: rapid.String().Draw(t, "limit"), Subject: []ledger.Attribute{{Name: "customer", Value: "c"}}, Left: rapid.Int64().Draw(t, "left"), Max: 3, Currency: "BRL",
			}}))
		}),
	},
	Fields: map[reflect.Type]map[string]*rapid.Generator[any]{
		// Budget commands and error causes are not forwarded. TestForwardWholeOrder and TestGrantIsForwarded cover the recursive types.
		// The node that took the call sets Region, after any forwarding.
		reflect.TypeFor[ledger.Result](): {
			"Definition": none, "Totals": none, "Grants": none, "Wallet": none, "Refusal": none, "Order": none, "Region": none,
			"PriceIgnored": none, "Effects": none,
		},
		reflect.TypeFor[ledger.Rejection](): {"Cause": none, "Refusals": none},
		// The receiver routes again, and has its own call.
		reflect.TypeFor[ledger.Command](): {"Order": none, "Step": none, "Grant": none, "BudgetGuessed": none, "CallErr": none},
	},
}

var none = rapid.Just[any](nil)

func some[T any]() *rapid.Generator[any] { return rapid.SliceOfN(rapid.Make[T](), 1, 3).AsAny() }

// roundTrip encodes and decodes m.
func roundTrip[M proto.Message](t rapid.TB, m M) M {
	t.Helper()
	raw, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	got, _ := m.ProtoReflect().New().Interface().(M)
	if err := proto.Unmarshal(raw, got); err != nil {
		t.Fatal(err)
	}
	return got
}

// same compares replies, including their rejections, which have no causes here.
func same(a, b any) bool { return reflect.DeepEqual(a, b) }

// Every order and charge command survives forwarding unchanged.
func TestForwardedCommands(t *testing.T) {
	commands := rapid.MakeCustom[ledger.Command](domain)
	for op := range ledger.Op(255) {
		if !op.Valid() || op.OnOrder() || op == ledger.OpAdjust {
			continue
		}
		t.Run(op.String(), seeded.MakeCheck(func(t *rapid.T) {
			full := commands.Draw(t, "command")
			full.Op, full.Key.Tenant = op, "shop"
			if op >= ledger.OpCharge {
				full.Key.Benefit = ledger.ChargeBenefit
			}
			if !op.Opens() && rapid.Bool().Draw(t, "without its budget") {
				full.Budget = ledger.BudgetID{}
			}
			if op == ledger.OpRefund && full.ID == "" {
				full.Amount = 0 // as in Normalize, which precedes forwarding
			}
			want := full
			for field, ops := range fieldsOf {
				if !slices.Contains(ops, op) {
					reflect.ValueOf(&want).Elem().FieldByName(field).SetZero()
				}
			}
			got, err := ReadCommand(roundTrip(t, ForwardedOf(&want)))
			if op.OnBudget() {
				if err == nil {
					t.Fatalf("it is forwarded as %+v", got)
				}
				return
			}
			if err != nil || !same(got, want) {
				t.Fatalf("%v, got\n%+v, want\n%+v", err, got, want)
			}
			if !bytes.Equal(got.Canonical(), full.Canonical()) {
				t.Fatal("fieldsOf leaves out a field that has a meaning")
			}
		}))
	}
}

// Every reply survives forwarding unchanged, except for a rejection's cause.
func TestForwardedReplies(t *testing.T) {
	results, rejections := rapid.MakeCustom[ledger.Result](domain), rapid.MakeCustom[ledger.Rejection](domain)
	// makeValid sets a result's budget to that of its bucket, as the ledger does.
	makeValid := func(r *ledger.Result) {
		r.Key.Tenant, r.Void, r.Outcome.Bucket.Budget = "shop", false, r.Budget
		if r.Skipped {
			r.Outcome.Bucket = ledger.BucketID{}
		}
	}
	rejection := func(t *rapid.T) *ledger.Rejection {
		r := rejections.Draw(t, "rejection")
		if r.Spent != nil {
			makeValid(r.Spent)
		}
		r.RetryAfter = max(0, r.RetryAfter%(49*24*time.Hour)).Truncate(time.Millisecond) // limit to the range and precision of the wire format
		return &r
	}
	seeded.Check(t, func(t *rapid.T) {
		c := ledger.Command{Op: rapid.SampledFrom([]ledger.Op{ledger.OpReserve, ledger.OpResolve}).Draw(t, "op"), Key: ledger.OrderKey{Tenant: "shop"}}
		var want ledger.Reply
		if rapid.Bool().Draw(t, "refused") {
			want.Err = rejection(t)
		} else {
			want.Result = results.Draw(t, "result")
			makeValid(&want.Result)
			if c.Op == ledger.OpResolve {
				if want.Result.Void = rapid.Bool().Draw(t, "void"); !want.Result.Void && rapid.Bool().Draw(t, "was refused") {
					want.Result.Refusal = rejection(t)
					want.Result.Refusal.CodeReason = "" // only the order's history needs it, and has it from the receipt
				}
			}
		}
		if got, err := ReadReply(&c, roundTrip(t, ForwardedReplyOf(c.Op, &want))); err != nil || !same(got, want) {
			t.Fatalf("from a peer: %v, got\n%+v, want\n%+v", err, got, want)
		}
	})
}

// BenchmarkForwarded measures encoding and decoding a forwarded command and its reply, in calls of 100 commands.
func BenchmarkForwarded(b *testing.B) {
	cmds, replies := make([]ledger.Command, 100), make([]ledger.Reply, 100)
	for i := range cmds {
		c := &cmds[i]
		*c = ledger.Command{
			Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: "shop", Order: fmt.Sprintf("order-%08d", i), Benefit: "coupon"}, Attempt: 1,
			Budget: ledger.BudgetID{Tenant: "shop", Funder: "acme", Key: "spring-sale"}, Amount: 1250, Currency: "BRL", TTL: 15 * time.Minute,
		}
		if i%2 == 1 {
			c.Op, c.Currency, c.TTL, c.ID = ledger.OpCommit, "", 0, fmt.Sprintf("payment-%08d", i)
		}
		replies[i].Result = ledger.Result{
			Key: c.Key, Attempt: 1, Budget: ledger.BudgetID{Tenant: "shop", Funder: "acme", Key: "spring-sale"},
			Outcome: ledger.Outcome{
				State: ledger.StateReserved, Amount: 1250, Held: 1250, Expires: time.UnixMilli(1_770_000_900_000), At: time.UnixMilli(1_770_000_000_000),
				Bucket: ledger.BucketID{Budget: ledger.BudgetID{Tenant: "shop", Funder: "acme", Key: "spring-sale"}, Index: 3}, Seq: 42,
			},
		}
	}
	var out, back int
	b.ReportAllocs()
	for b.Loop() {
		req := &cofferv1.ForwardCommandsRequest{From: "n1", ToRun: 5}
		for i := range cmds {
			req.Commands = append(req.Commands, ForwardedOf(&cmds[i]))
		}
		out = proto.Size(req)
		for _, m := range roundTrip(b, req).GetCommands() {
			if _, err := ReadCommand(m); err != nil {
				b.Fatal(err)
			}
		}
		res := &cofferv1.ForwardCommandsResponse{}
		for i := range replies {
			res.Results = append(res.Results, ReplyOf(cmds[i].Op, &replies[i]))
		}
		back = proto.Size(res)
		for i, m := range roundTrip(b, res).GetResults() {
			if _, err := ReadReply(&cmds[i], m); err != nil {
				b.Fatal(err)
			}
		}
	}
	n := float64(len(cmds))
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/n, "ns/command")
	b.ReportMetric(float64(out)/n, "B/command")
	b.ReportMetric(float64(back)/n, "B/reply")
}
