package ledger

// Code is the machine-readable reason for a rejection.
type Code string

// Rejection codes. Each must have a row in codeTable, which a test checks.
const (
	InvalidArgument        Code = "INVALID_ARGUMENT"
	CurrencyMismatch       Code = "CURRENCY_MISMATCH"
	TTLTooLong             Code = "TTL_TOO_LONG"
	AmountOverflow         Code = "AMOUNT_OVERFLOW"
	DuplicateInBatch       Code = "DUPLICATE_IN_BATCH"
	BudgetNotFound         Code = "BUDGET_NOT_FOUND"
	BudgetMismatch         Code = "BUDGET_MISMATCH"
	BudgetFrozenCode       Code = "BUDGET_FROZEN"
	BudgetClosedCode       Code = "BUDGET_CLOSED"
	BudgetNotStarted       Code = "BUDGET_NOT_STARTED"
	BudgetEnded            Code = "BUDGET_ENDED"
	BudgetIllegalState     Code = "BUDGET_ILLEGAL_STATE"
	BudgetChanged          Code = "BUDGET_CHANGED"
	WrongRegion            Code = "WRONG_REGION"
	InsufficientBudget     Code = "INSUFFICIENT_BUDGET"
	LimitReachedCode       Code = "LIMIT_REACHED"
	LimitNotFound          Code = "LIMIT_NOT_FOUND"
	LimitInUse             Code = "LIMIT_IN_USE"
	ReservationNotFound    Code = "RESERVATION_NOT_FOUND"
	Gone                   Code = "GONE"
	IdempotencyConflict    Code = "IDEMPOTENCY_CONFLICT"
	IllegalState           Code = "ILLEGAL_STATE"
	CancelledBeforeReserve Code = "CANCELLED_BEFORE_RESERVE"
	Voided                 Code = "VOIDED"
	AttemptHoldsMoney      Code = "ATTEMPT_HOLDS_MONEY"
	AttemptSuperseded      Code = "ATTEMPT_SUPERSEDED"
	OverCommitRefused      Code = "OVER_COMMIT"
	LateCommitRejected     Code = "LATE_COMMIT"
	LateCommitCase         Code = "LATE_COMMIT_CASE"
	RefundExceedsCommit    Code = "REFUND_EXCEEDS_COMMITTED"
	RefundNotFound         Code = "REFUND_NOT_FOUND"
	QuoteMissing           Code = "QUOTE_MISSING"
	QuoteLineNotFound      Code = "QUOTE_LINE_NOT_FOUND"
	BudgetKindMismatch     Code = "BUDGET_KIND"
	JobCharged             Code = "JOB_CHARGED"
	JobDelivered           Code = "JOB_DELIVERED"
	DebtCapReached         Code = "DEBT_CAP"
	GrantLimit             Code = "GRANT_LIMIT"
	GrantNotFound          Code = "GRANT_NOT_FOUND"
	GrantIllegalState      Code = "GRANT_ILLEGAL_STATE"
	NotDue                 Code = "NOT_DUE"
	OperationLimit         Code = "OPERATION_LIMIT"
	CutoffInFuture         Code = "CUTOFF_IN_FUTURE"
	CutoffTooRecent        Code = "CUTOFF_TOO_RECENT"
	BadPageToken           Code = "BAD_PAGE_TOKEN"
	Overloaded             Code = "OVERLOADED"
	Draining               Code = "DRAINING"
	Unavailable            Code = "UNAVAILABLE"
	OutcomeUnknown         Code = "OUTCOME_UNKNOWN"
	Fenced                 Code = "FENCED"
	Corrupt                Code = "CORRUPT"
	Internal               Code = "INTERNAL"
)

