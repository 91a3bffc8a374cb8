package h2filter

import (
	"net"
	"sync"
	"time"

	"golang.org/x/net/http2"
)

const (
	// Refusals that fill a TLS record are sent without further delay.
	flushBytes = 16 << 10
	// maxPendingBytes bounds the refusals that wait to be sent. Beyond it, requests pass.
	maxPendingBytes = 64 << 10
)

// outbound puts the filter's frames between those of net/http.
type outbound struct {
	conn       net.Conn
	flushDelay time.Duration

	mu sync.Mutex
	// pending has the filter's frames, and returned the window of the bodies that it has dropped.
	pending  []byte
	returned uint32

	// These follow the frames of net/http: the part of a frame's header that was sent, and the rest of its payload.
	header      []byte
	payloadLeft int
	inHeaders   bool
}

func (o *outbound) hasRoom() bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	return len(o.pending) < maxPendingBytes
}

// add queues the response of a stream.
func (o *outbound) add(r *refusal, stream uint32) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.scheduleFlush()
	o.pending = r.appendTo(o.pending, stream)

	if len(o.pending) >= flushBytes {
		_ = o.sendPending() // as in flush
	}
}

// returnWindow lets the caller send n more bytes, in place of those that net/http has not seen.
func (o *outbound) returnWindow(n uint32) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.scheduleFlush()
	o.returned += n
}

func (o *outbound) hasPending() bool { return len(o.pending) > 0 || o.returned > 0 }

// scheduleFlush precedes the queueing of a frame. A frame that is already waiting has its flush.
func (o *outbound) scheduleFlush() {
	if !o.hasPending() {
		time.AfterFunc(o.flushDelay, o.flush)
	}
}

// pass writes for net/http.
func (o *outbound) pass(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	n, err := o.conn.Write(p)
	o.follow(p[:n])
	if err != nil {
		return n, err
	}
	return n, o.sendPending()
}

// follow notes where sent bytes have ended.
func (o *outbound) follow(sent []byte) {
	for len(sent) > 0 {
		if o.payloadLeft > 0 {
			n := min(o.payloadLeft, len(sent))
			o.payloadLeft, sent = o.payloadLeft-n, sent[n:]
			continue
		}

		n := min(frameHeaderBytes-len(o.header), len(sent))
		o.header, sent = append(o.header, sent[:n]...), sent[n:]
		if len(o.header) == frameHeaderBytes {
			h := parseHeader(o.header)
			o.header, o.payloadLeft = o.header[:0], int(h.Length)
			o.inHeaders = carriesHeaders(h) && !h.Flags.Has(http2.FlagHeadersEndHeaders)
		}
	}
}

// flush sends the filter's frames now, or leaves them to the write that completes a frame of net/http.
func (o *outbound) flush() {
	o.mu.Lock()
	defer o.mu.Unlock()

	_ = o.sendPending() // net/http notices a broken connection by its own reads and writes
}

func (o *outbound) sendPending() error {
	isBetweenFrames := len(o.header) == 0 && o.payloadLeft == 0 && !o.inHeaders
	if !isBetweenFrames || !o.hasPending() {
		return nil
	}

	if o.returned > 0 {
		o.pending = appendWindowUpdate(o.pending, o.returned)
	}
	_, err := o.conn.Write(o.pending)

	o.pending, o.returned = o.pending[:0], 0
	return err
}
