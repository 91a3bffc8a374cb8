package ledger

import "time"

// Op is the kind of a command.
type Op uint8

// Commands on orders and budgets. OpReserve through OpResolve act on one benefit of an order, and the others act on a
// budget. The numbers are stored.
const (
	OpReserve Op = iota + 1
	OpCommit
	OpExtend
	OpRelease
	OpExpire // internal: sent by the expiry scanner
	OpReclaim
	OpReverse
	OpReinstate
	OpResolve
	OpCreate
	OpFund
	OpDefund
	OpFreeze
	OpUnfreeze
	OpClose
	OpReshard
	OpMove // internal: sent by the rebalancer
	OpUpdate
	OpThreshold  // internal: sent by the spending scanner
	OpNote       // built by Noted.Command and Acknowledge
	OpCheckpoint // internal: sent by the archive scanner
)

// Commands on a charge, which is paid from a wallet. Charges also accept OpRelease, OpExtend, OpExpire and OpResolve.
// The gap in the numbering is reserved for new order and budget commands.
const (
	OpCharge Op = iota + 32
	OpRefund
	OpReclaimCharge
	OpHold
	OpSettle
	OpBreakage // internal: sent to a wallet by the expiry scanner
)

// Commands on a wallet's grants and plans; see [Terms].
const (
	OpVoidGrant Op = iota + 47
	OpUpdateGrant
	OpSetPlan
	OpEndPlan

	OpTransferCredits Op = 56
	OpUndoVoid        Op = 57
)

var opNames = [...]string{
	OpReserve: "RESERVE", OpCommit: "COMMIT", OpExtend: "EXTEND", OpRelease: "RELEASE", OpExpire: "EXPIRE",
	OpReclaim: "RECLAIM", OpReverse: "REVERSE", OpReinstate: "REINSTATE", OpResolve: "RESOLVE",
	OpCreate: "CREATE", OpFund: "FUND", OpDefund: "DEFUND", OpFreeze: "FREEZE", OpUnfreeze: "UNFREEZE", OpClose: "CLOSE", OpReshard: "RESHARD", OpMove: "MOVE",
	OpUpdate: "UPDATE", OpThreshold: "THRESHOLD", OpNote: "NOTE", OpCheckpoint: "CHECKPOINT", OpBreakage: "BREAKAGE",
	OpCharge: "CHARGE", OpRefund: "REFUND", OpReclaimCharge: "RECLAIM_CHARGE", OpHold: "HOLD", OpSettle: "SETTLE",
	OpVoidGrant: "VOID_GRANT", OpUpdateGrant: "UPDATE_GRANT", OpSetPlan: "SET_PLAN", OpEndPlan: "END_PLAN",
	OpTransferCredits: "TRANSFER_CREDITS", OpUndoVoid: "UNDO_VOID",
	OpHoldOrder: "HOLD_ORDER", OpCommitOrder: "COMMIT_ORDER", OpReleaseOrder: "RELEASE_ORDER", OpAdjust: "ADJUST",
	OpRefundOrder: "REFUND_ORDER", OpUndoRefund: "UNDO_REFUND",
	OpLimit: "LIMIT", OpChannel: "CHANNEL", OpSettlePayment: "SETTLE_PAYMENT", OpWaive: "WAIVE",
}

func (o Op) String() string {
	if o.Valid() || o.Administrative() {
		return opNames[o]
	}
	if o == 0 {
		return ""
	}
	return "UNKNOWN"
}

// Valid reports whether o is a known ledger command.
func (o Op) Valid() bool { return int(o) < len(opNames) && opNames[o] != "" && !o.Administrative() }

// OnBudget reports whether the command acts on a budget rather than an order.
func (o Op) OnBudget() bool {
	onAnyBudget := o >= OpCreate && o <= OpCheckpoint
	onCredits := o == OpBreakage || o == OpTransferCredits || o.onGrants()
	return onAnyBudget || onCredits
}

// Opens reports whether the command starts an attempt, and so determines its budget and bucket.
func (o Op) Opens() bool { return o == OpReserve || o == OpCharge || o == OpHold }

// appliesToCharges reports whether o applies to wallet charges, and whether it also applies to orders.
func (o Op) appliesToCharges() (toCharges, toOrdersToo bool) {
	switch o {
	case OpExtend, OpRelease, OpExpire, OpResolve:
		return true, true
	default:
		return o >= OpCharge && o <= OpSettle, false
	}
}

