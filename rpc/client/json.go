package client

import "google.golang.org/protobuf/encoding/protojson"

// JSON returns the JSON encoding options that the server and the coffer CLI use. Fields keep their schema names, as
// in errors and events, and zero values and empty lists are included. 64-bit integers, such as amounts, are encoded
// as strings.
func JSON() protojson.MarshalOptions {
	return protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}
}
