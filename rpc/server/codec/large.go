package codec

import (
	"io"
	"runtime"

	"connectrpc.com/connect/v2/connectgzip"
)

// largeBytes is the message size at or above which decompression and decoding are throttled. Such a message costs as
// much CPU as a hundred typical calls.
const largeBytes = 64 << 10

// largeSlots is a semaphore that limits large messages to half of the CPUs.
var largeSlots = make(chan struct{}, max(1, runtime.NumCPU()/2))

// throttle calls do, holding a slot of largeSlots if size is large.
func throttle(size int, do func() error) error {
	if size >= largeBytes {
		largeSlots <- struct{}{}
		defer func() { <-largeSlots }()
	}
	return do()
}

// throttledGzip throttles the decompression of large messages. A message has fully arrived before it is decompressed,
// so a slow sender cannot hold a slot.
type throttledGzip struct{ *connectgzip.Compressor }

// Decompress returns a reader of the decompressed message.
func (u throttledGzip) Decompress(src io.Reader) (io.ReadCloser, error) {
	r, err := u.Compressor.Decompress(src)
	if err != nil {
		return nil, err
	}
	return &throttledReader{ReadCloser: r}, nil
}

type throttledReader struct {
	io.ReadCloser
	size int // bytes decompressed so far
}

// Read implements io.Reader. Each call is throttled separately.
func (u *throttledReader) Read(p []byte) (n int, err error) {
	err = throttle(u.size, func() (err error) {
		n, err = u.ReadCloser.Read(p)
		return err
	})
	u.size += n
	return n, err
}
