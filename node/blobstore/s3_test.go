package blobstore

import (
	"bufio"
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// fakeS3 implements the subset of S3 that bucket uses: put, get, list and delete.
type fakeS3 struct {
	mu      sync.Mutex
	objects map[string][]byte
	heeds   bool // whether to honor If-None-Match

	deniesDeletes bool
}

// newS3 starts a server and returns a getenv function that points to it.
func newS3(t *testing.T, heeds bool) func(string) string {
	srv := httptest.NewServer(&fakeS3{objects: map[string][]byte{}, heeds: heeds})
	t.Cleanup(srv.Close)
	env := map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_ENDPOINT_URL": srv.URL, "AWS_REGION": "us-east-1"}
	return func(name string) string { return env[name] }
}

func (s *fakeS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	body, there := s.objects[key]
	switch {
	case r.Method == http.MethodPut && there && s.heeds && r.Header.Get("If-None-Match") == "*":
		refuse(w, http.StatusPreconditionFailed, "PreconditionFailed")
	case r.Method == http.MethodPut:
		body = unchunked(r)
		if sum := md5.Sum(body); r.Header.Get("Content-Md5") != base64.StdEncoding.EncodeToString(sum[:]) { // as with Object Lock
			refuse(w, http.StatusBadRequest, "InvalidRequest")
			return
		}
		s.objects[key] = body
		w.Header().Set("ETag", `"e"`)
	case r.Method == http.MethodDelete && s.deniesDeletes:
		refuse(w, http.StatusForbidden, "AccessDenied")
	case r.Method == http.MethodDelete:
		delete(s.objects, key)
		w.WriteHeader(http.StatusNoContent)
	case r.URL.Query().Has("list-type"):
		s.list(w, r.URL.Query().Get("prefix"), r.URL.Query().Get("start-after"))
	case !there:
		refuse(w, http.StatusNotFound, "NoSuchKey")
	default:
		w.Header().Set("ETag", `"e"`)
		w.Header().Set("Last-Modified", "Sun, 29 Nov 2026 16:33:41 GMT")
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
	}
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
}

func (s *fakeS3) list(w http.ResponseWriter, prefix, after string) {
	type object struct {
		Key  string
		Size int
	}
	out := struct {
		XMLName  xml.Name `xml:"ListBucketResult"`
		Contents []object
	}{}
	for k := range s.objects {
		if strings.HasPrefix(k, prefix) && k > after {
			out.Contents = append(out.Contents, object{k, len(s.objects[k])})
		}
	}
	slices.SortFunc(out.Contents, func(a, b object) int { return strings.Compare(a.Key, b.Key) })
	_ = xml.NewEncoder(w).Encode(out)
}

// unchunked decodes a body in the signed chunked encoding.
func unchunked(r *http.Request) (body []byte) {
	if r.Body == nil {
		return nil
	}
	if !strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		body, _ = io.ReadAll(r.Body)
		return body
	}
	for in := bufio.NewReader(r.Body); ; {
		line, err := in.ReadString('\n')
		var n int
		if _, scanErr := fmt.Sscanf(line, "%x;", &n); err != nil || scanErr != nil || n == 0 {
			return body
		}
		part := make([]byte, n+2) // including CRLF
		if _, err := io.ReadFull(in, part); err != nil {
			return body
		}
		body = append(body, part[:n]...)
	}
}
