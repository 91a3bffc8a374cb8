package relay

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// Every valid duration is shown in the format that the API accepts.
func TestDurationsInSeconds(t *testing.T) {
	t.Parallel()
	for d := sink.MinTimeout; d <= sink.MaxTimeout; d += time.Millisecond {
		member := inSeconds(fmt.Appendf(nil, `"timeout":%q`, d))
		var got durationpb.Duration
		if err := protojson.Unmarshal(member[len(`"timeout":`):], &got); err != nil || got.AsDuration() != d {
			t.Fatalf("%s is shown as %s and read as %s (%v)", d, member, got.AsDuration(), err)
		}
	}
}
