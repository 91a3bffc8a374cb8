package copies

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// ops returns the named operations. A name may also be a group: BENEFITS, CHARGES, ORDERS or BUDGETS.
func ops(names string) (out []ledger.Op) {
	for name := range strings.FieldsSeq(names) {
		before := len(out)
		for op := range ledger.Op(255) {
			if op.Valid() && (op.String() == name || groupOf(op) == name) {
				out = append(out, op)
			}
		}
		if len(out) == before {
			panic("no operation is named " + name)
		}
	}
	return out
}

func groupOf(op ledger.Op) string {
	switch {
	case op.OnBudget():
		return "BUDGETS"
	case op.OnOrder():
		return "ORDERS"
	case op >= ledger.OpCharge && op <= ledger.OpSettle:
		return "CHARGES"
	}
	return "BENEFITS"
}

// usedBy lists the operations to which a field means something. An unlisted field belongs to every operation that has
// its parent, so a new field fails the test until each copy keeps it or explains why not.
var usedBy = map[string][]ledger.Op{
	"Op":          nil, // set by the test
	"Grant":       nil, // a command of its own; see TestGrantIsForwarded
	"CallErr":     nil, // each executor sets its own
	"Key":         ops("BENEFITS CHARGES ORDERS"),
	"Key.Benefit": ops("BENEFITS"),
	"Attempt":     ops("BENEFITS CHARGES"),
	"ID":          ops("COMMIT EXTEND RELEASE EXPIRE RECLAIM REVERSE REINSTATE RESOLVE SETTLE REFUND COMMIT_ORDER REFUND_ORDER UNDO_REFUND BUDGETS"),
	"Amount":      ops("RESERVE ADJUST COMMIT RECLAIM REVERSE CHARGE HOLD SETTLE REFUND FUND DEFUND MOVE SET_PLAN VOID_GRANT UNDO_VOID TRANSFER_CREDITS"),
	"Currency":    ops("RESERVE CHARGE HOLD SETTLE CREATE FUND DEFUND SET_PLAN TRANSFER_CREDITS"),
	"TTL":         ops("RESERVE ADJUST EXTEND HOLD HOLD_ORDER FUND"),
	"Priority":    ops("FUND SET_PLAN"),
	"Kinds":       ops("FUND SET_PLAN"),
	"Partial":     ops("COMMIT SETTLE"),
	"UpTo":        ops("RESERVE ADJUST"),
	"ZeroCost":    ops("RESERVE REVERSE"),
	"Wallet":      ops("RESERVE"),
	"Increase":    ops("COMMIT"),
	"Delivered":   ops("CHARGE"),
	"Usage":       ops("CHARGE SETTLE"),
	"Stage":       ops("SETTLE"),
	"Code":        ops("RESERVE"),
	"CodeID":      ops("RESERVE"),
	"CodeType":    ops("RESERVE"),
	"Attributes":  ops("RESERVE CHARGE HOLD SETTLE HOLD_ORDER"),
	"Quote":       ops("RESERVE ADJUST COMMIT"),
	"Lines":       ops("REVERSE"),
	"Target":      ops("RESOLVE"),
	"Kind":        ops("CREATE"),
	"Buckets":     ops("CREATE RESHARD"),
	"Policy":      ops("CREATE UPDATE"),
	"Limits":      ops("CREATE UPDATE"),
	"Changes":     ops("UPDATE"),
	"Version":     ops("UPDATE"),
	"From":        ops("MOVE"),
	"To":          ops("MOVE"),
	"CallerKey":   ops("BUDGETS"),
	"Step":        ops("BENEFITS"),

	"ExpectedVersion":     ops("UPDATE"),
	"BudgetGuessed":       ops("RESERVE"),
	"By.LowersOnlyRecent": ops("SETTLE"),

	"Terms.Renewal":   ops("FUND"),
	"Price":           ops("FUND SET_PLAN"),
	"Terms":           ops("FUND DEFUND VOID_GRANT UNDO_VOID UPDATE_GRANT SET_PLAN END_PLAN CLOSE TRANSFER_CREDITS"),
	"Terms.Name":      ops("FUND VOID_GRANT UNDO_VOID UPDATE_GRANT SET_PLAN END_PLAN CLOSE TRANSFER_CREDITS"),
	"Terms.Starts":    ops("FUND SET_PLAN"),
	"Terms.Ends":      ops("FUND UPDATE_GRANT SET_PLAN"),
	"Terms.Per":       ops("SET_PLAN"),
	"Terms.Zone":      ops("SET_PLAN"),
	"Terms.Rollover":  ops("SET_PLAN"),
	"Terms.Amends":    ops("SET_PLAN"),
	"Terms.Cleared":   ops("SET_PLAN"),
	"Terms.Immediate": ops("SET_PLAN"),
	"Terms.Spent":     ops("VOID_GRANT"),
	"Terms.Total":     nil, // it depends on Terms.Size; see TestCopiesOfAVoid
	"Terms.Overage":   ops("FUND"),
	"Terms.Payment":   ops("FUND"),
	"Terms.Size":      ops("VOID_GRANT UNDO_VOID"),
	"Terms.Replaced":  ops("VOID_GRANT"),
	"Terms.Successor": ops("VOID_GRANT"),
	"Terms.Into":      ops("TRANSFER_CREDITS"),
	"Terms.Notice":    ops("FUND"),
	"Terms.Forfeit":   ops("DEFUND"),
	"Terms.Order":     ops("FUND"),
	"Terms.PaidBy":    ops("FUND"),
	"Terms.Free":      ops("FUND SET_PLAN"),

	"Order":                        ops("ORDERS"),
	"Order.Revision":               ops("HOLD_ORDER COMMIT_ORDER RELEASE_ORDER"),
	"Order.ExpectedOwed":           ops("REFUND_ORDER"),
	"Order.ExpectedDue":            ops("COMMIT_ORDER"),
	"Order.Refund":                 ops("REFUND_ORDER"),
	"Order.Refund.Reversal":        nil, // a request of its own; see TestCopiesOfAReversal
	"Order.Refund.NeverReceived":   nil, // as above
	"Order.Net":                    ops("HOLD_ORDER"),
	"Order.UpToTotal":              ops("HOLD_ORDER"),
	"Order.Lines":                  ops("HOLD_ORDER"),
	"Order.Benefits.Scope":         ops("HOLD_ORDER"),
	"Order.Total":                  ops("HOLD_ORDER"),
	"Order.MinimumCharge":          ops("HOLD_ORDER"),
	"Order.FromCart":               ops("HOLD_ORDER"),
	"Order.Amount":                 ops("COMMIT_ORDER"),
	"Order.Currency":               ops("HOLD_ORDER COMMIT_ORDER"),
	"Order.Channel":                ops("COMMIT_ORDER"),
	"Order.CollectBy":              ops("COMMIT_ORDER"),
	"Order.Repair":                 ops("COMMIT_ORDER RELEASE_ORDER REFUND_ORDER UNDO_REFUND"),
	"Order.Repair.AsksForWallets":  nil, // only the proposal of a case has it
	"Order.Paid":                   ops("COMMIT_ORDER"),
	"Order.Benefits":               ops("HOLD_ORDER COMMIT_ORDER"),
	"Order.Benefits.Budget":        ops("HOLD_ORDER"),
	"Order.Benefits.Amount":        ops("HOLD_ORDER"),
	"Order.Benefits.Currency":      ops("HOLD_ORDER"),
	"Order.Benefits.UpTo":          ops("HOLD_ORDER"),
	"Order.Benefits.ZeroCost":      ops("HOLD_ORDER"),
	"Order.Benefits.Wallet":        ops("HOLD_ORDER"),
	"Order.Benefits.Code":          ops("HOLD_ORDER"),
	"Order.Benefits.CodeID":        ops("HOLD_ORDER"),
	"Order.Benefits.CodeType":      ops("HOLD_ORDER"),
	"Order.Benefits.BudgetGuessed": ops("HOLD_ORDER"),
	"Order.Benefits.Terms":         ops("HOLD_ORDER"),
	"Order.RenewsLazily":           ops("HOLD_ORDER"),
	"Order.PaysDue":                ops("COMMIT_ORDER"),
	"Omitted":                      ops("HOLD_ORDER COMMIT_ORDER CHARGE SETTLE RESERVE COMMIT RECLAIM"),
}