// Codes for queues, facts, payments, events and nodes.
const (
	JobNotFound      Code = "JOB_NOT_FOUND"
	JobIllegalState  Code = "JOB_ILLEGAL_STATE"
	LeaseLost        Code = "LEASE_LOST"
	LeaseLimit       Code = "LEASE_LIMIT"
	QueueFull        Code = "QUEUE_FULL"
	FactNotFound     Code = "FACT_NOT_FOUND"
	FactIllegalState Code = "FACT_ILLEGAL_STATE"
	FactLimit        Code = "FACT_LIMIT"

	PaymentNotFound     Code = "PAYMENT_NOT_FOUND"
	PaymentUnknown      Code = "PAYMENT_UNKNOWN"
	PaymentIllegalState Code = "PAYMENT_ILLEGAL_STATE"
	PaymentLimit        Code = "PAYMENT_LIMIT"
	RefundExceedsPaid   Code = "REFUND_EXCEEDS_PAID"
	ChannelNotFound     Code = "CHANNEL_NOT_FOUND"
	StatementNotFound   Code = "STATEMENT_NOT_FOUND"

	BadCursor      Code = "BAD_CURSOR"
	EventsTrimmed  Code = "EVENTS_TRIMMED"
	SinkNotFound   Code = "SINK_NOT_FOUND"
	SinkChanged    Code = "SINK_CHANGED"
	SinkLimit      Code = "SINK_LIMIT"
	ParkedNotFound Code = "PARKED_NOT_FOUND"
	NodeNotFound   Code = "NODE_NOT_FOUND"
	RegionNotFound Code = "REGION_NOT_FOUND"
)

// UpgradeRequired rejects a feature that requires a newer store format.
const UpgradeRequired Code = "UPGRADE_REQUIRED"

// Codes for authentication and authorization.
const (
	Unauthenticated  Code = "UNAUTHENTICATED"
	PermissionDenied Code = "PERMISSION_DENIED"
	APIKeyNotFound   Code = "API_KEY_NOT_FOUND"
	APIKeyExists     Code = "API_KEY_EXISTS"
)

// Codes for commands on a whole order.
const (
	StaleRevision     Code = "STALE_REVISION"
	OrderPending      Code = "ORDER_PENDING"
	PaymentInProgress Code = "PAYMENT_IN_PROGRESS"
	AmbiguousAmount   Code = "AMBIGUOUS_AMOUNT"
	TotalTooLow       Code = "TOTAL_TOO_LOW"
	PaymentTooLow     Code = "PAYMENT_TOO_LOW"
	OrderPaid         Code = "ORDER_PAID"
)

// Codes for redeeming coupon codes.
const (
	CodeRefused    Code = "CODE_REFUSED"
	TooManyGuesses Code = "TOO_MANY_GUESSES"
)

// Codes for sagas.
const (
	SagaNotFound     Code = "SAGA_NOT_FOUND"
	ErasureNotFound  Code = "ERASURE_NOT_FOUND"
	SagaIllegalState Code = "SAGA_ILLEGAL_STATE"
)

// Codes for managing coupon codes.
const (
	CodeNotFound     Code = "CODE_NOT_FOUND"
	CodeExists       Code = "CODE_EXISTS"
	CodeIllegalState Code = "CODE_ILLEGAL_STATE"
	OutOfStock       Code = "OUT_OF_STOCK"
	ClaimLimit       Code = "CLAIM_LIMIT"
	PatternExhausted Code = "PATTERN_EXHAUSTED"
	BatchNotFound    Code = "BATCH_NOT_FOUND"
)

// Codes for approvals.
const (
	ApprovalRequired     Code = "APPROVAL_REQUIRED"
	ApprovalRejected     Code = "APPROVAL_REJECTED"
	ApprovalNotFound     Code = "APPROVAL_NOT_FOUND"
	ApprovalChanged      Code = "APPROVAL_CHANGED"
	ApprovalIllegalState Code = "APPROVAL_ILLEGAL_STATE"
)

// Codes for cases.
const (
	CaseNotFound     Code = "CASE_NOT_FOUND"
	CaseIllegalState Code = "CASE_ILLEGAL_STATE"
)

// Class groups codes by what the caller can do about them. The RPC layer maps
// each class to a wire code.
type Class uint8

// Classes of codes.
const (
	ClassInvalid         Class = iota + 1 // the request can never succeed as it is
	ClassNotFound                         // the named resource does not exist
	ClassConflict                         // another request has the same key
	ClassState                            // not allowed in the current state
	ClassExhausted                        // a temporary limit was reached; retry later
	ClassRetry                            // definitely not applied; safe to retry
	ClassUnknown                          // possibly applied; retry the same request, or call Resolve
	ClassUnauthenticated                  // the caller is not authenticated; nothing else was checked
	ClassDenied                           // the caller lacks permission; nothing else was checked
	ClassInternal                         // an internal error; report it to the operators
)

