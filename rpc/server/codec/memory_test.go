package codec

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/shard/admission"
)

const maxMessageBytes = 4 << 20

// messageMemory returns a memory limit of size bytes.
func messageMemory(size int64) *admission.Limit {
	return admission.New(admission.Config{Name: "memory", Things: "bytes of messages", Slots: size, Retry: 100 * time.Millisecond})
}

// Message memory is shared among tenants. A tenant at its limit is rejected mid-message while others are admitted.
func TestMessagesShareMemory(t *testing.T) {
	memory := messageMemory(2 << 20)
	body := func(size int, packed bool) *CallMemory {
		return &CallMemory{ReadCloser: io.NopCloser(strings.NewReader(strings.Repeat("a", size))), compressed: packed, maxSize: maxMessageBytes}
	}
	read := func(tenant string, c *CallMemory) (int64, error) {
		if r := c.Begin(memory, tenant); r != nil {
			return 0, r
		}
		return io.Copy(io.Discard, c)
	}
	first, second, other := body(300<<10, false), body(300<<10, false), body(150<<10, false)
	if n, err := read("hot", first); n != 300<<10 || err != nil {
		t.Fatalf("read %d bytes, %v", n, err)
	}
	if got := memory.InUse(); got != messageCopies*300<<10 {
		t.Errorf("a message of 300 KiB counts for %d bytes", got)
	}
	n, err := read("hot", second)
	if n >= 300<<10 || err == nil || !strings.Contains(err.Error(), `bytes of messages of tenant "hot" exceed its share of this node`) {
		t.Errorf("above its part a tenant got %d bytes in: %v", n, err)
	}
	second.End()
	if r := first.setActualSize(300<<10, 0); r != nil || memory.InUse() != messageCopies*300<<10 {
		t.Errorf("once it is there it counts for %d bytes, %v", memory.InUse(), r)
	}
	if n, err := read("other", other); n != 150<<10 || err != nil {
		t.Errorf("another tenant got %d bytes in: %v", n, err)
	}
	first.End()
	other.End()
	// A compressed message counts at its worst-case size until its actual size is known.
	tiny := body(100, true)
	if _, err := read("hot", tiny); err != nil || memory.InUse() != messageCopies*maxGzipRatio*100 {
		t.Errorf("100 compressed bytes count for %d, %v", memory.InUse(), err)
	}
	if r := tiny.setActualSize(500, 3); r != nil || memory.InUse() != callBytes {
		t.Errorf("unpacked they count for %d, %v", memory.InUse(), r)
	}
	tiny.End()
	if got := memory.InUse(); got != 0 {
		t.Errorf("%d bytes are never given back", got)
	}
}

// A call whose Content-Length exceeds the limit is rejected before its body is read.
func TestAnnouncedMessageWithoutRoomIsNotRead(t *testing.T) {
	memory := messageMemory(2 << 20)
	c := &CallMemory{contentLength: 3 << 20, maxSize: maxMessageBytes}
	if r := c.Begin(memory, "hot"); r == nil || r.Code != ledger.Overloaded || r.Value != fmt.Sprint(messageCopies*3<<20) {
		t.Errorf("got %v", r)
	}
	if n := memory.InUse(); n != 0 {
		t.Errorf("it counts for %d bytes", n)
	}
}