// omission explains why a copy leaves out some fields.
type omission struct {
	fields string      // paths, separated by spaces
	ops    []ledger.Op // nil for all
	reason string
}

const (
	progress = "Order.Resume Order.Done Order.Refusals Order.Via Order.Buckets"
	ofCarts  = "Order.RenewsLazily Order.Benefits.Terms" // only HoldCart sets them, and it never waits for approval
	guesses  = "BudgetGuessed Order.Benefits.BudgetGuessed"
	codes    = "Code Order.Benefits.Code"
)

// commandCopy is one hand-written copy of a command.
type commandCopy struct {
	code    string // where to add a field
	applies func(ledger.Op) bool
	keeps   check[ledger.Command]
	omits   []omission
}

var commandCopies = map[string]commandCopy{
	"forwarding": {
		code:    "rpc/server/convert/forward.go and forward_order.go",
		applies: func(op ledger.Op) bool { return !op.OnBudget() },
		keeps:   roundTrip(forwarded),
		omits: []omission{
			{guesses, nil, "the receiver makes its own guess"},
			{"Step.Swap Step.Continues", nil, "they are set and used within one transaction"},
		},
	},
	"canonical form": {
		code:    "ledger/command_canonical.go, or Command.CartDigest in ledger/order_command.go",
		applies: func(ledger.Op) bool { return true },
		keeps:   oneWay(canonical),
		omits: []omission{
			{"Key Attempt Target Order.Revision", nil, "they select the receipt that a retry is compared with"},
			{"ID", ops("BENEFITS CHARGES BUDGETS REFUND_ORDER UNDO_REFUND"), "it selects the receipt"},
			{"Budget", ops("CREATE"), "it selects the receipt"},
			{"Budget", ops("COMMIT EXTEND RELEASE EXPIRE RECLAIM REVERSE REINSTATE RESOLVE ADJUST"), "it is a routing hint"},
			{"Budget", ops("REFUND RECLAIM_CHARGE SETTLE ORDERS"), "it is a routing hint"},
			{"Budget", ops("BREAKAGE"), "the command has no receipt"},
			{"Correlation By Term CallerKey NeedsLive", nil, "a retry may come from another sender"},
			{guesses, nil, "they describe a routing hint"},
			{"Omitted Order.PaysDue Order.ExpectedOwed Order.ExpectedDue ExpectedVersion", nil, "they only decide whether a new command is accepted"},
			{"Step " + progress + " " + ofCarts, nil, "they are internal, and not part of the request"},
			{"Amount TTL UpTo", ops("ADJUST"), "a step is fenced instead of compared"},
			{codes, nil, "a code may be a secret, so CodeID stands for it"},
			{"Order.Benefits.Budget", nil, "CodeID determines it; TestCartDigestHasTheBudget covers a benefit without a code"},
			{"Order.Channel Order.Lines.GiftCard Order.Lines.Tax", nil, "a retry may add them"},
			{"Currency Attributes", ops("SETTLE"), "they matter only to the charge that a total opens, which has its own request"},
			{"Delivered Usage", nil, "an older node may have answered the first request without them"},
			{"Order.Refund.Provisional", nil, "a store before format 11 has recorded the first request without it"},
			{"Terms.Amends", nil, "an older receipt of the same request lacks it"},
			{"Order.Repair", nil, "the order recognizes a repair by a fingerprint of its own"},
			{"Order.Paid", nil, "a reported success is recognized by its payment's ID, not by the digest"},
			{"CodeType Order.Benefits.CodeType", nil, "a code of the wrong type has another CodeID"},
			{"Terms.Name", ops("FUND"), "the key of an opening balance determines its predecessor"},
			{"Terms.Successor", nil, "the key of an opening balance determines its successor"},
			{"Wallet", nil, "it only confirms the kind of Budget"},
			{"ZeroCost Order.Benefits.ZeroCost", nil, "an amount of 0 implies it"},
		},
	},
	"approval request": {
		code:    "EncodeApproval in ledger/store/schema/codec_approval.go",
		applies: ledger.Op.Proposable,
		keeps:   roundTrip(proposed),
		omits: []omission{
			{"Term", nil, "the request may be approved under a later leader"},
			{"Step", nil, "the steps of a cart never wait for approval"},
			{"Order.Repair.Outdated NeedsLive By.Resent " + progress, nil, "they belong to one sending of the command"},
			{"Omitted Order.ExpectedOwed ExpectedVersion", nil, "they were checked"},
			{"Terms.Successor", nil, "such a void is approved with its FUND"},
			{"Increase", nil, "a proposal with it is rejected"},
			{"ZeroCost", nil, "a refund without an amount or lines implies it"},
			{"CallerKey", nil, "it finds a receipt of release 0.1.0, which would have answered the proposal"},
		},
	},
	"pending cart": {
		code:    "EncodeOrderRow in ledger/store/schema/orders.go",
		applies: ledger.Op.OnOrder,
		keeps:   roundTrip(pending),
		omits: []omission{
			{"Budget Term NeedsLive " + progress + " " + ofCarts, nil, "they belong to one sending of the command, not to the change"},
			{"Order.Benefits.BudgetGuessed", nil, "the guess was verified"},
			{"Order.Benefits.CodeType", nil, "it was checked"},
			{"Omitted Order.PaysDue Order.ExpectedOwed Order.ExpectedDue", nil, "they were checked"},
			{"By.Proposes", nil, "a change is approved before it starts"},
			{"Order.Refund Order.Channel Order.Repair", nil, "the order's history has them"},
			{"Order.Benefits.Code", nil, "a code may be a secret, so CodeID stands for it"},
		},
	},
	"saga step": {
		code: "ledger/saga/command.go and order.go",
		applies: func(op ledger.Op) bool {
			return slices.Contains(ops("RESERVE COMMIT CHARGE HOLD_ORDER COMMIT_ORDER RELEASE_ORDER"), op)
		},
		keeps: roundTrip(sagaStep),
		omits: []omission{
			{"ID Correlation", nil, "the saga's ID and the step's name determine them"},
			{"Term NeedsLive Step CodeID Order.Benefits.CodeID " + progress + " " + ofCarts, nil, "they are internal, and not part of the request"},
			{"Budget", ops("ORDERS"), "it is a routing hint"},
			{guesses, nil, "they describe a routing hint"},
			{"Omitted Order.PaysDue", nil, "the step sets them itself"},
			{"Order.ExpectedDue", nil, "a step has not read the order"},
			{"By.Proposes", nil, "a proposer cannot start a saga"},
			{"By.Resent", nil, "a saga runs only once the store is live, and its lost steps are resent as calls"},
			{codes, nil, "a code may be a secret, and a saga's definition and input are stored and shown"},
			{"CodeType Order.Benefits.CodeType", nil, "a step has no code"},
			{"Order.Repair", nil, "a repair comes from a case"},
			{"Order.Lines Order.Benefits.Scope Order.MinimumCharge Order.FromCart", nil, "they require a total"},
			{"Order.Total Order.Amount Order.Currency Order.Channel Order.CollectBy", nil, "cancelling the step could not report what became of the payment"},
			{"Delivered Usage", nil, "a step is charged before its work, and cancelling it is a refund"},
			{"Partial Increase", nil, "cancelling the step could not restore the hold"},
			{"Order.Benefits", ops("COMMIT_ORDER"), "the step commits the cart with the quotes that it was held with"},
		},
	},
}

