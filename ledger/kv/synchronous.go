package kv

// synchronousReader is a Reader that knows when its reads are done.
type synchronousReader interface{ Synchronous() bool }

// IsSynchronous reports whether each read of r is complete when it has been issued, so that overlapping reads gains nothing.
func IsSynchronous(r Reader) bool {
	known, ok := r.(synchronousReader)
	return ok && known.Synchronous()
}
