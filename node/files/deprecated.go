package files

// Seen is the result of checking one file.
//
// Deprecated: Use [CheckResult].
type Seen = CheckResult

// Listed describes a file.
//
// Deprecated: Use [Info].
type Listed = Info
