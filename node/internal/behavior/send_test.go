//go:build long

package behavior_test

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// send makes a call, and waits for the background work that it starts.
func (s *server) send(c call) result {
	defer synctest.Wait()

	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "http://127.0.0.1:1/coffer.v1."+c.Method, strings.NewReader(toJSON(c.Request)))
	check(s.t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(client.TenantHeader, c.Tenant)
	if s.tokens != nil {
		req.Header.Set("Authorization", "Bearer "+s.tokens[c.caller])
	}

	res, err := s.http.Do(req)
	check(s.t, err)
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	check(s.t, err)

	if res.StatusCode != http.StatusOK {
		return result{Refusal: reasonOf(s.t, body)}
	}
	return result{Response: withZeroValues(s.t, c.Method, body)}
}

// reasonOf returns the reason of a Connect error, or its status code if it has none.
func reasonOf(t *testing.T, body []byte) string {
	t.Helper()
	var failure struct {
		Code    string `json:"code"`
		Details []struct {
			Value string `json:"value"`
		} `json:"details"`
	}
	check(t, json.Unmarshal(body, &failure))
	if len(failure.Details) == 0 {
		return failure.Code
	}

	raw, err := base64.RawStdEncoding.DecodeString(failure.Details[0].Value)
	check(t, err)
	var detail cofferv1.ErrorDetail
	check(t, proto.Unmarshal(raw, &detail))
	return detail.GetReason()
}

// withZeroValues decodes a response, and adds the fields that the wire leaves out.
func withZeroValues(t *testing.T, method string, body []byte) (response any) {
	t.Helper()
	name := protoreflect.FullName("coffer.v1." + strings.Replace(method, "/", ".", 1))
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(name)
	check(t, err)

	message := dynamicpb.NewMessage(found.(protoreflect.MethodDescriptor).Output())
	check(t, protojson.Unmarshal(body, message))
	text, err := protojson.MarshalOptions{EmitUnpopulated: true}.Marshal(message)
	check(t, err)

	check(t, json.Unmarshal(text, &response))
	return response
}
