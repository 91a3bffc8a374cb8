package handshake

import (
	"io"
	"net"
	"slices"
	"testing"
)

func TestFloodAcceptsOnlyWhatItAffords(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()

	call := func(request string, hangsUp bool) {
		conn, err := net.Dial("tcp", ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })

		io.WriteString(conn, request)
		if hangsUp {
			conn.Close()
		}
	}

	charges, isFlood := 0, false
	var lengths []int
	c := &charged{Listener: ln, queue: kernelQueue{resize: func(length int) { lengths = append(lengths, length) }}}
	c.charge = func() (bool, bool) {
		charges++
		return !isFlood || charges > 3, isFlood
	}

	wantAccepted := func(want string) {
		t.Helper()
		conn, err := c.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()

		got := make([]byte, len(want))
		if _, err := io.ReadFull(conn, got); string(got) != want {
			t.Errorf("accepted %q, %v; want %q", got, err, want)
		}
	}

	// A caller may close its half of the connection, and still wait for the answer.
	call("calm", true)
	wantAccepted("calm")

	isFlood = true
	call("gone", true)
	call("here", false)
	wantAccepted("here")
	c.queue.restore.Stop()

	if charges != 4 || !slices.Equal(lengths, []int{floodBacklog}) {
		t.Errorf("the listener has asked %d times, and set its queue to %v; want 4 times, and %d", charges, lengths, floodBacklog)
	}
}
