package report

import "time"

// Outcomes of an activity other than an error code.
const (
	// Succeeded means that the call returned no error.
	Succeeded = "OK"
	// Unfinished means that the call is running, or that its node stopped before recording the outcome.
	Unfinished = "UNKNOWN"
)

// Activity records an administrative call that writes no ledger entry of its own, such as changing a limit.
type Activity struct {
	Tenant string
	// Time is when the call began. ID distinguishes calls of the same millisecond.
	Time time.Time
	ID   string
	// Actor is the holder of the API token that made the call. Action names the service and method that were called.
	Actor, Action string
	// Subject is a JSON object with the identifying fields of the request, or empty.
	Subject string
	// Outcome is Succeeded, Unfinished or the code of the rejection.
	Outcome string
}
