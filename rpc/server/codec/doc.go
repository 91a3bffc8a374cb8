// Package codec decodes request messages, names the offending field when decoding fails, and accounts for a message's
// memory before it is allocated.
//
// [CallMemory] counts the request body as it is read, gzip decompresses it, and the binary or JSON codec decodes it.
// Large messages are throttled. These measures are needed because a small request can use a lot of memory: a kilobyte
// of gzip can expand to a megabyte, and two bytes can decode to a nested message.
//
// JSON messages for orders, charges and codes are first passed to package rpc/server/internal/fastjson. Messages that fastjson cannot
// handle, including every invalid message, go to protojson, so all decoding errors come from protojson.
//
// Decoding JSON fails on an unknown field. Decoding binary Protobuf does not, so the server calls [Shapes.Check] afterwards.
package codec