func forwarded(c *ledger.Command) (*ledger.Command, error) {
	raw, err := proto.Marshal(convert.ForwardedOf(c))
	if err != nil {
		return nil, err
	}
	m := &cofferv1.ForwardedCommand{}
	if err := proto.Unmarshal(raw, m); err != nil {
		return nil, err
	}
	got, err := convert.ReadCommand(m)
	return &got, err
}

// The reserve has only a code, since a guessed budget is not forwarded.
func TestGrantIsForwarded(t *testing.T) {
	order := ledger.OrderKey{Tenant: tenant, Order: "redemption-1", Benefit: "credits"}
	keeps := roundTrip(func(grant *ledger.Command) (*ledger.Command, error) {
		got, err := forwarded(&ledger.Command{Op: ledger.OpReserve, Key: order, CodeID: "id", By: grant.By, Grant: grant})
		return got.Grant, err
	})
	skip := func(path string) bool {
		users, listed := usedBy[path]
		notInRequest := slices.Contains([]string{"Correlation", "Term", "NeedsLive", "Terms.Name", "Terms.Order", "CallerKey"}, path)
		rejectedInRedemption := path == "Terms.Renewal" || path == "Terms.Overage" || path == "Terms.Payment"
		return notInRequest || rejectedInRedemption || listed && !slices.Contains(users, ledger.OpFund)
	}

	lost, err := keeps.lost(skip, func(c *ledger.Command) { c.Op, c.Terms.PaidBy = ledger.OpFund, order.Order })
	if err != nil || len(lost) > 0 {
		t.Errorf("rpc/server/convert/forward_grant.go loses %v: %v", lost, err)
	}
}

