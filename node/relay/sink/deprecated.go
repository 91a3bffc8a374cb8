package sink

// Refused is a permanent delivery error.
//
// Deprecated: Use [RejectedError].
type Refused = RejectedError

// Trouble is a transient delivery error.
//
// Deprecated: Use [TransientError].
type Trouble = TransientError
