package keepalive

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"strconv"
	"time"
)

// maxKeptBytes bounds the response buffers that a connection keeps between requests.
const maxKeptBytes = 16 << 10

// response is a reusable http.ResponseWriter that buffers the whole response.
type response struct {
	header http.Header
	status int // 0 until it is set
	body   bytes.Buffer
	wire   bytes.Buffer // the encoded response: status line, headers and body
	date   dateText
}

// dateText is the value of the Date header, which the responses of one second share.
type dateText struct {
	second int64
	text   []byte
}

func (d *dateText) at(now time.Time) []byte {
	if d.text == nil || now.Unix() != d.second {
		d.second, d.text = now.Unix(), now.UTC().AppendFormat(d.text[:0], http.TimeFormat)
	}
	return d.text
}

func (r *response) Header() http.Header { return r.header }

func (r *response) WriteHeader(status int) { r.status = cmp.Or(r.status, status) }

func (r *response) Write(p []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.body.Write(p)
}

// send writes the response to w, with the headers in net/http's order, and resets r. If closing is set, it announces
// that the connection will be closed.
func (r *response) send(w io.Writer, closing bool) error {
	r.WriteHeader(http.StatusOK)
	b := strconv.AppendInt(append(r.wire.AvailableBuffer(), "HTTP/1.1 "...), int64(r.status), 10)
	r.wire.Write(append(append(append(b, ' '), http.StatusText(r.status)...), "\r\n"...))
	delete(r.header, "Connection")
	_ = r.header.Write(&r.wire) // a buffer does not fail
	b = append(append(r.wire.AvailableBuffer(), "Date: "...), r.date.at(time.Now())...)
	b = strconv.AppendInt(append(b, "\r\nContent-Length: "...), int64(r.body.Len()), 10)
	if closing {
		b = append(b, "\r\nConnection: close"...)
	}
	r.wire.Write(append(b, "\r\n\r\n"...))
	_, _ = r.body.WriteTo(&r.wire) // empties body
	_, err := r.wire.WriteTo(w)    // empties wire
	clear(r.header)
	if r.status = 0; r.wire.Cap() > maxKeptBytes {
		r.body, r.wire = bytes.Buffer{}, bytes.Buffer{}
	}
	return err
}
