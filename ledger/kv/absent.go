package kv

// Absent is the result of reading a key that is known to have no value.
type Absent struct{}

// Wait implements [Value].
func (Absent) Wait() (value []byte, exists bool, err error) { return nil, false, nil }
