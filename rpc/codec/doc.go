// Package codec decodes request messages, names the offending field when decoding fails, and accounts for a message's
// memory before it is allocated. It is internal to the server and not public API.
//
// [CallMemory] counts the request body as it is read, gzip decompresses it, and the binary or JSON codec decodes it.
// Large messages are throttled. This bounds amplification: a kilobyte of gzip can expand to a megabyte, and two bytes
// can decode to a nested message.
//
// The JSON of orders and charges first goes to package rpc/internal/fastjson. Whatever that declines, including every
// invalid message, goes to protojson, so errors do not depend on the codec.
package codec
