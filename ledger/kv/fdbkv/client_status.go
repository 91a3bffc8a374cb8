//go:build fdb

package fdbkv

// #cgo LDFLAGS: -lfdb_c
// #cgo darwin CFLAGS: -I/usr/local/include
// #cgo darwin LDFLAGS: -L/usr/local/lib
// #define FDB_API_VERSION 730
// #include <foundationdb/fdb_c.h>
import "C"

import (
	"reflect"
	"unsafe"
)

// clientStatusJSON returns the client library's status document, or nil. It calls the C API directly, because the Go
// binding's GetClientStatus is unreliable: it reads the result with the wrong accessor (for an optional value instead
// of a key), and so depends on uninitialized memory.
func (s *Store) clientStatusJSON() []byte {
	handle := reflect.ValueOf(s.db).FieldByName("ptr")
	if handle.Kind() != reflect.Pointer {
		return nil
	}
	future := C.fdb_database_get_client_status((*C.FDBDatabase)(handle.UnsafePointer()))
	defer C.fdb_future_destroy(future)
	var text *C.uint8_t
	var length C.int
	if C.fdb_future_block_until_ready(future) != 0 || C.fdb_future_get_key(future, &text, &length) != 0 {
		return nil
	}
	return C.GoBytes(unsafe.Pointer(text), length)
}
