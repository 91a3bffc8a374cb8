//go:build fdb

package fdbkv

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// hangTimeout is far longer than Open may take, so reaching it is a failure.
const hangTimeout = time.Minute

// clusterFile writes a cluster file that lists the test's fake coordinators.
func clusterFile(t *testing.T, addresses ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fdb.cluster")
	if err := os.WriteFile(path, []byte("test:test@"+strings.Join(addresses, ",")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// listen accepts connections and passes each to serve.
func listen(t *testing.T, serve func(net.Conn)) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go serve(c)
		}
	}()
	return ln.Addr().String()
}

// closedPort returns an address with no listener.
func closedPort(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	return ln.Addr().String()
}

// oldServer sends the handshake of a FoundationDB 7.1 process.
func oldServer(c net.Conn) {
	defer c.Close()
	var b []byte
	b = binary.LittleEndian.AppendUint32(b, 40) // payload length
	b = binary.LittleEndian.AppendUint64(b, 0x1FDB00B071010000)
	_, port, _ := net.SplitHostPort(c.LocalAddr().String())
	n, _ := net.LookupPort("tcp", port)
	b = binary.LittleEndian.AppendUint16(b, uint16(n))
	b = binary.LittleEndian.AppendUint64(b, 0) // connection ID
	b = binary.LittleEndian.AppendUint32(b, 0x7f000001)
	b = append(b, make([]byte, 2+16)...) // flags, no IPv6 address
	if _, err := c.Write(b); err == nil {
		_, _ = io.Copy(io.Discard, c)
	}
}

// Open distinguishes each kind of cluster failure within the caller's deadline.
func TestOpenExplains(t *testing.T) {
	silent := func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }
	for name, tc := range map[string]struct {
		file string
		want error
		text string
	}{
		"nobody listens":      {clusterFile(t, closedPort(t)), ErrUnreachable, "refuses connections"},
		"one of three":        {clusterFile(t, listen(t, silent), closedPort(t), closedPort(t)), ErrUnreachable, "a majority must respond"},
		"not foundationdb":    {clusterFile(t, listen(t, silent)), ErrUnavailable, "returns no read version"},
		"another release":     {clusterFile(t, listen(t, oldServer)), ErrProtocol, "install the client library of the cluster's version"},
		"unreadable file":     {t.TempDir(), ErrClusterFile, "cannot be read"},
		"malformed file":      {malformed(t), ErrClusterFile, "not description:id@host:port"},
		"no such file at all": {filepath.Join(t.TempDir(), "none"), ErrClusterFile, "does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second) // a third is reserved for diagnosis
			defer cancel()
			done := make(chan error, 1)
			go func() {
				s, err := Open(ctx, Options{ClusterFile: tc.file})
				if err == nil {
					_ = s.Close()
				}
				done <- err
			}()
			select {
			case err := <-done:
				if !errors.Is(err, tc.want) || !strings.Contains(err.Error(), tc.text) || !strings.Contains(err.Error(), tc.file) && tc.want != ErrProtocol { //nolint:errorlint // a table's own value
					t.Errorf("got %v; want %v with %q", err, tc.want, tc.text)
				}
			case <-time.After(hangTimeout):
				t.Fatal("Open hangs")
			}
		})
	}
}

func malformed(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fdb.cluster")
	if err := os.WriteFile(path, []byte("not a cluster\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
