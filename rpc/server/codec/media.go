package codec

import (
	"fmt"
	"net/http"
	"strings"

	"connectrpc.com/connect/v2/connecthttp"
)

// MediaMux makes responses friendlier for hand-written requests. It lists the supported content types in 415
// responses and adds readable details to JSON errors.
type MediaMux struct{ connecthttp.ServeMux }

// Handle registers the handler for a procedure.
func (m MediaMux) Handle(pattern string, h http.Handler) {
	m.ServeMux.Handle(pattern, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(Readable(w, r), r)
	}))
}

// Readable returns the writer for the response to r, as a [MediaMux] passes it to its handlers.
func Readable(w http.ResponseWriter, r *http.Request) http.ResponseWriter {
	contentType := r.Header.Get("Content-Type")
	if isProtocolClient(contentType) {
		return w
	}
	return &mediaWriter{ResponseWriter: w, contentType: contentType}
}

// isProtocolClient reports whether contentType is one that only generated clients send.
func isProtocolClient(contentType string) bool {
	return contentType == "application/proto" || strings.HasPrefix(contentType, "application/grpc") ||
		strings.HasPrefix(contentType, "application/connect")
}

// mediaWriter adds a body that lists the Accept-Post types to 415 responses, and makes JSON errors readable.
type mediaWriter struct {
	http.ResponseWriter
	contentType string // of the request
	failed      bool   // the next write is an error body
}

// Write implements http.ResponseWriter.
func (w *mediaWriter) Write(b []byte) (int, error) {
	if !w.failed {
		return w.ResponseWriter.Write(b)
	}
	w.failed = false
	if _, err := w.ResponseWriter.Write(readableErrorOnce(b)); err != nil {
		return 0, err
	}
	return len(b), nil
}

// WriteHeader writes the header and, for 415, the body.
func (w *mediaWriter) WriteHeader(status int) {
	w.failed = isError(status, w.Header())
	accepted := w.Header().Get("Accept-Post")
	if status != http.StatusUnsupportedMediaType || accepted == "" {
		w.ResponseWriter.WriteHeader(status)
		return
	}
	var types []string
	for t := range strings.SplitSeq(accepted, ", ") {
		if !strings.Contains(t, ";") && !strings.HasPrefix(t, "application/grpc") { // skip charset variants and gRPC types
			types = append(types, t)
		}
	}
	msg := "the Content-Type header is missing"
	if w.contentType != "" {
		msg = fmt.Sprintf("Content-Type %.80q is not supported by this call", w.contentType)
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.ResponseWriter.WriteHeader(status)
	_, _ = fmt.Fprintf(w.ResponseWriter, "%s (allowed: %s, gRPC, gRPC-Web)\n", msg, strings.Join(types, ", "))
}

// Unwrap supports http.ResponseController.
func (w *mediaWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Flush implements http.Flusher.
func (w *mediaWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }
