package h2filter

import (
	"bytes"
	"cmp"
	"context"
	"hash/maphash"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	// maxRefusals bounds the refusals that a connection remembers. A proxy's connection has one for each token and call.
	maxRefusals = 32
	// maxRefusalBytes bounds the body of each. That of a flood has 1,200 bytes in JSON.
	maxRefusalBytes = 4 << 10
)

// refusal is a response that the filter repeats for as long as applies returns true.
type refusal struct {
	applies func(isBehind bool) bool
	// headers and trailers are encoded.
	headers, body, trailers []byte
}

// appendTo appends the frames of the response.
func (r *refusal) appendTo(frames []byte, stream uint32) []byte {
	hasTrailers := len(r.trailers) > 0
	frames = appendHeaders(frames, stream, r.headers, len(r.body) == 0 && !hasTrailers)

	switch {
	case len(r.body) > 0 && hasTrailers:
		frames = appendFrame(frames, http2.FrameData, 0, stream, r.body)
	case len(r.body) > 0:
		frames = appendFrame(frames, http2.FrameData, http2.FlagDataEndStream, stream, r.body)
	}

	if hasTrailers {
		frames = appendHeaders(frames, stream, r.trailers, true)
	}
	return frames
}

// requestKey is the sum of the hashes of the headers by which requests are the same, and so independent of their order.
type requestKey uint64

var seed = maphash.MakeSeed()

func (k *requestKey) add(name, value string) {
	*k += requestKey(maphash.Comparable(seed, [2]string{name, value}))
}

func (cfg *Config) keyOfFields(fields []hpack.HeaderField) (key requestKey) {
	for _, f := range fields {
		if f.Name == ":method" || f.Name == ":path" || slices.Contains(cfg.Headers, f.Name) {
			key.add(f.Name, f.Value)
		}
	}
	return key
}

func (cfg *Config) keyOfRequest(r *http.Request) (key requestKey) {
	key.add(":method", r.Method)
	key.add(":path", r.RequestURI)

	for _, name := range cfg.Headers {
		for _, value := range r.Header.Values(name) {
			key.add(name, value)
		}
	}
	return key
}

// refuse answers the current request if a refusal applies to it.
func (c *Conn) refuse(stream uint32) (refused bool) {
	in := c.in

	r := c.refusalOf(in.fields)
	if r == nil {
		return false
	}

	fitsWindows := len(r.body) <= min(in.credit, in.streamWindow)
	out := c.out.Load()
	if !fitsWindows || !out.hasRoom() || !r.applies(c.cfg.IsBehind(c)) {
		return false
	}

	in.credit -= len(r.body)
	out.add(r, stream)
	return true
}

// refusalOf returns nil if no such request was refused.
func (c *Conn) refusalOf(fields []hpack.HeaderField) *refusal {
	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.refusals) == 0 {
		return nil
	}
	return c.refusals[c.cfg.keyOfFields(fields)]
}

type (
	connKey     struct{}
	recorderKey struct{}
)

// WithConn is for http.Server.ConnContext. It does nothing unless conn is a *Conn.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	if c, ok := conn.(*Conn); ok {
		return context.WithValue(ctx, connKey{}, c)
	}
	return ctx
}

// IsBehind is Config.IsBehind for the HTTP/2 connection of the request with ctx. It returns false for any other request.
func IsBehind(ctx context.Context) bool {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c != nil && c.out.Load() != nil && c.cfg.IsBehind(c)
}

// Repeat lets the connection of the request with ctx give its response to equal requests, whenever applies returns true.
// The goroutine that reads the connection calls applies with the result of Config.IsBehind, so applies must not block.
//
// Repeat does nothing unless the request has the given path. A call within another request must not have that one's response
// repeated, which may say that other calls have succeeded.
//
// Recording every response would cost all calls. So the first Repeat only starts the recording, and a later one takes effect.
func Repeat(ctx context.Context, path string, applies func(isBehind bool) bool) {
	rec, isRecorded := ctx.Value(recorderKey{}).(*recorder)
	c, isFiltered := ctx.Value(connKey{}).(*Conn)

	switch {
	case isRecorded && rec.path == path:
		rec.applies = applies
	case !isRecorded && isFiltered:
		c.wantsRefusal.Store(true)
	}
}

// Handler lets next call [Repeat].
func Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, _ := r.Context().Value(connKey{}).(*Conn)
		if c == nil || r.ProtoMajor != 2 || !c.wantsRefusal.Load() {
			next.ServeHTTP(w, r)
			return
		}

		key, rec := c.cfg.keyOfRequest(r), &recorder{ResponseWriter: w, path: r.URL.Path}
		next.ServeHTTP(rec, r.WithContext(context.WithValue(r.Context(), recorderKey{}, rec)))

		if rec.applies != nil && len(rec.body) <= maxRefusalBytes {
			c.remember(key, rec.refusal())
		}
	})
}

func (c *Conn) remember(key requestKey, r *refusal) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.refusals.Put(key, r, maxRefusals)
	c.wantsRefusal.Store(false)
}

// recorder keeps a copy of the response after a call of [Repeat].
type recorder struct {
	http.ResponseWriter
	path    string
	applies func(isBehind bool) bool
	status  int
	body    []byte
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(p []byte) (int, error) {
	if r.applies != nil {
		r.body = append(r.body, p...)
	}
	return r.ResponseWriter.Write(p)
}

// Flush implements http.Flusher, which streams need.
func (r *recorder) Flush() { _ = http.NewResponseController(r.ResponseWriter).Flush() }

// Unwrap is for http.ResponseController.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

func (r *recorder) refusal() *refusal {
	headers := []hpack.HeaderField{{Name: ":status", Value: strconv.Itoa(cmp.Or(r.status, http.StatusOK))}}
	var trailers []hpack.HeaderField

	for key, values := range r.Header() {
		name, isTrailer := strings.CutPrefix(key, http.TrailerPrefix)
		for _, value := range values {
			field := hpack.HeaderField{Name: strings.ToLower(name), Value: value}
			switch {
			case isTrailer:
				trailers = append(trailers, field)
			case name != "Connection": // net/http has turned it into a GOAWAY
				headers = append(headers, field)
			}
		}
	}
	return &refusal{applies: r.applies, headers: encodeAlone(headers), body: r.body, trailers: encodeAlone(trailers)}
}

// encodeAlone encodes headers without the connection's table, which belongs to net/http.
func encodeAlone(fields []hpack.HeaderField) []byte {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)

	for _, field := range fields {
		field.Sensitive = true
		_ = encoder.WriteField(field) // a buffer does not fail
	}
	return block.Bytes()
}
