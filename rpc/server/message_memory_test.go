package server

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func gzipped(t *testing.T, b []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(b); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// A few kilobytes that would decode to over a million commands are rejected before decoding, in every encoding.
func TestPartsAreCountedBeforeTheyAreMade(t *testing.T) {
	w := newEnv(t)
	empty := make([]*cofferv1.Command, 1<<20)
	for i := range empty {
		empty[i] = &cofferv1.Command{}
	}
	binary, err := proto.Marshal(&cofferv1.ExecuteRequest{Commands: empty})
	if err != nil {
		t.Fatal(err)
	}
	for contentType, body := range map[string][]byte{
		"application/json":  []byte(`{"commands":[` + strings.Repeat("{},", 1<<20) + "{}]}"),
		"application/proto": binary,
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.url+"/coffer.v1.ReservationService/Execute", bytes.NewReader(gzipped(t, body)))
		if err != nil {
			t.Fatal(err)
		}
		req.Header = http.Header{"Content-Type": {contentType}, "Content-Encoding": {"gzip"}}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(res.Body)
		_ = res.Body.Close()
		runtime.ReadMemStats(&after)
		if err != nil || res.StatusCode != http.StatusBadRequest || !strings.Contains(string(answer), "exceeds the maximum size; split the request") {
			t.Errorf("%s: %d %s, %v", contentType, res.StatusCode, answer, err)
		}
		if took := after.TotalAlloc - before.TotalAlloc; took > 64<<20 {
			t.Errorf("%s: %d bytes took %d MiB", contentType, len(body), took>>20)
		}
	}
}

// A message over the memory limit is rejected as overload, so that the client retries.
func TestMessageWithoutRoomIsOverload(t *testing.T) {
	cfg := DefaultConfig()
	cfg.MaxMessageMemory = 1 << 20
	w := newEnvWithConfig(t, cfg, func(*Deps) {})
	e := rawPost(t, w, "Reserve", "application/proto", bytes.Repeat([]byte{0x0a, 0x7f}, 1<<20))
	if e.Detail.GetReason() != string(ledger.Overloaded) || e.Detail.GetRetryAfterMs() == 0 || e.Detail.GetLimit() == "" {
		t.Errorf("got %v", e)
	}
}

// A lone call is always admitted, whatever the worst-case size of its compressed message.
func TestNoCallIsTooLargeForEver(t *testing.T) {
	m := &cofferv1.ExecuteRequest{}
	for range 100 {
		m.Commands = append(m.Commands, &cofferv1.Command{Command: &cofferv1.Command_Commit{
			Commit: &cofferv1.CommitRequest{OrderId: rand.Text() + rand.Text(), BenefitKey: "coupon"},
		}})
	}
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	for _, memory := range []int{minMemory, 16 << 20} {
		cfg := DefaultConfig()
		cfg.MaxMessageMemory = memory
		w := newEnvWithConfig(t, cfg, func(*Deps) {})
		packed := gzipped(t, b)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.url+"/coffer.v1.ReservationService/Execute", bytes.NewReader(packed))
		if err != nil {
			t.Fatal(err)
		}
		req.Header = http.Header{"Content-Type": {"application/proto"}, "Content-Encoding": {"gzip"}}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(res.Body)
		_ = res.Body.Close()
		if err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("%d commands in %d bytes, with %d MiB for messages: %d %.300s, %v", len(m.Commands), len(packed), memory>>20, res.StatusCode, answer, err)
		}
	}
}