// Command is a request to change the ledger. The relevant fields depend on Op; Validate rejects missing and
// out-of-range values.
type Command struct {
	Op Op
	// CodeType is what Code must be. It is not part of the canonical request.
	CodeType CodeType
	// Stage, if not 0, makes Amount and Usage the totals of a Settle's charge. Currency and Attributes are then for the charge
	// that it opens if nothing was held.
	Stage Stage
	// Attempt is the number of the reservation's attempt that the command acts on; 0 means 1.
	Attempt uint32
	// Key identifies the reservation of a command on an order.
	Key OrderKey
	// ID distinguishes commands of the same kind on one attempt. It is the payment ID of Commit (optional), the
	// refund ID of Reverse and Reinstate (required), or the operation ID of Extend, Release and Reclaim (optional).
	// For budget commands it is the idempotency key (required except for Create).
	ID string
	// Budget is required for budget commands and commands that open an attempt. Otherwise it is an optional hint that
	// saves a read, and must match the reservation's budget.
	Budget BudgetID
	// Amount is in minor units. Zero means the whole hold for Commit, and the whole released or expired amount for
	// Reclaim. A Refund command uses Amount only if ID is set, which makes it a partial refund.
	Amount   int64
	Currency string
	// TTL is the hold duration for Reserve, Hold and Extend, measured from the time at which the command is decided.
	// For Fund it is the lifetime of the grant; 0 means no expiry.
	TTL time.Duration
	// Partial keeps the remainder reserved after a Commit or Settle.
	Partial bool
	// UpTo makes Amount a maximum: Reserve holds as much as the budget and its limits allow.
	UpTo bool
	// ZeroCost marks a Reserve or Reverse of a benefit that costs nothing but counts as a use. Amount must be 0.
	ZeroCost bool
	// Wallet must be set if the Budget of a Reserve is a wallet, so that a promotion name typed by a shopper can never
	// select a wallet. It is not part of the canonical request.
	Wallet bool
	// Increase makes Commit add Amount to a benefit that is already paid.
	Increase bool
	// Delivered says that the work of a Charge is done. Like Usage, it is not part of the canonical request, so a call
	// whose receipt lacks them can be retried.
	Delivered bool
	// BudgetGuessed is set if routing took Budget from a shared code, whose text may since have moved to another budget.
	BudgetGuessed bool
	// NeedsLive makes a restored store refuse the command until it is live. It is not part of the canonical request.
	NeedsLive bool
	// Omitted is what the caller has left out. Where the default would be wrong, such a command can only repeat an earlier
	// one. It is not part of the canonical request.
	Omitted Omission
	// Code is the coupon code that a Reserve redeems, as the shopper typed it. Because a code may be a secret, the
	// store replaces Code with CodeID before the command is decided. If there is a code, Budget may be zero.
	Code, CodeID string
	// Attributes, sorted by name, identify the customer or other subject whose limits a new attempt counts against.
	Attributes []Attribute
	// Quote is the optional pricing of the benefit. A Commit's quote replaces the Reserve's.
	Quote *Quote
	// Lines lists the quote lines and quantities that Reverse refunds. If it is set, Amount must be 0.
	Lines []RefundLine
	// Usage is what a Charge or Settle has used, or nil.
	Usage *ModelUsage
	// Terms is set for commands on grants and plans, and for a Fund with absolute times.
	Terms *Terms
	// Price is what the credits of a Fund, or of each period of a plan, have sold for. It is no term of theirs.
	Price Price
	// Kinds (sorted) and Priority are the terms of a grant; see [Grant].
	Kinds    []string
	Priority uint16
	// From and To are the buckets of Move.
	From, To uint16
	// Target is the operation whose outcome Resolve determines.
	Target Op
	// Kind, Buckets, Policy and Limits define the budget for Create. Buckets is also the new bucket count for
	// Reshard.
	Kind    BudgetKind
	Buckets int
	Policy  Policy
	// Limits holds the sorted names of the limits that apply to the budget.
	Limits []string
	// Changes selects the fields of Policy and Limits that Update applies. Version is the budget version that Update
	// expects, or 0 for any.
	Changes Changes
	Version uint64
	// ExpectedVersion, unless nil, is the version that a wallet must have when its Update first arrives. Unlike Version, it
	// can name that of a new wallet, which is 0. It is not stored.
	ExpectedVersion *uint64
	// Order is set for a command on a whole order, and Step for each of its per-benefit steps.
	Order *OrderCommand
	Step  *Step
	// Grant, if not nil, makes a Reserve a redemption: it is committed at once, and pays for this Fund of a wallet.
	Grant *Command
	// Correlation is a tracing ID. It does not affect the decision.
	Correlation string
	// CallerKey is the original idempotency key if AcceptCallerKey escaped it. It is not part of the canonical
	// request.
	CallerKey string
	// By is the sender. It is not part of the canonical request.
	By Caller
	// Term is the leader term of the scanner that sent the command, or 0. A command from a stale term is rejected
	// with FENCED. Term is not part of the canonical request.
	Term uint64
	// CallErr, if not nil, returns an error once the sender has stopped waiting. The executor sets it for a command on a
	// whole order. It is neither stored nor forwarded.
	CallErr func() error `json:"-"`
}

