package h2filter

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"testing/iotest"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

// recordedCaller is a connection whose caller has sent everything already, and reads nothing.
type recordedCaller struct {
	net.Conn
	sent io.Reader
}

func (c recordedCaller) Read(p []byte) (int, error)  { return c.sent.Read(p) }
func (c recordedCaller) Write(p []byte) (int, error) { return len(p), nil }

// filtered returns what net/http reads after the preface.
func filtered(t *rapid.T, frames []byte) ([]byte, error) {
	var sent io.Reader = bytes.NewReader(slices.Concat([]byte(preface), frames))
	if rapid.Bool().Draw(t, "byte by byte") {
		sent = iotest.OneByteReader(sent)
	}

	passed, err := io.ReadAll(New(recordedCaller{sent: sent}, &Config{MaxHeaderBytes: headerLimit}))
	return passed[len(preface):], err
}

// drawRequests returns the frames of some requests, with any padding, priority and division of their headers.
func drawRequests(t *rapid.T) []byte {
	var frames, block bytes.Buffer
	framer, encoder := http2.NewFramer(&frames, nil), hpack.NewEncoder(&block)

	for n := range rapid.Uint32Range(1, 6).Draw(t, "requests") {
		block.Reset()
		encoder.WriteField(hpack.HeaderField{Name: ":method", Value: "POST"})
		for _, name := range rapid.SliceOfN(rapid.SampledFrom([]string{"tenant", "authorization", "trace"}), 0, 4).Draw(t, "names") {
			value := bytes.Repeat([]byte("v"), rapid.SampledFrom([]int{0, 3, 900, 5000}).Draw(t, "length"))
			encoder.WriteField(hpack.HeaderField{Name: name, Value: string(value)})
		}

		body := rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(t, "body")
		split := rapid.IntRange(1, block.Len()).Draw(t, "split")
		headers := http2.HeadersFrameParam{
			StreamID: 2*n + 1, BlockFragment: block.Bytes()[:split], EndHeaders: split == block.Len(), EndStream: len(body) == 0,
			PadLength: rapid.Uint8().Draw(t, "padding"), Priority: http2.PriorityParam{Weight: rapid.Uint8Range(0, 1).Draw(t, "weight")},
		}

		framer.WriteHeaders(headers)
		if !headers.EndHeaders {
			framer.WriteContinuation(headers.StreamID, true, block.Bytes()[split:])
		}
		if !headers.EndStream {
			framer.WriteData(headers.StreamID, true, body)
		}
	}
	return frames.Bytes()
}

// meaningOf decodes frames as a server does.
func meaningOf(t *rapid.T, frames []byte) (meaning []string) {
	framer := http2.NewFramer(nil, bytes.NewReader(frames))
	framer.ReadMetaHeaders = hpack.NewDecoder(headerTableBytes, nil)

	for {
		frame, err := framer.ReadFrame()
		switch frame := frame.(type) {
		case *http2.MetaHeadersFrame:
			meaning = append(meaning, fmt.Sprint(frame.StreamID, frame.StreamEnded(), frame.Fields))
		case *http2.DataFrame:
			meaning = append(meaning, fmt.Sprint(frame.StreamID, frame.StreamEnded(), string(frame.Data())))
		default:
			if err != io.EOF { //nolint:errorlint // a wrapped EOF would be a truncated frame
				t.Fatalf("frame %v, error %v", frame, err)
			}
			return meaning
		}
	}
}

func TestRequestsKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(t *rapid.T) {
		sent := drawRequests(t)
		passed, err := filtered(t, sent)
		if err != nil {
			t.Fatal(err)
		}

		if got, want := meaningOf(t, passed), meaningOf(t, sent); !slices.Equal(got, want) {
			t.Fatalf("the server reads %.200q, want %.200q", got, want)
		}
	})
}

// A damaged frame may end the connection. The requests before it have passed by then.
func TestDamagedFramesSpareEarlierRequests(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(t *rapid.T) {
		intact, damaged := drawRequests(t), drawRequests(t)
		for range rapid.IntRange(1, 4).Draw(t, "damages") {
			damaged[rapid.IntRange(0, len(damaged)-1).Draw(t, "place")] = rapid.Byte().Draw(t, "byte")
		}

		want, _ := filtered(t, intact)
		if got, _ := filtered(t, slices.Concat(intact, damaged)); !bytes.HasPrefix(got, want) {
			t.Fatalf("%d bytes have passed, which do not begin with the %d of the intact requests", len(got), len(want))
		}
	})
}
