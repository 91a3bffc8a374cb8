package blackbox

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// loadEnv makes this test binary act as a hostile caller. A separate process isolates the caller's resource use and
// lets it be pinned to one CPU.
const loadEnv = "COFFER_TEST_LOAD"

// hostile describes a hostile caller's load and target.
type hostile struct {
	Load, Address, Token string
	// Count limits the connections or requests, and For limits the duration.
	Count int
	For   time.Duration
}

// loads holds the loads of unauthenticated callers and of a greedy tenant. Each runs until its context is done.
var loads = map[string]func(context.Context, hostile){
	"unfinished headers": func(ctx context.Context, h hostile) {
		header := []byte("POST " + reserveProcedure + " HTTP/1.1\r\nHost: localhost\r\nX-Long: " + strings.Repeat("a", 900<<10))
		h.connections(ctx, header)
	},
	"idle connections":    func(ctx context.Context, h hostile) { h.connections(ctx, nil) },
	"calls without token": func(ctx context.Context, h hostile) { h.flood(ctx) },
	"packed commands": func(ctx context.Context, h hostile) {
		h.calls(ctx, "/coffer.v1.ReservationService/Execute", packed(`{"commands":[`+strings.Repeat("{},", 4<<20/3-16)+"{}]}"), "gzip")
	},
	"large messages": func(ctx context.Context, h hostile) {
		h.calls(ctx, reserveProcedure, []byte(`{"orderId":"`+strings.Repeat("o", 4<<20-64)+`"}`), "identity")
	},
	"busy loop": func(ctx context.Context, _ hostile) {
		for ctx.Err() == nil { //nolint:revive // that is what it is for
		}
	},
	"unread streams": func(ctx context.Context, h hostile) {
		const message = `{"start":{"beginning":true}}`
		body := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message)))
		h.connections(ctx, fmt.Appendf(nil, "POST /coffer.v1.EventService/Subscribe HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/connect+json\r\n"+
			"Authorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s%s", h.Token, len(body)+len(message), body, message))
	},
}

const reserveProcedure = "/coffer.v1.ReservationService/Reserve"

// attack is the main function of a hostile caller's process.
func attack(spec string) int {
	var h hostile
	if err := json.Unmarshal([]byte(spec), &h); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	ctx, cancel := context.WithTimeout(context.Background(), h.For)
	defer cancel()
	loads[h.Load](ctx, h)
	return 0
}

// connections opens connections, writes first to each and never reads. Closed connections are reopened after a
// second.
func (h hostile) connections(ctx context.Context, first []byte) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for range h.Count {
		wg.Go(func() {
			for ctx.Err() == nil {
				h.connection(ctx, first)
				pause.For(ctx, time.Second)
			}
		})
	}
}

func (h hostile) connection(ctx context.Context, first []byte) {
	var d net.Dialer
	c, err := d.DialContext(ctx, "tcp", h.Address)
	if err != nil {
		return
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	if _, err := c.Write(first); err != nil {
		return
	}
	if bytes.Contains(first, []byte("Subscribe")) {
		<-ctx.Done() // never read, so the server's output backs up
		return
	}
	_, _ = io.Copy(io.Discard, c)
}

// calls sends the same message repeatedly from Count goroutines.
func (h hostile) calls(ctx context.Context, procedure string, body []byte, encoding string) {
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: h.Count}}
	var wg sync.WaitGroup
	defer wg.Wait()
	for range h.Count {
		wg.Go(func() {
			for ctx.Err() == nil {
				req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+h.Address+procedure, bytes.NewReader(body))
				if err != nil {
					return
				}
				req.Header = http.Header{"Content-Type": {"application/json"}, "Content-Encoding": {encoding}, "Authorization": {"Bearer " + h.Token}}
				res, err := client.Do(req)
				if err != nil {
					pause.For(ctx, 10*time.Millisecond)
					continue
				}
				_, _ = io.Copy(io.Discard, res.Body)
				_ = res.Body.Close()
			}
		})
	}
}

// flood writes HTTP/2 requests on Count connections as fast as possible, without waiting for responses.
func (h hostile) flood(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for range h.Count {
		wg.Go(func() {
			for ctx.Err() == nil {
				h.requests(ctx)
				pause.For(ctx, time.Millisecond)
			}
		})
	}
}

func (h hostile) requests(ctx context.Context) {
	var d net.Dialer
	c, err := d.DialContext(ctx, "tcp", h.Address)
	if err != nil {
		return
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	go io.Copy(io.Discard, c)
	w := bufio.NewWriterSize(c, 64<<10)
	_, _ = w.WriteString(http2.ClientPreface)
	f := http2.NewFramer(w, nil)
	_ = f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1 << 30})
	_ = f.WriteWindowUpdate(0, 1<<30)
	var block bytes.Buffer
	enc := hpack.NewEncoder(&block)
	for id := uint32(1); id < 1<<31 && ctx.Err() == nil; id += 2 {
		block.Reset()
		for _, kv := range [][2]string{
			{":method", "POST"}, {":scheme", "http"}, {":authority", "coffer"}, {":path", reserveProcedure}, {"content-type", "application/json"},
		} {
			_ = enc.WriteField(hpack.HeaderField{Name: kv[0], Value: kv[1]})
		}
		if f.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: true}) != nil {
			return
		}
	}
}

func packed(s string) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, s)
	_ = w.Close()
	return b.Bytes()
}
