package backup

import "sync/atomic"

// Failure holds the result of a part's last attempt, for the node's status. It is safe for concurrent use.
type Failure struct{ last atomic.Pointer[error] }

// Set records a result, which may be nil.
func (f *Failure) Set(err error) { f.last.Store(&err) }

// Err returns the last result.
func (f *Failure) Err() error {
	if err := f.last.Load(); err != nil {
		return *err
	}
	return nil
}