func TestCopiesOfAReversal(t *testing.T) {
	for _, want := range []*ledger.RefundRequest{
		{Reversal: true, Everything: true, Payment: "p"},
		{Reversal: true, Everything: true, Payment: "p", KeepWallets: true, PaymentAmount: new(int64(5))},
		{Reversal: true, Everything: true, Payment: "p", KeepWallets: true, NeverReceived: true},
	} {
		key := ledger.OrderKey{Tenant: tenant, Order: "o"}
		for name, copyOf := range map[string]func(*ledger.Command) (*ledger.Command, error){"forwarded": forwarded, "proposed": proposed} {
			got, err := copyOf(&ledger.Command{Op: ledger.OpRefundOrder, Key: key, ID: "back", Order: &ledger.OrderCommand{Refund: want}})
			if err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(got.Order.Refund, want) {
				t.Errorf("%s %+v, want %+v", name, got.Order.Refund, want)
			}
		}
	}
}

// Each choice of a void survives its approval, and makes another request.
func TestCopiesOfAVoid(t *testing.T) {
	requests := map[string]bool{}
	for _, spent := range []ledger.SpentRule{0, ledger.KeepSpent, ledger.OweSpent, ledger.ForgiveSpent} {
		for _, want := range []ledger.Terms{{}, {Size: ledger.UpTo}, {Size: ledger.InTotal, Total: 5}, {Size: ledger.InTotal, Total: 6}} {
			want.Spent = spent
			c := &ledger.Command{Op: ledger.OpVoidGrant, Budget: ledger.BudgetID{Tenant: tenant, Key: "w"}, ID: "void", Terms: &want}
			requests[string(c.Canonical())] = true

			got, err := proposed(c)
			if err != nil {
				t.Fatal(err)
			}
			if *got.Terms != want {
				t.Errorf("proposed %+v, want %+v", *got.Terms, want)
			}
		}
	}

	if len(requests) != 16 {
		t.Errorf("the 16 voids have %d canonical forms", len(requests))
	}
}

