package server

import (
	"net/http"

	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/proto/gen/openapi"
)

// mountAPIDocs serves the OpenAPI documents and the HTML reference. They require no token, because they are in the
// public source.
func mountAPIDocs(mux connecthttp.ServeMux) {
	for path, file := range map[string]struct {
		contentType string
		content     []byte
	}{
		"/openapi.yaml":  {"application/yaml", openapi.Document},
		"/everyday.yaml": {"application/yaml", openapi.Everyday},
		"/docs":          {"text/html; charset=utf-8", openapi.Reference},
	} {
		mux.Handle("GET "+path, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", file.contentType)
			w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; script-src '"+openapi.ScriptHash+"'")
			_, _ = w.Write(file.content)
		}))
	}
}
