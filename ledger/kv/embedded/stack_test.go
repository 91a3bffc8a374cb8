package embedded

import (
	"runtime"
	"strings"
)

// Pebble functions in which tests inject disk faults.
var (
	compacting = enginePath + ".(*DB).compact"
	statistics = enginePath + ".(*DB).collectTableStats"
	rotation   = enginePath + ".(*DB).rotateWAL" // WAL rotation
)

// onStack reports whether the current stack has a function whose full name has the given prefix.
func onStack(function string) bool {
	pcs := make([]uintptr, 512)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs)])
	for {
		f, more := frames.Next()
		if strings.HasPrefix(f.Function, function) {
			return true
		}
		if !more {
			return false
		}
	}
}
