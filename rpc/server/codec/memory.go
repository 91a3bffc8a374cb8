package codec

import (
	"context"
	"io"
	"net/http"

	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/shard/admission"
)

const (
	// callBytes is the minimum memory accounted per call, covering its goroutine, its buffers and a typical message.
	callBytes = 16 << 10
	// messageCopies is the number of copies of a message in memory: received, decompressed and decoded.
	messageCopies = 3
	// readBytes is the maximum size of one read from the body. Memory is accounted after each read.
	readBytes = 64 << 10
	// maxGzipRatio is gzip's maximum expansion ratio.
	maxGzipRatio = 1032
	// fieldMessageBytes is the memory of an empty nested message.
	fieldMessageBytes = 256
)

// CallMemory wraps a request body and accounts for the message's memory before it is allocated, so that a call over
// the limit is rejected before the rest of its message is read. It is not safe for concurrent use.
type CallMemory struct {
	io.ReadCloser
	limit  *admission.Limit // nil until the call is admitted
	share  *admission.Share // the tenant's part of limit
	tenant string
	// reserved is the number of bytes charged to the limit, and read is the number of bytes received.
	reserved, read int
	compressed     bool
	maxSize        int // maximum decompressed size in bytes
	contentLength  int // -1 if unknown
}

type callMemoryKey struct{}

// MemoryOf returns the call's CallMemory, or nil for an in-process call.
func MemoryOf(ctx context.Context) *CallMemory {
	m, _ := ctx.Value(callMemoryKey{}).(*CallMemory)
	return m
}

// MemoryMux attaches a CallMemory to each request.
type MemoryMux struct {
	connecthttp.ServeMux
	// Most is the maximum decompressed size of a message, in bytes.
	Most int
}

// Handle registers the handler for a procedure.
func (m MemoryMux) Handle(pattern string, h http.Handler) {
	m.ServeMux.Handle(pattern, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := &CallMemory{ReadCloser: r.Body, compressed: isCompressed(r.Header), maxSize: m.Most, contentLength: int(r.ContentLength)}
		r = r.WithContext(context.WithValue(r.Context(), callMemoryKey{}, c))
		r.Body = c
		h.ServeHTTP(w, r)
	}))
}

// isCompressed reports whether the headers of any supported protocol declare compression.
func isCompressed(h http.Header) bool {
	for _, name := range []string{"Content-Encoding", "Grpc-Encoding", "Connect-Content-Encoding"} {
		if v := h[name]; len(v) > 0 && v[0] != "" && v[0] != "identity" { // the names are canonical
			return true
		}
	}
	return false
}

// Begin starts accounting for an admitted call, using its Content-Length. It rejects a call over the limit before any
// of the body is read.
func (c *CallMemory) Begin(limit *admission.Limit, tenant string) *ledger.Rejection {
	if c == nil {
		return nil
	}
	c.limit, c.tenant = limit, tenant
	declared := min(c.contentLength, c.maxSize)
	c.maxSize = min(c.maxSize, int(limit.Size())/messageCopies) // keep Read's worst-case estimate within the total limit
	return c.reserve(max(callBytes, messageCopies*declared))
}

// End releases the call's memory.
func (c *CallMemory) End() {
	if c != nil && c.reserved > 0 {
		c.limit.Release(c.share, c.reserved)
		c.reserved = 0
	}
}

// reserve raises the call's accounted memory to n bytes, or returns a rejection.
func (c *CallMemory) reserve(n int) *ledger.Rejection {
	if c.limit == nil || n <= c.reserved {
		return nil
	}
	share, r := c.limit.AcquireMore(c.tenant, c.reserved, n-c.reserved)
	if r != nil {
		return r
	}
	c.share, c.reserved = share, n
	return nil
}

// Read reads from the body and accounts for the message's worst-case size.
func (c *CallMemory) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p[:min(len(p), readBytes)])
	c.read += n
	size := c.read
	if c.compressed {
		size = min(maxGzipRatio*size, c.maxSize)
	}
	if r := c.reserve(messageCopies * size); r != nil {
		return 0, r
	}
	return n, err
}

// setActualSize replaces the estimate with the message's actual size and number of nested messages.
func (c *CallMemory) setActualSize(size, messages int) *ledger.Rejection {
	if c == nil || c.limit == nil {
		return nil
	}
	n := max(callBytes, messageCopies*size+messages*fieldMessageBytes)
	if n < c.reserved {
		c.limit.Release(c.share, c.reserved-n)
		c.reserved = n
	}
	return c.reserve(n)
}