// CodeInfo describes a rejection code.
type CodeInfo struct {
	Code  Code
	Class Class
	// Recorded is set if a Reserve rejected with this code is stored and stays rejected permanently.
	Recorded bool
	// Next is advice for the caller.
	Next string
}

var codeTable = []CodeInfo{
	{InvalidArgument, ClassInvalid, false, "correct the named field"},
	{CurrencyMismatch, ClassInvalid, false, "send the budget's currency"},
	{TTLTooLong, ClassInvalid, false, "send a shorter ttl, or create the budget with a longer maximum lifetime"},
	{AmountOverflow, ClassInvalid, false, "send a smaller amount"},
	{DuplicateInBatch, ClassInvalid, false, "send each key once per batch"},
	{BudgetNotFound, ClassNotFound, false, "create the budget or wallet, or check its name and the tenant"},
	{BudgetMismatch, ClassInvalid, false, "omit the budget, or specify the reservation's budget"},
	{BudgetFrozenCode, ClassState, true, "wait until it is unfrozen, then send the next attempt"},
	{BudgetClosedCode, ClassState, true, "use another budget or wallet"},
	{BudgetNotStarted, ClassState, true, "wait until it starts, then send the next attempt"},
	{BudgetEnded, ClassState, true, "use another budget, or extend its end time and send the next attempt"},
	{BudgetIllegalState, ClassState, false, "check its state (coffer campaign get, coffer wallet get)"},
	{BudgetChanged, ClassState, false, "read the budget again and reapply the change"},
	{RegionNotFound, ClassNotFound, false, "check its name (coffer region list), or register it (coffer region add)"},
	{WrongRegion, ClassState, false, "send it to that region (coffer region list)"},
	{InsufficientBudget, ClassState, true, "continue without it, request less, or fund it first; a reserve, charge or hold then needs the next attempt"},
	{LimitReachedCode, ClassState, true, "continue without it, or send the next attempt once the limit has room"},
	{LimitNotFound, ClassNotFound, false, "create the limit, or check its name and the tenant (coffer limit list)"},
	{LimitInUse, ClassState, false, "remove it from the budgets and wallets that list it first, or pause it"},
	{CodeRefused, ClassState, true, "continue without it, or send the next attempt with another code"},
	{TooManyGuesses, ClassExhausted, false, "continue without a code, or wait for the retry delay"},
	{ReservationNotFound, ClassNotFound, false, "reserve (or charge) first, or check order, benefit, attempt and tenant"},
	{Gone, ClassState, false, "read it in the archive (coffer archive read)"},
	{IdempotencyConflict, ClassConflict, false, "send the same values, or use another key, name or attempt"},
	{IllegalState, ClassState, false, "check the state of the reservation (coffer order get) or charge (coffer charge get)"},
	{CancelledBeforeReserve, ClassState, false, "send the next attempt if the order is active again"},
	{Voided, ClassState, false, "use the next attempt or a new id"},
	{AttemptHoldsMoney, ClassState, false, "settle the attempt that holds the benefit first"},
	{AttemptSuperseded, ClassState, false, "use an attempt number above every earlier one"},
	{StaleRevision, ClassState, false, "ignore it if a newer cart was sent since; otherwise send a higher revision"},
	{PaymentInProgress, ClassState, false, "wait for the payment's result, then send the cart again with a higher revision"},
	{AmbiguousAmount, ClassInvalid, false, "send the amount less its refunds, and set net"},
	{TotalTooLow, ClassState, false, "lower the benefits, or refund the difference first"},
	{PaymentTooLow, ClassState, false, "charge what is due, or set paid if the customer has already paid this amount"},
	{OrderPaid, ClassState, false, "show the paid order, or use a new order id for a new cart"},
	{OrderPending, ClassRetry, false, "wait for the retry delay, then send the same request"},
	{OverCommitRefused, ClassState, false, "commit at most the limit"},
	{LateCommitRejected, ClassState, false, "if it was paid, report the payment of an order as paid, or reclaim a reservation"},
	{LateCommitCase, ClassState, false, "a case was opened for manual review (coffer case list)"},
	{RefundExceedsCommit, ClassState, false, "refund at most what is committed and not yet refunded"},
	{RefundNotFound, ClassNotFound, false, "check the refund id"},
	{QuoteMissing, ClassState, false, "refund by amount: the benefit was reserved without a quote"},
	{QuoteLineNotFound, ClassNotFound, false, "check the line id; order explain lists the quote's lines"},
	{BudgetKindMismatch, ClassInvalid, false, "use a wallet for jobs and a promotion budget for order benefits"},
	{JobCharged, ClassState, false, "use reclaim to undo a refund, or a new job id for new work"},
	{JobDelivered, ClassState, false, "to waive the charge, refund it with an amount and a refund id"},
	{DebtCapReached, ClassState, false, "fund the wallet, then send the same command again; a case was opened for review (coffer case list)"},
	{GrantNotFound, ClassNotFound, false, "check the name of the grant or plan (coffer wallet grants)"},
	{GrantIllegalState, ClassState, false, "check the wallet's grants (coffer wallet grants)"},
	{GrantLimit, ClassState, false, "grant without an expiry, priority or kinds, or wait until another grant is used up or has expired (coffer wallet grants)"},
	{NotDue, ClassState, false, "wait for the expiry"},
	{OperationLimit, ClassState, false, "this reservation has used up its operations of this kind; settle it"},
	{CutoffInFuture, ClassInvalid, false, "send a cutoff in the past, or omit it to use the current time"},
	{CutoffTooRecent, ClassRetry, false, "wait for the retry delay, then send the same request; or omit the cutoff for a current snapshot"},
	{BadPageToken, ClassInvalid, false, "start again without a page token"},
	{JobNotFound, ClassNotFound, false, "check queue, job id and tenant; finished jobs are deleted after the policy's keep period"},
	{JobIllegalState, ClassState, false, "check the job's state (coffer queue get)"},
	{LeaseLost, ClassState, false, "stop working on the job: it belongs to another lease, or has ended; lease again"},
	{LeaseLimit, ClassExhausted, false, "complete, fail or return leases first"},
	{QueueFull, ClassExhausted, false, "wait until jobs are done, settle the dead letters, or raise the limit"},
	{FactNotFound, ClassNotFound, false, "check source, event id and tenant"},
	{FactIllegalState, ClassState, false, "check the fact's state (coffer fact get)"},
	{FactLimit, ClassState, false, "the order has the maximum number of facts; review them, and settle the rest with commands"},
	{PaymentNotFound, ClassNotFound, false, "check the payment id and the tenant (coffer payment list)"},
	{PaymentUnknown, ClassState, false, "determine the outcome of that payment, or name it in supersedes"},
	{PaymentIllegalState, ClassState, false, "check the payment's state (coffer payment get)"},
	{PaymentLimit, ClassState, false, "review the existing ones (coffer payment list), and settle the rest elsewhere"},
	{RefundExceedsPaid, ClassState, false, "refund at most the paid amount less completed and pending refunds"},
	{ChannelNotFound, ClassNotFound, false, "check the channel's name and the tenant (coffer payment channel list)"},
	{StatementNotFound, ClassNotFound, false, "check the statement's id and its channel (coffer statement list)"},
	{BadCursor, ClassInvalid, false, "use the id of an event of this store, or subscribe from the beginning"},
	{EventsTrimmed, ClassState, false, "start from the oldest retained event, and read the missed entries from the ledger"},
	{SinkNotFound, ClassNotFound, false, "check the sink's name and the tenant"},
	{SinkChanged, ClassState, false, "read the sink again and reapply the change"},
	{SinkLimit, ClassState, false, "delete an unused sink"},
	{ParkedNotFound, ClassNotFound, false, "list the sink's parked keys again; it may have been retried or skipped"},
	{NodeNotFound, ClassNotFound, false, "coffer cluster status lists the nodes"},
	{UpgradeRequired, ClassState, false, "send the same request again once the store's format is raised (coffer cluster status)"},
	{CodeNotFound, ClassNotFound, false, "check the code and the tenant (coffer code list BUDGET)"},
	{CodeExists, ClassConflict, false, "use another code; case, spaces and dashes are ignored"},
	{CodeIllegalState, ClassState, false, "inspect the code (coffer code get)"},
	{OutOfStock, ClassState, false, "continue without a code, or add codes with --claims (coffer code generate, coffer code import, coffer code batch update)"},
	{ClaimLimit, ClassState, false, "use a code that the customer already holds (coffer code list --customer)"},
	{PatternExhausted, ClassState, false, "add placeholders to the pattern, or change its fixed characters"},
	{BatchNotFound, ClassNotFound, false, "check the batch's ID and the tenant (coffer code batch list)"},
	{SagaNotFound, ClassNotFound, false, "check the saga's id and the tenant (coffer saga list); finished sagas are deleted after 30 days"},
	{ErasureNotFound, ClassNotFound, false, "check the erasure's id and the tenant"},
	{SagaIllegalState, ClassState, false, "check the saga's state (coffer saga get)"},
	{ApprovalRequired, ClassState, false, "have another person review and approve the request (coffer approval list); it then takes effect immediately"},
	{ApprovalRejected, ClassState, false, "have its proposer withdraw the request (coffer approval reject) and ask again, or submit a different request"},
	{ApprovalNotFound, ClassNotFound, false, "check the request's id and the tenant (coffer approval list)"},
	{ApprovalChanged, ClassState, false, "review the request again and approve its current version (coffer approval get)"},
	{ApprovalIllegalState, ClassState, false, "check the request's state (coffer approval get)"},
	{CaseNotFound, ClassNotFound, false, "check the case's id and the tenant (coffer case list)"},
	{CaseIllegalState, ClassState, false, "check the case's state (coffer case get)"},
	{APIKeyNotFound, ClassNotFound, false, "check the key's name and the tenant (coffer key list)"},
	{APIKeyExists, ClassConflict, false, "use another name or, if the token was lost, rotate the key"},
	{Unauthenticated, ClassUnauthenticated, false, "send a token listed in the server's token file or an API key that is not revoked, as Authorization: Bearer TOKEN (coffer: --token-file or COFFER_TOKEN)"},
	{PermissionDenied, ClassDenied, false, "use a token with that role and tenant; coffer token new creates one"},
	{Overloaded, ClassRetry, false, "wait for the retry delay, then send the same request"},
	{Draining, ClassRetry, false, "send the same request to another node"},
	{Unavailable, ClassRetry, false, "send the same request again"},
	{OutcomeUnknown, ClassUnknown, false, "send the same request again, or resolve its key"},
	{Fenced, ClassState, false, "stop scanning: another node is now the leader"},
	{Corrupt, ClassInternal, false, "run coffer audit; do not repair by hand"},
	{Internal, ClassInternal, false, "see the server's log"},
}

var codeIndex = func() map[Code]*CodeInfo {
	m := make(map[Code]*CodeInfo, len(codeTable))
	for i := range codeTable {
		m[codeTable[i].Code] = &codeTable[i]
	}
	return m
}()

// Retryable reports whether the same request should be sent again: it was not applied because of a temporary failure,
// or its outcome is unknown.
func (c Code) Retryable() bool {
	class := c.Info().Class
	return class == ClassRetry || class == ClassUnknown
}

// Unevaluated reports whether the command was rejected before it was evaluated, for example by overload or missing
// permission. Such an error says nothing about whether an earlier try took effect.
func (c Code) Unevaluated() bool {
	switch c.Info().Class {
	case ClassRetry, ClassUnauthenticated, ClassDenied:
		return true
	default:
		return false
	}
}

// Info describes the code. An unknown code has ClassInternal.
func (c Code) Info() CodeInfo {
	if i, ok := codeIndex[c]; ok {
		return *i
	}
	return CodeInfo{Code: c, Class: ClassInternal, Next: "see the server's log"}
}

// Codes returns the descriptions of all codes.
func Codes() []CodeInfo { return append([]CodeInfo(nil), codeTable...) }