func canonical(c *ledger.Command) (string, error) {
	if c.Op.OnOrder() && !c.Op.RefundsOrder() {
		return c.CartDigest(), nil
	}
	return string(c.Canonical()), nil
}

func proposed(c *ledger.Command) (*ledger.Command, error) {
	raw := schema.EncodeApproval(&approval.Request{Command: *c, State: approval.Open, Story: make([]approval.Line, 1)})
	r, err := schema.DecodeApproval(tenant, "id", raw)
	return &r.Command, err
}

func pending(c *ledger.Command) (*ledger.Command, error) {
	quoted := make([][]ledger.QuoteLine, len(c.Order.Benefits))
	raw := schema.EncodeOrderRow(&order.Row{Pending: &order.Change{Command: *c, Recorded: true, Quoted: quoted}})
	o, err := schema.DecodeOrderRow(tenant, c.Key.Order, raw)
	if err != nil {
		return nil, err
	}
	return &o.Pending.Command, nil
}

// sagaStep passes the command's API request as a step's "with" object.
func sagaStep(c *ledger.Command) (*ledger.Command, error) {
	m := convert.MessageOf(c).ProtoReflect()
	request := m.Get(m.WhichOneof(m.Descriptor().Oneofs().Get(0))).Message().Interface()
	with, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(request)
	if err != nil {
		return nil, err
	}
	call := saga.Call{
		Key:  saga.Key{Tenant: tenant, ID: "saga"},
		Step: &saga.Step{Name: "step", Command: strings.ToLower(c.Op.String())},
		With: with, Message: saga.Try, By: c.By.Person,
	}
	got, rejection := call.Command()
	if rejection != nil {
		return nil, rejection
	}
	return &got, nil
}

