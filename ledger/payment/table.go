package payment

// State is the state of a payment or refund.
type State uint8

// States; doc.go has the transition table.
const (
	Created    State = iota + 1 // registered but not yet sent
	Processing                  // sent, awaiting a result
	Unknown                     // no conclusive result; may have been paid
	Succeeded
	Failed
	Closed // abandoned by the merchant or an operator without a known outcome
	// The remaining states are derived from refunds; see Payment.Status.
	Refunding
	RefundUnknown
	Refunded
	Revoked // charged back
)

var stateNames = [...]string{
	"", "CREATED", "PROCESSING", "UNKNOWN", "SUCCEEDED", "FAILED", "CLOSED", "REFUNDING", "REFUND_UNKNOWN", "REFUNDED", "REVOKED",
}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "INVALID"
}

// Valid reports whether s is a known state.
func (s State) Valid() bool { return s > 0 && int(s) < len(stateNames) }

// stored reports whether the state is stored rather than derived.
func (s State) stored() bool { return s > 0 && s <= Closed }

// open reports whether the transfer was sent and has no outcome yet.
func (s State) open() bool { return s == Processing || s == Unknown }

// undecided reports whether the transfer has no outcome yet, whether or not it was sent.
func (s State) undecided() bool { return s == Created || s.open() }

// Result is the reported outcome of a payment or refund.
type Result uint8

// Reported results.
const (
	ResultAccepted  Result = iota + 1 // the channel is processing it
	ResultSucceeded                   // the money has moved
	ResultFailed                      // the money did not move and never will
	ResultUnknown                     // the response was lost
	ResultNotFound                    // the channel has no record of it
	ResultNothing                     // the channel returned an error or is in maintenance
	ResultClosed                      // the merchant abandons it
	ResultDeclined                    // the money did not move, and the customer may try again under the same ID
)

var resultNames = [...]string{"", "accepted", "succeeded", "failed", "unknown", "not_found", "nothing", "closed", "declined"}

func (r Result) String() string {
	if int(r) < len(resultNames) {
		return resultNames[r]
	}
	return "invalid"
}

// Valid reports whether r is a known result.
func (r Result) Valid() bool { return r > 0 && int(r) < len(resultNames) }

// Standing is the effect of a report on the current state: applied, confirming, inconclusive, stale or contradicting.
type Standing uint8

// Standings of a report.
const (
	Applied  Standing = iota + 1 // changed the state
	Agrees                       // confirms the state
	Idle                         // inconclusive
	Late                         // stale: recorded but not applied
	Contrary                     // contradicts the state: recorded, not applied, and opens a case
	// Deferred is returned for a notice added to a [Backlog]. It is never stored in a report.
	Deferred
)

var standingNames = [...]string{"", "APPLIED", "AGREES", "IDLE", "LATE", "CONTRARY", "DEFERRED"}

func (s Standing) String() string {
	if int(s) < len(standingNames) {
		return standingNames[s]
	}
	return "INVALID"
}

// Valid reports whether s is a known standing.
func (s Standing) Valid() bool { return s > 0 && int(s) < len(standingNames) }

// effect is a cell of a transition table.
type effect struct {
	to       State // the new state, if Applied
	standing Standing
}

func to(s State) effect { return effect{s, Applied} }

// fits reports whether the report changes or confirms the state.
func (e effect) fits() bool { return e.standing == Applied || e.standing == Agrees }

var (
	agrees   = effect{standing: Agrees}
	idle     = effect{standing: Idle}
	late     = effect{standing: Late}
	contrary = effect{standing: Contrary}
)

// table maps a state and a result to an effect. The "not found" column applies only after Channel.Window.
type table [Closed + 1][ResultDeclined + 1]effect

// paymentTransitions and refundTransitions are the tables in doc.go. The columns are indexed by Result.
var (
	paymentTransitions = table{
		Created:    {{}, to(Processing), to(Succeeded), to(Failed), to(Unknown), idle, idle, to(Closed), agrees},
		Processing: {{}, agrees, to(Succeeded), to(Failed), to(Unknown), to(Failed), idle, late, to(Created)},
		Unknown:    {{}, agrees, to(Succeeded), to(Failed), agrees, to(Failed), idle, to(Closed), to(Created)},
		Succeeded:  {{}, late, agrees, contrary, late, late, idle, late, late},
		Failed:     {{}, late, contrary, agrees, late, agrees, idle, agrees, late},
		Closed:     {{}, late, contrary, agrees, late, agrees, idle, agrees, late},
	}
	refundTransitions = table{
		Processing: {{}, agrees, to(Succeeded), to(Failed), to(Unknown), to(Failed), idle, late},
		Unknown:    {{}, agrees, to(Succeeded), to(Failed), agrees, to(Failed), idle, to(Closed)},
		Succeeded:  {{}, late, agrees, to(Failed), late, late, idle, late},
		Failed:     {{}, late, to(Succeeded), agrees, late, agrees, idle, agrees},
		Closed:     {{}, late, to(Succeeded), agrees, late, agrees, idle, agrees},
	}
)
