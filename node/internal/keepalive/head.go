package keepalive

import (
	"bufio"
	"bytes"
	"net/http"
	"strconv"

	"golang.org/x/net/http/httpguts"
)

// maxHeadBytes and maxBodyBytes bound an eligible request.
const maxHeadBytes, maxBodyBytes = 2 << 10, 4 << 10

// isSimple reports whether r is a small POST request that keeps its connection open and uses no special HTTP feature,
// such as a query string, chunked encoding, Expect or Upgrade.
func isSimple(r *http.Request) bool {
	return r.Method == http.MethodPost && r.Proto == "HTTP/1.1" && r.RequestURI == r.URL.Path && !r.Close &&
		r.TransferEncoding == nil && r.ContentLength > 0 && r.ContentLength <= maxBodyBytes &&
		r.Header["Expect"] == nil && r.Header["Upgrade"] == nil
}

// head is the parsed request line and headers of a simple request. It matches every request whose head is the same
// except for the value of Content-Length.
type head struct {
	before, after []byte        // the raw bytes before and after the value of Content-Length
	request       *http.Request // without a Content-Length header
}

// parseHead parses the head at the start of b. It returns nil if the head is incomplete, malformed or not simple.
func parseHead(b []byte) *head {
	const endOfHead, lengthPrefix = "\r\n\r\n", "\r\ncontent-length: "
	end := bytes.Index(b[:min(len(b), maxHeadBytes)], []byte(endOfHead))
	if end < 0 {
		return nil
	}
	b = b[:end+len(endOfHead)]
	in := bufio.NewReaderSize(bytes.NewReader(b), len(b))
	r, err := http.ReadRequest(in)
	if err != nil || in.Buffered() > 0 || !isSimple(r) || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
		return nil
	}
	// Unlike http.Server, ReadRequest validates neither the host nor the header names, so parseHead must.
	for name := range r.Header {
		if !httpguts.ValidHeaderFieldName(name) {
			return nil
		}
	}
	lower := bytes.Clone(b)
	// Convert only ASCII letters. bytes.ToLower may change the length, which would shift the offsets.
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	value := strconv.FormatInt(r.ContentLength, 10)
	valueStart := bytes.Index(lower, []byte(lengthPrefix+value+"\r\n"))
	if valueStart < 0 || bytes.Count(lower, []byte("content-length")) != 1 {
		return nil
	}
	valueStart += len(lengthPrefix)
	b = append(lower[:0], b...) // copy the original bytes, reusing the memory of lower
	delete(r.Header, "Content-Length")
	return &head{before: b[:valueStart], after: b[valueStart+len(value):], request: r}
}

// match reports whether h matches the request at the start of b. If so, it also returns the sizes of that request's
// head and body.
func (h *head) match(b []byte) (headSize, bodySize int, ok bool) {
	if !bytes.HasPrefix(b, h.before) {
		return 0, 0, false
	}
	i := len(h.before)
	for ; i < len(b) && '0' <= b[i] && b[i] <= '9' && bodySize <= maxBodyBytes; i++ {
		bodySize = 10*bodySize + int(b[i]-'0')
	}
	return i + len(h.after), bodySize, bodySize > 0 && bodySize <= maxBodyBytes && bytes.HasPrefix(b[i:], h.after)
}