// omitted returns the paths that the copy leaves out of a command.
func (k commandCopy) omitted(op ledger.Op) (paths []string) {
	for _, o := range k.omits {
		if o.ops == nil || slices.Contains(o.ops, op) {
			paths = append(paths, strings.Fields(o.fields)...)
		}
	}
	return paths
}

// lost returns the fields of an operation that the copy does not keep, apart from the skipped ones.
func (k commandCopy) lost(op ledger.Op, skipped []string) ([]string, error) {
	skip := func(path string) bool {
		users, listed := usedBy[path]
		return listed && !slices.Contains(users, op) || slices.Contains(skipped, path)
	}
	return k.keeps.lost(skip, func(c *ledger.Command) { c.Op = op })
}

// drops reports whether the copy really leaves the field out of some operation, or rejects it.
func (k commandCopy) drops(field string) bool {
	for _, op := range ops("BENEFITS CHARGES ORDERS BUDGETS") {
		omitted := k.omitted(op)
		if !k.applies(op) || !slices.Contains(omitted, field) {
			continue
		}
		others := slices.DeleteFunc(omitted, func(path string) bool { return path == field })
		lost, err := k.lost(op, others)
		if err != nil || slices.ContainsFunc(lost, func(path string) bool { return within(path, field) }) {
			return true
		}
	}
	return false
}

const whatToDo = `For each field, do one of these:
  - copy it in %s. If that is stored, use a tagged field behind the format gate (see docs/releases.md);
  - if it means nothing to this operation, list the operations that use it in usedBy;
  - if this copy must not have it, add it to commandCopies[%q].omits with the reason.`

func TestCopiesOfACommand(t *testing.T) {
	t.Parallel()
	for name, k := range commandCopies {
		for _, op := range ops("BENEFITS CHARGES ORDERS BUDGETS") {
			if !k.applies(op) {
				continue
			}
			lost, err := k.lost(op, k.omitted(op))
			if err != nil {
				t.Errorf("%s fails on a %s with every field: %v\n"+whatToDo, name, op, err, k.code, name)
			} else if len(lost) > 0 {
				t.Errorf("%s of a %s loses %v.\n"+whatToDo, name, op, lost, k.code, name)
			}
		}
	}
}

func TestOmissionsAreReal(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, k := range commandCopies {
		for _, o := range k.omits {
			for field := range strings.FieldsSeq(o.fields) {
				if !k.drops(field) {
					t.Errorf("%s keeps %s, or there is no such field; remove it from the omission %q", name, field, o.reason)
				}
			}
		}
	}
}

func TestCartDigestHasTheBudget(t *testing.T) {
	t.Parallel()
	k := commandCopies["canonical form"]
	skipped := append(k.omitted(ledger.OpHoldOrder), "Order.Benefits.CodeID")
	skipped = slices.DeleteFunc(skipped, func(path string) bool { return path == "Order.Benefits.Budget" })
	if lost, err := k.lost(ledger.OpHoldOrder, skipped); err != nil || len(lost) > 0 {
		t.Errorf("the digest of a cart without codes loses %v, %v", lost, err)
	}
}
