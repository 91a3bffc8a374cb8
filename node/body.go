package node

import (
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// bodyTimeout bounds the time to receive a request body. Messages are small, so a slower body has stalled and is
// wasting a connection.
const bodyTimeout = 30 * time.Second

// bodyDeadline sets a read deadline for each request body. Unlike http.Server.ReadTimeout, it does not cut off long
// responses.
func bodyDeadline(next http.Handler, d time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Body != nil && r.Body != http.NoBody {
			// Replace the body in a copy of the request. net/http inspects the original request's body to learn whether
			// it was read to the end. If that body were wrapped, net/http could parse its unread part as the next
			// request.
			r = r.WithContext(r.Context())
			b := &timedBody{ReadCloser: r.Body, conn: http.NewResponseController(w)}
			if b.conn.SetReadDeadline(time.Now().Add(d)) == nil {
				r.Body = b
			}
		}
		next.ServeHTTP(w, r)
	})
}

// timedBody clears the read deadline at EOF.
type timedBody struct {
	io.ReadCloser
	conn    *http.ResponseController
	cleared atomic.Bool // whether the deadline has been cleared
}

func (b *timedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF && b.cleared.CompareAndSwap(false, true) {
		_ = b.conn.SetReadDeadline(time.Time{})
	}
	return n, err
}
