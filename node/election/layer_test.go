package election

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"
)

// A peer refuses entries while more are on their way. Replication must go on, or Raft could not shut down.
func TestRefusedEntriesDoNotBlockShutdown(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	cfg := Config{Node: "n1", Peers: []Peer{{"n1", "127.0.0.1:0"}}, Dir: t.TempDir(), ElectionTimeout: 100 * time.Millisecond}
	parts, err := cfg.open(zerolog.Nop())
	check(err)
	defer parts.Close()
	parts.Logs = raft.NewInmemStore()

	node, err := (&Raft{cfg: cfg}).start(parts)
	check(err)
	<-node.LeaderCh()

	peer, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
	check(err)
	defer peer.Close()
	check(node.AddNonvoter("n2", peer.LocalAddr(), 0, 0).Error())

	blocked := time.After(time.Minute)
	for answered := 0; answered < 300; {
		select {
		case <-blocked:
			t.Fatalf("replication has stopped after %d answers", answered)
		case call := <-peer.Consumer():
			req := call.Command.(*raft.AppendEntriesRequest)
			if isHeartbeat := req.LeaderCommitIndex == 0; !isHeartbeat {
				answered++
				for range 3 {
					check(node.Barrier(0).Error())
				}
			}
			call.Respond(&raft.AppendEntriesResponse{Term: req.Term, LastLog: req.PrevLogEntry, Success: answered%3 != 0, NoRetryBackoff: true}, nil)
		}
	}
	check(node.Shutdown().Error())
}
