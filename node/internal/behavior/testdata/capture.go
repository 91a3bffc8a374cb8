package server

// .ci/record-behavior adds this file to a release's package rpc/server through a build overlay.

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

var capturedServers atomic.Int64

// withCapture adds an innermost interceptor that writes a server's unary calls to a file, in the order in which they
// end. The file is named COFFER_TEST_CAPTURE, a dot and the server's number.
func withCapture(deps *Deps, interceptors []connect.ServerInterceptor) []connect.ServerInterceptor {
	file, err := os.Create(fmt.Sprint(os.Getenv("COFFER_TEST_CAPTURE"), ".", capturedServers.Add(1)))
	if err != nil {
		panic(err)
	}
	var mu sync.Mutex

	return append(interceptors, func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			by := callerFrom(ctx)
			if spec.StreamType != connect.StreamTypeUnary || by.key != nil {
				return next(ctx, spec, stream)
			}

			call := map[string]any{
				"method": strings.TrimPrefix(spec.Procedure, "/coffer.v1."), "time": deps.Store.Now().UTC(),
				"tenant": by.tenant, "person": by.Person, "roles": uint16(by.roles),
			}
			keep := func(name string) func(any) error {
				return func(msg any) error {
					text, _ := protojson.Marshal(msg.(proto.Message)) // null for an invalid message, which is not replayed
					call[name] = json.RawMessage(text)
					return nil
				}
			}
			err := next(ctx, spec, &observedStream{ServerStream: stream, received: keep("request"), sending: keep("response")})

			mu.Lock()
			defer mu.Unlock()
			if err := json.NewEncoder(file).Encode(call); err != nil {
				panic(err)
			}
			return err
		}
	})
}
