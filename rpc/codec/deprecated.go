package codec

import (
	"fmt"
	"regexp"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// withSinkDurations converts the durations in a sink request to seconds, because release 0.1.0 accepted any unit.
func withSinkDurations(raw []byte, msg any) []byte {
	switch msg.(type) {
	case *cofferv1.CreateSinkRequest, *cofferv1.UpdateSinkRequest:
		return SinkDurations(raw)
	}
	return raw
}

// sinkDuration matches the two JSON members of a sink's configuration that hold a duration. It cannot match inside a
// JSON string, where quotes are escaped.
var sinkDuration = regexp.MustCompile(`([{,]\s*"(?:timeout|open)"\s*:\s*")([0-9.a-zµμ+]+)"`)

// SinkDurations converts durations such as "500ms" or "1m30s" in a sink's JSON configuration to seconds, the only
// unit that Protobuf JSON accepts. All other input, even if malformed, is unchanged.
func SinkDurations(raw []byte) []byte {
	return sinkDuration.ReplaceAllFunc(raw, func(member []byte) []byte {
		m := sinkDuration.FindSubmatch(member)
		d, err := time.ParseDuration(string(m[2]))
		if err != nil {
			return member
		}
		return fmt.Appendf(nil, `%s%d.%09ds"`, m[1], int64(d/time.Second), int64(d%time.Second))
	})
}
