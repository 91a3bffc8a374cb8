package client

import (
	"context"
	"fmt"
	"net/url"
	"regexp"
	"strconv"

	"connectrpc.com/connect/v2"
)

// headerName matches a token of RFC 9110.
var headerName = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")

// validBaseURL reports whether a request to baseURL could be sent.
func validBaseURL(baseURL string) bool {
	u, err := url.Parse(baseURL)
	if err != nil {
		return false
	}

	_, err = strconv.ParseUint(u.Port(), 10, 16)
	validPort := u.Port() == "" || err == nil
	return (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && validPort
}

// stopUnsendable is an interceptor that keeps a call with an invalid header or message from reaching net/http, whose
// errors look like those of the network.
func stopUnsendable(next connect.ClientFunc) connect.ClientFunc {
	return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
		err := checkHeaders(ctx)
		if err != nil {
			return nil, notSent(connect.CodeInvalidArgument, err)
		}

		stream, err := next(ctx, spec)
		oneRequest := spec.StreamType == connect.StreamTypeUnary || spec.StreamType == connect.StreamTypeServer
		if err != nil || !oneRequest {
			return stream, err
		}
		return &guardedStream{ClientStream: stream}, nil
	}
}

// checkHeaders checks the headers that the caller has set with connect.NewClientContext.
func checkHeaders(ctx context.Context) error {
	info, ok := connect.CallInfoForClientContext(ctx)
	if !ok {
		return nil
	}

	for name, values := range info.RequestHeader().All() {
		for _, value := range values {
			if !headerName.MatchString(name) || !validHeaderValue(value) {
				return fmt.Errorf("the name or value of the header %.40q contains a character that cannot be sent", name)
			}
		}
	}
	return nil
}

// guardedStream sends nothing if its only request cannot be encoded. Connect would send an empty body on Close, which
// the server reads as the same call without any fields.
type guardedStream struct {
	connect.ClientStream
	unencodable bool
}

func (s *guardedStream) Send(msg any) error {
	err := s.ClientStream.Send(msg)
	s.unencodable = err != nil && encodingError(msg) != nil
	return err
}

func (s *guardedStream) Close() error {
	if s.unencodable { // no request has begun, so there is nothing to release
		return nil
	}
	return s.ClientStream.Close()
}