// Result is the response to an accepted command.
type Result struct {
	Key     OrderKey
	Budget  BudgetID
	Outcome Outcome
	Attempt uint32
	// Replayed is set if the command had already taken effect. The result is then the original response, and nothing
	// was written.
	Replayed bool
	// PriceIgnored is set if the command states a price, and is the replay of one that had none.
	PriceIgnored bool
	// Void is set by Resolve if the target command did not take effect and never will.
	Void bool
	// Skipped is set by Reserve under the SKIP_BENEFIT policy if the store was unavailable. Nothing was reserved, and
	// the caller should continue without the benefit.
	Skipped bool
	// Warning, if not nil, says why the command's usage or total was not recorded as it was stated.
	Warning *string
	// Refusal is the recorded rejection of Resolve's target command, if there is one.
	Refusal *Rejection
	// Region is set if the command has moved nothing, because its order is in that other region.
	Region string
	// Order is set by commands on a whole order.
	Order *Order
	// Definition and Totals are set by budget commands. Grants is set if the command read a wallet's grants.
	Definition *Budget
	Totals     Balances
	Grants     []Grant
	// Wallet holds a wallet's plans after a budget command. It may be nil if there are none.
	Wallet *WalletState
	// Effects is nil except for a renewal, an overage grant that has started, or a void that has forgiven credits
	// or has taken some before their start.
	Effects *GrantEffects
}

// Normalize returns the command with defaults filled in and durations in
// whole milliseconds, the ledger's resolution. It also gives a HoldOrder a
// provisional route, which the router may change.
func (c Command) Normalize() Command {
	c.TTL = c.TTL.Truncate(time.Millisecond)
	p := &c.Policy
	p.MaxLifetime, p.AlertDry = p.MaxLifetime.Truncate(time.Millisecond), p.AlertDry.Truncate(time.Millisecond)
	p.RefundGrace, p.Retention = p.RefundGrace.Truncate(time.Millisecond), p.Retention.Truncate(time.Millisecond)
	p.Starts, p.Ends = p.Starts.Truncate(time.Millisecond), p.Ends.Truncate(time.Millisecond)
	if c.Terms != nil {
		t := *c.Terms
		t.Starts, t.Ends = t.Starts.Truncate(time.Millisecond), t.Ends.Truncate(time.Millisecond)
		t.Notice = t.Notice.Truncate(time.Millisecond)
		c.Terms = &t
	}
	if c.Attempt == 0 && !c.Op.OnBudget() {
		c.Attempt = 1
	}
	if c.Op.OnOrder() {
		c.normalizeCart()
	}
	if c.Op == OpRefund && !c.partialRefund() {
		c.Amount = 0
	}
	if c.Op == OpCreate {
		if c.Buckets == 0 {
			c.Buckets = 1
		}
		if p.MaxLifetime == 0 {
			p.MaxLifetime = DefaultMaxLifetime
		}
	}
	return c
}

// Reply is the response to one command of a batch: a result, or an error of type *Rejection.
type Reply struct {
	Result Result
	Err    error
	// Contended is set only between nodes. It says that several nodes are writing the command's wallet, or that its
	// campaign is running out of funds.
	Contended bool
}
