// Package h2filter repeats the refusals of a flood on an HTTP/2 connection, before net/http sees their requests.
//
// A refusal through net/http costs a sixth of a checkout, because each request takes a goroutine and several handovers
// between others. At three times its capacity, callers who try four times would leave a node no time to sell. Over HTTP/1.1
// the node can hang up on such callers. An HTTP/2 connection also carries their commits, so it must be read without delay,
// and must keep streams free.
//
// A [Conn] therefore sits between the socket and net/http:
//
//  1. A handler that refuses a request for a flood calls [Repeat]. The connection records the response.
//  2. A later request with the same method, path, credentials and media type gets that response from the goroutine that
//     reads the connection, for as long as the handler's condition holds. net/http sees none of its frames.
//  3. All other frames pass.
//
// Leaving requests out affects two things that both ends of a connection keep count of:
//
//   - Header compression. The Conn decodes every request's headers, and encodes those that pass anew. Its own responses use
//     no table.
//   - Flow control. The Conn returns the window that a dropped body has taken. For the bodies of its own responses, it keeps
//     a part of the window that the caller grants. Without enough of that, requests pass.
package h2filter
