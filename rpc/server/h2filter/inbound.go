package h2filter

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	// creditDivisor and maxCredit bound the part of the caller's window that the filter keeps. A caller may grant no more until
	// half of its window is used, so net/http must keep more than that.
	creditDivisor = 4
	maxCredit     = 1 << 20
	// maxKeptBytes and maxKeptFields bound the buffers that outlast their request.
	maxKeptBytes  = 4 << 10
	maxKeptFields = 64
	// maxUnfinished bounds the refused requests that a caller is still sending. Beyond it, requests pass.
	maxUnfinished = 1024
)

var (
	errMalformedHeaders = errors.New("malformed HTTP/2 headers")
	errLargeHeaders     = errors.New("the HTTP/2 headers are too large")
)

// inbound is the state of the caller's frames. Only the reading goroutine uses it.
type inbound struct {
	source *bufio.Reader
	// ready has frames for net/http. After them, the next passing bytes of source go there unchanged.
	ready   []byte
	passing int

	decoder *hpack.Decoder
	encoder *hpack.Encoder
	// fields has the headers of the current request, and fieldsLeft the bytes that may follow.
	fields     []hpack.HeaderField
	fieldsLeft int
	// block and frames are buffers.
	block  bytes.Buffer
	frames []byte

	// lastPassed and lastRefused are the highest streams of each fate.
	lastPassed, lastRefused uint32
	// unfinished has the refused streams whose requests have not ended.
	unfinished map[uint32]bool

	// credit is the part of the connection's window that net/http does not know of, and wantedCredit its goal.
	credit, wantedCredit int
	// streamWindow is the window of each new stream.
	streamWindow int
}

func (c *Conn) readFrames(p []byte) (n int, err error) {
	in := c.in
	for len(in.ready) == 0 && in.passing == 0 {
		if err := c.nextFrame(); err != nil {
			return 0, err
		}
	}

	if len(in.ready) > 0 {
		n = copy(p, in.ready)
		in.ready = in.ready[n:]
		return n, nil
	}

	n, err = in.source.Read(p[:min(len(p), in.passing)])
	in.passing -= n
	return n, err
}

// nextFrame passes, changes or drops one frame.
func (c *Conn) nextFrame() error {
	in := c.in
	raw, err := in.source.Peek(frameHeaderBytes)
	if err != nil {
		return err
	}

	// A refused request may be followed by a reset. Once net/http has seen a later stream, it ignores that too.
	h := parseHeader(raw)
	isRefused := in.unfinished[h.StreamID] || in.lastPassed < h.StreamID && h.StreamID <= in.lastRefused
	if isRefused && endsRequest(h) {
		delete(in.unfinished, h.StreamID)
	}

	switch {
	case h.Type == http2.FrameHeaders:
		return c.readRequest(h, isRefused)
	case isRefused:
		return c.drop(h)
	case h.Type == http2.FrameWindowUpdate && h.StreamID == 0 && h.Length == 4:
		return in.takeCredit()
	case h.Type == http2.FrameSettings:
		in.noteSettings(h)
	}

	in.passing = frameHeaderBytes + int(h.Length)
	return nil
}

func (c *Conn) drop(h http2.FrameHeader) error {
	if h.Type == http2.FrameData {
		c.out.Load().returnWindow(h.Length)
	}

	_, err := c.in.source.Discard(frameHeaderBytes + int(h.Length))
	return err
}

// takeCredit passes a window update on, less what the filter lacks of its credit.
func (in *inbound) takeCredit() error {
	var frame [frameHeaderBytes + 4]byte
	if _, err := io.ReadFull(in.source, frame[:]); err != nil {
		return err
	}
	granted := int(binary.BigEndian.Uint32(frame[frameHeaderBytes:]) &^ reservedBit)

	in.wantedCredit = min(max(in.wantedCredit, granted/creditDivisor), maxCredit)
	taken := min(granted, in.wantedCredit-in.credit)
	in.credit += taken

	// net/http answers an update of 0 with the error that it deserves.
	if granted == 0 || granted > taken {
		in.frames = appendWindowUpdate(in.frames[:0], uint32(granted-taken))
		in.ready = in.frames
	}
	return nil
}

