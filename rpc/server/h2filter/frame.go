package h2filter

import (
	"encoding/binary"

	"golang.org/x/net/http2"
)

// Constants of RFC 9113.
const (
	frameHeaderBytes = 9
	// maxFrameBytes is the largest payload that every peer accepts.
	maxFrameBytes    = 1 << 14
	headerTableBytes = 4096
	initialWindow    = 65535
	priorityBytes    = 5
	settingBytes     = 6
	reservedBit      = 1 << 31
)

// parseHeader parses the beginning of a frame.
func parseHeader(b []byte) http2.FrameHeader {
	return http2.FrameHeader{
		Length:   binary.BigEndian.Uint32(b) >> 8,
		Type:     http2.FrameType(b[3]),
		Flags:    http2.Flags(b[4]),
		StreamID: binary.BigEndian.Uint32(b[5:]) &^ reservedBit,
	}
}

func appendFrame(to []byte, kind http2.FrameType, flags http2.Flags, stream uint32, payload []byte) []byte {
	to = binary.BigEndian.AppendUint32(to, uint32(len(payload))<<8|uint32(kind))
	to = append(to, byte(flags))
	to = binary.BigEndian.AppendUint32(to, stream)
	return append(to, payload...)
}

// appendHeaders appends a block of headers in as many frames as it takes.
func appendHeaders(to []byte, stream uint32, block []byte, endsStream bool) []byte {
	kind, flags := http2.FrameHeaders, http2.Flags(0)
	if endsStream {
		flags = http2.FlagHeadersEndStream
	}

	for len(block) > maxFrameBytes {
		to = appendFrame(to, kind, flags, stream, block[:maxFrameBytes])
		kind, flags, block = http2.FrameContinuation, 0, block[maxFrameBytes:]
	}
	return appendFrame(to, kind, flags|http2.FlagHeadersEndHeaders, stream, block)
}

// appendWindowUpdate appends a frame that widens the window of the whole connection.
func appendWindowUpdate(to []byte, increment uint32) []byte {
	var payload [4]byte
	binary.BigEndian.PutUint32(payload[:], increment)
	return appendFrame(to, http2.FrameWindowUpdate, 0, 0, payload[:])
}

// carriesHeaders reports whether a frame has a part of a block of headers. No other frame may come between those parts.
func carriesHeaders(h http2.FrameHeader) bool {
	return h.Type == http2.FrameHeaders || h.Type == http2.FrameContinuation
}

// endsRequest reports whether a caller sends nothing more of its request after a frame.
func endsRequest(h http2.FrameHeader) bool {
	mayEnd := h.Type == http2.FrameHeaders || h.Type == http2.FrameData
	return h.Type == http2.FrameRSTStream || mayEnd && h.Flags.Has(http2.FlagDataEndStream)
}
