package demo

// Trouble describes the injected faults.
//
// Deprecated: Use [Failover].
type Trouble = Failover