func (in *inbound) noteSettings(h http2.FrameHeader) {
	frame, err := in.source.Peek(frameHeaderBytes + int(h.Length))
	if err != nil { // such as more settings than exist
		in.streamWindow = 0
		return
	}

	for setting := range slices.Chunk(frame[frameHeaderBytes:], settingBytes) {
		if len(setting) == settingBytes && http2.SettingID(binary.BigEndian.Uint16(setting)) == http2.SettingInitialWindowSize {
			in.streamWindow = int(binary.BigEndian.Uint32(setting[2:]))
		}
	}
}

// readRequest reads a block of headers, which may also be the trailers of a request. It passes or refuses that request.
func (c *Conn) readRequest(first http2.FrameHeader, isRefused bool) error {
	in := c.in
	defer in.forgetFields()

	if err := in.decodeBlock(first, c.cfg.MaxHeaderBytes); err != nil || isRefused {
		return err
	}

	isNew := first.StreamID > in.lastPassed
	if isNew && len(in.unfinished) < maxUnfinished && c.refuse(first.StreamID) {
		in.lastRefused = first.StreamID
		if !endsRequest(first) {
			in.unfinished[first.StreamID] = true
		}
		return nil
	}

	in.block.Reset()
	for _, field := range in.fields {
		_ = in.encoder.WriteField(field) // a buffer does not fail
	}

	in.lastPassed = max(in.lastPassed, first.StreamID)
	in.frames = appendHeaders(in.frames[:0], first.StreamID, in.block.Bytes(), endsRequest(first))
	in.ready = in.frames
	return nil
}

// decodeBlock reads the frames of a block of headers into in.fields.
func (in *inbound) decodeBlock(first http2.FrameHeader, maxBytes int) error {
	in.fieldsLeft = maxBytes

	for h, encoded := first, 0; ; {
		encoded += frameHeaderBytes + int(h.Length)
		if encoded > maxBytes {
			return errLargeHeaders
		}
		if err := in.decodeFrame(h); err != nil {
			return err
		}
		if in.fieldsLeft < 0 {
			return errLargeHeaders
		}
		if h.Flags.Has(http2.FlagHeadersEndHeaders) {
			return in.decoder.Close()
		}

		raw, err := in.source.Peek(frameHeaderBytes)
		if err != nil {
			return err
		}
		if h = parseHeader(raw); h.Type != http2.FrameContinuation || h.StreamID != first.StreamID {
			return errMalformedHeaders
		}
	}
}

func (in *inbound) decodeFrame(h http2.FrameHeader) error {
	size := frameHeaderBytes + int(h.Length)
	in.frames = slices.Grow(in.frames[:0], size)[:size]
	if _, err := io.ReadFull(in.source, in.frames); err != nil {
		return err
	}

	payload := in.frames[frameHeaderBytes:]
	begin, end := 0, len(payload)
	if h.Type == http2.FrameHeaders && h.Flags.Has(http2.FlagHeadersPadded) && end > 0 {
		begin, end = 1, end-int(payload[0])
	}
	if h.Type == http2.FrameHeaders && h.Flags.Has(http2.FlagHeadersPriority) {
		begin += priorityBytes
	}
	if begin > end {
		return errMalformedHeaders
	}

	_, err := in.decoder.Write(payload[begin:end])
	return err
}

func (in *inbound) addField(field hpack.HeaderField) {
	in.fieldsLeft -= int(field.Size())
	if in.fieldsLeft >= 0 {
		in.fields = append(in.fields, field)
	}
}

// forgetFields frees the memory of a request with unusually large headers.
func (in *inbound) forgetFields() {
	clear(in.fields)
	in.fields = in.fields[:0]

	if cap(in.frames) > maxKeptBytes || cap(in.fields) > maxKeptFields {
		in.fields, in.frames, in.block = nil, nil, bytes.Buffer{}
	}
}
